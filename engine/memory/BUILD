load("//tools/bazel:defs.bzl", "gyre_cc_library")

package(default_visibility = [
    "//benchmarks:__subpackages__",
    "//engine/admin:__subpackages__",
    "//engine/broker:__subpackages__",
    "//engine/network:__subpackages__",
    "//engine/purgatory:__subpackages__",
    "//engine/record:__subpackages__",
    "//engine/service:__pkg__",
    "//engine/storage:__subpackages__",
    "//engine/timer:__subpackages__",
    "//engine/uring:__subpackages__",
    "//proto:__subpackages__",
    "//engine/tls:__subpackages__",
    "//tests:__subpackages__",
    "//tools:__subpackages__",
])

gyre_cc_library(
    name = "buffer",
    srcs = ["buffer.cc"],
    hdrs = ["buffer.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "buffer_allocator",
    srcs = ["buffer_allocator.cc"],
    hdrs = ["buffer_allocator.h"],
    deps = [
        ":buffer",
        ":slab_pool",
    ],
)

gyre_cc_library(
    name = "headroom",
    srcs = ["headroom.cc"],
    hdrs = ["headroom.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "large_ranges",
    srcs = ["large_ranges.cc"],
    hdrs = ["large_ranges.h"],
    deps = [
        ":buffer",
        "//engine/base:intrusive_list",
        "//engine/base:limits",
        "//engine/base:round_up",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "memory_limit",
    srcs = ["memory_limit.cc"],
    hdrs = ["memory_limit.h"],
    deps = ["//tools/third_party:absl"],
)

gyre_cc_library(
    name = "memory_pool",
    srcs = ["memory_pool.cc"],
    hdrs = ["memory_pool.h"],
    deps = [
        "//engine/base:intrusive_list",
        "//engine/base:limits",
        "//engine/concurrent:mutex",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)

gyre_cc_library(
    name = "poison",
    hdrs = ["poison.h"],
    visibility = ["//visibility:private"],
)

gyre_cc_library(
    name = "slab_caches",
    srcs = ["slab_caches.cc"],
    hdrs = ["slab_caches.h"],
    visibility = ["//visibility:private"],
    deps = [
        ":buffer",
        "//engine/base:limits",
        "//tools/third_party:absl",
    ],
)

gyre_cc_library(
    name = "slab_pool",
    srcs = ["slab_pool.cc"],
    hdrs = ["slab_pool.h"],
    deps = [
        ":buffer",
        ":poison",
        ":slab_caches",
        "//engine/base:limits",
        "//engine/base:round_up",
        "//tools/third_party:absl",
        "//tools/third_party:glog",
    ],
)
