"""The options of profile-guided optimisation (engine/docs/decisions/0070-a-profile-lays-out-the-code.md)."""

# The name of a file-local function would otherwise hold the output folder, which differs by config.
_SHORT_NAMES = ["-mllvm", "-static-func-full-module-prefix=false"]

PROFILE_COPTS = select({
    "//tools/bazel/profile:record": _SHORT_NAMES + ["-fprofile-generate"],
    "//tools/bazel/profile:use": _SHORT_NAMES + [
        "-fsplit-machine-functions",
        "-fno-plt",
        # On cold caches, compact code gains more than saved calls and jumps.
        "-mllvm",
        "-hot-callsite-threshold=400",
        "-mllvm",
        "-enable-ext-tsp-block-placement",
        # Loops over records and partitions make most counts, and a step that each request takes once is hot too.
        "-mllvm",
        "-profile-summary-cutoff-hot=999000",
        # Another load may often take a branch that the recorded loads took rarely.
        "-mllvm",
        "-profile-summary-cold-count=0",
        # A function that has changed since the recording is compiled as without a profile.
        "-Wno-backend-plugin",
    ],
    "//conditions:default": [],
})

PROFILE = select({
    "//tools/bazel/profile:use": ["//tools/bazel/profile:indexed"],
    "//conditions:default": [],
})
