#include "replica/data_record.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"
namespace ddb::replica {

std::optional<uint64_t> hash_at_check(const DataRecord& record, uint64_t scanned, LogIndex check) {
  if (record.health.check != check) return std::nullopt;
  return scanned - record.hash + record.checked_hash;
}

Timestamp DataRecord::collectable(const env::KeySpan& span) const {
  if (!by_key || !DDB_KEEPS("F17")) return tentatives.collectable(threshold);
  return tentatives.within(mvcc::stored_span({span.start, span.end})).collectable(by_key->lowest(span));
}

void DataRecord::raise_thresholds(const proto::Thresholds& to) {
  by_key = proto::Thresholds::higher(thresholds(), to);
  threshold = by_key->highest();
  if (by_key->is_uniform()) by_key.reset();
}

void DataRecord::forget_tentatives() {
  if (!by_key || !DDB_KEEPS("F17.tentative")) return tentatives.forget(threshold);
  const auto parts = by_key->parts({});
  for (const mvcc::Tentatives before = tentatives; const mvcc::Tentative& entry : before.all()) {
    const auto needs_entry = [&](const env::KeySpan& part) {
      return by_key->at(part.start) < entry.ts && env::overlap(mvcc::stored_span(part), entry.span);
    };
    if (entry.state == mvcc::Tentative::State::committed && std::ranges::none_of(parts, needs_entry))
      tentatives.shrink(entry.attempt, std::nullopt);
  }
}

Bytes data_record_key(RangeId range) {
  Bytes key = "m";
  for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(range.value >> shift));
  return key;
}

}  // namespace ddb::replica
