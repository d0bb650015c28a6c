"""Precompiles the headers of other libraries, whose parsing is half of a source's compile time."""

def _precompiled_headers(ctx):
    toolchain = ctx.attr._cc_toolchain[cc_common.CcToolchainInfo]
    features = cc_common.configure_features(
        ctx = ctx,
        cc_toolchain = toolchain,
        requested_features = ctx.features,
        unsupported_features = ctx.disabled_features,
    )

    # clang accepts a precompiled header only from a compilation with the same options.
    options = cc_common.get_memory_inefficient_command_line(
        feature_configuration = features,
        action_name = "c++-compile",
        variables = cc_common.create_compile_variables(
            feature_configuration = features,
            cc_toolchain = toolchain,
            user_compile_flags = ctx.fragments.cpp.copts + ctx.fragments.cpp.cxxopts + ctx.attr.copts,
        ),
    )
    output = ctx.actions.declare_file(ctx.label.name + ".pch")
    arguments = ctx.actions.args()
    arguments.add_all(options)
    arguments.add_all(["-fpch-instantiate-templates", "-Xclang", "-fno-pch-timestamp"])
    arguments.add_all(ctx.attr.headers, before_each = "-include")

    # The output records the absolute path of its main file. A system header in that place keeps
    # the output valid for every checkout that shares a cache.
    arguments.add_all(["-x", "c++-header", "/usr/include/stdc-predef.h", "-o", output])
    ctx.actions.run(
        executable = cc_common.get_tool_for_action(feature_configuration = features, action_name = "c++-compile"),
        arguments = [arguments],
        inputs = ctx.files.versions + ctx.files._ignorelists,
        outputs = [output],
        mnemonic = "PrecompileHeaders",
        use_default_shell_env = True,
    )
    return [
        DefaultInfo(files = depset([output])),
        CcInfo(compilation_context = cc_common.create_compilation_context(headers = depset([output] + ctx.files._ignorelists))),
    ]

precompiled_headers = rule(
    implementation = _precompiled_headers,
    attrs = {
        "copts": attr.string_list(),
        "headers": attr.string_list(doc = "System headers, as an #include names them."),
        "versions": attr.label(doc = "A file that changes whenever those headers do."),
        "_ignorelists": attr.label(
            doc = "Files that --config=asan names. Through this target they are inputs of every compilation.",
            default = "//tools/bazel:ignorelists",
        ),
        "_cc_toolchain": attr.label(default = "@bazel_tools//tools/cpp:current_cc_toolchain"),
    },
    fragments = ["cpp"],
)
