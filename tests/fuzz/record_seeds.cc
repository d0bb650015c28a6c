// Writes the seed corpus of record_fuzz.
#include "tests/fuzz/record_check.h"
#include "tests/fuzz/write_seeds.h"

int main(int argc, char** argv) { return gyre::WriteSeeds(argc, argv, gyre::RecordSeeds()); }
