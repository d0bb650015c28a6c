// The names of earlier releases that the engine itself no longer uses.
#include <cstdint>
#include <string>
#include <type_traits>

#include "engine/fs/file.h"
#include "engine/network/connection/courier.h"
#include "engine/network/connection/transport.h"
#include "engine/network/processor/answer_memory.h"
#include "engine/network/processor/settler.h"
#include "engine/network/push/letter.h"
#include "engine/network/push/post_office.h"
#include "gtest/gtest.h"

namespace gyre {
namespace {

static_assert(std::is_same_v<Courier, PushSender>);
static_assert(std::is_same_v<AnswerMemory, ResponseMemory>);
static_assert(std::is_same_v<Mailbag, PostedPushes>);

// Overrides only the functions that the first release required.
class FirstReleaseFile final : public File {
 public:
  int fd() const override { return -1; }
  const std::string& path() const override { return path_; }
  IoResult ReadAt(int64_t, void*, size_t) const override { return IoResult::Bytes(0); }
  IoResult WriteVAt(int64_t, const iovec*, int) override { return IoResult::Bytes(0); }
  absl::Status Truncate(int64_t) override { return absl::OkStatus(); }
  absl::Status Sync() override { return absl::OkStatus(); }
  absl::StatusOr<int64_t> SizeBytes() const override { return 0; }
  bool IsResident(int64_t, size_t) const override { return true; }

 private:
  const std::string path_;
};

TEST(ReleasedNetworkNamesTest, FileWithoutDropCachedClaimsNoDrop) {
  EXPECT_FALSE(FileRef(new FirstReleaseFile)->DropCached(0));
}

TEST(ReleasedNetworkNamesTest, PlaintextTransportPassesBytesThrough) {
  PlaintextTransport plaintext;
  Transport& transport = plaintext;
  Buffer plain;
  ASSERT_TRUE(transport.Unwrap(Buffer::CopyOf("wire"), &plain));
  EXPECT_EQ(plain.view(), "wire");
  EXPECT_TRUE(transport.passes_through());
}

TEST(ReleasedNetworkNamesTest, PostOfficeMakesALetter) {
  const Letter letter = PostOffice::LetterOf(NetworkSend(Buffer::CopyOf("text")));
  EXPECT_EQ(letter.kind, Letter::Kind::kPush);
  EXPECT_EQ(letter.parts.size(), 1u);
}

TEST(ReleasedNetworkNamesTest, SettlerServesAsAConnectionDriver) {
  struct CountingSettler final : Settler {
    void Settle(ConnectionSlot&) override { ++count; }
    int count = 0;
  } settler;
  const Connection::Limits limits;
  ConnectionSlot slot(limits);
  static_cast<ConnectionDriver&>(settler).Advance(slot);
  EXPECT_EQ(settler.count, 1);
}

}  // namespace
}  // namespace gyre
