#!/bin/bash
# Prints a hash of the sources, as the cache key of the built package. A GitHub Action does not know its own commit ID.
set -euo pipefail
cd "$(dirname "$0")/../.."
find . -type f ! -path './node_modules/*' ! -path './dist/*' ! -path './.git/*' -print0 | LC_ALL=C sort -z |
  xargs -0 cat | { sha256sum 2>/dev/null || shasum -a 256; } | cut -c1-16
