load("//tools/bazel:defs.bzl", "gyre_cc_test")

gyre_cc_test(
    name = "buffer_test",
    deps = ["//engine/memory:buffer"],
)

gyre_cc_test(
    name = "buffer_allocator_test",
    deps = ["//engine/memory:buffer_allocator"],
)

gyre_cc_test(
    name = "large_ranges_test",
    deps = [
        "//engine/base:round_up",
        "//engine/memory:large_ranges",
    ],
)

gyre_cc_test(
    name = "memory_limit_test",
    deps = ["//engine/memory:memory_limit"],
)

gyre_cc_test(
    name = "memory_pool_test",
    deps = [
        "//engine/base:random",
        "//engine/memory:memory_pool",
    ],
)

gyre_cc_test(
    name = "slab_pool_test",
    deps = [
        "//engine/memory:slab_pool",
        "//tools/third_party:absl",
    ],
)
