#include "range/growth.hpp"

#include <algorithm>
#include <utility>

#include "base/below.hpp"

namespace ddb::range {

namespace {

constexpr Duration mark_interval = std::chrono::seconds{10};
constexpr Duration memory = std::chrono::minutes{1};

}  // namespace

Growth::Rows Growth::count(const CommandBody& command, Instant now) {
  const auto* commit = std::get_if<CommitCommand>(&command);
  const auto* prepare = std::get_if<PrepareCommand>(&command);
  if ((commit == nullptr || commit->rows <= 0) && prepare == nullptr) return {};
  look(now);
  const Bytes& edge = !edge_.empty() ? edge_ : !mark_.empty() ? mark_ : highest_;
  Rows rows;
  BytesView highest = highest_;
  const auto add = [&](const auto& write, uint64_t more) {
    if (!write.row || more == 0) return;
    rows.all += more;
    rows.in_order += !edge.empty() && is_below(edge, write.key) ? more : 0;
    if (is_below(highest, write.key)) highest = write.key;
  };
  if (commit != nullptr) {
    for (const VersionWrite& write : commit->writes) add(write, 1);
    rows.all = std::min(rows.all, static_cast<uint64_t>(commit->rows));  // the others were there
    rows.in_order = std::min(rows.in_order, rows.all);
  } else {
    for (const PrepareCommand::Write& write : prepare->writes) add(write, write.rows > 0 ? 1 : 0);
  }
  if (highest > highest_) highest_ = highest;
  return rows;
}

void Growth::look(Instant now) {
  if (now - marked_at_ < mark_interval) return;
  if (now - marked_at_ >= memory) *this = {};
  edge_ = std::exchange(mark_, std::exchange(highest_, {}));
  marked_at_ = now;
}

}  // namespace ddb::range
