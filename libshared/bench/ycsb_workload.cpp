#include "bench/ycsb_workload.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "bench/random_text.hpp"

namespace ddb::bench::ycsb {

namespace {

constexpr double zipf_constant = 0.99;
constexpr uint64_t part_records = 1000;

}  // namespace

// The first number of a seed is a bijection of it.
std::string key_of(uint64_t record) { return "user" + std::to_string(Random{record}.next()); }

TableSource table(uint64_t records, uint64_t seed) {
  std::string columns = "ycsb_key text PRIMARY KEY";
  for (uint32_t field = 0; field < fields; ++field) columns += ", field" + std::to_string(field) + " text";
  const auto rows = [records, seed](uint64_t part) {
    Random random{Random{Random{seed}.next() + part}.next()};
    std::string text;
    for (uint64_t record = part * part_records; record < std::min(records, (part + 1) * part_records); ++record) {
      text += key_of(record);
      for (uint32_t field = 0; field < fields; ++field) text += '\t' + random_text(random, field_bytes);
      text += '\n';
    }
    return text;
  };
  return {
      .name = "ycsb_record", .columns = columns, .index = {}, .parts = (records + part_records - 1) / part_records, .rows = rows};
}

Mix mix_of(char workload) {
  constexpr Mix mixes[] = {
      {Kind::read, Kind::update, 50, Choice::zipf},             // a
      {Kind::read, Kind::update, 5, Choice::zipf},              // b
      {Kind::read, Kind::update, 0, Choice::zipf},              // c
      {Kind::read, Kind::insert, 5, Choice::latest},            // d
      {Kind::scan, Kind::insert, 5, Choice::zipf},              // e
      {Kind::read, Kind::read_modify_write, 50, Choice::zipf},  // f
  };
  DDB_ASSERT(workload >= 'a' && workload <= 'f');
  return mixes[workload - 'a'];
}

Workload::Workload(const Mix& mix, uint64_t records) : mix_{mix}, records_{records}, unused_{records} {
  DDB_ASSERT(records > 0);
  if (mix.choice == Choice::zipf) hot_.emplace(Distribution::zipf, records, zipf_constant);
  if (mix.choice == Choice::latest) age_.emplace(records, zipf_constant);
}

Operation Workload::next(Random& random) {
  const Kind kind = random.below(100) < mix_.other_percent ? mix_.other : mix_.common;
  if (kind == Kind::insert)
    return {.kind = kind, .record = failed_.empty() ? unused_++ : failed_.extract(failed_.begin()).value()};
  return {
      .kind = kind, .record = existing(random), .field = uniform(random, 0, fields - 1), .length = uniform(random, 1, scan_max)};
}

void Workload::inserted(uint64_t record, bool stored) {
  (stored ? ahead_ : failed_).insert(record);
  while (ahead_.erase(records_) > 0) ++records_;
  if (age_) age_->grow(records_);
}

uint64_t Workload::existing(Random& random) {
  if (age_) return records_ - 1 - age_->next(random);
  return hot_ ? hot_->next(random) : random.below(records_);
}

}  // namespace ddb::bench::ycsb
