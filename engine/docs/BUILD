exports_files(["flags.md"])

filegroup(
    name = "pages",
    srcs = glob(["**/*.md"]),
    visibility = ["//tests:__subpackages__"],
)
