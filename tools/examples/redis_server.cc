// A cache in Redis' protocol: a decoder with state, answers without a buffer, and a timer. It has
// GET, SET [EX | PX] and PING, and the ECHO and CONFIG GET that redis-cli and redis-benchmark send.
#include <charconv>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/stateful_decoder.h"
#include "engine/service/service.h"
#include "gflags/gflags.h"

DEFINE_uint64(max_stored_bytes, 256 << 20, "bounds the keys and values; a SET beyond it fails");

namespace {

using absl::string_view;
constexpr int64_t kNever = INT64_MAX;
constexpr int64_t kMaxWordBytes = 8 << 20;
constexpr size_t kSlotBytes = 200;  // the table's own memory for a key
constexpr string_view kFull = "-OOM the cache is full; see --max_stored_bytes\r\n";

int64_t NowMs() { return gyre::Clock::Real().NowMs(); }

void ReplyBulk(gyre::RequestPtr& request, string_view text) {
  request.Reply("$", text.size(), "\r\n", text, "\r\n");
}

int64_t Number(string_view text) {
  int64_t number = -1;  // also the result for a text that is no number
  return std::from_chars(text.begin(), text.end(), number).ptr == text.end() ? number : -1;
}

struct Progress {
  int64_t missing_words = 0;
  int64_t word_bytes = -1;      // -1 until the next word's size has been read
  const char* error = nullptr;  // the handler answers with it, after the earlier commands
};

// A command is "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n", or the line "GET k". Each word becomes a field.
class CommandDecoder final : public gyre::StatefulDecoder<Progress> {
  Verdict Decode(gyre::FrameReader& reader, Progress& progress) const override {
    auto& [missing_words, word_bytes, error] = progress;
    string_view text;
    if (reader.at_start()) {
      if (!reader.TryReadLine(&text)) return Verdict::NeedMore();
      if (!absl::ConsumePrefix(&text, "*")) {
        for (string_view word : absl::StrSplit(text, ' ', absl::SkipEmpty())) reader.AddField(word);
        if (text.find_first_of("\"'") != text.npos) error = "quotes in an inline request";
      } else if (missing_words = Number(text); missing_words < 0) {
        error = "invalid multibulk length";
      }
    }
    for (; missing_words > 0 && error == nullptr; --missing_words, word_bytes = -1) {
      if (word_bytes < 0) {
        if (!reader.TryReadLine(&text)) return Verdict::NeedMore();
        word_bytes = absl::ConsumePrefix(&text, "$") ? Number(text) : -1;
        if (word_bytes < 0 || word_bytes > kMaxWordBytes) error = "invalid bulk length";
        if (error != nullptr) break;
      }
      if (!reader.TryRead(word_bytes + 2, &text)) return Verdict::NeedMore();
      reader.AddField(text.substr(0, text.size() - 2));
    }
    return reader.EndFrame();
  }
};

class Cache final : public gyre::RequestHandler {
 public:
  bool RunsInline(const gyre::Request&) const override { return true; }
  void Start(gyre::RequestPtr request) override {
    const char* const error = request->decoder_state<Progress>().error;
    if (error != nullptr) return request.ReplyThenClose("-ERR Protocol error: ", error, "\r\n");
    const gyre::Fields words = request->fields();
    const auto is = [&](string_view name) { return absl::EqualsIgnoreCase(words[0], name); };
    if (is("get") && words.size() == 2) return Get(request, words[1]);
    if (is("set") && words.size() >= 3) return Set(request, words);
    if (is("ping") && words.size() == 1) return request.Reply("+PONG\r\n");
    if ((is("ping") || is("echo")) && words.size() == 2) return ReplyBulk(request, words[1]);
    if (is("config") && words.size() == 3) {  // every setting is empty
      return request.Reply("*2\r\n$", words[2].size(), "\r\n", words[2], "\r\n$0\r\n\r\n");
    }
    if (is("post")) return request.CloseConnection("HTTP, by which a web page could send commands");
    if (words.empty()) return request.ReplyNothing();
    const std::string name = absl::CEscape(absl::AsciiStrToLower(words[0].substr(0, 128)));
    const bool is_known = is("get") || is("set") || is("ping") || is("echo");
    if (!is_known) return request.Reply("-ERR unknown command '", name, "'\r\n");
    request.Reply("-ERR wrong number of arguments for '", name, "' command\r\n");
  }

  void RemoveExpired(int64_t now_ms) {
    gyre::MutexLock lock(mutex_);
    absl::erase_if(entries_, [&](const auto& pair) {
      if (pair.second.deadline_ms <= now_ms) stored_bytes_ -= pair.second.size_bytes;
      return pair.second.deadline_ms <= now_ms;
    });
  }

 private:
  struct Entry {
    bool expired() const { return deadline_ms != kNever && deadline_ms <= NowMs(); }
    std::string value;
    int64_t deadline_ms = kNever;
    size_t size_bytes = 0;
  };

  void Get(gyre::RequestPtr& request, string_view key) {
    gyre::MutexLock lock(mutex_);
    const auto found = entries_.find(key);
    if (found == entries_.end() || found->second.expired()) return request.Reply("$-1\r\n");
    ReplyBulk(request, found->second.value);
  }

  void Set(gyre::RequestPtr& request, const gyre::Fields& words) {
    int64_t deadline_ms = kNever;
    if (words.size() > 3) {
      const std::string option = absl::AsciiStrToLower(words[3]);
      const int64_t unit_ms = option == "ex" ? 1000 : option == "px" ? 1 : 0;
      if (unit_ms == 0 || words.size() != 5) return request.Reply("-ERR syntax error\r\n");
      const int64_t time = Number(words[4]);
      if (time <= 0 || time > kNever / 2 / unit_ms) {
        return request.Reply("-ERR invalid expire time in 'set' command\r\n");
      }
      deadline_ms = NowMs() + time * unit_ms;
    }
    Entry entry{std::string(words[2]), deadline_ms, words[1].size() + words[2].size() + kSlotBytes};
    gyre::MutexLock lock(mutex_);
    if (stored_bytes_ + entry.size_bytes > FLAGS_max_stored_bytes) return request.Reply(kFull);
    stored_bytes_ += entry.size_bytes;
    stored_bytes_ -= std::exchange(entries_[words[1]], std::move(entry)).size_bytes;
    request.Reply("+OK\r\n");
  }

  gyre::Mutex mutex_;  // guards both members below
  absl::flat_hash_map<std::string, Entry> entries_;
  size_t stored_bytes_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  Cache cache;
  service.Every(absl::Seconds(1), [&] { cache.RemoveExpired(NowMs()); });
  return service.Run(cache, CommandDecoder());
}
