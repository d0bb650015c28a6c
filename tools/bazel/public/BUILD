load("//tools/bazel:defs.bzl", "gyre_public_library")

package(default_visibility = ["//:__pkg__"])

# The server, its decoders, connection handles and the connector.
gyre_public_library(
    name = "network",
    deps = [
        "//engine/base:version",
        "//engine/network:connector",
        "//engine/network:socket_server",
        "//engine/network/push:connection_handler",
        "//engine/network/push:connection_set",
    ],
)

# The network with Service, HTTP, files, timers and delayed operations.
gyre_public_library(
    name = "gyre",
    base = [":network"],
    deps = [
        ":network",
        "//engine/admin:http_handler",
        "//engine/fs:file_system",
        "//engine/process:service_notifier",
        "//engine/purgatory:delayed_operation_purgatory",
        "//engine/service",
        "//engine/service:connector_thread",
        "//engine/timer",
    ],
)

# TLS for listeners. Only this target needs OpenSSL and RE2.
gyre_public_library(
    name = "tls",
    base = [":gyre"],
    deps = ["//engine/tls/server:tls_flags"],
)
