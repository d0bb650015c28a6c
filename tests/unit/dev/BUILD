# Tests of the scripts in tools/dev.

[sh_test(
    name = name,
    size = "medium",
    srcs = ["python.sh"],
    args = ["$(location %s.py)" % name],
    data = [name + ".py"] + data,
    tags = ["nosan"],  # No C++ of the tree runs.
) for name, data in {
    "lint_test": [
        "//:.clang-format",
        "//:.clang-tidy",
        "//tools/dev:linting",
    ],
    "object_cache_test": ["//tools/dev:shell"],
    "runner_test": ["//tests/interop:harness.py"],
    "pages_test": ["//tools/dev:linting"],
    "record_profile_test": ["//tools/bazel/profile:record.py"],
    "stages_test": [
        "//tests/interop:harness.py",
        "//tools/dev:shell",
    ],
}.items()]

sh_test(
    name = "code_layout_test",
    size = "small",
    srcs = ["code_layout_test.sh"],
    args = ["$(location //tools/gyred)"] + select({
        "//tools/bazel/profile:use": ["with-profile"],
        "//conditions:default": ["without-profile"],
    }),
    data = ["//tools/gyred"],
    tags = ["nosan"],
)
