#include "tools/load/options.h"

#include <algorithm>
#include <functional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "engine/base/status_macros.h"
#include "engine/config/flag_text.h"
#include "engine/config/nearest_name.h"
#include "engine/record/compression.h"
#include "tools/load/help.h"

namespace gyre::load {
namespace {

using Setter = absl::Status (*)(absl::string_view value, Options* options);

absl::Status Expected(absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("expected ", what));
}

template <auto kMember, typename Number>
absl::Status SetNumber(absl::string_view value, Options* options, Number low, Number high) {
  Number number;
  bool parsed = false;
  if constexpr (std::is_floating_point_v<Number>) {
    parsed = absl::SimpleAtod(value, &number);
  } else {
    parsed = absl::SimpleAtoi(value, &number);
  }
  if (!parsed || !(number >= low && number <= high)) {
    return Expected(absl::StrCat("a number from ", low, " to ", high));
  }
  options->*kMember = number;
  return absl::OkStatus();
}

template <auto kMember, int64_t kLow, int64_t kHigh>
absl::Status Int(absl::string_view value, Options* options) {
  int64_t number;
  if (!absl::SimpleAtoi(value, &number) || number < kLow || number > kHigh) {
    return Expected(absl::StrCat("a whole number from ", kLow, " to ", kHigh));
  }
  using Member = std::remove_reference_t<decltype(options->*kMember)>;
  options->*kMember = static_cast<Member>(number);
  return absl::OkStatus();
}

template <auto kMember>
absl::Status Double(absl::string_view value, Options* options) {
  return SetNumber<kMember, double>(value, options, 0.0, 1e9);
}

template <auto kMember>
absl::Status Text(absl::string_view value, Options* options) {
  options->*kMember = std::string(value);
  return absl::OkStatus();
}

template <auto kMember>
absl::Status Bool(absl::string_view value, Options* options) {
  bool is_on = false;
  if (!absl::SimpleAtob(value, &is_on)) {
    return Expected(absl::StrCat("true or false, not \"", value, "\""));
  }
  options->*kMember = is_on;
  return absl::OkStatus();
}

template <auto kMember>
absl::Status Duration(absl::string_view value, Options* options) {
  GYRE_ASSIGN_OR_RETURN(options->*kMember, ParseDuration(value));
  return absl::OkStatus();
}

// For a value that is one word of a list, in any case.
template <Setter kSet>
absl::Status Word(absl::string_view value, Options* options) {
  absl::Status status = kSet(absl::AsciiStrToLower(value), options);
  if (status.ok()) return status;
  return absl::InvalidArgumentError(absl::StrCat(status.message(), ", not \"", value, "\""));
}

absl::Status SetWorkload(absl::string_view value, Options* options) {
  for (const Workload workload :
       {Workload::kEcho, Workload::kConnect, Workload::kIdle, Workload::kProduce,
        Workload::kConsume, Workload::kEndToEnd, Workload::kTransactions, Workload::kMixed}) {
    if (value == WorkloadName(workload)) {
      options->workload = workload;
      return absl::OkStatus();
    }
  }
  return Expected("echo, produce, consume, end-to-end, transactions, connect, idle or mixed");
}

absl::Status SetBrokers(absl::string_view value, Options* options) {
  options->brokers.clear();
  for (absl::string_view item : absl::StrSplit(value, ',')) {
    item = absl::StripAsciiWhitespace(item);
    const size_t colon = item.rfind(':');
    int32_t port = 0;
    if (colon == absl::string_view::npos || colon == 0 ||
        !absl::SimpleAtoi(item.substr(colon + 1), &port) || port < 1 || port > 65535) {
      return Expected(absl::StrCat("HOST:PORT[,HOST:PORT…], not \"", item, "\""));
    }
    absl::string_view host = item.substr(0, colon);
    if (absl::ConsumePrefix(&host, "[") && !absl::ConsumeSuffix(&host, "]")) {
      return Expected("an IPv6 address in brackets");
    }
    options->brokers.emplace_back(host, static_cast<uint16_t>(port));
  }
  return absl::OkStatus();
}

absl::Status SetArrivals(absl::string_view value, Options* options) {
  if (value != "constant" && value != "poisson") return Expected("constant or poisson");
  options->arrivals = value == "poisson" ? Arrivals::kPoisson : Arrivals::kConstant;
  return absl::OkStatus();
}

absl::Status SetRecordSize(absl::string_view value, Options* options) {
  GYRE_ASSIGN_OR_RETURN(options->record_size, SizeDistribution::Parse(value));
  return absl::OkStatus();
}

absl::Status SetAcks(absl::string_view value, Options* options) {
  if (value == "all" || value == "-1") {
    options->acks = -1;
  } else if (value == "0" || value == "1") {
    options->acks = value == "0" ? 0 : 1;
  } else {
    return Expected("all, 1 or 0");
  }
  return absl::OkStatus();
}

absl::Status SetCompression(absl::string_view value, Options* options) {
  for (const Codec codec :
       {Codec::kNone, Codec::kGzip, Codec::kSnappy, Codec::kLz4, Codec::kZstd}) {
    if (value == CodecName(codec)) {
      options->compression = codec;
      return absl::OkStatus();
    }
  }
  return Expected("none, gzip, snappy, lz4 or zstd");
}

absl::Status SetIdempotence(absl::string_view value, Options* options) {
  if (value == "auto") {
    options->idempotence = Idempotence::kAuto;
  } else if (value == "on" || value == "true") {
    options->idempotence = Idempotence::kOn;
  } else if (value == "off" || value == "false") {
    options->idempotence = Idempotence::kOff;
  } else {
    return Expected("auto, on or off");
  }
  return absl::OkStatus();
}

absl::Status SetFrom(absl::string_view value, Options* options) {
  if (value != "earliest" && value != "latest") return Expected("earliest or latest");
  options->from_earliest = value == "earliest";
  return absl::OkStatus();
}

absl::Status SetAtEnd(absl::string_view value, Options* options) {
  if (value == "stop") {
    options->at_end = AtEnd::kStop;
  } else if (value == "wait") {
    options->at_end = AtEnd::kWait;
  } else if (value == "rewind") {
    options->at_end = AtEnd::kRewind;
  } else {
    return Expected("stop, wait or rewind");
  }
  return absl::OkStatus();
}

absl::Status SetProgress(absl::string_view value, Options* options) {
  if (value != "auto" && value != "on" && value != "off") return Expected("auto, on or off");
  options->progress = std::string(value);
  return absl::OkStatus();
}

absl::Status SetIoBackend(absl::string_view value, Options* options) {
  const absl::StatusOr<uring::IoBackend> backend = uring::ParseIoBackend(value);
  if (!backend.ok()) return Expected("auto, io_uring or epoll");
  options->io_backend = *backend;
  return absl::OkStatus();
}

struct Entry {
  absl::string_view name;
  Setter set;
  bool is_bool = false;
};

constexpr Entry kEntries[] = {
    {"workload", Word<SetWorkload>},
    {"brokers", SetBrokers},
    {"client_config", Text<&Options::client_config>},
    {"scenario", Text<&Options::scenario>},
    {"rate", Double<&Options::rate>},
    {"arrivals", Word<SetArrivals>},
    {"duration", Duration<&Options::duration_ns>},
    {"warmup", Duration<&Options::warmup_ns>},
    {"drain", Duration<&Options::drain_ns>},
    {"timeout", Duration<&Options::timeout_ns>},
    {"threads", Int<&Options::threads, 1, 256>},
    {"connections", Int<&Options::connections, 1, 4'000'000>},
    {"pipeline", Int<&Options::pipeline, 1, 100'000>},
    {"seed", Int<&Options::seed, 0, INT64_MAX>},
    {"record_size", SetRecordSize},
    {"payload_file", Text<&Options::payload_file>},
    {"keys", Int<&Options::keys, 0, 1'000'000'000>},
    {"topic", Text<&Options::topic>},
    {"partitions", Int<&Options::partitions, 1, 100'000>},
    {"replication_factor", Int<&Options::replication_factor, 1, 100>},
    {"create_topic", Bool<&Options::create_topic>, true},
    {"keep_topic", Bool<&Options::keep_topic>, true},
    {"acks", Word<SetAcks>},
    {"compression", Word<SetCompression>},
    {"idempotence", Word<SetIdempotence>},
    {"batch_bytes", Int<&Options::batch_bytes, 1, 64 << 20>},
    {"batch_records", Int<&Options::batch_records, 0, 1'000'000>},
    {"linger", Duration<&Options::linger_ns>},
    {"request_bytes", Int<&Options::request_bytes, 0, 64 << 20>},
    {"buffer_bytes", Int<&Options::buffer_bytes, 1 << 10, int64_t{1} << 40>},
    {"from", Word<SetFrom>},
    {"at_end", Word<SetAtEnd>},
    {"fetch_max_bytes", Int<&Options::fetch_max_bytes, 1, 100 << 20>},
    {"fetch_partition_bytes", Int<&Options::fetch_partition_bytes, 1, 100 << 20>},
    {"fetch_min_bytes", Int<&Options::fetch_min_bytes, 0, 100 << 20>},
    {"fetch_max_wait_ms", Int<&Options::fetch_max_wait_ms, 0, 60'000>},
    {"read_committed", Bool<&Options::read_committed>, true},
    {"transaction_records", Int<&Options::transaction_records, 1, 100'000>},
    {"abort_every", Int<&Options::abort_every, 0, INT32_MAX>},
    {"group", Text<&Options::group>},
    {"commit_every", Duration<&Options::commit_every_ns>},
    {"rebalance_every", Duration<&Options::rebalance_every_ns>},
    {"verify", Bool<&Options::verify>, true},
    {"allow_reconnects", Bool<&Options::allow_reconnects>, true},
    {"min_rate_percent", Double<&Options::min_rate_percent>},
    {"round_trip", Bool<&Options::round_trip>, true},
    {"reset", Bool<&Options::reset>, true},
    {"server_pid", Int<&Options::server_pid, 1, INT32_MAX>},
    {"find_max", Bool<&Options::find_max>, true},
    {"p99_ms", Double<&Options::p99_ms>},
    {"step", Duration<&Options::step_ns>},
    {"json", Text<&Options::json>},
    {"report", Text<&Options::report>},
    {"metrics_url", Text<&Options::metrics_url>},
    {"progress", Word<SetProgress>},
    {"io_backend", Word<SetIoBackend>},
    {"uring_disable", Text<&Options::uring_disable>},
    {"version", Bool<&Options::version>, true},
    {"help", Bool<&Options::help>, true},
};

const Entry* FindEntry(absl::string_view name) {
  for (const Entry& entry : kEntries) {
    if (entry.name == name) return &entry;
  }
  return nullptr;
}

absl::Status CheckTransactionOptions(const Options& options) {
  if (options.acks != -1 || options.idempotence == Idempotence::kOff) {
    return absl::InvalidArgumentError("--workload=transactions needs --acks=all and idempotence");
  }
  if (options.record_size.min_bytes() < static_cast<int64_t>(kPayloadHeaderBytes)) {
    return absl::InvalidArgumentError(absl::StrCat("--record_size: --workload=transactions needs ",
                                                   "records of at least ", kPayloadHeaderBytes,
                                                   " bytes"));
  }
  if (options.abort_every == 1) {
    return absl::InvalidArgumentError("--abort_every=1 would commit nothing; use 0, or 2 and more");
  }
  if (options.keys > 0 || options.rebalance_every_ns > 0) {
    return absl::InvalidArgumentError(
        "--keys and --rebalance_every do not apply to --workload=transactions");
  }
  // A transactional id is the group's name with a number behind it.
  if (options.group.size() > INT16_MAX - 10) {
    return absl::InvalidArgumentError("--group: a name has at most 32757 bytes here");
  }
  return absl::OkStatus();
}

absl::Status CheckGroupOptions(const Options& options) {
  if (options.group.empty()) {
    if (options.rebalance_every_ns == 0) return absl::OkStatus();
    return absl::InvalidArgumentError("--rebalance_every needs --group=NAME");
  }
  if (options.group.size() > INT16_MAX) {
    return absl::InvalidArgumentError("--group: a name has at most 32767 bytes");
  }
  if (options.workload != Workload::kConsume && options.workload != Workload::kEndToEnd) {
    return absl::InvalidArgumentError(
        "--group needs --workload=consume, end-to-end or transactions");
  }
  if (3 * options.rebalance_every_ns > options.warmup_ns + options.duration_ns) {
    return absl::InvalidArgumentError(
        "--rebalance_every: no member could leave and return; use at most a third of --duration");
  }
  if (options.at_end == AtEnd::kRewind) {
    return absl::InvalidArgumentError(
        "--at_end=rewind would move the offsets of --group back; use stop or wait");
  }
  return absl::OkStatus();
}

}  // namespace

absl::string_view WorkloadName(Workload workload) {
  switch (workload) {
    case Workload::kNone:
      return "none";
    case Workload::kEcho:
      return "echo";
    case Workload::kConnect:
      return "connect";
    case Workload::kIdle:
      return "idle";
    case Workload::kProduce:
      return "produce";
    case Workload::kConsume:
      return "consume";
    case Workload::kEndToEnd:
      return "end-to-end";
    case Workload::kTransactions:
      return "transactions";
    case Workload::kMixed:
      return "mixed";
  }
  return "?";
}

absl::StatusOr<int64_t> ParseDuration(absl::string_view text) {
  double unit = 1e9;
  absl::string_view number = text;
  if (absl::ConsumeSuffix(&number, "ms")) {
    unit = 1e6;
  } else if (absl::ConsumeSuffix(&number, "us")) {
    unit = 1e3;
  } else if (absl::ConsumeSuffix(&number, "m")) {
    unit = 60e9;
  } else if (absl::ConsumeSuffix(&number, "h")) {
    unit = 3600e9;
  } else {
    absl::ConsumeSuffix(&number, "s");
  }
  double value = 0;
  if (!absl::SimpleAtod(number, &value) || !(value >= 0) || value * unit > 1e17) {
    return Expected("a time such as 500ms, 10s, 2m or 10 (seconds)");
  }
  return static_cast<int64_t>(value * unit);
}

absl::Status SetOption(absl::string_view name, absl::string_view value, Options* options) {
  const Entry* const entry = FindEntry(name);
  if (entry == nullptr) {
    std::vector<std::string> names;
    for (const Entry& other : kEntries) names.emplace_back(other.name);
    return absl::InvalidArgumentError(
        absl::StrCat("--", name, ": no such flag", DidYouMean(name, names), " (see --help)"));
  }
  GYRE_RETURN_IF_ERROR(entry->set(value, options), absl::StrCat("--", name));
  for (auto& [given_name, given_value] : options->given) {
    if (given_name == name) {
      given_value = std::string(value);
      return absl::OkStatus();
    }
  }
  options->given.emplace_back(name, value);
  return absl::OkStatus();
}

absl::Status SetOptionAlone(absl::string_view name, Options* options) {
  const auto is_switch = [](const Entry* entry) { return entry != nullptr && entry->is_bool; };
  if (is_switch(FindEntry(name))) return SetOption(name, "true", options);
  absl::string_view positive = name;
  if (FindEntry(name) == nullptr && absl::ConsumePrefix(&positive, "no") &&
      is_switch(FindEntry(positive))) {
    return SetOption(positive, "false", options);
  }
  return SetOption(name, "", options);
}

bool IsGiven(const Options& options, absl::string_view name) {
  return std::ranges::any_of(options.given, [&](const auto& flag) { return flag.first == name; });
}

bool KeepsTopic(const Options& options) {
  const bool only_fills = options.workload == Workload::kProduce && !options.find_max;
  return options.keep_topic.value_or(IsGiven(options, "topic") || only_fills);
}

bool IsOption(absl::string_view name) { return FindEntry(name) != nullptr; }

absl::StatusOr<Options> ParseArguments(const std::vector<std::string>& arguments) {
  Options options;
  for (size_t i = 0; i < arguments.size(); ++i) {
    absl::string_view argument = arguments[i];
    if ((absl::StartsWith(argument, "-") && !absl::StartsWith(argument, "--")) ||
        !ConsumeDashes(&argument)) {
      return absl::InvalidArgumentError(
          absl::StrCat("\"", argument, "\": flags begin with -- (see --help)"));
    }
    if (argument == "compare") {
      options.compare.assign(arguments.begin() + static_cast<ptrdiff_t>(i) + 1, arguments.end());
      if (options.compare.size() != 2) {
        return absl::InvalidArgumentError("--compare: expected two files: --compare A.json B.json");
      }
      return options;
    }
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(argument, absl::MaxSplits('=', 1));
    const Entry* const entry = FindEntry(parts.first);
    const bool has_equals = absl::StrContains(argument, '=');
    if (!has_equals && (entry == nullptr || entry->is_bool || i + 1 == arguments.size())) {
      GYRE_RETURN_IF_ERROR(SetOptionAlone(argument, &options));
      continue;
    }
    GYRE_ASSIGN_OR_RETURN(
        const std::string value,
        ValueAsMeant(parts.first, has_equals ? parts.second : arguments[++i], IsOption));
    GYRE_RETURN_IF_ERROR(SetOption(parts.first, value, &options));
  }
  return options;
}

absl::Status CheckOptions(const Options& options) {
  const auto refuse = [](auto... parts) {
    return absl::InvalidArgumentError(absl::StrCat(parts...));
  };
  const Workload workload = options.workload;
  if (workload == Workload::kNone) {
    return refuse("--workload: say what to do: echo, produce, consume, end-to-end, transactions, ",
                  "connect, idle or mixed (see --help)");
  }
  if (workload == Workload::kMixed) {
    return options.scenario.empty() ? refuse("--workload=mixed needs --scenario=FILE")
                                    : absl::OkStatus();
  }
  if (options.brokers.empty()) return refuse("--brokers: HOST:PORT is needed");
  if (options.duration_ns <= 0) return refuse("--duration: must be above 0");
  if (options.threads > options.connections) {
    return refuse("--threads: ", options.threads, " threads need at least as many --connections");
  }
  const bool writes = workload == Workload::kProduce || workload == Workload::kEndToEnd;
  if (writes && options.verify && options.payload_file.empty() &&
      options.record_size.min_bytes() < static_cast<int64_t>(kPayloadHeaderBytes)) {
    return refuse("--record_size: records below ", kPayloadHeaderBytes,
                  " bytes have no room for what is checked; --noverify sends them unchecked");
  }
  if (workload == Workload::kEndToEnd &&
      (!options.verify ||
       (options.payload_file.empty() &&
        options.record_size.min_bytes() < static_cast<int64_t>(kPayloadHeaderBytes)))) {
    return refuse("--workload=end-to-end reads its clock from the records: it needs --verify and ",
                  "records of at least ", kPayloadHeaderBytes, " bytes");
  }
  if (options.rate > 0 && (workload == Workload::kConsume || workload == Workload::kIdle)) {
    return refuse("--rate: does not apply to --workload=", WorkloadName(workload));
  }
  if (options.idempotence == Idempotence::kOn && options.acks != -1) {
    return refuse("--idempotence=on needs --acks=all");
  }
  if (options.find_max && options.p99_ms <= 0) return refuse("--find_max needs --p99_ms");
  if (options.find_max && (workload == Workload::kConsume || workload == Workload::kIdle)) {
    return refuse("--find_max: needs a workload with a rate");
  }
  return workload == Workload::kTransactions ? CheckTransactionOptions(options)
                                             : CheckGroupOptions(options);
}

}  // namespace gyre::load
