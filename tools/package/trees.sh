# Lays out the files of each product of tools/dev/package: `source` this file after lib.sh.
# lay_out_NAME TREE BUILT fills the new directory TREE from BUILT, a directory like bazel-bin.
# shellcheck shell=bash

# add_program TREE FILE: the symbols stay, because a crash's stack trace needs them.
add_program() {
  local program=$1/usr/bin/${2##*/}
  [ -x "$2" ] || die "$2 is no program: --programs takes a directory like bazel-bin"
  install -D "$2" "$program"
  strip --strip-debug "$program"
  "$PYTHON" tools/package/from_help.py "$program" "$1/usr/share"
  gzip -9n "$1"/usr/share/man/*/"${2##*/}".?
}

# add_manual TREE: the pages keep their paths, so that the links between them work.
add_manual() {
  mkdir -p "$1"/usr/share/{doc/gyred,gyre/monitoring}
  find README.md benchmarks engine -type f \( -name '*.md' -o -path 'engine/docs/*' \) ! -name BUILD \
    -exec cp --parents --no-preserve=mode -t "$1/usr/share/doc/gyred" {} +
  # Some systems leave out /usr/share/doc, and Prometheus reads its rules in place.
  find engine/docs/examples -type f \( -name '*.y*ml' -o -name '*.json' \) \
    -exec install -m 644 -t "$1/usr/share/gyre/monitoring" {} +
}

# add_units DIRECTORY
add_units() {
  install -D -m 644 -t "$1" tools/package/gyred/gyred.service
  sed -f tools/package/gyred/template.sed "$1/gyred.service" >"$1/gyred@.service"
  # An instance without the operator's additions to the service could not write to further disks.
  ln -s /etc/systemd/system/gyred.service.d "$1/gyred@.service.d"
}

lay_out_libgyre-dev() { cp -rL --no-preserve=mode "$2/tools/package/libgyre-dev" "$1"; }

lay_out_gyred() {
  local from=tools/package/gyred
  add_program "$1" "$2/tools/gyred/gyred"
  add_manual "$1"
  install -D -t "$1/usr/libexec/gyre" $from/take-over
  add_units "$1/usr/lib/systemd/system"
  install -D -m 644 $from/sysusers.conf "$1/usr/lib/sysusers.d/gyre.conf"
  install -D -m 644 -t "$1/etc/gyre" $from/gyred.flags
  install -D -t "$1/DEBIAN" $from/{postinst,prerm,postrm}
  install -m 644 $from.control "$1/DEBIAN/control"
  echo /etc/gyre/gyred.flags >"$1/DEBIAN/conffiles"
}

lay_out_gyre-tools() {
  add_program "$1" "$2/tools/load/gyre_load"
  add_program "$1" "$2/tools/log/gyre_log"
  install -D -m 644 tools/package/gyre-tools.control "$1/DEBIAN/control"
}

# packages_of FILE...: dpkg knows a file of /lib either with or without /usr, and complains of the other name.
packages_of() { dpkg-query --search "$@" "${@/#//usr}" 2>/dev/null | sed -nE 's/^([^ :]+):.*/\1/p' | sort -u; }

# bundle_libraries HOME: makes the programs of HOME/bin use only /opt/gyre/lib, even for the C library.
bundle_libraries() {
  local curl libraries package loader notices=$1/share/doc/libraries
  # gyred loads libcurl on demand, and another distribution's libcurl may not fit this C library.
  curl=$(dpkg-query --listfiles libcurl4 | grep '/libcurl\.so\.4$')
  mapfile -t libraries < <(echo "$curl"; ldd "$curl" "$1"/bin/* | sed -nE 's,.*\s(/\S+) \(0x.*,\1,p' | sort -u)
  install -t "$1/lib" "${libraries[@]}"
  loader=$(patchelf --print-interpreter "$1/bin/gyred")
  # Unlike a RUNPATH, an RPATH also holds for the libraries' own libraries.
  patchelf --set-interpreter "/opt/gyre/lib/${loader##*/}" --force-rpath --set-rpath /opt/gyre/lib "$1"/bin/*
  for package in $(packages_of "${libraries[@]}"); do
    install -D -m 644 "/usr/share/doc/$package/copyright" "$notices/$package.copyright"
    dpkg-query --show "$package" >>"$notices/versions"
  done
  cp -r /usr/share/common-licenses "$notices"
}

lay_out_tarball() {
  lay_out_gyred "$@"
  lay_out_gyre-tools "$@"
  rm -r "$1/DEBIAN"
  mv "$1/usr" "$1/gyre"
  mv "$1/etc" "$1/gyre"
  sed -i 's,/usr/,/opt/gyre/,g' "$1"/gyre/lib/systemd/system/*.service
  bundle_libraries "$1/gyre"
}

lay_out_image() {
  lay_out_tarball "$1/opt" "$2"
  rm -r "$1"/opt/gyre/{etc,libexec,lib/{systemd,sysusers.d},share/{bash-completion,doc/gyred,gyre,man}}
  # Libraries open these files by their paths: for the case of a principal's letters, and for keys under DES.
  cp --parents -t "$1" /usr/lib/locale/C.utf8/LC_CTYPE "$(pkg-config --variable=modulesdir libcrypto)/legacy.so"
  install -d -m 1777 "$1/tmp"
  install -d -m 750 "$1/var/lib/gyre"
}
