// A chat with rooms. A client's first line is "NAME ROOM", and the room hears every later line.
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/concurrent/mutex.h"
#include "engine/network/push/connection_handler.h"
#include "engine/network/push/connection_set.h"
#include "engine/service/service.h"

struct Member {
  std::string name;
  std::string room;  // empty until the member has joined
};

class Chat final : public gyre::ConnectionHandler<Member> {
 public:
  Chat() : ConnectionHandler(/*max_unsent_bytes=*/1 << 20) {}
  bool RunsInline(const gyre::Request&) const override { return true; }

  void OnOpen(const Handle& member, const gyre::Session&) override { member.Send(kPrompt); }
  void OnRequest(const Handle& member, gyre::RequestPtr request) override {
    if (member->room.empty()) {
      Join(member, absl::StrSplit(request->frame(), ' ', absl::SkipEmpty()));
    } else {
      TellRoom(member, absl::StrCat("<", member->name, "> ", request->frame(), "\n"));
    }
    request.ReplyNothing();
  }
  void OnDrain(const Handle& member) override { member.Send("* goodbye\n"); }
  void OnClose(const Handle& member, gyre::CloseReason why) override {
    if (member->room.empty() || why == gyre::CloseReason::kDrained) return;
    TellRoom(member, absl::StrCat("* ", member->name, " left: ", ToString(why), "\n"));
  }

 private:
  void Join(const Handle& member, std::pair<std::string, std::string> words) {
    std::tie(member->name, member->room) = std::move(words);
    gyre::MutexLock lock(mutex_);
    member.Send(member->room.empty() ? kPrompt : "* welcome\n");
    if (!member->room.empty()) rooms_[member->room].Add(member);
  }
  void TellRoom(const Handle& member, absl::string_view line) {
    gyre::MutexLock lock(mutex_);
    if (rooms_[member->room].Broadcast(line) == 0) rooms_.erase(member->room);
  }

  static constexpr char kPrompt[] = "* name and room?\n";
  gyre::Mutex mutex_;
  std::map<std::string, gyre::ConnectionSet> rooms_ ABSL_GUARDED_BY(mutex_);
};

int main(int argc, char** argv) {
  gyre::Service service(argc, argv);
  service.options().processor.connection.connections_max_idle_ms = -1;  // rooms may be silent
  Chat chat;
  return service.Run(chat, gyre::LineDelimited());
}
