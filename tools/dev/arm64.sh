# Builds for arm64 on an x86-64 machine. `source` this file after lib.sh.
# shellcheck shell=bash

# unpack_arm64 NAME SUITE PACKAGE...: prints a directory with the files of those packages of Debian
# and of their dependencies. Nothing is installed.
unpack_arm64() {
  local home=$GYRE_ROOT/.tools/arm64/$1 suite=$2 mirror link
  if [ "$(cat "$home/.unpacked" 2>/dev/null)" != "$*" ]; then
    # shellcheck disable=SC2016  # apt expands this word.
    read -r mirror < <(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian') ||
      die "apt knows no source of Debian: run apt-get update"
    rm -rf "$home" && mkdir -p "$home"
    mmdebstrap --quiet --mode=chrootless --variant=extract --architectures=arm64 --include="${*:3}" \
      --aptopt="$(apt-config dump Acquire::http::Proxy Acquire::https::Proxy) Acquire::Retries \"3\";" \
      "$suite" "$home" "deb $mirror $suite main" </dev/null >&2 || die "cannot fetch the packages for arm64"
    # An absolute link would lead to this machine's file.
    find "$home" -lname '/*' | while read -r link; do ln -sfnr "$home$(readlink "$link")" "$link"; done
    echo "$*" >"$home/.unpacked"
  fi
  echo "$home"
}

# Prints a root with the libraries that tools/dev/setup installs, and with the programs of a guest.
arm64_root() { unpack_arm64 root bookworm libstdc++-12-dev "${LIBRARY_PACKAGES[@]}" busybox-static iproute2; }

# arm64_programs ROOT OPTION TARGET...: builds, and prints a directory like bazel-bin. The build has its
# own Bazel server, because a change of the compiler's target would discard the tree's usual outputs.
arm64_programs() {
  local target=--target=aarch64-linux-gnu:--sysroot=$1
  local bazel=(bazel --output_user_root="$HOME/.cache/bazel/arm64" --max_idle_secs=10)
  local options=("$2" --define=gyre_profile=none --repo_env=BAZEL_CXXOPTS="$target"
    --repo_env=BAZEL_LINKOPTS="$target:-fuse-ld=lld-19:-lstdc++:-lm" --symlink_prefix=/)
  "${bazel[@]}" build "${options[@]}" --curses=no --show_progress_rate_limit=20 "${@:3}" </dev/null >&2 ||
    exit "$EXIT_BUILD_FAILED"
  "${bazel[@]}" info "${options[@]}" bazel-bin 2>/dev/null
}
