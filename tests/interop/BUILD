# The scripts here need real clients and run outside Bazel; see tools/dev/interop.
exports_files([
    "harness.py",
    "kafka_wire.py",
])
