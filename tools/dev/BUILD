# The scripts that tests/unit/dev runs.
package(default_visibility = ["//tests/unit/dev:__pkg__"])

filegroup(
    name = "linting",
    srcs = glob(["linting/*.py"]),
)

filegroup(
    name = "shell",
    srcs = [
        "lib.sh",
        "object_cache.sh",
        "stages.sh",
    ],
)
