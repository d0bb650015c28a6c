# Everything comes from Debian packages (tools/dev/setup); nothing is fetched.
# The three rule repositories exist because Bazel 4.2.3 asks for them even in a
# plain C++ tree: rules_java and rules_proto are Debian's, the rest are stubs.
workspace(name = "gyre")

local_repository(
    name = "rules_cc",
    path = "tools/bazel/stubs/rules_cc",
)

local_repository(
    name = "remote_coverage_tools",
    path = "tools/bazel/stubs/remote_coverage_tools",
)

local_repository(
    name = "rules_java",
    path = "/usr/share/bazel/rules/java",
)

local_repository(
    name = "rules_proto",
    path = "/usr/share/bazel/rules/proto",
)

new_local_repository(
    name = "system",
    build_file = "//tools/third_party:system.BUILD",
    path = "/usr/share/bazel",
)

# The list of installed packages, for //tools/bazel:header_versions.
new_local_repository(
    name = "dpkg",
    build_file_content = 'exports_files(["status"])',
    path = "/var/lib/dpkg",
)
