// A TLS stream without sockets: seeded cuts and damage, the pool's bound, and the kernel's key.
#include <linux/tls.h>
#include <malloc.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "engine/base/random.h"
#include "engine/tls/stream/handshake_pool.h"
#include "engine/tls/stream/ssl_engine.h"
#include "gtest/gtest.h"
#include "tests/integration/network_harness.h"
#include "tests/integration/tls_stream/tls_peer.h"
#include "tests/unit/network/fake_ring.h"

namespace gyre::testing {
namespace {

size_t AnySize(Random& random) { return 1 + random.Below(random.OneIn(2) ? 30 : 40'000); }

// Each piece meets a room of random size first, as in a large frame.
void FeedInPieces(StreamDriver& server, absl::string_view wire, Random& random) {
  while (!wire.empty()) {
    absl::string_view piece = wire.substr(0, AnySize(random));
    wire.remove_prefix(piece.size());
    std::string room(AnySize(random), '\0');
    room.resize(server.stream->Decode(&piece, absl::MakeSpan(room)));
    server.received += room;
    server.Feed(piece);
  }
}

TEST(TlsStreamTest, AnyCutsKeepTheBytesAndAnyDamageLetsNothingThrough) {
  const TlsListener listener;
  const std::string content = Pattern(50'000, 1);
  for (uint64_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    const bool is_tls13 = seed % 3 != 0;
    TlsPeer client(is_tls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
    if (random.OneIn(4))
      SSL_set_tlsext_max_fragment_length(client.ssl(), TLSEXT_max_fragment_length_512);
    StreamDriver server(*listener.factory);
    client.Feed("");
    FeedInPieces(server, client.TakeWire(), random);
    client.Feed(server.stream->Encode({}).view());
    server.ShakeHandsWith(client);
    std::string sent;
    for (size_t i = 0; i < 10; ++i) {
      const std::string plain = content.substr(i, AnySize(random));
      sent += plain;
      if (is_tls13 && random.OneIn(3)) FeedInPieces(server, client.KeyUpdate(), random);
      FeedInPieces(server, client.Seal(plain), random);
      ASSERT_EQ(server.stream->held_bytes(), 0);
      client.Feed(server.stream->Encode(plain).view());
    }
    std::string damaged = client.Seal("damaged");
    ++damaged[random.Below(damaged.size())];
    FeedInPieces(server, damaged + client.Seal(content), random);
    EXPECT_EQ(server.stream->state(), Stream::State::kFailed);
    ASSERT_TRUE(server.received == sent);
    ASSERT_TRUE(client.received == sent);
  }
}

TEST(TlsStreamTest, HelloInTinyRecordsIsRefused) {
  const TlsListener listener;
  StreamDriver server(*listener.factory);
  TlsPeer client;
  client.Feed("");
  const std::string hello = client.TakeWire().substr(5);
  server.Feed(std::string{22, 3, 1, 0, 4} + hello.substr(0, 4));
  for (const char byte : hello.substr(4)) server.Feed(std::string{22, 3, 1, 0, 1, byte});
  EXPECT_TRUE(std::string(server.stream->failure()).ends_with("64 pieces"));
}

TEST(TlsStreamTest, HugeHelloIsRefusedByItsLength) {
  const TlsListener listener;
  StreamDriver server(*listener.factory);
  server.Feed(std::string{22, 3, 1, 0, 4, 1, 2, 0, 0});
  EXPECT_TRUE(std::string(server.stream->failure()).ends_with("at most 32 KiB"));
}

TEST(TlsStreamTest, IdleStreamHoldsNoRecordBuffer) {
  const TlsListener listener;
  constexpr size_t kStreams = 100;
  std::deque<StreamDriver> servers;
  for (size_t i = 0; i < kStreams; ++i) {
    TlsPeer client;
    StreamDriver& server = servers.emplace_back(*listener.factory);
    server.ShakeHandsWith(client);
    if (i % 2 == 0) continue;
    server.Feed(client.Seal("request"));
    server.stream->Encode("answer");
  }
  const size_t held_bytes = mallinfo2().uordblks;
  servers.clear();
  const size_t each_bytes = (held_bytes - mallinfo2().uordblks) / kStreams;
  if (each_bytes == 0) GTEST_SKIP() << "a sanitizer has replaced malloc";
  RecordProperty("idle_bytes", static_cast<int>(each_bytes));
  EXPECT_LT(each_bytes, 20'000u);
}

TEST(HandshakePoolTest, FullQueueRefusesOnlyNewHandshakesAndBegunHandshakesGoFirst) {
  struct Job final : tls::HandshakePool::Job {
    explicit Job(std::atomic<int>& runs) : runs(runs) {}
    void Run() override { place = ++runs; }
    std::atomic<int>& runs;
    std::atomic<int> place{0};
  };
  std::atomic<int> runs{0};
  Job cancelled(runs);
  Job first(runs);
  Job later(runs);
  tls::HandshakePool pool(1);
  EXPECT_TRUE(pool.TryEnqueueFirst(&cancelled));
  EXPECT_FALSE(pool.TryEnqueueFirst(&first));
  EXPECT_TRUE(pool.TryCancel(&cancelled));
  EXPECT_TRUE(pool.TryEnqueueFirst(&first));
  pool.EnqueueLater(&later);
  ASSERT_TRUE(pool.Start(1).ok());
  EXPECT_TRUE(AwaitTrue([&] { return first.place == 2; }));
  EXPECT_EQ(later.place, 1);
  EXPECT_FALSE(pool.TryCancel(&first));
}

// Encrypts as a kernel does with the option TLS_TX.
template <typename Option>
class FakeKernel final : public FakeRing {
 public:
  explicit FakeKernel(const EVP_CIPHER* cipher) : cipher_(cipher) {}

  IoResult SetSocketOption(int, int level, int, const void* value, socklen_t size) override {
    if (level == SOL_TLS && size == sizeof(option_)) std::memcpy(&option_, value, size);
    return {};
  }
  IoResult SendMessageNow(int, const msghdr& message) override {
    const std::string bytes(static_cast<char*>(message.msg_iov->iov_base),
                            message.msg_iov->iov_len);
    Seal(bytes, static_cast<char>(*CMSG_DATA(static_cast<cmsghdr*>(message.msg_control))));
    return IoResult::Bytes(static_cast<int32_t>(bytes.size()));
  }
  void Seal(const std::string& content, char type) {
    unsigned char nonce[12];
    std::memcpy(nonce, option_.salt, sizeof(option_.salt));
    std::memcpy(nonce + sizeof(option_.salt), option_.iv, sizeof(option_.iv));
    for (int i = 0; i < 8; ++i) nonce[4 + i] ^= option_.rec_seq[i];
    ++option_.rec_seq[7];
    const int size = static_cast<int>(content.size()) + 1;
    std::string record = {23, 3, 3, 0, static_cast<char>(size + 16)};
    record += content + type + std::string(16, '\0');
    auto* const bytes = reinterpret_cast<unsigned char*>(record.data());
    const OpenSslPtr<EVP_CIPHER_CTX, EVP_CIPHER_CTX_free> context(EVP_CIPHER_CTX_new());
    int written = 0;
    EVP_EncryptInit(context.get(), cipher_, option_.key, nonce);
    EVP_EncryptUpdate(context.get(), nullptr, &written, bytes, 5);
    EVP_EncryptUpdate(context.get(), bytes + 5, &written, bytes + 5, size);
    EVP_EncryptFinal(context.get(), bytes + 5 + size, &written);
    EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, 16, bytes + 5 + size);
    wire += record;
  }

  std::string wire;

 private:
  const EVP_CIPHER* const cipher_;
  Option option_ = {};
};

class KernelKeyTest : public ::testing::Test {
 protected:
  KernelKeyTest() { listener_.context->Customize(tls::SslEngine::PrepareOffload); }

  template <typename Option>
  void ExpectSeamlessTakeover(const char* suite, const EVP_CIPHER* cipher) {
    SSL_set_ciphersuites(client_.ssl(), suite);
    server_.ShakeHandsWith(client_);
    client_.Feed(server_.stream->Encode("OpenSSL, ").view());
    FakeKernel<Option> kernel(cipher);
    ASSERT_TRUE(server_.stream->TryOffload(kernel, 0));
    kernel.Seal("kernel", SSL3_RT_APPLICATION_DATA);
    server_.stream->End();
    server_.stream->SendOutput(kernel, 0);
    client_.Feed(kernel.wire);
    EXPECT_EQ(client_.received, "OpenSSL, kernel");
    EXPECT_EQ(client_.ending, "close_notify");
  }

  TlsListener listener_;
  StreamDriver server_{*listener_.factory};
  TlsPeer client_;
};

TEST_F(KernelKeyTest, Aes128ContinuesTheStream) {
  ExpectSeamlessTakeover<tls12_crypto_info_aes_gcm_128>("TLS_AES_128_GCM_SHA256",
                                                        EVP_aes_128_gcm());
}

TEST_F(KernelKeyTest, Aes256ContinuesTheStream) {
  ExpectSeamlessTakeover<tls12_crypto_info_aes_gcm_256>("TLS_AES_256_GCM_SHA384",
                                                        EVP_aes_256_gcm());
}

TEST_F(KernelKeyTest, ChaCha20ContinuesTheStream) {
  ExpectSeamlessTakeover<tls12_crypto_info_chacha20_poly1305>("TLS_CHACHA20_POLY1305_SHA256",
                                                              EVP_chacha20_poly1305());
}

TEST_F(KernelKeyTest, EarlierKeyUpdateKeepsTheStreamInUserSpace) {
  server_.ShakeHandsWith(client_);
  EXPECT_TRUE(server_.stream->may_offload());
  server_.Feed(client_.KeyUpdate());
  EXPECT_FALSE(server_.stream->may_offload());
}

TEST_F(KernelKeyTest, LaterRequestForAKeyEndsTheStream) {
  server_.ShakeHandsWith(client_);
  FakeRing kernel;
  ASSERT_TRUE(server_.stream->TryOffload(kernel, 0));
  server_.Feed(client_.KeyUpdate(SSL_KEY_UPDATE_NOT_REQUESTED));
  EXPECT_EQ(server_.stream->state(), Stream::State::kOpen);
  server_.Feed(client_.KeyUpdate());
  EXPECT_EQ(server_.stream->state(), Stream::State::kFailed);
}

}  // namespace
}  // namespace gyre::testing
