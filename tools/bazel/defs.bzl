"""The one place for compiler flags, and the macros every BUILD file uses.

gyre_cc_library: one unit (a header, a source, its dependencies), private by default.
gyre_cc_test:    tests/unit/<module>/<unit>_test.cc with GoogleTest's main.
gyre_cc_binary:  programs.
gyre_cc_fuzz:    a libFuzzer target, for --config=fuzz.

The configs opt, asan and tsan compile sources in joined units (joined.bzl). `joined = False` keeps
a library or a test out of those: one that defines flags or replaces the allocator needs that.
"""

load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library")
load("//tests/program:programs.bzl", "PROGRAMS")
load(":joined.bzl", "joined_library", "joined_tests", "program_test", "test_folder", "test_part")
load("//tools/bazel/profile:options.bzl", "PROFILE", "PROFILE_COPTS")
load("//tools/bazel/public:units.bzl", "joined_units")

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

_JOINED = ("engine/", "proto", "tools/")

# These tests, and proto's tables for tests, run little and compile long, so they are not optimised.
_UNOPTIMISED = ("tests/unit", "tests/integration", "tests/stress", "tests/crash", "tests/compat")

# Optimising instrumented code takes longer than the tests spend in these folders.
_UNOPTIMISED_UNDER_SANITIZERS = (
    "engine/admin",
    "engine/broker",
    "engine/client",
    "engine/config",
    "engine/process",
    "engine/sasl",
    "engine/service",
    "engine/storage",
    "engine/tls",
    "proto",
    "tests",
    "tools/examples",
    "tools/gyred",
    "tools/load/report",
    "tools/log",
)

# Another project chooses the compiler, whose warnings about Gyre are not that project's concern.
_DEPENDENCY_COPTS = ["-std=c++20", "-fno-exceptions", "-w"]

def _compile(rule, copts, deps, folder = None, **kwargs):
    if native.repository_name() != "@":
        rule(copts = _DEPENDENCY_COPTS + copts, deps = deps, **kwargs)
        return
    package = folder or native.package_name()
    is_unoptimised = package.startswith(_UNOPTIMISED) or (package == "proto" and kwargs.get("testonly"))
    usual = _options(is_unoptimised, copts)
    sanitized = _options(package.startswith(_UNOPTIMISED_UNDER_SANITIZERS), copts)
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

def _if_joined(joined, otherwise):
    if native.repository_name() != "@":
        return otherwise
    return select({"//tools/bazel:join": joined, "//conditions:default": otherwise})

def gyre_cc_library(name, srcs = [], copts = [], deps = [], joined = True, **kwargs):
    if joined and not copts and not kwargs.get("testonly") and native.package_name().startswith(_JOINED):
        kwargs["textual_hdrs"] = _if_joined(srcs, [])
        srcs = _if_joined([], srcs)
    if native.package_name().startswith("tests/"):
        # A test program compiles these sources itself.
        kwargs["tags"] = kwargs.get("tags", []) + ["manual"]
    if not joined:
        kwargs["tags"] = kwargs.get("tags", []) + ["unjoined"]

    # Programs and tests are linked statically, so nobody needs a shared library. One for each
    # unit would also lose what --as-needed finds unneeded in a test itself.
    _compile(cc_library, copts, deps, name = name, srcs = srcs, linkstatic = True, **kwargs)

def gyre_public_library(name, deps, base = []):
    """A target for other projects, which get it as NAME.joined. `base` has the code that it shares."""
    gyre_cc_library(name, deps = deps)
    if native.repository_name() != "@":
        units = name + ".units"
        joined_units(name = units, library = name, without = base)
        gyre_cc_library(name + ".joined", srcs = [units], deps = [each + ".joined" for each in base] + [units])

def gyre_joined_library(name, **kwargs):
    joined_library(
        name = name,
        copts = COPTS + PROFILE_COPTS,
        profile = PROFILE,
        precompiled = select({"//tools/bazel:precompile": ["//tools/bazel:headers"], "//conditions:default": []}),
        precompiled_unoptimised = select({
            "//tools/bazel:precompile": ["//tools/bazel:test_headers"],
            "//conditions:default": [],
        }),
        tags = ["manual"],
        unoptimised = select({
            "//tools/bazel:precompile_asan": list(_UNOPTIMISED_UNDER_SANITIZERS),
            "//tools/bazel:precompile_tsan": list(_UNOPTIMISED_UNDER_SANITIZERS),
            "//conditions:default": [],
        }),
        **kwargs
    )

def _program(name, copts, deps, **kwargs):
    joined = ["//tools/bazel/joined:" + each for each in ("programs", "tls", "gyre")]
    _compile(cc_binary, copts, deps + _if_joined(joined, []), name = name, **kwargs)

def gyre_cc_binary(name, copts = [], deps = [], **kwargs):
    # Through this target //tools/bazel/joined reaches the program's private libraries.
    cc_library(
        name = name + ".deps",
        deps = deps,
        tags = ["manual"],
        testonly = kwargs.get("testonly"),
        visibility = ["//tools/bazel/joined:__pkg__"],
    )
    _program(name, copts, deps, **kwargs)

def gyre_cc_fuzz(name, deps = [], **kwargs):
    _program(name, [], deps, linkopts = ["-fsanitize=fuzzer"], testonly = True, tags = ["manual"], **kwargs)

_ONLY_FOR_TESTS = {"tags": ["manual"], "testonly": True}

def gyre_test_program(name, folders):
    """The program with every *_test.cc of the folders of tests/."""
    source = name + "_source"
    parts = ["//tests/%s:test_folder" % each for each in folders]
    joined_tests(name = source, out = name + ".cc", parts = parts, **_ONLY_FOR_TESTS)
    visible = {"visibility": ["//tests:__subpackages__"]}
    deps = [source, "//tests/program:run_target"]
    _program(name, [], deps, srcs = [name + ".cc"], folder = "tests/" + folders[0], **dict(visible, **_ONLY_FOR_TESTS))

def _folder_program():
    """The program that holds the folder's tests. The first call declares the folder's share."""
    folder = native.package_name()[len("tests/"):]
    shared = [name for name, folders in PROGRAMS.items() if folder in folders]
    if not native.existing_rule("test_folder"):
        parts = [source + ".part" for source in native.glob(["*_test.cc"])]
        test_folder(name = "test_folder", parts = parts, visibility = ["//tests/program:__pkg__"], **_ONLY_FOR_TESTS)
        if not shared:
            gyre_test_program("joined_tests", [folder])
    return "//tests/program:%s_tests" % shared[0] if shared else ":joined_tests"

def _share(labels, joined, test):
    """A test's share of its program."""
    if not joined:
        return []
    if "notsan" in test.get("tags", []):
        return select({"//tools/bazel:precompile_tsan": [], "//conditions:default": labels})
    return labels

def gyre_cc_test(name, srcs = None, deps = [], size = "small", joined = True, **kwargs):
    srcs = srcs or [name + ".cc"]
    deps = deps + ["//tools/third_party:gtest_main"]
    own = name + ".program"
    _program(own, [], deps, srcs = srcs, **_ONLY_FOR_TESTS)

    tests = [each for each in srcs if each.endswith("_test.cc")]
    support = name + ".deps"
    gyre_cc_library(support, srcs = [each for each in srcs if each not in tests], deps = deps, **_ONLY_FOR_TESTS)
    for source in tests:
        share = {"deps": _share([support], joined, kwargs), "srcs": _share([source], joined, kwargs)}
        test_part(name = source + ".part", test = name, **dict(share, **_ONLY_FOR_TESTS))
    shared = _folder_program()
    program = _if_joined(shared, own) if joined else own
    program_test(name = name, program = program, size = size, **kwargs)
