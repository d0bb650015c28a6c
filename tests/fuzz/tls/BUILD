load("//tools/bazel:defs.bzl", "gyre_cc_fuzz")

gyre_cc_fuzz(
    name = "tls_text_fuzz",
    srcs = ["tls_text_fuzz.cc"],
    deps = [
        "//engine/tls:certificate",
        "//engine/tls:openssl_ptr",
        "//engine/tls:principal_mapper",
        "//engine/tls:store_formats",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
        "//tools/third_party:openssl",
    ],
)
