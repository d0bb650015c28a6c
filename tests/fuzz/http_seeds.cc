// Writes the seed corpus of http_fuzz.
#include "tests/fuzz/http_seeds.h"
#include "tests/fuzz/write_seeds.h"

int main(int argc, char** argv) { return gyre::WriteSeeds(argc, argv, gyre::HttpSeeds()); }
