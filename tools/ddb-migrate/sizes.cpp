#include "sizes.hpp"

#include <chrono>
#include <utility>
#include <variant>

#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "proto/meta_keys.hpp"
#include "sql/row/spans.hpp"

namespace ddb::migration {

namespace {

constexpr Duration answer_timeout = std::chrono::seconds{2};
constexpr uint64_t counted_rows_max = 5'000'000;  // a few seconds

class OneNumber final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    if (const auto* number = std::get_if<int64_t>(&values[0])) value = static_cast<uint64_t>(*number);
    return {};
  }
  uint64_t value = 0;
};

}  // namespace

Sizes::Sizes(client::ClusterClient& cluster, client::Scheduler& scheduler, env::Meta& meta) {
  const auto nodes = meta.range(proto::node_prefix, prefix_end(proto::node_prefix));
  if (!nodes) return;
  for (const auto& entry : nodes->entries) {
    const auto node = codec::decode<proto::NodeInfo>(entry.value);
    const auto address = node ? net::parse_address(node->address) : std::unexpected(node.error());
    if (!address) continue;
    auto reply = client::await<proto::AdminReply>(scheduler, [&](client::Done<proto::AdminReply> done) {
      cluster.router().ask(*address, proto::NodeStatusRequest{}, answer_timeout, std::move(done));
    });
    auto* status = reply ? std::get_if<proto::NodeStatusReply>(&*reply) : nullptr;
    if (status == nullptr || status->store != node->store) continue;
    for (auto& replica : status->replicas)
      if (replica.leader == replica.replica) leaders_.push_back(std::move(replica));
  }
}

Result<Size> Sizes::of(const sql::Table& table, sql::Session& session) const {
  // Ranges do not count the tables of a group apart, so the estimate is that of the whole group.
  const env::KeySpan span = table.group ? sql::span_of_prefix(codec::group_prefix(table.group->id)) : sql::table_span(table);
  uint64_t rows = 0;
  uint64_t bytes = 0;
  for (const auto& range : leaders_) {
    if (!env::overlap(span, range.descriptor.span)) continue;
    rows += range.rows;
    bytes += range.bytes;
  }
  if (rows > counted_rows_max) return Size{rows, bytes};
  OneNumber counted;
  const auto done = session.execute("SELECT count(*) FROM main." + sql::quote_name(table.name), {}, counted);
  if (!done) return std::unexpected(done.error().error);
  // Rows of a range are taken for equally long.
  const double share = rows == 0 ? 0 : static_cast<double>(bytes) / static_cast<double>(rows);
  return Size{counted.value,
              leaders_.empty() ? std::nullopt : std::optional{static_cast<uint64_t>(share * static_cast<double>(counted.value))}};
}

}  // namespace ddb::migration
