"""The headers of libraries and programs as plain files, so that a test can compile without building."""

def _headers_of(ctx):
    headers = depset([
        header
        for each in ctx.attr.deps
        for header in each[CcInfo].compilation_context.headers.to_list()
        if header.extension == "h"
    ])
    paths = ctx.actions.declare_file(ctx.label.name + ".txt")
    ctx.actions.write(paths, "\n".join([header.short_path for header in headers.to_list()]))
    return [DefaultInfo(files = depset([paths]), runfiles = ctx.runfiles([paths], transitive_files = headers))]

headers_of = rule(
    implementation = _headers_of,
    attrs = {"deps": attr.label_list(providers = [CcInfo])},
    doc = "Gives a test all headers that `deps` can include, and their paths in NAME.txt.",
)
