#!/bin/bash
# code_layout_test.sh GYRED with-profile|without-profile. clang silently leaves out the counts of a
# changed function, so a profile that fits little of the code shows only in the program's sections.
set -euo pipefail
hot_bytes=$(size -A "$1" | awk '$1 == ".text.hot" { bytes = $2 } END { print bytes + 0 }')
least_bytes=400000  # A new profile gives about 570,000.
case $2 in
  with-profile) [ "$hot_bytes" -ge $least_bytes ] && exit ;;
  without-profile) [ "$hot_bytes" -lt 150000 ] && exit ;;
esac
echo "a build $2 has $hot_bytes bytes of hot code; if the profile is too old, run tools/dev/record_profile"
exit 1
