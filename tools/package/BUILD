# The content of the Debian packages that tools/dev/package makes.
load(":library_tree.bzl", "library_tree")

exports_files(["from_help.py"])

library_tree(
    name = "libgyre-dev",
    code = select({
        "//tools/bazel:join": "//tools/bazel/joined:gyre",
        "//conditions:default": "//:gyre",
    }),
    library = "//:gyre",
    tags = ["manual"],
    templates = {
        "libgyre-dev.control": "DEBIAN/control",
        "gyre-config.cmake": "usr/lib/cmake/gyre/gyre-config.cmake",
        "gyre.pc": "usr/lib/pkgconfig/gyre.pc",
        "gyre-tls.pc": "usr/lib/pkgconfig/gyre-tls.pc",
    },
    tls_code = select({
        "//tools/bazel:join": "//tools/bazel/joined:tls",
        "//conditions:default": "//:tls",
    }),
    tls_library = "//:tls",
)
