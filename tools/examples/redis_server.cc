// A cache that speaks Redis' protocol, for redis-cli and redis-benchmark: a decoder with state,
// answers without a buffer, and timers.
//
//   GET KEY    SET KEY VALUE [EX SECONDS | PX MILLISECONDS]    DEL KEY...    DBSIZE
//   PING [TEXT]    ECHO TEXT    CONFIG GET NAME    QUIT
#include <charconv>
#include <cstdint>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/clock.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/stateful_decoder.h"
#include "engine/service/service.h"
#include "gflags/gflags.h"

DEFINE_uint64(max_stored_bytes, 256 << 20, "bounds the keys and values; a SET beyond it fails");

namespace {

using absl::EqualsIgnoreCase;
using absl::string_view;

constexpr int64_t kMaxWordBytes = 8 << 20;
constexpr int64_t kNever = INT64_MAX;

bool ParseNumber(string_view text, int64_t* number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  return error == std::errc() && end == text.data() + text.size();
}

struct Progress {
  int64_t missing_words = 0;
  int64_t word_bytes = -1;  // -1: the next word's size has not been read
  const char* error = nullptr;
};

// A command is "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", or the line "GET k". Each word becomes a field.
class CommandDecoder final : public gyre::StatefulDecoder<Progress> {
  Verdict Decode(gyre::FrameReader& reader, Progress& progress) const override {
    // The handler answers a fault, after the commands before it.
    const auto fail = [&](const char* error) {
      progress.error = error;
      return reader.EndFrame();
    };
    string_view text;
    if (reader.at_start()) {
      if (!reader.TryReadLine(&text)) return Verdict::NeedMore();
      if (!absl::ConsumePrefix(&text, "*")) {
        if (text.find_first_of("\"'") != text.npos) return fail("quotes in an inline request");
        for (string_view word : absl::StrSplit(text, ' ', absl::SkipEmpty())) reader.AddField(word);
      } else if (!ParseNumber(text, &progress.missing_words)) {
        return fail("invalid multibulk length");
      }
    }
    for (int64_t& size = progress.word_bytes; progress.missing_words > 0;
         --progress.missing_words) {
      if (size < 0) {
        if (!reader.TryReadLine(&text)) return Verdict::NeedMore();
        if (!absl::ConsumePrefix(&text, "$")) return fail("expected '$'");
        if (!ParseNumber(text, &size) || size < 0 || size > kMaxWordBytes) {
          return fail("invalid bulk length");
        }
      }
      if (!reader.TryRead(size + 2, &text)) return Verdict::NeedMore();
      text.remove_suffix(2);
      reader.AddField(text);
      size = -1;
    }
    return reader.EndFrame();
  }
};

// Threads: any.
class Store {
 public:
  explicit Store(gyre::Service& service) : service_(service) {}

  // Calls `use` with the value, or with null. The value does not change during that call.
  void Get(string_view key, auto use) {
    gyre::MutexLock lock(mutex_);
    const auto found = entries_.find(key);
    use(found == entries_.end() || found->second.expired() ? nullptr : &found->second.value);
  }
  // False: there is no room, and the key keeps its value.
  bool TrySet(string_view key, string_view value, int64_t lifetime_ms) {
    gyre::MutexLock lock(mutex_);
    const auto found = entries_.find(key);
    const bool is_new = found == entries_.end();
    const size_t others_bytes = stored_bytes_ - (is_new ? 0 : BytesOf(key, found->second.value));
    if (others_bytes + BytesOf(key, value) > FLAGS_max_stored_bytes) return false;
    stored_bytes_ = others_bytes + BytesOf(key, value);
    Entry& entry = is_new ? entries_[key] : found->second;
    entry.value.assign(value.data(), value.size()).shrink_to_fit();
    if (entry.deadline_ms != kNever) service_.Cancel(entry.expiry);
    entry.deadline_ms = lifetime_ms == kNever ? kNever : NowMs() + lifetime_ms;
    if (lifetime_ms == kNever) return true;
    entry.expiry = service_.After(absl::Milliseconds(lifetime_ms),
                                  [this, key = std::string(key)] { Expire(key); });
    return true;
  }
  // Returns whether the key had a value.
  bool Delete(string_view key) {
    gyre::MutexLock lock(mutex_);
    const auto found = entries_.find(key);
    if (found == entries_.end() || found->second.expired()) return false;
    Erase(found);
    return true;
  }
  size_t size() {
    gyre::MutexLock lock(mutex_);
    return entries_.size();
  }

 private:
  struct Entry {
    // The timer frees the memory, and this check keeps a late timer from showing.
    bool expired() const { return deadline_ms != kNever && deadline_ms <= NowMs(); }

    std::string value;
    int64_t deadline_ms = kNever;
    gyre::TaskId expiry = {};
  };
  using Entries = absl::flat_hash_map<std::string, Entry>;

  static int64_t NowMs() { return gyre::Clock::Real().NowMs(); }
  // The timer has a copy of the key. The constant covers the timer and the place in the table.
  static size_t BytesOf(string_view key, string_view value) {
    return 2 * key.size() + value.size() + 400;
  }
  void Expire(string_view key) {
    gyre::MutexLock lock(mutex_);
    // A SET may have come too late to cancel this call.
    const auto found = entries_.find(key);
    if (found != entries_.end() && found->second.expired()) Erase(found);
  }
  void Erase(Entries::iterator entry) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_) {
    service_.Cancel(entry->second.expiry);
    stored_bytes_ -= BytesOf(entry->first, entry->second.value);
    entries_.erase(entry);
  }

  gyre::Service& service_;
  gyre::Mutex mutex_;
  Entries entries_ ABSL_GUARDED_BY(mutex_);
  size_t stored_bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

void ReplyBulk(gyre::RequestPtr& request, string_view text) {
  request.Reply("$", text.size(), "\r\n", text, "\r\n");
}

// An error is one line, although `message` may quote the client.
void ReplyError(gyre::RequestPtr& request, string_view message) {
  request.Reply("-ERR ", absl::StrReplaceAll(message, {{"\r", " "}, {"\n", " "}}), "\r\n");
}

class Redis final : public gyre::RequestHandler {
 public:
  explicit Redis(gyre::Service& service) : store_(service) {}
  bool RunsInline(const gyre::Request&) const override { return true; }

  void Start(gyre::RequestPtr request) override {
    if (const char* error = request->decoder_state<Progress>().error) {
      return request.ReplyThenClose("-ERR Protocol error: ", error, "\r\n");
    }
    const gyre::Fields words = request->fields();
    if (words.empty()) return request.ReplyNothing();
    const auto is = [&](string_view name) { return EqualsIgnoreCase(words[0], name); };
    // Answers with the error when the command has too few or too many words.
    const auto has = [&](size_t least, size_t most) {
      if (words.size() >= least && words.size() <= most) return true;
      ReplyError(request, absl::StrCat("wrong number of arguments for '",
                                       absl::AsciiStrToLower(words[0]), "' command"));
      return false;
    };
    if (is("GET")) {
      if (has(2, 2)) Get(request, words[1]);
    } else if (is("SET")) {
      if (has(3, SIZE_MAX)) Set(request, words);
    } else if (is("DEL")) {
      if (has(2, SIZE_MAX)) Delete(request, words);
    } else if (is("DBSIZE")) {
      if (has(1, 1)) request.Reply(":", store_.size(), "\r\n");
    } else if (is("PING") && words.size() == 1) {
      request.Reply("+PONG\r\n");
    } else if (is("PING") || is("ECHO")) {
      if (has(2, 2)) ReplyBulk(request, words[1]);
    } else if (is("CONFIG") && EqualsIgnoreCase(words[1], "GET")) {
      if (has(3, 3)) GetConfig(request, words[2]);
    } else if (is("QUIT")) {
      request.ReplyThenClose("+OK\r\n");
    } else if (is("POST") || is("Host:")) {
      request.CloseConnection("an HTTP request, whose body could hold commands of a web page");
    } else {
      ReplyError(request, absl::StrCat("unknown command '", words[0].substr(0, 128), "'"));
    }
  }

 private:
  void Get(gyre::RequestPtr& request, string_view key) {
    store_.Get(key, [&](const std::string* value) {
      value != nullptr ? ReplyBulk(request, *value) : request.Reply("$-1\r\n");
    });
  }
  void Set(gyre::RequestPtr& request, const gyre::Fields& words) {
    int64_t lifetime_ms = kNever;
    if (words.size() > 3) {
      const int64_t unit_ms = EqualsIgnoreCase(words[3], "EX") ? 1000 : 1;
      if (words.size() != 5 || (unit_ms == 1 && !EqualsIgnoreCase(words[3], "PX"))) {
        return ReplyError(request, "syntax error");
      }
      int64_t count = 0;
      if (!ParseNumber(words[4], &count)) {
        return ReplyError(request, "value is not an integer or out of range");
      }
      if (count <= 0 || count > kNever / 2 / unit_ms) {
        return ReplyError(request, "invalid expire time in 'set' command");
      }
      lifetime_ms = count * unit_ms;
    }
    if (store_.TrySet(words[1], words[2], lifetime_ms)) return request.Reply("+OK\r\n");
    request.Reply("-OOM command not allowed when used memory > 'max_stored_bytes'.\r\n");
  }
  void Delete(gyre::RequestPtr& request, const gyre::Fields& words) {
    int count = 0;
    for (size_t i = 1; i < words.size(); ++i) count += store_.Delete(words[i]) ? 1 : 0;
    request.Reply(":", count, "\r\n");
  }
  // redis-benchmark asks whether the server writes to a disk.
  static void GetConfig(gyre::RequestPtr& request, string_view name) {
    if (name == "save") return request.Reply("*2\r\n$4\r\nsave\r\n$0\r\n\r\n");
    if (name == "appendonly") return request.Reply("*2\r\n$10\r\nappendonly\r\n$2\r\nno\r\n");
    request.Reply("*0\r\n");
  }

  Store store_;
};

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  service.options().processor.connection.connections_max_idle_ms = -1;
  service.options().processor.connection.frame_timeout_ms = 30'000;
  Redis redis(service);
  return service.Run(redis, CommandDecoder());
}
