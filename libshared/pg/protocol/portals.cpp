#include "pg/protocol/portals.hpp"

#include <fmt/format.h>

#include "base/assert.hpp"
#include "pg/define/refusals.hpp"
#include "pg/execute/statement_traits.hpp"

namespace ddb::pg {

using define::must;

SqlResult<Portal*> Portals::find(const std::string& name) {
  const auto found = portals_.find(name);
  if (found != portals_.end()) return &found->second;
  if (const auto cursor = cursors_->take(name)) return adopt(name, *cursor);
  return refuse("34000", "portal \"" + name + "\" does not exist");
}

SqlResult<Portal*> Portals::adopt(const std::string& name, const routines::OpenCursor& cursor) {
  Portal portal{.statement = Statement::of_sql(cursor.statement->sql(), *cursor.rows.columns), .started = true, .scrolls = true};
  portal.place = static_cast<size_t>(cursor.place);
  std::vector<sql::ColumnInfo> columns;
  for (const NamedKind& column : *cursor.rows.columns) columns.push_back({column.name, {}});
  PortalRows rows{state_, connection_, output_, portal, 0};
  auto taken = rows.columns(columns);
  std::vector<sql::ValueView> values;
  for (const auto& row : cursor.rows.rows) {
    values.clear();
    for (const codec::Value& value : row) values.push_back(codec::to_view(value));
    if (taken) taken = rows.row(values);
  }
  if (!taken) return std::unexpected(rows.take_refusal().value_or(SqlError{taken.error(), "58030", {}}));
  rows.finish();
  return &portals_.try_emplace(name, std::move(portal)).first->second;
}

void Portals::end_transaction() {
  cursors_->clear();
  if (!portals_.empty()) erase_where([](const auto& one) { return !one.second.hold; });
}

void Portals::erase_where(const std::function<bool(const All::value_type&)>& goes) {
  for (auto next = portals_.begin(); next != portals_.end();) {
    const auto one = next++;
    if (!goes(*one)) continue;
    if (&one->second == running_) erased_ = portals_.extract(one);
    else portals_.erase(one);
  }
}

SqlResult<uint64_t> Portals::send_held(Portal& portal, uint64_t most, bool passes) {
  uint64_t sent = 0;
  for (; sent < most && !portal.held.empty() && output_.flush_batch(); ++sent) {
    const auto row = portal.held.pop();
    if (!row) return std::unexpected(SqlError{row.error(), "58030", {}});
    if (!passes) output_.bytes() += row->value;
  }
  return output_.is_open() ? SqlResult<uint64_t>{sent} : refuse("08006", "the client is gone");
}

std::vector<Cursor> Portals::list() const {
  std::vector<Cursor> out;
  for (const auto& [name, portal] : portals_)
    out.push_back({.name = name, .statement = portal.statement->text, .hold = portal.hold});
  return out;
}

SqlResult<void> Portals::hold_before(const Statement& statement) {
  for (auto& [name, portal] : portals_)
    if (portal.declared && !portal.started && !leaves_rows(statement))
      if (auto held = hold_rows(portal); !held) return held;
  return {};
}

Tag Portals::declare(const Statement& declaration, const DeclareCommand& command) {
  if (!transaction_.in_block() && !command.hold) return refuse("25P01", "DECLARE CURSOR can only be used in transaction blocks");
  if (portals_.contains(command.cursor)) return refuse("42P03", "cursor \"" + command.cursor + "\" already exists");
  const auto query = must(planner_.inner_query(command.query, declaration.text.size() - command.query.size()));
  const bool locks = query->locks() && transaction_.is_open();
  auto statement = locks ? Statement::of(query->text, query->written) : Statement::of_sql(query->sql(), query->written.columns);
  must(planner_.describe(*statement));
  Portal portal{.statement = std::move(statement), .hold = command.hold, .scrolls = command.scrolls, .declared = true};
  if (command.hold) must(hold_rows(portal));
  portals_.try_emplace(command.cursor, std::move(portal));
  return "DECLARE CURSOR";
}

SqlResult<void> Portals::start(Portal& portal, PortalRows& rows) {
  DDB_ASSERT(!portal.started);  // its query runs once
  portal.started = true;
  const auto outcome = [&](const auto& result) {
    return result ? SqlResult<void>{} : std::unexpected(rows.take_refusal().value_or(result.error()));
  };
  const Statement& query = *portal.statement;
  return query.locks() ? outcome(locking_.run(query, {}, rows, false)) : outcome(executor_.execute_sql(query, {}, rows));
}

/// All of a cursor's rows wait from now on.
SqlResult<void> Portals::hold_rows(Portal& portal) {
  PortalRows rows{state_, connection_, output_, portal, 0};
  auto started = start(portal, rows);
  if (started) rows.finish();
  return started;
}

Tag Portals::fetch(const FetchCommand& command) {
  auto found = find(command.cursor);
  if (!found) return refuse("34000", "cursor \"" + command.cursor + "\" does not exist");
  Portal& portal = **found;
  const bool forward = !portal.scrolls && !command.move && command.way == FetchCommand::Way::forward && command.count > 0;
  if (!portal.started && forward && !portal.statement->locks()) {  // the others are computed when they are asked for
    portal.describe = true;
    const auto rows = portal.later =
        std::make_shared<PortalRows>(state_, connection_, output_, portal, static_cast<uint64_t>(command.count));
    must(start(portal, *rows));
    return fmt::format("FETCH {}", rows->sent());
  }
  if (!portal.started) must(hold_rows(portal));
  if (portal.later && !forward) {
    portal.later->take_all();
    must(portal.later->go_on(0));
  }
  if (portal.scrolls) return scroll(command, portal);
  if (command.way != FetchCommand::Way::forward)
    return refuse("55000", "cursor can only scan forward", "Declare it with SCROLL option to enable backward scan.");
  if (!command.move) output_.tell_columns(portal.fields());
  const auto wanted = static_cast<uint64_t>(command.count);
  const uint64_t held = must(send_held(portal, wanted, command.move));
  const uint64_t more = portal.later && held < wanted ? must(portal.later->go_on(wanted - held)) : 0;
  return fmt::format("{} {}", command.move ? "MOVE" : "FETCH", held + more);
}

/// Of a cursor that has all its rows, and a place: zero before the first, one more than there are behind the last.
Tag Portals::scroll(const FetchCommand& command, Portal& portal) {
  using Way = FetchCommand::Way;
  constexpr size_t scrolled_bytes_max = 64 << 20;
  size_t bytes = 0;
  while (!portal.held.empty()) {
    auto row = portal.held.pop();
    if (!row) return std::unexpected(SqlError{row.error(), "58030", {}});
    bytes += row->value.size();
    if (bytes > scrolled_bytes_max)
      return refuse("54000", "the rows of a SCROLL cursor take more than 64 MB", "declare it without SCROLL, and fetch forwards");
    portal.rows.emplace_back(row->value);
  }
  const auto size = static_cast<int64_t>(portal.rows.size());
  int64_t at = static_cast<int64_t>(portal.place);
  DDB_ASSERT(at <= size + 1);
  int64_t shown = 0;
  if (!command.move) output_.tell_columns(portal.fields());
  const auto show = [&] {
    if (at < 1 || at > size) return;
    ++shown;
    if (!command.move) output_.bytes() += portal.rows[static_cast<size_t>(at) - 1];
    (void)output_.flush_batch();
  };
  if (command.way == Way::absolute || command.way == Way::relative || command.count == 0) {
    const int64_t wanted = command.count == 0 && command.way != Way::absolute ? at
                           : command.way == Way::relative                     ? at + command.count
                           : command.count < 0                                ? size + 1 + command.count
                                                                              : command.count;
    at = std::clamp(wanted, int64_t{0}, size + 1);
    show();
  } else {
    const int64_t step = command.way == Way::forward ? 1 : -1;
    for (int64_t left = command.count; left > 0 && (step > 0 ? at <= size : at > 0); --left) {
      at += step;
      show();
    }
  }
  portal.place = static_cast<size_t>(at);
  return fmt::format("{} {}", command.move ? "MOVE" : "FETCH", shown);
}

Tag Portals::close(const CloseCommand& command) {
  if (command.cursor.empty()) return erase_where([](const auto&) { return true; }), "CLOSE CURSOR ALL";
  must(find(command.cursor));
  erase_where([&](const auto& one) { return one.first == command.cursor; });
  return "CLOSE CURSOR";
}

}  // namespace ddb::pg
