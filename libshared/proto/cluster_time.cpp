#include "proto/cluster_time.hpp"

#include <cstdlib>

#include "base/brief.hpp"
#include "codec/archive.hpp"

namespace ddb::proto {

Result<ClusterTime> read_cluster_time(const Result<env::MetaRange>& read) {
  if (!read) return std::unexpected(read.error());
  if (read->entries.empty()) return ClusterTime{};
  return codec::decode<ClusterTime>(read->entries.front().value);
}

Result<ClusterTime> await_undisputed_time(env::Meta& meta, const std::function<bool()>& pause) {
  do {
    auto time = read_cluster_time(meta.range(cluster_time_key, {}));
    if (time && time->is_gathering) continue;
    if (!time || !time->is_disputed()) return time;
    return fail(Code::try_again, "nothing is deleted by age while " + describe_false_clocks(*time),
                "set that clock, or stop that server");
  } while (pause());
  return fail(Code::try_again, "the oracle has yet to compare the clocks", "try again");
}

std::string describe_false_clocks(const ClusterTime& time) {
  std::vector<std::string> texts;
  for (const ServerClock& clock : time.clocks) {
    if (!clock.is_false()) continue;
    // Readings arrive late, and 30 days should not be shown as 29.
    const auto error = std::chrono::round<std::chrono::minutes>(std::chrono::milliseconds{std::abs(clock.ahead_ms)});
    texts.push_back(
        fmt::format("the clock of {} is {} {}", clock.name, brief_time(error), clock.ahead_ms > 0 ? "ahead" : "behind"));
  }
  return brief_list(texts, ", ");
}

}  // namespace ddb::proto
