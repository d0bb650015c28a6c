#include "engine/network/accept/address_holder.h"

#include <netinet/in.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <system_error>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace gyre {
namespace {

namespace fs = std::filesystem;

// As /proc/net/tcp has them, in hexadecimal.
constexpr char kListening[] = "0A";
constexpr char kTimeWait[] = "06";
// Of a process that is ending: the flag in /proc/PID/stat, and SIGKILL among the pending.
constexpr uint64_t kExiting = 0x4;
constexpr uint64_t kKilled = uint64_t{1} << (9 - 1);

struct SocketEntry {
  uint64_t inode = 0;
  uint32_t user_id = 0;
  bool listens = false;
};

std::string Read(const fs::path& path) {
  std::ifstream file(path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

// An address as the kernel prints it: words of 32 bits, each as this machine reads it.
std::string AsPrinted(const void* address, size_t size_bytes) {
  std::string text;
  for (size_t at = 0; at < size_bytes; at += 4) {
    uint32_t word = 0;
    std::memcpy(&word, static_cast<const char*>(address) + at, 4);
    absl::StrAppend(&text, absl::Hex(word, absl::kZeroPad8));
  }
  return absl::AsciiStrToUpper(text);
}

bool IsPrintedWildcard(absl::string_view printed) {
  return printed.find_first_not_of('0') == absl::string_view::npos;
}

// Lines of "sl local_address rem_address st … uid timeout inode …".
std::optional<SocketEntry> FindSocket(const fs::path& table, const std::string& wanted,
                                      uint16_t port) {
  std::optional<SocketEntry> found;
  for (const std::string& line :
       std::vector<std::string>(absl::StrSplit(Read(table), '\n', absl::SkipEmpty()))) {
    const std::vector<absl::string_view> fields = absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (fields.size() < 10 || fields[3] == kTimeWait) continue;
    const std::vector<absl::string_view> local = absl::StrSplit(fields[1], ':');
    uint32_t local_port = 0;
    if (local.size() != 2 || !absl::SimpleHexAtoi(local[1], &local_port) || local_port != port) {
      continue;
    }
    if (local[0] != wanted && !IsPrintedWildcard(local[0]) && !IsPrintedWildcard(wanted)) continue;
    SocketEntry entry;
    entry.listens = fields[3] == kListening;
    if (found.has_value() && !entry.listens) continue;
    if (!absl::SimpleAtoi(fields[7], &entry.user_id)) continue;
    // Without one it is on its way out: its process has closed it.
    if (!absl::SimpleAtoi(fields[9], &entry.inode) || entry.inode == 0) continue;
    found = entry;
    if (entry.listens) break;
  }
  return found;
}

std::optional<SocketEntry> FindSocket(const SocketAddress& address, const std::string& root) {
  const fs::path net = root + "/proc/net";
  if (address.storage.ss_family == AF_INET6) {
    const auto* in6 = reinterpret_cast<const sockaddr_in6*>(&address.storage);
    return FindSocket(net / "tcp6", AsPrinted(&in6->sin6_addr, 16), address.port());
  }
  const auto* in4 = reinterpret_cast<const sockaddr_in*>(&address.storage);
  std::optional<SocketEntry> found =
      FindSocket(net / "tcp", AsPrinted(&in4->sin_addr, 4), address.port());
  if (found.has_value() && found->listens) return found;
  // A socket on every IPv6 address may have the IPv4 ones as well.
  const std::optional<SocketEntry> both =
      FindSocket(net / "tcp6", AsPrinted(&in6addr_any, 16), address.port());
  return both.has_value() && both->listens ? both : found;
}

// A process that was killed has its descriptors for a moment longer.
bool IsEnding(const fs::path& process) {
  const std::string stat = Read(process / "stat");
  // The name before may have spaces and parentheses in it.
  const size_t name_end = stat.rfind(')');
  if (name_end == std::string::npos) return true;
  const std::vector<absl::string_view> fields =
      absl::StrSplit(absl::string_view(stat).substr(name_end + 1), ' ', absl::SkipEmpty());
  uint64_t flags = 0;
  if (fields.size() < 7 || !absl::SimpleAtoi(fields[6], &flags)) return true;
  if ((flags & kExiting) != 0 || fields[0] == "Z") return true;
  for (const std::string& line :
       std::vector<std::string>(absl::StrSplit(Read(process / "status"), '\n'))) {
    if (!absl::StartsWith(line, "SigPnd:") && !absl::StartsWith(line, "ShdPnd:")) continue;
    uint64_t pending = 0;
    const absl::string_view mask = absl::StripAsciiWhitespace(absl::string_view(line).substr(7));
    if (absl::SimpleHexAtoi(mask, &pending) && (pending & kKilled) != 0) return true;
  }
  return false;
}

bool HasSocket(const fs::path& process, const std::string& socket) {
  std::error_code error;
  for (fs::directory_iterator entry(process / "fd", error), end; !error && entry != end;
       entry.increment(error)) {
    std::error_code unreadable;
    if (fs::read_symlink(entry->path(), unreadable) == socket) return true;
  }
  return false;
}

}  // namespace

std::string AddressHolder::ToString() const {
  switch (kind) {
    case Kind::kNobody:
      return "no socket is known that has it";
    case Kind::kLeftOver:
      return "no process that can be seen from here has the socket that has it";
    case Kind::kOtherUser:
      return absl::StrCat("a process of user ", user_id, " has it");
    case Kind::kProcess:
      return absl::StrCat("process ", pid, " (", program, ") has it");
  }
  return "?";
}

AddressHolder FindAddressHolder(const SocketAddress& address, const std::string& root) {
  AddressHolder holder;
  const std::optional<SocketEntry> entry = FindSocket(address, root);
  if (!entry.has_value()) return holder;
  holder.kind = AddressHolder::Kind::kLeftOver;
  holder.user_id = entry->user_id;
  holder.listens = entry->listens;
  const std::string socket = absl::StrCat("socket:[", entry->inode, "]");
  std::error_code error;
  for (fs::directory_iterator process(root + "/proc", error), end; !error && process != end;
       process.increment(error)) {
    int pid = 0;
    if (!absl::SimpleAtoi(process->path().filename().string(), &pid)) continue;
    if (!HasSocket(process->path(), socket) || IsEnding(process->path())) continue;
    holder.kind = AddressHolder::Kind::kProcess;
    holder.pid = pid;
    holder.program = std::string(absl::StripAsciiWhitespace(Read(process->path() / "comm")));
    return holder;
  }
  const uint32_t own_id = geteuid();
  if (own_id != 0 && own_id != entry->user_id) holder.kind = AddressHolder::Kind::kOtherUser;
  return holder;
}

}  // namespace gyre
