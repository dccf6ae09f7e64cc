#include "keeper/shrink.hpp"

#include <algorithm>

#include "keeper/nodes.hpp"
#include "proto/collect.hpp"

namespace ddb::keeper {

namespace {

constexpr Duration shrink_poll = std::chrono::milliseconds{200};
/// A leader has to be elected, hear of the new threshold, and begin its sweep.
constexpr Duration collection_calm = std::chrono::milliseconds{1500};
/// The lease of a reader that has died, and the time that the oracle takes to notice.
constexpr Duration reader_patience = std::chrono::seconds{15};
constexpr uint64_t shrink_gain_bytes_min = 1 << 20;

const proto::ShrinkReply* shrink_reply_of(const Result<proto::AdminReply>& answer) {
  return answer ? std::get_if<proto::ShrinkReply>(&*answer) : nullptr;
}

/// A twentieth of all versions is old, or something that was dropped may go. Otherwise a sweep is not worth the wait.
bool has_much_garbage(Cluster& cluster, const std::vector<proto::NodeInfo>& nodes) {
  const auto entries = cluster.meta().range(proto::collect_prefix, prefix_end(proto::collect_prefix));
  const auto state = proto::read_collect_state(entries.value_or(env::MetaRange{})).value_or(proto::CollectState{});
  const auto may_go = [&](const proto::DroppedEntry& entry) {
    const auto is_allowed = [&](const env::KeySpan& span) { return entry.what.at <= state.by_key.lowest(span); };
    return entry.what.at && std::ranges::any_of(entry.what.spans, is_allowed);
  };
  if (std::ranges::any_of(state.dropped, may_go)) return true;
  uint64_t rows = 0, versions = 0;
  for (const auto& status : ask_status(cluster, nodes)) {
    if (!status) continue;
    for (const proto::ReplicaStatus& replica : status->replicas) rows += replica.rows, versions += replica.versions;
  }
  return versions - versions / 20 > rows;
}

bool has_reader_with_lease(Cluster& cluster) {
  const auto read = cluster.meta().range(proto::collect_prefix, prefix_end(proto::collect_prefix));
  return read && std::ranges::any_of(read->entries, [](const env::MetaEntry& entry) { return static_cast<bool>(entry.lease); });
}

}  // namespace

uint64_t shrink_gain(const proto::StoreSpace& files) { return files.state - std::min(files.state, files.packed); }

bool is_worth_shrinking(const proto::StoreSpace& files, uint32_t percent) {
  return percent == 0 || shrink_gain(files) >= std::max(files.state / 100 * percent, shrink_gain_bytes_min);
}

bool has_room_to_shrink(const proto::StoreSpace& files) { return files.disk_free + files.reusable >= files.shrink_room; }

Result<void> await_collection(Cluster& cluster, Duration patience) {
  auto nodes = read_nodes(cluster);
  if (!nodes) return std::unexpected(nodes.error());
  for (const Instant until = cluster.now() + std::min(patience, reader_patience);
       cluster.now() < until && has_reader_with_lease(cluster) && has_much_garbage(cluster, *nodes);)
    if (auto paused = cluster.pause(collection_calm / 3); !paused) return paused;
  // A busy node soon has new garbage, so one moment without any is enough.
  for (const Instant calm_at = cluster.now() + collection_calm;;) {
    const Instant now = cluster.now();
    const bool is_patient = now < calm_at || (now < calm_at + patience && has_much_garbage(cluster, *nodes));
    const auto answers = cluster.ask(*nodes, proto::ShrinkRequest{.collect = is_patient}, answer_patience);
    std::vector<proto::NodeInfo> awaited;
    for (size_t i = 0; i < answers.size(); ++i) {
      const proto::ShrinkReply* reply = shrink_reply_of(answers[i]);
      if (reply != nullptr && (now < calm_at || reply->is_running || (reply->is_collecting && is_patient)))
        awaited.push_back((*nodes)[i]);
    }
    if (awaited.empty()) return {};
    *nodes = std::move(awaited);
    if (auto paused = cluster.pause(collection_calm / 3); !paused) return paused;
  }
}

Result<void> shrink_store(Cluster& cluster, const proto::NodeInfo& node, const std::function<void(uint32_t)>& progress) {
  std::optional<Incarnation> incarnation;  // that has begun
  for (Instant heard = cluster.now();;) {
    const auto answer =
        cluster.ask({node}, proto::ShrinkRequest{.begin = incarnation ? StoreId{} : node.store}, answer_patience).front();
    if (const proto::ShrinkReply* reply = shrink_reply_of(answer)) {
      if (reply->store != node.store || reply->incarnation != incarnation.value_or(reply->incarnation))
        return fail(Code::unavailable, "it was restarted meanwhile, and has lost nothing", "run this again");
      if (reply->failure) return std::unexpected(*reply->failure);
      if (!reply->is_running) return {};
      progress(reply->percent);
      incarnation = reply->incarnation;
      heard = cluster.now();
    } else if (!answer && answer.error().code == Code::refused) {
      return std::unexpected(answer.error());
    } else if (cluster.now() >= heard + cluster.patience()) {
      return fail(Code::unavailable, "it does not answer any more", "see ddb-status, and run this again");
    }
    if (auto paused = cluster.pause(shrink_poll); !paused) return paused;
  }
}

}  // namespace ddb::keeper
