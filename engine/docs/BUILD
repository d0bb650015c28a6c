exports_files(["flags.md"])
