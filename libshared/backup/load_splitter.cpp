#include "backup/load_splitter.hpp"

#include "client/admin_client.hpp"
#include "codec/tenant_prefix.hpp"
#include "keeper/leader_election.hpp"
#include "keeper/splitter.hpp"
#include "policy/thresholds.hpp"

namespace ddb::backup {

namespace {

constexpr size_t version_overhead_bytes = 16;  // about what a store adds to a key and its value

uint64_t bytes_between_splits(env::Meta& meta) {
  const auto settings = meta.range(proto::config_prefix, prefix_end(proto::config_prefix));
  std::vector<std::string> complaints;
  const uint64_t full = policy::read_thresholds(settings.value_or(env::MetaRange{}), complaints).split_bytes;
  const bool has_upkeep = !meta.range(keeper::office_key, {}).value_or(env::MetaRange{}).entries.empty();
  return has_upkeep ? full / 4 * 7 : full / 4 * 3;
}

}  // namespace

LoadSplitter::LoadSplitter(Connection& connection)
    : connection_{connection}, bytes_max_{bytes_between_splits(connection.meta())} {}

void LoadSplitter::add(BytesView key, size_t bytes) {
  if (bytes_ >= bytes_max_) {
    bytes_ = 0;
    if (const auto split = split_before(key); !split) {
      connection_.note("a range is left to ddb-split: " + split.error().message);
      if (split.error().code == Code::refused) bytes_max_ = UINT64_MAX;
    }
  }
  if (bytes_ == 0) first_ = key;
  bytes_ += bytes + version_overhead_bytes;
}

Result<void> LoadSplitter::split_before(BytesView key) {
  if (auto loaded = connection_.load_ranges(); !loaded) return loaded;
  const auto* range = connection_.client().ranges().map().find(key);
  if (range != nullptr && first_ < range->descriptor.span.start) return {};
  if (const BytesView tenant = codec::tenant_prefix(key); tenant > first_) key = tenant;  // GR1
  client::AdminClient cluster{connection_.client(), connection_.scheduler()};
  keeper::Splitter splitter{cluster};
  const auto id = splitter.take_ids(1);
  const auto split = id ? splitter.at(Bytes{key.substr(0, env::bound_bytes_max)}, *id) : std::unexpected(id.error());
  return split ? Result<void>{} : std::unexpected(split.error());
}

}  // namespace ddb::backup
