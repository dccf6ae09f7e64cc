#include "range/change_tracker.hpp"

#include <algorithm>
#include <concepts>

#include "base/overloaded.hpp"
#include "base/rule.hpp"

namespace ddb::range {

namespace {

template <class Command, class... Listed>
concept ListedCommand = (std::same_as<Command, Listed> || ...);

/// Zero: the command makes no version visible. A new kind of command does not compile until it is listed here.
Timestamp commit_time_of(const CommandBody& command) {
  return std::visit(
      Overloaded{[](const CommitCommand& c) { return c.commit_ts; },
                 [](const ListedCommand<DecideCommand, ResolveCommand> auto& c) { return c.commit_ts.value_or(Timestamp{}); },
                 [](const ListedCommand<ThresholdCommand, CollectCommand, PrepareCommand, ForgetCommand, SplitCommand,
                                        CheckCommand, VerdictCommand, FreezeCommand, AbsorbCommand, RaiseCommand, AheadCommand,
                                        EraseSpanCommand> auto&) { return Timestamp{}; }},
      command);
}

}  // namespace

void ChangeTracker::applied(const CommandBody& command, replica::MachineHost& host) {
  if (DDB_KEEPS("J38")) of_applied_ = std::max(of_applied_, commit_time_of(command));
  if (std::holds_alternative<AbsorbCommand>(command) && DDB_KEEPS("J39.merge")) loaded(host);
}

proto::RangeChange ChangeTracker::change_since(Timestamp since, const replica::DataRecord& record) const {
  if (of_applied_ > since || (record.may_have_locks() && DDB_KEEPS("J38.locks"))) return proto::RangeChange::changed;
  const bool is_known = (of_loaded_ && *of_loaded_ <= since) || !DDB_KEEPS("J39");
  return is_known ? proto::RangeChange::unchanged : proto::RangeChange::unknown;
}

}  // namespace ddb::range
