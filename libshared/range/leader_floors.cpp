#include "range/leader_floors.hpp"

#include <optional>
#include <variant>
#include <vector>

#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "env/span.hpp"
#include "mvcc/tentative.hpp"
#include "range/request_footprint.hpp"
#include "range/transaction_record.hpp"

namespace ddb::range {

namespace {

/// OV13: a few floors of records stay, because forgetting one refuses all older attempts of the range (V2).
size_t ageing_bytes_of(const mvcc::TimestampCache& record_floor) {
  return record_floor.bytes() > 2048 ? record_floor.bytes() : 0;
}

}  // namespace

void LeaderFloors::begin_term(Timestamp fresh, Timestamp highest_possible, Instant now) {
  are_known_ = true;
  term_began_ = now;
  term_floor_ = std::max(term_floor_, fresh);
  if (DDB_KEEPS("L2")) {
    floor_.raise_all(fresh);
    record_floor_.raise_all(fresh);
  }
  recent_.start(highest_possible);
}

void LeaderFloors::end_term(size_t recent_writes_max) {
  floor_.clear();
  record_floor_.clear();
  recent_ = mvcc::RecentWrites{recent_writes_max};
  are_known_ = false;
}

void LeaderFloors::raise_for(const Task& task) {
  const auto reading = reading_of(task.request.body, static_cast<bool>(task.moved_from));
  if (!reading || !DDB_KEEPS("R3")) return;
  for (const Bytes& key : *reading->keys) reading->ts ? floor_.raise(key, reading->ts) : floor_.raise_to_now(key);
  for (const env::KeySpan& span : reading->spans)
    env::is_point(span) ? floor_.raise(span.start, reading->ts) : floor_.raise(span, reading->ts);
  const auto* read = std::get_if<proto::ReadRequest>(&task.request.body);
  if (read == nullptr || !read->wants_current || task.fresh || !DDB_KEEPS("P20.open")) return;
  for (const Bytes& key : *reading->keys) floor_.raise_to_now(key);
  for (const env::KeySpan& span : reading->spans) floor_.raise_to_now(span);
}

void LeaderFloors::bar_attempt(const proto::CommitRequest& commit) {
  record_floor_.raise(env::point_span(transaction_key(commit.writes.front().key, commit.attempt.id)), commit.attempt.c0);
}

void LeaderFloors::remember_writes(const CommandBody& command) {
  const auto resolved = [&](const std::vector<Bytes>& keys, std::optional<Timestamp> commit_ts) {
    if (!commit_ts) return;
    note_commit(*commit_ts);
    for (const Bytes& key : keys) recent_.note(key, *commit_ts);
  };
  std::visit(Overloaded{[&](const CommitCommand& c) {
                          note_commit(c.commit_ts);
                          for (const VersionWrite& write : c.writes) recent_.note(write.key, c.commit_ts);
                        },
                        [&](const DecideCommand& c) { resolved(c.keys, c.commit_ts); },
                        [&](const ResolveCommand& c) { resolved(c.keys, c.commit_ts); }, [](const auto&) {}},
             command);
}

void LeaderFloors::note_decided(const replica::DataRecord& record) {
  for (const mvcc::Tentative& entry : record.tentatives.all()) {
    if (entry.state == mvcc::Tentative::State::committed && DDB_KEEPS("T3.recent")) recent_.miss(entry.ts);
  }
}

size_t LeaderFloors::bytes() const { return recent_.bytes() + floor_.bytes() + ageing_bytes_of(record_floor_); }

void LeaderFloors::age() {
  recent_.age();
  floor_.age();
  if (ageing_bytes_of(record_floor_) > 0) record_floor_.age();
}

}  // namespace ddb::range
