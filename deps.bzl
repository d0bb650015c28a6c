"""The repositories that Gyre needs. A WORKSPACE that names @gyre goes on with:

    load("@gyre//:deps.bzl", "gyre_deps")
    gyre_deps()
"""

load("//tools/bazel:repositories.bzl", "stub_repository", "system_libraries")

def gyre_deps():
    """Declares the system's libraries, and the rule repositories that the workspace lacks."""
    system_libraries(name = "system")

    # Debian's Bazel, which reports no version, would download these even for a plain C++ tree.
    if native.bazel_version:
        return
    for name in ["rules_cc", "remote_coverage_tools"]:
        if not native.existing_rule(name):
            stub_repository(name = name)
    for language in ["java", "proto"]:
        if not native.existing_rule("rules_" + language):
            native.local_repository(name = "rules_" + language, path = "/usr/share/bazel/rules/" + language)
