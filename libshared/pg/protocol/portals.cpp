#include "pg/protocol/portals.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.hpp"
#include "pg/define/refusals.hpp"
#include "pg/execute/leniency_uses.hpp"
#include "pg/execute/statement_traits.hpp"
#include "pg/query/bind/cursor_rows.hpp"

namespace ddb::pg {

using define::must;

SqlResult<Portal*> Portals::find(const std::string& name) {
  erase_undone();
  const auto found = portals_.find(name);
  if (found != portals_.end()) return &found->second;
  if (const auto cursor = cursors_->take(name)) return adopt(name, *cursor);
  return refuse("34000", "portal \"" + name + "\" does not exist");
}

SqlResult<Portal*> Portals::adopt(const std::string& name, const routines::OpenCursor& cursor) {
  connection_->note_effect();  // K13: a replay would not compare these rows
  Portal portal{.statement = Statement::of_sql(cursor.statement->sql(), *cursor.rows.columns), .started = true};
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
  portal.cursor = std::make_unique<CursorState>(CursorWindow{true}, cursor.statement->text);
  const auto placed = define::caught([&] {
    portal.cursor->window.move(
        {name, FetchCommand::Way::absolute, cursor.place}, [&](uint64_t more) { return next_row(portal, more); },
        [](const auto&) {});
  });
  if (!placed) return std::unexpected(placed.error());
  return &portals_.try_emplace(name, std::move(portal)).first->second;
}

void Portals::end_transaction() {
  cursors_->clear();
  if (portals_.empty()) return;
  erase_where([this](const auto& one) {
    const auto& cursor = one.second.cursor;
    return !cursor || !cursor->hold || (cursor->awaits_commit && !transaction_.is_open());
  });
}

void Portals::erase_undone() {
  const auto is_undone = [](const All::value_type& one) {
    const auto& cursor = one.second.cursor;
    return cursor && cursor->declared && cursor->declared->expired();
  };
  if (has_had_cursor_ && std::ranges::any_of(portals_, is_undone)) erase_where(is_undone);  // every statement asks
}

void Portals::erase_where(const std::function<bool(const All::value_type&)>& goes) {
  for (auto next = portals_.begin(); next != portals_.end();) {
    const auto one = next++;
    if (!goes(*one)) continue;
    if (&one->second == running_) erased_ = portals_.extract(one);
    else portals_.erase(one);
  }
}

SqlResult<uint64_t> Portals::send_held(Portal& portal, uint64_t most) {
  uint64_t sent = 0;
  for (; sent < most && !portal.held.empty() && output_.flush_batch(); ++sent) {
    const auto row = portal.held.pop();
    if (!row) return std::unexpected(SqlError{row.error(), "58030", {}});
    auto values = held_values(row->value);
    if (!values) return std::unexpected(values.error());
    values->resize(values->size() - portal.key_size());
    if (auto told = output_.tell_row(portal.fields(), *values); !told) return std::unexpected(told.error());
  }
  return output_.is_open() ? SqlResult<uint64_t>{sent} : refuse("08006", "the client is gone");
}

std::vector<Cursor> Portals::list() const {
  std::vector<Cursor> out;
  for (const auto& [name, portal] : portals_)
    out.push_back(portal.cursor ? Cursor{name, portal.cursor->declaration, portal.cursor->hold,
                                         portal.formats == Formats{Format::binary}, portal.cursor->window.scrolls()}
                                : Cursor{name, portal.statement->text});
  return out;
}

SqlResult<void> Portals::hold_before(const Statement& statement) {
  erase_undone();
  // K13: a function's cursor has outlived its statement, and a replay could not bring it back to its place.
  if (!cursors_->empty() && !connection_->is_running()) connection_->note_effect();
  if (!has_had_cursor_) return {};
  for (auto& [name, portal] : portals_)
    if (portal.cursor && !portal.started && !leaves_rows(statement))
      if (auto held = hold_rows(portal); !held) return held;
  return {};
}

Tag Portals::declare(const Statement& declaration, const DeclareCommand& command, std::span<const sql::Parameter> parameters) {
  if (!transaction_.in_block() && !command.hold) return refuse("25P01", "DECLARE CURSOR can only be used in transaction blocks");
  if (portals_.contains(command.cursor)) return refuse("42P03", "cursor \"" + command.cursor + "\" already exists");
  has_had_cursor_ = true;
  const auto query =
      must(planner_.inner_query(command.query, declaration.text.size() - command.query.size(), declaration.parameter_types));
  must(use_leniencies(*query, parameters, state_.settings, output_));
  const bool locks = query->locks() && transaction_.is_open();
  const auto described = [&](const Statement& read) {
    auto out = locks ? Statement::of(read.text, read.written) : Statement::of_sql(read.sql(), read.written.columns);
    return must(planner_.describe(*out)), out;
  };
  Portal made{.statement = described(*query), .parameters = {parameters.begin(), parameters.end()}};
  made.parameters.resize(std::min(parameters.size(), query->written.parameter_count));
  if (command.binary) made.formats = {Format::binary};
  made.cursor = std::make_unique<CursorState>(CursorWindow{command.scrolls}, declaration.text, command.hold);
  const auto schema = state_.environment.whole_schema();
  if (auto keyed = queries::KeyedQuery::of(command.query, *schema, planner_.reading_of(*schema).path);
      keyed.key_size > 0 && !command.hold) {
    made.cursor->keyed = described(*must(define::unplaced(planner_.inner_query(keyed.text, 0, declaration.parameter_types))));
    made.cursor->table = std::move(keyed.table), made.cursor->key_size = keyed.key_size;
  }
  if (command.hold) must(hold_rows(made));
  Portal& portal = portals_.try_emplace(command.cursor, std::move(made)).first->second;
  portal.cursor->awaits_commit = command.hold && transaction_.is_open();
  if (transaction_.is_open()) {
    const auto declared = std::make_shared<bool>();
    portal.cursor->declared = declared;
    transaction_.effects().after_commit([this, name = command.cursor, declared] {
      if (const auto kept = portals_.find(name); kept != portals_.end() && kept->second.cursor)
        kept->second.cursor->awaits_commit = false, kept->second.cursor->declared.reset();
    });
  }
  // Its first row fixes the snapshot. Effects and the errors of values wait for FETCH.
  if (portal.started || locks || query->written.effects.volatility == sql::Volatility::effects) return "DECLARE CURSOR";
  const auto started = start_cursor(portal);
  if (started) return "DECLARE CURSOR";
  portal.started = false, portal.later.reset();
  if (std::string_view{started.error().sqlstate}.starts_with("22") && portal.held.empty()) return "DECLARE CURSOR";
  portals_.erase(command.cursor);
  return std::unexpected(define::unplaced(started).error());
}

SqlResult<void> Portals::start(Portal& portal, PortalRows& rows) {
  DDB_ASSERT(!portal.started);  // its query runs once
  portal.started = true;
  const auto outcome = [&](const auto& result) {
    return result ? SqlResult<void>{} : std::unexpected(rows.take_refusal().value_or(result.error()));
  };
  const Statement& query = portal.cursor->keyed ? *portal.cursor->keyed : *portal.statement;
  return query.locks() ? outcome(locking_.run(query, portal.parameters, rows, false))
                       : outcome(executor_.execute_sql(query, portal.parameters, rows));
}

/// All of a cursor's rows wait from now on.
SqlResult<void> Portals::hold_rows(Portal& portal) {
  PortalRows rows{state_, connection_, output_, portal, 0};
  auto started = start(portal, rows);
  if (started) rows.finish();
  return started;
}

/// Computes one row, and the others when they are asked for.
SqlResult<void> Portals::start_cursor(Portal& portal) {
  if (portal.statement->locks()) return hold_rows(portal);
  const auto rows = portal.later = std::make_shared<PortalRows>(state_, connection_, output_, portal, 0);
  return start(portal, *rows);
}

std::optional<CursorWindow::Row> Portals::next_row(Portal& portal, uint64_t wanted) {
  constexpr uint64_t computed_together = 100;
  if (portal.held.empty() && portal.later) must(portal.later->hold(std::min(wanted, computed_together)));
  if (portal.held.empty()) return std::nullopt;
  const auto row = portal.held.pop();
  if (!row) define::stop(SqlError{row.error(), "58030", {}});
  return CursorWindow::Row{row->value};
}

Tag Portals::fetch(const FetchCommand& command, Receiver& rows) {
  auto found = find(command.cursor);
  if (!found) return refuse("34000", "cursor \"" + command.cursor + "\" does not exist");
  Portal& portal = **found;
  has_had_cursor_ = true;
  if (!portal.cursor) portal.cursor = std::make_unique<CursorState>(CursorWindow{false}, portal.statement->text);
  if (!portal.started) must(start_cursor(portal));
  const auto check = [&](const Result<void>& taken) {
    if (!taken) define::stop(rows.take_refusal().value_or(sql::to_sql_error(taken.error())));
  };
  if (!command.move) check(rows.cursor_columns(portal.fields()));
  const auto send = [&](const CursorWindow::Row& row) {
    if (command.move) return;
    const std::vector<sql::ValueView> values = must(held_values(row));
    check(rows.row(std::span{values}.first(values.size() - portal.key_size())));
  };
  const uint64_t count = portal.cursor->window.move(command, [&](uint64_t wanted) { return next_row(portal, wanted); }, send);
  return fmt::format("{} {}", command.move ? "MOVE" : "FETCH", count);
}

SqlResult<codec::Value> Portals::current_key(const std::string& cursor, const std::string& table, size_t part) {
  const auto check = [&](const std::string& scanned, bool is_on_row) {
    if (scanned != table)
      define::stop("24000", fmt::format(R"(cursor "{}" is not a simply updatable scan of table "{}")", cursor, table));
    if (!is_on_row) define::stop("24000", fmt::format("cursor \"{}\" is not positioned on a row", cursor));
  };
  return define::caught([&]() -> codec::Value {
    const auto found = portals_.find(cursor);
    if (found == portals_.end() || !found->second.cursor) {
      const routines::OpenCursor& open = cursors_->find(cursor);
      check(open.table, open.place > 0 && open.place <= std::ssize(open.keys));
      return open.keys[static_cast<size_t>(open.place) - 1].at(part);
    }
    const CursorState& state = *found->second.cursor;
    check(state.table, state.window.current() != nullptr && part < state.key_size);
    const std::vector<sql::ValueView> values = must(held_values(*state.window.current()));
    return codec::to_owned(values[values.size() - state.key_size + part]);
  });
}

Tag Portals::close(const CloseCommand& command) {
  if (command.cursor.empty()) return erase_where([](const auto&) { return true; }), "CLOSE CURSOR ALL";
  must(find(command.cursor));
  erase_where([&](const auto& one) { return one.first == command.cursor; });
  return "CLOSE CURSOR";
}

}  // namespace ddb::pg
