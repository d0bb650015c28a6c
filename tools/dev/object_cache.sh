# The objects that all checkouts of a user share (decision 0096). lib.sh sources this file.
# shellcheck shell=bash

# object_cache: prints the directory for Bazel's --disk_cache, or nothing if GYRE_OBJECT_CACHE_MIB is 0.
object_cache() {
  local home=$HOME/.cache/gyre/objects limit=${GYRE_OBJECT_CACHE_MIB:-4096} versions
  [[ $limit =~ ^[0-9]+$ ]] || die "GYRE_OBJECT_CACHE_MIB=$limit is no number of MiB: write one, or 0 for no cache"
  [[ $limit = *[1-9]* ]] && mkdir -p "$home" 2>/dev/null && [ -w "$home" ] || return 0
  trim_directory "$home" "$limit"
  # Bazel's keys cover neither the compiler nor the contents of the system's headers.
  versions=$(dpkg-query -W '*-dev' 'clang-*' 'g++*' | awk 'NF == 2' | sha256sum)
  echo "$home/${versions:0:16}"
}

# trim_directory DIRECTORY MIB: keeps the files with the newest access times. Another build may remove files meanwhile.
trim_directory() {
  find "$1/" -ignore_readdir_race -type f -printf '%A@ %k %P\n' | LC_ALL=C sort -rn |
    awk -v limit="$2" '(kib += $2) > limit * 1024 { print $3 }' | (cd "$1" && xargs -r rm -f)
}
