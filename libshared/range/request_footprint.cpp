#include "range/request_footprint.hpp"

#include <algorithm>
#include <iterator>
#include <variant>

#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "env/span.hpp"
#include "range/transaction_record.hpp"

namespace ddb::range {

namespace {

std::vector<Bytes> keys_of(const std::vector<env::Write>& writes) {
  std::vector<Bytes> keys;
  keys.reserve(writes.size());
  for (const env::Write& write : writes) keys.push_back(write.key);
  return keys;
}

std::vector<Bytes> record_of(const Bytes& anchor, const proto::Attempt& attempt) { return {transaction_key(anchor, attempt.id)}; }

}  // namespace

std::optional<Reading> reading_of(const proto::RangeRequestBody& body, bool moved) {
  if (const auto* read = std::get_if<proto::ReadRequest>(&body)) {
    Reading reading{&read->keys, read->scan ? std::vector{*read->scan} : read->spans, read->read_ts};
    if (moved) std::ranges::transform(read->earlier, std::back_inserter(reading.spans), env::point_span);
    return reading;
  }
  if (const auto* query = std::get_if<proto::QueryLocksRequest>(&body)) return Reading{&query->keys, {}, query->attempt.c0};
  if (const auto* validate = std::get_if<proto::ValidateRequest>(&body)) {
    return Reading{&no_keys, validate->read_spans, validate->at};
  }
  return std::nullopt;
}

Latches::Want want_of(const proto::RangeRequestBody& body) {
  using Want = Latches::Want;
  return std::visit(Overloaded{[](const proto::CommitRequest& r) {
                                 return Want{keys_of(r.writes), record_of(r.writes.front().key, r.attempt), r.read_spans};
                               },
                               [](const proto::PrepareRequest& r) {
                                 const bool is_anchor = r.record != proto::RecordKind::none;
                                 return Want{keys_of(r.writes), is_anchor ? record_of(r.anchor, r.attempt) : std::vector<Bytes>{},
                                             r.read_spans};
                               },
                               [](const proto::SettleRequest& r) { return Want{{}, record_of(r.anchor, r.attempt), {}}; },
                               [](const proto::RecoverRequest& r) { return Want{{}, record_of(r.anchor, r.attempt), {}}; },
                               [](const proto::DecideRequest& r) { return Want{r.keys, record_of(r.anchor, r.attempt), {}}; },
                               [](const proto::ResolveRequest& r) { return Want{r.keys, {}, {}}; },
                               [](const proto::SplitRequest&) { return Want{{}, {}, {}, DDB_KEEPS("L3")}; },
                               [](const proto::ChangeReplicasRequest&) { return Want{{}, {}, {}, true}; },
                               [](const proto::MergeRequest&) { return Want{{}, {}, {}, DDB_KEEPS("L3")}; },
                               [](const auto&) { return Want{}; }},
                    body);
}

}  // namespace ddb::range
