#!/bin/bash
# flags_page_test.sh GENERATOR PAGE: fails if the page differs from the generator's output.
set -euo pipefail

if ! "$1" | diff -u "$2" -; then
  echo "$2 does not match the table of settings. Regenerate the page:" >&2
  echo "  bazel run //tools/gyred:flags_page > engine/docs/flags.md" >&2
  exit 1
fi
