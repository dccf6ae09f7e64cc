#include "backup/feed_mark.hpp"

#include <algorithm>
#include <utility>

#include "backup/stored_record.hpp"
#include "backup/times.hpp"
#include "proto/collect.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::backup {

namespace {

constexpr const char* feed_mark_prefix = "backup/feed/";
constexpr Duration feed_mark_lag_max = std::chrono::minutes{10};  // behind the position of a running feed

}  // namespace

FeedMark::FeedMark(Connection& connection, uint64_t id) : connection_{connection}, key_{feed_mark_prefix + proto::meta_id(id)} {}

Result<bool> FeedMark::advance(Timestamp told, Timestamp next) {
  bool remembers = true;
  const auto stored = StoredRecord<Timestamp>{connection_, key_}.update([&](Timestamp& mark) -> Result<void> {
    remembers = mark >= told;
    if (remembers) mark = std::max(mark, next);
    return {};
  });
  return stored ? Result<bool>{remembers} : std::unexpected(stored.error());
}

void FeedMark::sweep(Connection& connection) {
  auto marks = read_records(connection, feed_mark_prefix);
  if (!marks || marks->empty()) return;
  const auto range = connection.meta().range(proto::collect_prefix, prefix_end(proto::collect_prefix));
  const auto state = range ? proto::read_collect_state(*range) : std::unexpected(range.error());
  if (!state) return;
  std::erase_if(*marks, [&](const env::MetaEntry& mark) {
    return codec::decode<Timestamp>(mark.value).value_or(Timestamp{}) >= earlier(state->allowed, feed_mark_lag_max);
  });
  evict_records(connection, *std::move(marks), 0);
}

}  // namespace ddb::backup
