#include "replica/trailing_appends.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "raft/log.hpp"

namespace ddb::replica {

namespace {

bool is_small_append(const proto::RaftMessage& message) {
  constexpr size_t bytes_max = 4096;
  const auto* append = std::get_if<proto::AppendEntries>(&message.body);
  return append != nullptr && !append->entries.empty() && raft::size_of(append->entries) <= bytes_max;
}

}  // namespace

void TrailingAppends::hold_one(const Replica& leader, std::vector<proto::RaftMessage>& messages, Instant rest, Instant now) {
  const Instant latest = rest - 2 * patience_;  // the leader needs the answer to quiesce
  if (messages.size() < 2 || now < paused_until_ || now >= latest || !DDB_KEEPS("Q8")) return;
  if (messages.size() + 1 != leader.raft().config().voters.size() || !std::ranges::all_of(messages, is_small_append)) return;
  outbox_.hold(leader, std::move(messages.back()));
  messages.pop_back();
  if (DDB_KEEPS("Q8.slow")) uncommitted_.advance(leader.range(), now + patience_);
  release_at_ = std::min({release_at_, latest, now + delay_max_});
}

void TrailingAppends::look_at(const Replica& replica) {
  if (uncommitted_.size() > 0 && replica.raft().hard_state().commit == replica.raft().last().index)
    uncommitted_.erase(replica.range());
}

void TrailingAppends::tick(Instant now) {
  if (now < due()) return;
  if (now >= uncommitted_.next()) paused_until_ = now + delay_max_;
  uncommitted_ = {};
  release_at_ = Instant::max();
  outbox_.send_held();
}

}  // namespace ddb::replica
