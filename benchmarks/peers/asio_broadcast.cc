// What does a message to all connections cost with Asio? The same job as macro/push_server, on one
// thread without locks. The subscribers share a message's bytes, each has a bounded queue, and all
// queued messages leave in one gathered write.
#define ASIO_STANDALONE
#define ASIO_DISABLE_THREADS
#include <gflags/gflags.h>

#include <asio.hpp>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "benchmarks/sockets.h"

DEFINE_int32(port, 0, "port on 127.0.0.1; 0 picks one and prints it");
DEFINE_string(congestion, "reno", "TCP congestion control; empty keeps the system's");

namespace gyre::bench {
namespace {

using asio::ip::tcp;
using Message = std::shared_ptr<const std::string>;

constexpr uint32_t kMaxFrameBytes = 1 << 20;
constexpr size_t kMaxQueuedMessages = 1 << 16;

class Subscriber : public std::enable_shared_from_this<Subscriber> {
 public:
  Subscriber(tcp::socket socket, std::set<Subscriber*>& room)
      : socket_(std::move(socket)), room_(room) {
    room_.insert(this);
  }
  ~Subscriber() { room_.erase(this); }

  void Receive() {
    asio::async_read(socket_, asio::dynamic_buffer(in_), asio::transfer_at_least(1),
                     [self = shared_from_this()](const asio::error_code& error, size_t) {
                       if (!error) self->OnReceived();
                     });
  }

 private:
  void OnReceived() {
    const bool was_full = in_.size() == in_.capacity();
    const ssize_t whole = WholeFrames(in_.data(), in_.size(), kMaxFrameBytes);
    if (whole < 0) return;
    for (size_t at = 0; at < static_cast<size_t>(whole);) {
      const auto message = std::make_shared<const std::string>(in_, at, 4 + GetInt32(&in_[at]));
      at += message->size();
      if ((*message)[4] == kBroadcastMark) {
        for (Subscriber* subscriber : room_) subscriber->Send(message);
      } else {
        Send(message);
      }
    }
    in_.erase(0, static_cast<size_t>(whole));
    if (was_full) in_.reserve(16384);  // Only a connection that sends much needs a large buffer.
    Receive();
  }

  void Send(const Message& message) {
    if (queued_.size() == kMaxQueuedMessages) return socket_.close();
    queued_.push_back(message);
    if (sending_.empty()) Write();
  }

  void Write() {
    sending_.swap(queued_);
    parts_.clear();
    for (const Message& message : sending_) parts_.push_back(asio::buffer(*message));
    asio::async_write(socket_, std::span(parts_),
                      [self = shared_from_this()](const asio::error_code& error, size_t) {
                        self->sending_.clear();
                        if (!error && !self->queued_.empty()) self->Write();
                      });
  }

  tcp::socket socket_;
  std::set<Subscriber*>& room_;
  std::string in_;
  std::vector<Message> queued_, sending_;
  std::vector<asio::const_buffer> parts_;
};

void Accept(tcp::acceptor& acceptor, std::set<Subscriber*>& room) {
  acceptor.async_accept([&](const asio::error_code& error, tcp::socket socket) {
    if (!error) std::make_shared<Subscriber>(std::move(socket), room)->Receive();
    Accept(acceptor, room);
  });
}

void Run() {
  std::set<Subscriber*> room;
  asio::io_context context(1);
  tcp::acceptor acceptor(context, tcp::v4(),
                         Listen("asio_broadcast", FLAGS_port, FLAGS_congestion, SOCK_NONBLOCK));
  Accept(acceptor, room);
  context.run();
}

}  // namespace
}  // namespace gyre::bench

int main(int argc, char** argv) {
  gflags::ParseCommandLineFlags(&argc, &argv, true);
  try {
    gyre::bench::Run();
  } catch (const std::exception& error) {
    fprintf(stderr, "asio_broadcast: %s\n", error.what());
    return 1;
  }
}
