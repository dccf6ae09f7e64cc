#include "proto/changes.hpp"

#include "codec/archive.hpp"

namespace ddb::proto {

namespace {

constexpr char changes_mark = '\xc1';
constexpr uint64_t recent_changes_ms = 60'000;

}  // namespace

Bytes select_changes(Timestamp since) { return changes_mark + codec::encode(ChangesWanted{since}); }

std::optional<ChangesWanted> changes_wanted(BytesView select) {
  if (!select.starts_with(changes_mark)) return std::nullopt;
  const auto wanted = codec::decode<ChangesWanted>(select.substr(1));
  return wanted ? std::optional{*wanted} : std::nullopt;
}

bool asks_for_recent_changes(BytesView select, Timestamp read_ts) {
  const auto wanted = changes_wanted(select);
  return wanted && wanted->since.millis() + recent_changes_ms > read_ts.millis();
}

}  // namespace ddb::proto
