"""The repository rules behind deps.bzl and MODULE.bazel."""

# The Debian packages that the engine is built with, and a header of each.
SYSTEM_PACKAGES = {
    "libabsl-dev": "absl/status/status.h",
    "libgflags-dev": "gflags/gflags.h",
    "libgoogle-glog-dev": "glog/logging.h",
    "libhttp-parser-dev": "http_parser.h",
    "liburing-dev": "liburing.h",
    "nlohmann-json3-dev": "nlohmann/json.hpp",
}

# //:defs.bzl takes the C++ rules from this file, so that a missing gyre_deps() is the first error.
_ADVICE = "WORKSPACE needs the line gyre_deps(), loaded from deps.bzl"
_CC_RULES = """\
load("@rules_cc//cc:defs.bzl", "cc_binary", "cc_library", "cc_test")
cc_rules = struct(binary = cc_binary, library = cc_library, test = cc_test)
"""

def _system_libraries(ctx):
    directories = ctx.os.environ.get("GYRE_INCLUDE_PATH", "/usr/include:/usr/local/include")
    missing = [
        package
        for package, header in SYSTEM_PACKAGES.items()
        if not any([ctx.path(each + "/" + header).exists for each in directories.split(":")])
    ]
    if missing:
        fail(("Gyre needs libraries whose headers are not in %s. Run: sudo apt-get install %s\n" +
              "If your compiler finds them elsewhere, add --repo_env=GYRE_INCLUDE_PATH=DIRECTORY") %
             (directories, " ".join(missing)))
    ctx.symlink(Label("//tools/third_party:system.BUILD"), "BUILD")
    ctx.file(_ADVICE, _CC_RULES)

system_libraries = repository_rule(_system_libraries, environ = ["GYRE_INCLUDE_PATH"])

def _stub_repository(ctx):
    stubs = ctx.path(Label("//tools/bazel:BUILD")).dirname.get_child("stubs")
    for entry in stubs.get_child(ctx.name).readdir():
        ctx.symlink(entry, entry.basename)

# A local_repository would look for the stub in the other project's tree.
stub_repository = repository_rule(_stub_repository, local = True)
