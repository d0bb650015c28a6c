load(":defs.bzl", "COPTS")
load(":precompiled.bzl", "precompiled_headers")

package(default_visibility = ["//visibility:public"])

config_setting(
    name = "gcc",
    values = {"define": "gyre_compiler=gcc"},
)

config_setting(
    name = "join",
    values = {"define": "gyre_join=1"},
)

config_setting(
    name = "precompile",
    values = {"define": "gyre_precompile=1"},
)

[config_setting(
    name = "precompile_" + sanitizer,
    define_values = {"gyre_sanitizer": sanitizer},
    values = {"define": "gyre_precompile=1"},
) for sanitizer in [
    "asan",
    "tsan",
]]

# Bazel does not watch system headers, and clang refuses a precompiled header once one of them changed.
genrule(
    name = "header_versions",
    srcs = ["@dpkg//:status"],
    outs = ["header_versions.txt"],
    cmd = "dpkg-query -W clang-19 libc6-dev linux-libc-dev 'libstdc++-*-dev' libabsl-dev " +
          "libgflags-dev libgoogle-glog-dev libgtest-dev > $@",
    tags = ["manual"],
)

filegroup(
    name = "ignorelists",
    srcs = glob(["*_ignorelist.txt"]),
)

HEADERS = [
    "algorithm",
    "array",
    "atomic",
    "chrono",
    "condition_variable",
    "deque",
    "functional",
    "map",
    "memory",
    "mutex",
    "optional",
    "set",
    "string",
    "thread",
    "variant",
    "vector",
    "absl/container/flat_hash_map.h",
    "absl/container/flat_hash_set.h",
    "absl/container/inlined_vector.h",
    "absl/functional/any_invocable.h",
    "absl/status/statusor.h",
    "absl/strings/str_cat.h",
    "absl/strings/str_format.h",
    "absl/strings/str_join.h",
    "absl/strings/str_split.h",
    "glog/logging.h",
]

precompiled_headers(
    name = "headers",
    copts = COPTS,
    headers = HEADERS,
    tags = ["manual"],
    versions = ":header_versions",
)

precompiled_headers(
    name = "test_headers",
    copts = COPTS + ["-O0"],
    headers = HEADERS + ["gtest/gtest.h"],
    tags = ["manual"],
    versions = ":header_versions",
)
