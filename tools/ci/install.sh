#!/bin/bash
# install.sh FOLDER PREFIX: installs PREFIX/bin/kuorum from the package in FOLDER. Builds the package if it is missing.
set -euo pipefail
mkdir -p "$1"
folder=$(cd "$1" && pwd)
prefix=$2
cd "$(dirname "$0")/../.."
if ! ls "$folder"/kuorum-*.tgz > /dev/null 2>&1; then
  # the output of `npm pack` includes the build's output, so we find the package by a glob instead of parsing it
  npm pack --loglevel warn --pack-destination "$folder" > /dev/null
fi
# install into PREFIX, because the CI runner's default npm prefix may be writable only by root
npm install --global --no-audit --no-fund --prefix "$prefix" "$folder"/kuorum-*.tgz
"$prefix/bin/kuorum" --version
