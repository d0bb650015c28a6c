#include "engine/broker/security/sasl/salt_shape.h"

#include "absl/strings/str_cat.h"
#include "engine/sasl/scram.h"

namespace gyre {
namespace {

constexpr absl::string_view kDigits =
    "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

bool IsInBase(absl::string_view text, size_t base) {
  return text.find_first_not_of(kDigits.substr(0, base)) == absl::string_view::npos;
}

std::string Expand(absl::string_view seed, size_t size_bytes) {
  std::string bytes;
  while (bytes.size() < size_bytes)
    bytes += Hmac(ScramHash::kSha512, seed, absl::StrCat(bytes.size()));
  bytes.resize(size_bytes);
  return bytes;
}

// Divides a big-endian number in place, and returns the remainder as a digit.
char TakeDigit(std::string& number, size_t base) {
  size_t rest = 0;
  for (char& byte : number) {
    rest = rest * 256 + static_cast<unsigned char>(byte);
    byte = static_cast<char>(rest / base);
    rest %= base;
  }
  return kDigits[rest];
}

std::string MakeJavaSalt(absl::string_view seed) {
  std::string number = Expand(seed, 17);
  number[0] &= 3;  // 2 + 16 * 8 bits
  std::string digits;
  while (number.find_first_not_of('\0') != std::string::npos) digits += TakeDigit(number, 36);
  return {digits.rbegin(), digits.rend()};
}

}  // namespace

SaltShape SaltShape::Of(absl::string_view salt) {
  if (IsInBase(salt, 16)) return {Alphabet::kHexadecimal, salt.size()};
  if (IsInBase(salt, 36) && salt.size() >= 22 && salt.size() <= 26) return {};
  return {IsInBase(salt, 62) ? Alphabet::kAlphanumeric : Alphabet::kBytes, salt.size()};
}

std::string SaltShape::MakeSalt(absl::string_view seed) const {
  if (alphabet == Alphabet::kJava) return MakeJavaSalt(seed);
  if (alphabet == Alphabet::kBytes) return Expand(seed, size_bytes);
  // With several bytes behind each digit, all digits are equally likely.
  constexpr size_t kBytesPerDigit = 4;
  const std::string bytes = Expand(seed, size_bytes * kBytesPerDigit);
  std::string salt;
  for (size_t position = 0; position < bytes.size(); position += kBytesPerDigit) {
    std::string number = bytes.substr(position, kBytesPerDigit);
    salt += TakeDigit(number, alphabet == Alphabet::kHexadecimal ? 16 : 62);
  }
  return salt;
}

}  // namespace gyre
