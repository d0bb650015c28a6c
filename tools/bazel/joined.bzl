"""Compiles many sources as one translation unit (a unity build), which pays for their headers once.

engine/docs/decisions/0048-sources-compile-in-joined-units.md gives the reasons and the rules.
"""

_SourcesInfo = provider(fields = {"sources": "The joinable sources of a library and its dependencies."})
_PartInfo = provider(fields = {"sources": "A test's source, or none.", "test": "The name of its target."})

def _collect_sources(target, ctx):
    attributes = ctx.rule.attr
    own = [file for file in getattr(ctx.rule.files, "textual_hdrs", []) if file.extension == "cc"]
    below = [each[_SourcesInfo].sources for each in getattr(attributes, "deps", [])]
    return [_SourcesInfo(sources = depset(own, transitive = below))]

_sources = aspect(implementation = _collect_sources, attr_aspects = ["deps"])

def _sources_of(targets):
    return depset(transitive = [each[_SourcesInfo].sources for each in targets]).to_list()

def _unit_of(source, units):
    """The longest of `units` that the source's path begins with, or else its first two folders."""
    named = [unit for unit in units if source.short_path.startswith(unit + "/")]
    return max(named) if named else "/".join(source.short_path.split("/")[:2])

def _joined_library(ctx):
    toolchain = ctx.attr._cc_toolchain[cc_common.CcToolchainInfo]
    common = dict(
        actions = ctx.actions,
        cc_toolchain = toolchain,
        feature_configuration = cc_common.configure_features(
            ctx = ctx,
            cc_toolchain = toolchain,
            requested_features = ctx.features,
            unsupported_features = ctx.disabled_features,
        ),
    )
    libraries = cc_common.merge_cc_infos(cc_infos = [each[CcInfo] for each in ctx.attr.deps])
    elsewhere = {source: True for source in _sources_of(ctx.attr.without)}
    members = {}
    for source in _sources_of(ctx.attr.deps):
        if source not in elsewhere:
            members.setdefault(_unit_of(source, ctx.attr.units), []).append(source.short_path)

    objects = []
    for unit, paths in members.items():
        name = "%s_%s" % (ctx.label.name, unit.replace("/", "_"))
        source = ctx.actions.declare_file(name + ".cc")
        ctx.actions.write(source, "".join(['#include "%s"\n' % path for path in sorted(paths)]))
        is_unoptimised = unit.startswith(tuple(ctx.attr.unoptimised))
        flags = ctx.attr.copts + (["-O0"] if is_unoptimised else [])
        contexts = [libraries.compilation_context]
        for header in ctx.attr.precompiled_unoptimised if is_unoptimised else ctx.attr.precompiled:
            flags += ["-include-pch", header.files.to_list()[0].path]
            contexts.append(header[CcInfo].compilation_context)
        objects.append(cc_common.compile(
            name = name,
            srcs = [source],
            compilation_contexts = contexts,
            user_compile_flags = flags,
            **common
        )[1])
    linking, _ = cc_common.create_linking_context_from_compilation_outputs(
        name = ctx.label.name,
        compilation_outputs = cc_common.merge_compilation_outputs(compilation_outputs = objects),
        linking_contexts = [libraries.linking_context],
        disallow_dynamic_library = True,
        **common
    )
    return [CcInfo(linking_context = linking)]

joined_library = rule(
    doc = "The code of `deps` and all they depend on, without headers: a program still declares what it includes.",
    implementation = _joined_library,
    attrs = {
        "copts": attr.string_list(),
        "deps": attr.label_list(aspects = [_sources], providers = [CcInfo]),
        "precompiled": attr.label_list(doc = "The precompiled header that fits `copts`, or none."),
        "precompiled_unoptimised": attr.label_list(doc = "The same with -O0."),
        "units": attr.string_list(doc = "Folders that are units of their own, apart from their module."),
        "unoptimised": attr.string_list(doc = "Folders whose units are compiled with -O0."),
        "without": attr.label_list(aspects = [_sources], doc = "Libraries that another joined_library holds."),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    fragments = ["cpp"],
)

def _test_part(ctx):
    return [
        _PartInfo(sources = ctx.files.srcs, test = ctx.attr.test),
        cc_common.merge_cc_infos(cc_infos = [each[CcInfo] for each in ctx.attr.deps]),
    ]

test_part = rule(
    doc = "The share of one source in the test program of its folder.",
    implementation = _test_part,
    attrs = {
        "deps": attr.label_list(providers = [CcInfo]),
        "srcs": attr.label_list(allow_files = True),
        "test": attr.string(),
    },
)

# A test lies wholly in one anonymous namespace. A named one around that keeps the files' names apart.
_PASTE = """echo '#line 1 "{path}"'
sed -e 's,^namespace {{$,namespace part{number} {{ &,' -e 's,^}}  // namespace$,}} &,' {path}
"""
_MAIN = """cat <<'END'
#include "tests/program/run_target.h"
int main(int argc, char** argv) { return gyre::RunTestsOfTarget({%s}, argc, argv); }
END
"""

def _joined_tests(ctx):
    parts = [(file, each[_PartInfo].test) for each in ctx.attr.parts for file in each[_PartInfo].sources]
    script = [_PASTE.format(path = file.path, number = number) for number, (file, _) in enumerate(parts)]
    script.append(_MAIN % ", ".join(['{"%s", "%s"}' % (file.path, test) for file, test in parts]))
    ctx.actions.run_shell(
        command = "set -e\nexec >%s\n%s" % (ctx.outputs.out.path, "".join(script)),
        inputs = [file for file, _ in parts],
        outputs = [ctx.outputs.out],
        use_default_shell_env = True,
    )

joined_tests = rule(
    doc = "The source of a folder's test program.",
    implementation = _joined_tests,
    attrs = {"out": attr.output(), "parts": attr.label_list(providers = [_PartInfo])},
)

def _program_test(ctx):
    link = ctx.actions.declare_file(ctx.label.name)
    ctx.actions.symlink(output = link, target_file = ctx.executable.program, is_executable = True)
    runfiles = ctx.runfiles(ctx.files.data)
    for each in ctx.attr.data:
        runfiles = runfiles.merge(each[DefaultInfo].default_runfiles)
    return [DefaultInfo(executable = link, runfiles = runfiles)]

program_test = rule(
    doc = "Runs a program under the test's name, by which a folder's program knows the tests to run.",
    implementation = _program_test,
    attrs = {
        "data": attr.label_list(allow_files = True),
        "program": attr.label(executable = True, cfg = "target"),
    },
    test = True,
)
