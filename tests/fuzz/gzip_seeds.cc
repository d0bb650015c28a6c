// Writes the seed corpus of gzip_fuzz.
#include "tests/fuzz/gzip_check.h"
#include "tests/fuzz/write_seeds.h"

int main(int argc, char** argv) { return gyre::WriteSeeds(argc, argv, gyre::GzipSeeds()); }
