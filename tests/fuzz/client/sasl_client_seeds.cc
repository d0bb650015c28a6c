// Writes the seed corpus of sasl_client_fuzz, whose client has the nonce "n".
#include "tests/fuzz/write_seeds.h"

int main(int argc, char** argv) {
  return gyre::WriteSeeds(argc, argv, {"r=nonce,s=c2FsdA==,i=4096", "r=no,s=,i=4096,x=extension"});
}
