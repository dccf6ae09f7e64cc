#include "sql/statistics/stored_statistics.hpp"

#include <algorithm>
#include <charconv>

#include "codec/archive.hpp"

namespace ddb::sql {

namespace {

constexpr BytesView statistics_prefix = "statistics/";

Bytes statistics_key(uint64_t table, const char* part) { return Bytes{statistics_prefix} + std::to_string(table) + '/' + part; }

env::MetaOp put_statistics(uint64_t table, const char* part, Bytes value) {
  return {statistics_key(table, part), std::move(value), {}, {}};
}

}  // namespace

uint64_t StatisticsHead::stale_changes() const { return std::max(rows / 5, TableStatistics::large_rows / 2); }

env::MetaOp StoredStatistics::erasure(uint64_t table) {
  const Bytes prefix = statistics_key(table, "");
  return {prefix, std::nullopt, prefix_end(prefix), {}};
}

Result<std::map<uint64_t, StoredStatistics::Listed>> StoredStatistics::list(env::Meta& meta) {
  auto range = meta.range(statistics_prefix, prefix_end(statistics_prefix));
  if (!range) return std::unexpected(range.error());
  std::map<uint64_t, Listed> all;
  for (auto& entry : range->entries) {
    uint64_t table = 0;
    std::from_chars(entry.key.data() + statistics_prefix.size(), entry.key.data() + entry.key.size(), table);
    if (entry.key == statistics_key(table, "data")) all[table].data = std::move(entry.value);
    if (entry.key == statistics_key(table, "head"))
      all[table].head = codec::decode<StatisticsHead>(entry.value).value_or(StatisticsHead{});
  }
  return all;
}

std::shared_ptr<const TableStatistics> StoredStatistics::decode_data(BytesView data) {
  auto decoded = codec::decode<TableStatistics>(data);
  return decoded ? std::make_shared<const TableStatistics>(*std::move(decoded)) : nullptr;
}

Result<StatisticsHead> StoredStatistics::read_head() {
  const auto range = meta_.range(statistics_key(table_, "head"), {});
  if (!range) return std::unexpected(range.error());
  revision_ = range->entries.empty() ? Revision{} : range->entries.front().mod_revision;
  if (range->entries.empty()) return StatisticsHead{};
  return codec::decode<StatisticsHead>(range->entries.front().value).value_or(StatisticsHead{});
}

Result<std::shared_ptr<const TableStatistics>> StoredStatistics::read_data() {
  const auto range = meta_.range(statistics_key(table_, "data"), {});
  if (!range) return std::unexpected(range.error());
  return range->entries.empty() ? nullptr : decode_data(range->entries.front().value);
}

Result<bool> StoredStatistics::replace_head(const StatisticsHead& head) {
  const auto done =
      meta_.txn({{statistics_key(table_, "head"), revision_}}, {put_statistics(table_, "head", codec::encode(head))});
  return done ? Result<bool>{done->succeeded} : std::unexpected(done.error());
}

Result<StatisticsHead> StoredStatistics::add_changes(uint64_t rows) {
  for (;;) {
    auto head = read_head();
    if (!head || !head->taken || rows == 0 || head->changes >= head->stale_changes()) return head;
    head->changes += rows;
    const auto replaced = replace_head(*head);
    if (!replaced) return std::unexpected(replaced.error());
    if (*replaced) return head;
  }
}

Result<void> StoredStatistics::claim(Timestamp now) {
  auto head = read_head();
  if (!head) return std::unexpected(head.error());
  head->claimed = now;
  const auto replaced = replace_head(*head);  // a lost race only lets two gateways do the same work
  return replaced ? Result<void>{} : std::unexpected(replaced.error());
}

Result<void> StoredStatistics::write(const StatisticsHead& head, const TableStatistics& data) {
  const auto done =
      meta_.txn({}, {put_statistics(table_, "head", codec::encode(head)), put_statistics(table_, "data", codec::encode(data))});
  return done ? Result<void>{} : std::unexpected(done.error());
}

Result<void> StoredStatistics::erase() {
  const auto head = read_head();
  if (!head) return std::unexpected(head.error());
  if (!revision_) return {};
  const auto done = meta_.txn({}, {erasure(table_)});
  return done ? Result<void>{} : std::unexpected(done.error());
}

}  // namespace ddb::sql
