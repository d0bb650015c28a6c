"""The one place for compiler flags, and the macros every BUILD file uses.

gyre_cc_library: one unit (a header, a source, its dependencies), private by default.
gyre_cc_test:    tests/unit/<module>/<unit>_test.cc with GoogleTest's main.
gyre_cc_binary:  programs.
gyre_cc_fuzz:    a libFuzzer target under --config=fuzz; elsewhere a test that replays seeds.
"""

load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library", "cc_test")

COPTS = [
    "-std=c++20",
    "-Wall",
    "-Wextra",
    "-Werror",
    "-Wno-unused-parameter",
    "-Wno-sign-compare",
    "-Wno-missing-field-initializers",
    "-fno-exceptions",
] + select({
    "//tools/bazel:gcc": [
        "-Wno-attributes",
        "-Wno-dangling-else",
        # False alarms of gcc 12's optimiser inside inlined library code.
        "-Wno-array-bounds",
        "-Wno-maybe-uninitialized",
        "-Wno-stringop-overflow",
    ],
    "//conditions:default": [
        "-Wthread-safety",
        "-Wthread-safety-negative",
        "-Wno-thread-safety-negative",
        "-Wno-deprecated-declarations",
        "-Wno-c99-designator",
    ],
})

# These tests run little and compile long, so they are not optimised.
_UNOPTIMISED = ("tests/unit", "tests/integration", "tests/stress", "tests/crash", "tests/compat")

# Optimising instrumented code takes longer than the tests spend in these folders.
_UNOPTIMISED_UNDER_SANITIZERS = (
    "engine/broker",
    "engine/client",
    "engine/process",
    "engine/service",
    "engine/tls",
    "tools/examples",
    "tools/gyred",
    "tools/load/report",
    "tools/log",
)

# Another project chooses the compiler, whose warnings about Gyre are not that project's concern.
_DEPENDENCY_COPTS = ["-std=c++20", "-fno-exceptions", "-w"]

def _compile(rule, copts, deps, **kwargs):
    if native.repository_name() != "@":
        rule(copts = _DEPENDENCY_COPTS + copts, deps = deps, **kwargs)
        return
    package = native.package_name()
    usual = _options(package.startswith(_UNOPTIMISED), copts)
    sanitized = _options(package.startswith(_UNOPTIMISED + _UNOPTIMISED_UNDER_SANITIZERS), copts)
    precompiled = {
        "//tools/bazel:precompile": usual,
        "//tools/bazel:precompile_asan": sanitized,
        "//tools/bazel:precompile_tsan": sanitized,
    }
    all_copts = {"//conditions:default": usual.copts}
    headers = {"//conditions:default": []}
    for condition, options in precompiled.items():
        all_copts[condition] = options.copts + options.include
        headers[condition] = options.headers
    rule(copts = COPTS + select(all_copts), deps = deps + select(headers), **kwargs)

def _options(is_unoptimised, own_copts):
    copts = (["-O0"] if is_unoptimised else []) + own_copts

    # A precompiled header fits only sources that have no options of their own.
    if own_copts:
        return struct(copts = copts, include = [], headers = [])
    header = "//tools/bazel:test_headers" if is_unoptimised else "//tools/bazel:headers"
    return struct(copts = copts, include = ["-include-pch", "$(location %s)" % header], headers = [header])

def gyre_cc_library(name, copts = [], deps = [], **kwargs):
    # Programs and tests are linked statically, so nobody needs a shared library. One for each
    # unit would also lose what --as-needed finds unneeded in a test itself.
    _compile(cc_library, copts, deps, name = name, linkstatic = True, **kwargs)

def gyre_cc_binary(name, copts = [], deps = [], **kwargs):
    _compile(cc_binary, copts, deps, name = name, **kwargs)

def gyre_cc_test(name, srcs = None, deps = [], copts = [], size = "small", **kwargs):
    deps = deps + ["//tools/third_party:gtest_main"]
    _compile(cc_test, copts, deps, name = name, srcs = srcs or [name + ".cc"], size = size, **kwargs)

def gyre_cc_fuzz(name, srcs, deps = [], **kwargs):
    cc_binary(
        name = name,
        srcs = srcs,
        copts = COPTS,
        linkopts = ["-fsanitize=fuzzer"],
        deps = deps,
        testonly = True,
        tags = ["manual"],
        **kwargs
    )
