#include "keeper/rules.hpp"

namespace ddb::keeper {

Result<policy::PlaceRules> read_rules(Cluster& cluster) {
  const auto entries = cluster.meta().range(policy::place_prefix, prefix_end(policy::place_prefix));
  if (!entries) return std::unexpected(entries.error());
  return policy::read_place_rules(*entries);
}

Result<policy::ReplicaCounts> read_replica_counts(Cluster& cluster) {
  const auto stored = cluster.meta().range(policy::replica_counts_key, {});
  if (!stored) return std::unexpected(stored.error());
  return policy::ReplicaCounts::read(*stored);
}

Result<void> choose_replica_count(Cluster& cluster, const env::KeySpan& span, uint32_t voters) {
  const Bytes key = policy::replica_counts_key;
  for (;;) {
    const auto stored = cluster.meta().range(key, {});
    if (!stored) return std::unexpected(stored.error());
    auto counts = policy::ReplicaCounts::read(*stored);
    counts.choose(span, voters);
    const Revision seen = stored->entries.empty() ? Revision{} : stored->entries.front().mod_revision;
    const auto written = cluster.meta().txn({{key, seen}}, {{key, counts.encode(), {}, {}}});
    if (!written) return std::unexpected(written.error());
    if (written->succeeded) return {};
  }
}

Result<void> set_ahead(Cluster& cluster, const proto::RangeDescriptor& range, uint32_t ahead_ms) {
  const Instant deadline = cluster.now() + cluster.patience();
  const proto::AheadRequest request{range.id, range.span.start, ahead_ms, range.epoch};
  for (uint32_t repeats = 0;; ++repeats) {
    auto reply = cluster.send(range.span.start, request, repeats, deadline);
    if (reply && std::holds_alternative<proto::Done>(*reply)) return {};
    const auto* error = reply ? std::get_if<Error>(&*reply) : &reply.error();
    const bool passing = error == nullptr || error->code == Code::try_again || error->code == Code::not_leader ||
                         error->code == Code::unavailable || error->code == Code::unknown_outcome;
    if (!passing) return std::unexpected(*error);
    if (cluster.now() >= deadline || cluster.ending())
      return error != nullptr ? std::unexpected(*error) : fail(Code::unavailable, "the range has no leader");
  }
}

}  // namespace ddb::keeper
