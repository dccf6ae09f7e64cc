#include "gateway/size_meter.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "codec/database_keys.hpp"
#include "env/dropped.hpp"
#include "env/span.hpp"
#include "keeper/nodes.hpp"
#include "sql/catalog/databases.hpp"

namespace ddb::gateway {

Result<std::vector<std::optional<uint64_t>>> SizeMeter::measure(std::span<const uint64_t> databases) {
  const auto dropped = read_dropped(databases);
  if (!dropped) return std::unexpected(dropped.error());
  std::vector<env::KeySpan> spans;
  for (const uint64_t database : databases) {
    env::KeySpan& tables = spans.emplace_back(env::KeySpan{{}, codec::database_start(database + 1)});
    codec::append_key_prefix(tables.start, (database << codec::database_id_bits) + 1, 0);
  }
  const auto measured = ask_nodes(spans);
  if (!measured) return std::unexpected(measured.error());
  std::map<uint64_t, uint64_t> sums;
  for (const auto& [id, part] : measured->parts)
    if (!dropped->has(id.first, id.second)) sums[id.first >> codec::database_id_bits] += part.space.live_bytes;
  std::vector<std::optional<uint64_t>> sizes(databases.size());
  for (size_t i = 0; i < databases.size(); ++i)
    if (std::ranges::none_of(measured->unmeasured, [&](const env::KeySpan& gap) { return env::overlap(gap, spans[i]); }))
      sizes[i] = sums[databases[i]];
  return sizes;
}

/// Entries move from a database's list to the cluster's, so that is read last.
Result<keeper::DroppedSpans> SizeMeter::read_dropped(std::span<const uint64_t> databases) {
  std::vector<std::function<Result<env::MetaRange>()>> lists;
  for (const uint64_t database : databases) {
    const Bytes prefix = sql::DatabaseMeta{admin_.meta(), database}.outside(env::dropped_prefix);
    lists.emplace_back(client::begin_wait<env::MetaRange>(scheduler_, [&](client::Done<env::MetaRange> done) {
      cluster_.oracle().range(prefix, prefix_end(prefix), std::move(done));
    }));
  }
  const auto first_key = [](uint64_t database) { return env::dropped_prefix + to_hex(codec::database_start(database)); };
  lists.emplace_back([&] { return admin_.meta().range(first_key(databases.front()), first_key(databases.back() + 1)); });
  keeper::DroppedSpans dropped;
  for (const auto& read : lists) {
    const auto list = read();
    if (!list) return std::unexpected(list.error());
    dropped.add(*list);
  }
  return dropped;
}

/// The known leaders come first, so that a silent node does not delay the commits of databases that live elsewhere.
Result<keeper::MeasuredSpace> SizeMeter::ask_nodes(std::vector<env::KeySpan> spans) {
  if (!nodes_) {
    auto all = keeper::read_nodes(admin_);
    if (!all) return std::unexpected(all.error());
    nodes_ = *std::move(all);
  }
  const auto places = client::KvClient{cluster_, scheduler_}.places({spans.front().start, spans.back().end});
  if (!places) return std::unexpected(places.error());
  std::vector<proto::NodeInfo> leaders, others;
  for (const proto::NodeInfo& node : *nodes_)
    (std::ranges::count(*places, node.node, &env::RangePlace::node) > 0 ? leaders : others).push_back(node);
  keeper::MeasuredSpace measured;
  measured.unmeasured = std::move(spans);
  for (const auto* const asked : {&leaders, &others})
    if (!asked->empty() && !measured.unmeasured.empty()) keeper::measure_space_at(admin_, *asked, true, measured);
  for (const keeper::MeasuredNode& asked : measured.nodes)
    if (!asked.files) std::erase_if(*nodes_, [&](const proto::NodeInfo& node) { return node.node == asked.info.node; });
  return measured;
}

}  // namespace ddb::gateway
