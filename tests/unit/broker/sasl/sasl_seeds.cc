// Writes the seed corpus of sasl_fuzz.
#include "tests/fuzz/write_seeds.h"
#include "tests/unit/broker/sasl/sasl_check.h"

int main(int argc, char** argv) { return gyre::WriteSeeds(argc, argv, gyre::SaslSeeds()); }
