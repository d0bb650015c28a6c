// The answers to forwarded requests that have no answer from the controller. Clients look for an
// error beside each item of their request, so every item gets the error.
//
// Threads: any. An answer points into its request and into the failure.
#ifndef GYRE_ENGINE_BROKER_HANDLERS_FORWARDED_FAILURE_ANSWERS_H_
#define GYRE_ENGINE_BROKER_HANDLERS_FORWARDED_FAILURE_ANSWERS_H_

#include <cstdint>
#include <optional>
#include <set>

#include "absl/strings/string_view.h"
#include "engine/broker/handlers/forwarded/forwarding_failure.h"
#include "proto/alter_client_quotas.h"
#include "proto/alter_user_scram_credentials.h"
#include "proto/create_acls.h"
#include "proto/create_partitions.h"
#include "proto/create_topics.h"
#include "proto/delete_acls.h"
#include "proto/delete_topics.h"
#include "proto/elect_leaders.h"

namespace gyre {

// For the APIs whose answers have one error for the whole request.
template <typename Request>
typename Request::Response FailureAnswer(const Request& /*request*/,
                                         const ForwardingFailure& failure) {
  typename Request::Response response;
  failure.Mark(response);
  return response;
}

inline proto::CreateTopicsResponse FailureAnswer(const proto::CreateTopicsRequest& request,
                                                 const ForwardingFailure& failure) {
  proto::CreateTopicsResponse response;
  for (const auto& topic : request.topics) failure.AddTo(response.topics).name = topic.name;
  return response;
}

inline proto::DeleteTopicsResponse FailureAnswer(const proto::DeleteTopicsRequest& request,
                                                 const ForwardingFailure& failure) {
  proto::DeleteTopicsResponse response;
  for (const auto name : request.topic_names) failure.AddTo(response.responses).name = name;
  for (const auto& topic : request.topics) {
    auto& result = failure.AddTo(response.responses);
    result.name = topic.name;
    result.topic_id = topic.topic_id;
  }
  return response;
}

inline proto::CreatePartitionsResponse FailureAnswer(const proto::CreatePartitionsRequest& request,
                                                     const ForwardingFailure& failure) {
  proto::CreatePartitionsResponse response;
  for (const auto& topic : request.topics) failure.AddTo(response.results).name = topic.name;
  return response;
}

inline proto::CreateAclsResponse FailureAnswer(const proto::CreateAclsRequest& request,
                                               const ForwardingFailure& failure) {
  proto::CreateAclsResponse response;
  while (response.results.size() < request.creations.size()) failure.AddTo(response.results);
  return response;
}

inline proto::DeleteAclsResponse FailureAnswer(const proto::DeleteAclsRequest& request,
                                               const ForwardingFailure& failure) {
  proto::DeleteAclsResponse response;
  while (response.filter_results.size() < request.filters.size()) {
    failure.AddTo(response.filter_results);
  }
  return response;
}

inline proto::AlterClientQuotasResponse FailureAnswer(
    const proto::AlterClientQuotasRequest& request, const ForwardingFailure& failure) {
  proto::AlterClientQuotasResponse response;
  for (const auto& entry : request.entries) {
    auto& result = failure.AddTo(response.entries);
    for (const auto& part : entry.entity) {
      result.entity.push_back({.entity_type = part.entity_type, .entity_name = part.entity_name});
    }
  }
  return response;
}

inline proto::AlterUserScramCredentialsResponse FailureAnswer(
    const proto::AlterUserScramCredentialsRequest& request, const ForwardingFailure& failure) {
  std::set<absl::string_view> users;
  for (const auto& deletion : request.deletions) users.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) users.insert(upsertion.name);
  proto::AlterUserScramCredentialsResponse response;
  for (const absl::string_view user : users) failure.AddTo(response.results).user = user;
  return response;
}

// Version 0 has no error for the whole request.
inline proto::ElectLeadersResponse FailureAnswer(const proto::ElectLeadersRequest& request,
                                                 const ForwardingFailure& failure) {
  proto::ElectLeadersResponse response;
  failure.Mark(response);
  if (!request.topic_partitions.has_value()) return response;
  for (const auto& topic : *request.topic_partitions) {
    auto& results = response.replica_election_results.emplace_back();
    results.topic = topic.topic;
    // A message for each number of four bytes would make the answer many times the request's size.
    for (const int32_t index : topic.partitions) {
      results.partition_result.push_back(
          {.partition_id = index, .error_code = failure.error, .error_message = std::nullopt});
    }
  }
  return response;
}

}  // namespace gyre

#endif  // GYRE_ENGINE_BROKER_HANDLERS_FORWARDED_FAILURE_ANSWERS_H_
