"""Rules for programs on Gyre: cc_binary, cc_library and cc_test with C++20 and the engine."""

# Bazel prints this label when the repository is missing, so the file's name is the advice.
load("@system//:WORKSPACE needs the line gyre_deps(), loaded from deps.bzl", "cc_rules")

def _on_gyre(rule, copts = [], deps = [], **kwargs):
    rule(copts = ["-std=c++20"] + copts, deps = deps + [Label("//:gyre")], **kwargs)

def gyre_binary(name, **kwargs):
    _on_gyre(cc_rules.binary, name = name, **kwargs)

def gyre_library(name, **kwargs):
    _on_gyre(cc_rules.library, name = name, **kwargs)

def gyre_test(name, **kwargs):
    _on_gyre(cc_rules.test, name = name, **kwargs)
