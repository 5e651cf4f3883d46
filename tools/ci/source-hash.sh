#!/bin/bash
# Prints a hash of the sources, which is the package's cache key. A downloaded GitHub Action has no commit ID to use.
set -euo pipefail
cd "$(dirname "$0")/../.."
find . -type f ! -path './node_modules/*' ! -path './dist/*' ! -path './.git/*' -print0 | LC_ALL=C sort -z |
  xargs -0 cat | { sha256sum 2>/dev/null || shasum -a 256; } | cut -c1-16
