# Everything comes from Debian packages (tools/dev/setup); nothing is fetched.
workspace(name = "gyre")

load("//:deps.bzl", "gyre_deps")

gyre_deps()

# The list of installed packages, for //tools/bazel:header_versions.
new_local_repository(
    name = "dpkg",
    build_file_content = 'exports_files(["status"])',
    path = "/var/lib/dpkg",
)
