package(default_visibility = [
    "//tests/unit/dev:__pkg__",
    "//tools/bazel:__subpackages__",
])

exports_files(["record.py"])

config_setting(
    name = "record",
    define_values = {"gyre_profile": "record"},
)

# The profile fits the compiler and the headers that it was recorded with: Debian's, on x86-64.
config_setting(
    name = "use",
    define_values = {
        "gyre_precompile": "1",
        "gyre_profile": "use",
    },
    values = {"cpu": "k8"},
)

# counts.tsv is LLVM's text format, with the lines of each function joined by tabs.
# llvm-profdata would take a pipe for an empty profile.
genrule(
    name = "indexed",
    srcs = ["counts.tsv"],
    outs = ["counts.profdata"],
    cmd = "tr '\\t' '\\n' <$< >$@.txt && llvm-profdata-19 merge --output=$@ $@.txt && rm $@.txt",
    tags = ["manual"],
)
