#include "engine/broker/metadata/kept_records.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "engine/base/status_macros.h"
#include "proto/broker_registration_change_record.h"
#include "proto/fence_broker_record.h"
#include "proto/register_broker_record.h"
#include "proto/register_controller_record.h"
#include "proto/unfence_broker_record.h"
#include "proto/unregister_broker_record.h"
#include "proto/unregister_controller_record.h"

namespace gyre {
namespace {

using Table = KeptRecords::Table;
using Registration = proto::RegisterBrokerRecord;

// All records about an item name the item by the same fields.
template <typename Record>
std::string IdentityOf(const Record& record) {
  if constexpr (requires { record.broker_id; }) {
    return absl::StrCat(record.broker_id);
  } else if constexpr (requires { record.controller_id; }) {
    return absl::StrCat(record.controller_id);
  } else {
    return absl::StrCat(record.id);
  }
}

// Each Amend returns the lowest version of a registration that has the changed fields.
int16_t Amend(Registration& broker, const proto::FenceBrokerRecord&) {
  broker.fenced = true;
  return 0;
}

int16_t Amend(Registration& broker, const proto::UnfenceBrokerRecord&) {
  broker.fenced = false;
  return 0;
}

int16_t Amend(Registration& broker, const proto::BrokerRegistrationChangeRecord& change) {
  if (change.fenced != 0) broker.fenced = change.fenced > 0;
  if (change.in_controlled_shutdown > 0) broker.in_controlled_shutdown = true;
  if (!change.log_dirs.empty()) broker.log_dirs = change.log_dirs;
  if (change.cordoned_log_dirs.has_value()) broker.cordoned_log_dirs = change.cordoned_log_dirs;
  if (broker.cordoned_log_dirs.has_value()) return 4;
  if (!broker.log_dirs.empty()) return 3;
  return broker.in_controlled_shutdown ? 1 : 0;
}

template <typename Record>
absl::Status Put(const MetadataRecordFrame& frame, Table& table) {
  GYRE_ASSIGN_OR_RETURN(const Record record, DecodeMetadataRecord<Record>(frame));
  table[{frame.type, IdentityOf(record)}] = EncodeMetadataRecord(record, frame.version);
  return absl::OkStatus();
}

template <typename Record, typename Item>
absl::Status Erase(const MetadataRecordFrame& frame, Table& table) {
  GYRE_ASSIGN_OR_RETURN(const Record record, DecodeMetadataRecord<Record>(frame));
  table.erase({Item::kRecordType, IdentityOf(record)});
  return absl::OkStatus();
}

template <typename Record>
absl::Status AmendBroker(const MetadataRecordFrame& frame, Table& table) {
  GYRE_ASSIGN_OR_RETURN(const Record record, DecodeMetadataRecord<Record>(frame));
  const auto found = table.find({Registration::kRecordType, IdentityOf(record)});
  if (found == table.end()) return absl::OkStatus();
  GYRE_ASSIGN_OR_RETURN(const MetadataRecordFrame kept, ParseMetadataRecord(found->second));
  GYRE_ASSIGN_OR_RETURN(Registration broker, DecodeMetadataRecord<Registration>(kept));
  const int16_t version = std::max(kept.version, Amend(broker, record));
  // An unknown tag may be a field in the higher version, where its bytes might not decode.
  if (version != kept.version) broker.unknown_tagged_fields = {};
  found->second = EncodeMetadataRecord(broker, version);
  return absl::OkStatus();
}

struct Effect {
  int16_t record_type;
  absl::Status (*apply)(const MetadataRecordFrame& frame, Table& table);
};
template <typename Record>
constexpr Effect kPuts = {Record::kRecordType, Put<Record>};
template <typename Record, typename Item>
constexpr Effect kErases = {Record::kRecordType, Erase<Record, Item>};
template <typename Record>
constexpr Effect kAmendsBroker = {Record::kRecordType, AmendBroker<Record>};

constexpr Effect kEffects[] = {
    kPuts<Registration>,
    kAmendsBroker<proto::BrokerRegistrationChangeRecord>,
    kAmendsBroker<proto::FenceBrokerRecord>,
    kAmendsBroker<proto::UnfenceBrokerRecord>,
    kErases<proto::UnregisterBrokerRecord, Registration>,
    kPuts<proto::RegisterControllerRecord>,
    kErases<proto::UnregisterControllerRecord, proto::RegisterControllerRecord>,
};

}  // namespace

bool KeptRecords::Concerns(int16_t record_type) {
  return std::ranges::count(kEffects, record_type, &Effect::record_type) > 0;
}

absl::Status KeptRecords::Apply(const MetadataRecordFrame& frame) {
  return std::ranges::find(kEffects, frame.type, &Effect::record_type)->apply(frame, table_);
}

}  // namespace gyre
