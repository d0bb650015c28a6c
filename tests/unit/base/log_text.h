// Collects the lines that the process logs while this object lives.
#ifndef GYRE_TESTS_UNIT_BASE_LOG_TEXT_H_
#define GYRE_TESTS_UNIT_BASE_LOG_TEXT_H_

#include <cstddef>
#include <string>
#include <utility>

#include "glog/logging.h"

namespace gyre {

class LogText : private google::LogSink {
 public:
  LogText() { google::AddLogSink(this); }
  ~LogText() override { google::RemoveLogSink(this); }
  // The lines since the last call.
  std::string Take() { return std::exchange(text_, ""); }

 private:
  void send(google::LogSeverity, const char*, const char*, int, const google::LogMessageTime&,
            const char* message, size_t size) override {
    text_.append(message, size).append("\n");
  }
  std::string text_;
};

}  // namespace gyre

#endif  // GYRE_TESTS_UNIT_BASE_LOG_TEXT_H_
