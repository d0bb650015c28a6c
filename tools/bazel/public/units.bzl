"""Joins the sources of a public target for another project, which has none of this tree's configs.

engine/docs/decisions/0048-sources-compile-in-joined-units.md gives the reasons and the rules.
"""

load("//tools/bazel:joined.bzl", "for_including")

_SourcesInfo = provider(fields = {"sources": "(file, unit) of each source of a library and its dependencies."})

def _path_of(source):
    return source.owner.package + "/" + source.owner.name

def _unit_of(source, tags):
    # The linker takes whole units, so a source that defines flags is a unit of its own.
    names = _path_of(source)[:-len(".cc")].split("/")
    return "_".join(names if "unjoined" in tags else names[:2])

def _collect_sources(target, ctx):
    attributes = ctx.rule.attr
    own = [(file, _unit_of(file, attributes.tags)) for file in ctx.rule.files.srcs if file.extension == "cc"]
    return [_SourcesInfo(sources = depset(own, transitive = [each[_SourcesInfo].sources for each in attributes.deps]))]

_sources = aspect(implementation = _collect_sources, attr_aspects = ["deps"])

def _joined_units(ctx):
    elsewhere = {source: True for each in ctx.attr.without for source, _ in each[_SourcesInfo].sources.to_list()}
    members = {}
    for source, unit in ctx.attr.library[_SourcesInfo].sources.to_list():
        if source not in elsewhere:
            members.setdefault(unit, []).append(source)

    units = []
    for unit, sources in members.items():
        units.append(ctx.actions.declare_file("%s_%s.cc" % (ctx.label.name, unit)))
        ctx.actions.write(units[-1], "".join(sorted(['#include "%s"\n' % _path_of(each) for each in sources])))

    # Without the archives of the single libraries, Bazel never compiles a source alone.
    library = ctx.attr.library[CcInfo]
    system = [each for each in library.linking_context.linker_inputs.to_list() if not each.libraries]
    included = [source for sources in members.values() for source in sources]
    return [DefaultInfo(files = depset(units)), for_including(library, included, system)]

joined_units = rule(
    doc = "The units of `library`, for `srcs`; its headers and system libraries, for `deps`.",
    implementation = _joined_units,
    attrs = {
        "library": attr.label(aspects = [_sources], providers = [CcInfo]),
        "without": attr.label_list(aspects = [_sources], doc = "Libraries whose sources are in other units."),
    },
)
