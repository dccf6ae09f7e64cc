#include "status/blocking.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "base/brief.hpp"
#include "cli/text.hpp"
#include "status/facts.hpp"

namespace ddb::status {

namespace {

using Waiters = std::multimap<uint32_t, const Session*>;  // by each session that they wait for

/// Depth first, without recursion: a queue for one row may be thousands deep.
void add_subtree(const Session& root, const Waiters& waiters, std::set<const Session*>& seen, std::vector<TreeRow>& rows) {
  if (!seen.insert(&root).second) return;
  std::vector<size_t> path;  // the rows above the next one
  const auto leave = [&](size_t depth) {
    for (; path.size() > depth; path.pop_back()) rows[path.back()].waiters = rows.size() - path.back() - 1;
  };
  for (std::vector<TreeRow> due{{&root}}; !due.empty();) {
    const TreeRow row = due.back();
    due.pop_back();
    leave(row.depth);
    path.push_back(rows.size());
    rows.push_back(row);
    const auto [first, end] = waiters.equal_range(row.session->activity.process);
    for (auto at = end; at != first;)
      if (seen.insert((--at)->second).second) due.push_back({at->second, row.depth + 1});
  }
  leave(0);
}

}  // namespace

std::string application_of(const gateway::Activity& session) {
  return session.pid == 0 ? session.application
                          : fmt::format("{}, pid {} on {}", session.application, session.pid, session.machine);
}

Duration statement_age(const gateway::Activity& session) {
  return Duration{session.statement_at == 0 ? 0 : session.seen_at - session.statement_at};
}

std::vector<TreeRow> blocking_tree(const std::vector<Session>& sessions) {
  Waiters waiters;
  std::set<uint32_t> listed;
  for (const Session& one : sessions) {
    listed.insert(one.activity.process);
    for (const uint32_t holder : one.activity.blocked_by) waiters.emplace(holder, &one);
  }
  std::vector<TreeRow> rows;
  std::set<const Session*> seen;
  for (const bool in_cycle : {false, true}) {
    for (const Session& one : sessions) {
      const bool is_below = std::ranges::any_of(one.activity.blocked_by, [&](uint32_t id) { return listed.contains(id); });
      if (waiters.contains(one.activity.process) && is_below == in_cycle) add_subtree(one, waiters, seen, rows);
    }
  }
  for (const Session& one : sessions) add_subtree(one, waiters, seen, rows);
  return rows;
}

std::optional<keeper::Problem> blocking_problem(const std::vector<Session>& sessions, Duration long_wait) {
  TreeRow root;
  TreeRow worst_root;
  Duration longest{};
  for (const TreeRow& row : blocking_tree(sessions)) {
    if (row.depth == 0) root = row;
    const Duration waited = row.session->waits_for.empty() ? Duration{} : statement_age(row.session->activity);
    if (waited > longest) longest = waited, worst_root = root;
  }
  if (longest < long_wait) return std::nullopt;
  const gateway::Activity& first = worst_root.session->activity;
  if (const std::string& awaited = worst_root.session->waits_for; !awaited.empty()) {
    return keeper::Problem{
        keeper::Severity::warning, "blocked",
        fmt::format("session {} waits for {}, for up to {}", first.process, awaited, brief_time(longest)),
        fmt::format("the holder may be upkeep, or a program of an earlier release; to stop waiting: ddb-route end --cancel {}",
                    first.process)};
  }
  const std::string who = (first.user.empty() ? "" : first.user + ", ") + (first.pid == 0 ? "" : application_of(first) + ", ");
  return keeper::Problem{keeper::Severity::warning, "blocked",
                         fmt::format("session {} ({}{}) has blocked {} for up to {}", first.process, cli::one_line(who),
                                     first.state, counted(worst_root.waiters, "other"), brief_time(longest)),
                         fmt::format("to roll its transaction back: ddb-route end {}", first.process)};
}

}  // namespace ddb::status
