#include "replica/examiner.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/advice.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"
#include "replica/clearing.hpp"
#include "replica/data_record.hpp"
#include "replica/held_ids.hpp"
#include "replica/judge.hpp"
#include "replica/log_recovery.hpp"
#include "replica/row_hash.hpp"
#include "replica/sealed.hpp"

namespace ddb::replica {

namespace {

constexpr uint64_t first_split_version = 1;  // C5: of a range that no split has made

/// Serves nobody once it is known of; the others have what it lacks.
std::string replace_replica(RangeId range) {
  return fmt::format("start the node and run ddb-split check {}: other replicas serve then", range.value);
}

/// As it is stored, if it cannot be told.
Bytes user_key_of(env::Table table, BytesView stored) {
  const auto parts = mvcc::split_version_key(stored);
  const auto key = mvcc::decode_key(table == env::Table::lock || !parts ? stored : parts->encoded);
  return key ? *key : Bytes{stored};
}

const char* name_of(env::Table table) {
  return table == env::Table::lock ? "lock" : table == env::Table::txn ? "transaction record" : "row";
}

}  // namespace

Examiner::Examiner(const std::map<Bytes, Bytes, std::less<>>& records, Unseal unseal, bool summed, Report report)
    : unseal_{unseal}, summed_{summed}, report_{std::move(report)} {
  for (const auto& [key, value] : records) read(key, value);
  place_replicas();
  for (const auto& [range, record] : records_) look_at(record);
}

void Examiner::read(BytesView key, BytesView value) {
  const auto id = range_in_key(key);
  if (key.starts_with(clearing_prefix)) {
    const auto job = open_record<ClearingJob>(key, value);
    if (!job) return report_({.range = {}, .key = Bytes{key.substr(1)}, .what = "what is to be cleared here cannot be read", .remedy = damaged_store_advice});
    places_.push_back({mvcc::stored_span({Bytes{key.substr(1)}, job->end}), job->range});
    report_({.damage = false, .range = job->range, .key = {}, .what = "rows that it gave up are still to be cleared", .remedy = {}});
  } else if (id && key.starts_with(record_prefix)) {
    auto record = open_record<ReplicaRecord>(key, value);
    const bool sound = record && (!record->descriptor.id || record->descriptor.id == *id) && record->applied >= record->base;
    if (!sound) return report_({.range = *id, .key = {}, .what = "the record of its replica is damaged", .remedy = damaged_store_advice});
    records_.emplace(*id, *std::move(record));
  } else if (id && key.starts_with(machine_prefix)) {
    sums_.emplace(*id, value);
  } else if (key != written_off_row) {
    report_({.range = {}, .key = {}, .what = fmt::format("table range has key {}, which means nothing", to_hex(key)), .remedy = damaged_store_advice});
  }
}

/// C2, C3: no two of them share a key.
void Examiner::place_replicas() {
  for (const auto& [range, record] : records_) {
    if (record.replica && record.descriptor.id) replicas_.push_back({.descriptor = record.descriptor, .replica = record.replica, .rest = {}});
  }
  std::ranges::sort(replicas_, {}, [](const ExaminedReplica& replica) -> const Bytes& { return replica.descriptor.span.start; });
  for (auto& replica : replicas_) places_.push_back({mvcc::stored_span(replica.descriptor.span), replica.descriptor.id, &replica});
  std::ranges::sort(places_, {}, [](const Place& place) -> const Bytes& { return place.rows.start; });
  for (size_t i = 1; i < places_.size(); ++i) {
    const Place &left = places_[i - 1], &right = places_[i];
    if (!env::overlap(left.rows, right.rows)) continue;
    report_({.range = right.range, .key = {}, .what = fmt::format("it has keys in common with range {}", left.range.value), .remedy = damaged_store_advice});
  }
}

void Examiner::look_at(const ReplicaRecord& record) {
  const RangeId range = record.descriptor.id;
  if (!record.replica || !range) return;
  if (record.install) {
    report_({.damage = false, .range = range, .key = {}, .what = "a snapshot is being put in place of its rows", .remedy = {}});
  }
  const auto sum = sums_.find(range);
  const auto data = sum == sums_.end() ? Result<DataRecord>{} : open_record<DataRecord>(data_record_key(range), sum->second);
  if (!data) return report_({.range = range, .key = {}, .what = "the record of its rows is damaged", .remedy = damaged_store_advice});
  if (std::ranges::find(data->health.damaged, record.replica) != data->health.damaged.end()) {
    report_({.range = range, .key = {}, .what = "its replicas were compared, and this one is damaged", .remedy = "its other replicas serve"});
  }
  if (data->health.stopped) {
    report_({.range = range, .key = {}, .what = "it has stopped: its replicas differ, and no majority agrees", .remedy = "start all nodes that have one"});
  }
}

Examiner::Place* Examiner::place_of(env::Table table, BytesView key) {
  if (table != table_) {
    end_stray();
    table_ = table;
    at_ = 0;
  }
  while (at_ > 0 && (at_ == places_.size() || key < places_[at_].rows.start)) --at_;  // rows with long keys come last, and in order again
  while (at_ < places_.size() && !places_[at_].rows.end.empty() && key >= places_[at_].rows.end) ++at_;
  return at_ < places_.size() && key >= places_[at_].rows.start ? &places_[at_] : nullptr;
}

void Examiner::row(env::Table table, BytesView key, BytesView value) {
  Place* const place = place_of(table, key);
  if (place == nullptr) {
    if (stray_++ == 0) first_stray_ = user_key_of(table, key);
  } else {
    end_stray();
    place->hash += row_hash(key, value);
    if (place->replica != nullptr) ++place->replica->rows;
  }
  if (unseal_(key, value)) return;
  const RangeId range = place == nullptr ? RangeId{} : place->range;
  if (place != nullptr && place->replica != nullptr) ++place->replica->damaged;
  report_({.range = range, .key = user_key_of(table, key), .what = fmt::format("the {} is damaged: its checksum does not fit", name_of(table)),
           .remedy = range ? replace_replica(range) : damaged_store_advice});
}

/// Each of them is somebody's, or a record is gone.
void Examiner::end_stray() {
  if (stray_ == 0) return;
  report_({.range = {}, .key = first_stray_, .what = fmt::format("rows from here on that belong to no range: {}", stray_), .remedy = damaged_store_advice});
  stray_ = 0;
}

void Examiner::rows_done() {
  end_stray();
  for (const Place& place : places_) {
    if (place.replica != nullptr) compare_sum(place);
  }
}

/// H1. The rows that a split left are in no sum: only a range that none has made begins with nothing.
void Examiner::compare_sum(const Place& place) {
  ExaminedReplica& replica = *place.replica;
  const auto sum = sums_.find(place.range);
  const auto data = sum == sums_.end() ? Result<DataRecord>{} : open_record<DataRecord>(data_record_key(place.range), sum->second);
  if (!summed_ || !data || records_.at(place.range).install) return;
  replica.rest = place.hash - data->hash;
  replica.span_erasures = data->span_erasures;
  if (replica.descriptor.epoch.split != first_split_version || data->span_erasures > 0 || *replica.rest == 0 || replica.damaged > 0) return;
  report_({.range = place.range, .key = {}, .what = "its rows are not what was written: some are gone, or were changed with their checksums",
           .remedy = replace_replica(place.range)});
}

void Examiner::log(std::vector<proto::LogBatch> batches) {
  // Each range by itself: one that is damaged says nothing about the others.
  std::map<RangeId, std::vector<proto::LogBatch>> logs;
  for (auto& batch : batches) {
    for (auto& record : batch.records) {
      auto& log = logs[record.key.range];
      if (log.empty() || log.back().number != batch.number) log.push_back({batch.number, {}});
      log.back().records.push_back(std::move(record));
    }
  }
  for (const auto& [range, record] : records_) logs[range];
  for (auto& [range, log] : logs) {
    std::map<RangeId, ReplicaRecord> flushed;
    if (const auto record = records_.find(range); record != records_.end()) flushed.insert(*record);
    const auto recovered = recover_log(std::move(log), flushed);
    if (!recovered) report_({.range = range, .key = {}, .what = recovered.error().message, .remedy = damaged_store_advice});
  }
}

void compare(const std::vector<ExaminedReplica>& replicas, const Report& report) {
  std::map<std::pair<RangeId, std::pair<uint64_t, uint64_t>>, std::vector<const ExaminedReplica*>> ranges;
  for (const auto& replica : replicas) {
    if (replica.rest) ranges[{replica.descriptor.id, {replica.descriptor.epoch.split, replica.span_erasures}}].push_back(&replica);
  }
  for (const auto& [range, group] : ranges) {
    const auto newest = std::ranges::max(group, {}, [](const ExaminedReplica* replica) { return replica->descriptor.epoch.conf; });
    std::map<ReplicaId, proto::CheckAnswer> answers;
    for (const ExaminedReplica* replica : group) answers[replica->replica] = {{}, true, *replica->rest, replica->damaged, {}};
    std::vector<ReplicaId> members;
    for (const auto& member : newest->descriptor.replicas) members.push_back(member.id);
    const Judgement judgement = judge(members, {}, answers);
    for (const ReplicaId damaged : judgement.damaged) {
      const auto member = std::ranges::find(newest->descriptor.replicas, damaged, &proto::ReplicaInfo::id);
      if (answers.at(damaged).damaged > 0) continue;  // which has been said, row by row
      report({.range = range.first, .key = {}, .what = fmt::format("its replica on node {} does not hold what the majority holds", member->node.value),
              .remedy = replace_replica(range.first)});
    }
    if (judgement.stopped && group.size() > 1) {
      report({.range = range.first, .key = {}, .what = "its replicas differ, and no majority of them agrees", .remedy = "examine the stores of its other nodes with these"});
    }
  }
}

}  // namespace ddb::replica
