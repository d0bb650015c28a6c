load("//tools/bazel:defs.bzl", "gyre_cc_binary", "gyre_cc_fuzz")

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

gyre_cc_fuzz(
    name = "jks_fuzz",
    srcs = ["jks_fuzz.cc"],
    deps = [
        "//engine/tls:openssl_ptr",
        "//engine/tls:store_formats",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_binary(
    name = "jks_seeds",
    testonly = True,
    srcs = ["jks_seeds.cc"],
    deps = [
        "//tests/fuzz:write_seeds",
        "//tests/unit/tls:test_certificates",
        "//tests/unit/tls:test_jks",
    ],
)
