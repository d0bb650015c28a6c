"""Lays a C++ library and all it depends on out as a package: headers, an archive, and another for TLS."""

load("//tools/bazel:repositories.bzl", "SYSTEM_PACKAGES")

def _archives_of(library):
    links = library.linking_context.linker_inputs.to_list()
    return [each.static_library for link in links for each in link.libraries]

def _library_tree(ctx):
    library = ctx.attr.library[CcInfo]
    tls = ctx.attr.tls_library[CcInfo]
    links = library.linking_context.linker_inputs.to_list()
    archives = _archives_of(ctx.attr.code[CcInfo])
    tls_archives = [archive for archive in _archives_of(ctx.attr.tls_code[CcInfo]) if archive not in archives]
    flags = depset([flag for link in links for flag in link.user_link_flags]).to_list()
    places = {
        header: "usr/include/gyre/" + header.short_path
        for each in (library, tls)
        for header in each.compilation_context.headers.to_list()
        if header.extension == "h"
    }
    for template, place in ctx.attr.templates.items():
        filled = ctx.actions.declare_file(template.label.name + ".filled")
        ctx.actions.expand_template(
            template = template.files.to_list()[0],
            output = filled,
            substitutions = {"@LIBS@": " ".join(flags), "@PACKAGES@": ", ".join(SYSTEM_PACKAGES.keys())},
        )
        places[filled] = place

    tree = ctx.actions.declare_directory(ctx.label.name)
    script = ["set -e"]
    script += ["install -D %s %s/%s" % (file.path, tree.path, place) for file, place in places.items()]
    for name, members in (("gyre", archives), ("gyre-tls", tls_archives)):
        script += ["ar -M <<END", "create %s/usr/lib/lib%s.a" % (tree.path, name)]
        script += ["addlib " + archive.path for archive in members] + ["save", "end", "END"]
    ctx.actions.run_shell(
        command = "\n".join(script),
        inputs = archives + tls_archives + places.keys(),
        outputs = [tree],
        use_default_shell_env = True,
    )
    return [DefaultInfo(files = depset([tree]))]

library_tree = rule(
    implementation = _library_tree,
    attrs = {
        "code": attr.label(providers = [CcInfo], doc = "The target with the archives of `library`."),
        "library": attr.label(providers = [CcInfo]),
        "tls_code": attr.label(providers = [CcInfo]),
        "tls_library": attr.label(providers = [CcInfo]),
        "templates": attr.label_keyed_string_dict(
            allow_files = True,
            doc = "Files and their places. @LIBS@ and @PACKAGES@ stand for the system's libraries.",
        ),
    },
)
