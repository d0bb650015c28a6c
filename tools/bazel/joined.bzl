"""Compiles many sources as one translation unit (a unity build), which pays for their headers once.

engine/docs/decisions/0048-sources-compile-in-joined-units.md gives the reasons and the rules.
"""

_SourcesInfo = provider(fields = {"sources": "The joinable sources of a library and its dependencies."})
_SupportInfo = provider(fields = {"sources": "Pairs of a library of tests/ and a source of that library."})
_PartInfo = provider(fields = {"support": "As _SupportInfo's.", "tests": "Pairs of a source and its target's name."})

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
        flags += ["-fprofile-use=" + file.path for file in ctx.files.profile]
        contexts = [libraries.compilation_context]
        for header in ctx.attr.precompiled_unoptimised if is_unoptimised else ctx.attr.precompiled:
            flags += ["-include-pch", header.files.to_list()[0].path]
            contexts.append(header[CcInfo].compilation_context)
        objects.append(cc_common.compile(
            name = name,
            srcs = [source],
            additional_inputs = ctx.files.profile,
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
        "profile": attr.label_list(allow_files = True, doc = "The profile that guides the optimiser, or none."),
        "units": attr.string_list(doc = "Folders that are units of their own, apart from their module."),
        "unoptimised": attr.string_list(doc = "Folders whose units are compiled with -O0."),
        "without": attr.label_list(aspects = [_sources], doc = "Libraries that another joined_library holds."),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    fragments = ["cpp"],
)

def _collect_support(target, ctx):
    attributes = ctx.rule.attr
    is_support = ctx.rule.kind == "cc_library" and target.label.package.startswith("tests/")
    own = [(target.label, file) for file in ctx.rule.files.srcs if file.extension == "cc"] if is_support else []
    below = [each[_SupportInfo].sources for each in getattr(attributes, "deps", [])]
    return [_SupportInfo(sources = depset(own, transitive = below))]

_support = aspect(implementation = _collect_support, attr_aspects = ["deps"])

def _merge_parts(parts):
    return struct(
        cc_info = cc_common.merge_cc_infos(cc_infos = [each[CcInfo] for each in parts]),
        support = depset(transitive = [each[_PartInfo].support for each in parts]),
        tests = [test for each in parts for test in each[_PartInfo].tests],
    )

def _test_part(ctx):
    support = depset(transitive = [each[_SupportInfo].sources for each in ctx.attr.deps])
    return [
        _PartInfo(support = support, tests = [(file, ctx.attr.test) for file in ctx.files.srcs]),
        cc_common.merge_cc_infos(cc_infos = [each[CcInfo] for each in ctx.attr.deps]),
    ]

test_part = rule(
    doc = "The share of one source in a test program.",
    implementation = _test_part,
    attrs = {
        "deps": attr.label_list(aspects = [_support], providers = [CcInfo]),
        "srcs": attr.label_list(allow_files = True),
        "test": attr.string(),
    },
)

def _test_folder(ctx):
    merged = _merge_parts(ctx.attr.parts)
    return [_PartInfo(support = merged.support, tests = merged.tests), merged.cc_info]

test_folder = rule(
    doc = "The share of one folder in a test program.",
    implementation = _test_folder,
    attrs = {"parts": attr.label_list(providers = [_PartInfo])},
)

# A test lies wholly in one anonymous namespace. A named one around that keeps the files' names apart.
_PASTE = """echo '#line 1 "{path}"'
sed -e 's,^namespace {{$,namespace part{number} {{ &,' -e 's,^}}  // namespace$,}} &,' {path}
"""

# Some fixtures lie in gyre::testing, which would hide GoogleTest's namespace from the later files.
_HEAD = """echo 'namespace testing {} namespace gyre::testing { using namespace ::testing; }'
"""
_MAIN = """cat <<'END'
#include "tests/program/run_target.h"
int main(int argc, char** argv) { return gyre::RunTestsOfTarget({%s}, argc, argv); }
END
"""

def for_including(cc_info, sources, linker_inputs):
    """`cc_info` for a unit that includes `sources`, and links only `linker_inputs`."""
    return cc_common.merge_cc_infos(cc_infos = [
        CcInfo(compilation_context = cc_info.compilation_context),
        CcInfo(
            compilation_context = cc_common.create_compilation_context(headers = depset(sources)),
            linking_context = cc_common.create_linking_context(linker_inputs = depset(linker_inputs)),
        ),
    ])

def _joined_tests(ctx):
    merged = _merge_parts(ctx.attr.parts)
    folders = {}
    for file, test in merged.tests:
        if folders.setdefault(test, file.dirname) != file.dirname:
            fail("%s and %s share a program, and each has a %s: rename one" % (folders[test], file.dirname, test))
    support = merged.support.to_list()
    script = [_HEAD] + [_PASTE.format(path = file.path, number = number) for number, (file, _) in enumerate(merged.tests)]

    # The support comes last, so that no test sees its file-local names.
    script += ["echo '#include \"%s\"'\n" % file.short_path for _, file in support]
    script.append(_MAIN % ", ".join(['{"%s", "%s"}' % (file.path, test) for file, test in merged.tests]))
    ctx.actions.run_shell(
        command = "set -e\nexec >%s\n%s" % (ctx.outputs.out.path, "".join(script)),
        inputs = [file for file, _ in merged.tests],
        outputs = [ctx.outputs.out],
        use_default_shell_env = True,
    )
    owners = {label: True for label, _ in support}
    linked = [each for each in merged.cc_info.linking_context.linker_inputs.to_list() if each.owner not in owners]
    return [for_including(merged.cc_info, [file for _, file in support], linked)]

joined_tests = rule(
    doc = "The source of a test program, with its libraries of tests/, and the other libraries to link.",
    implementation = _joined_tests,
    attrs = {"out": attr.output(), "parts": attr.label_list(providers = [_PartInfo])},
)

# Bazel would hash the whole program again for each symbolic link to it.
_LAUNCHER = """#!/bin/bash
exec -a "$0" "$(dirname "$0")/{root}{program}" "$@"
"""

def _program_test(ctx):
    launcher = ctx.actions.declare_file(ctx.label.name)
    program = ctx.executable.program
    root = "../" * launcher.short_path.count("/")
    ctx.actions.write(launcher, _LAUNCHER.format(program = program.short_path, root = root), is_executable = True)
    runfiles = ctx.runfiles(ctx.files.data + [program])
    for each in ctx.attr.data:
        runfiles = runfiles.merge(each[DefaultInfo].default_runfiles)
    return [DefaultInfo(executable = launcher, runfiles = runfiles)]

program_test = rule(
    doc = "Runs a program under the test's name, by which the program knows the tests to run.",
    implementation = _program_test,
    attrs = {
        "data": attr.label_list(allow_files = True),
        "program": attr.label(executable = True, cfg = "target"),
    },
    test = True,
)
