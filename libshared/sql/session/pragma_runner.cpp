#include "sql/session/pragma_runner.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "sql/catalog/regrouper.hpp"
#include "sql/numbering/database_numbers.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/session/group_report.hpp"
#include "sql/session/planner_commands.hpp"
#include "sql/session/pragma.hpp"

namespace ddb::sql {

namespace {

struct IsolationName {
  env::Isolation level;
  const char* text;
};
constexpr std::array<IsolationName, 3> isolation_names{{{env::Isolation::serializable, "serializable"},
                                                        {env::Isolation::snapshot, "snapshot"},
                                                        {env::Isolation::read_committed, "read_committed"}}};

SqlResult<Outcome> shown_setting(const ParsedStatement& s, Value value) {
  return Outcome{result_of(s), {{s.head.pragma.name, ""}}, {{std::move(value)}}};
}

SqlResult<Outcome> changed_setting(const ParsedStatement& s, const SqlResult<void>& done = {}) {
  return done ? SqlResult<Outcome>{Outcome{result_of(s)}} : std::unexpected(done.error());
}

SqlResult<Outcome> shown_size_limit(const ParsedStatement& s, Catalog& catalog) {
  if (s.head.pragma.assigns) return refuse("size_limit takes no value: use ALTER DATABASE ... SET ddb.size_limit", Code::usage);
  const auto access = catalog.access();
  if (!access) return std::unexpected(to_sql_error(access.error()));
  return shown_setting(s, static_cast<int64_t>((*access)->size_limit));
}

}  // namespace

Executed PragmaRunner::run(const ParsedStatement& s, Delivery& delivery, StatementOptions options) {
  const PragmaHead& pragma = s.head.pragma;
  if (!pragma.schema.empty() && !same_name(pragma.schema, "main") && !same_name(pragma.schema, "temp"))
    return refuse(no_such_schema(pragma.schema));
  const bool checks_all = pragma.name == "integrity_check" || pragma.name == "quick_check";
  if (checks_all || is_group_request(pragma) || (pragma.assigns && DatabaseNumbers::has(pragma)))
    if (auto may = privileges_.check_superuser("PRAGMA " + pragma.name); !may) return std::unexpected(may.error());
  if (pragma.name == "rights" && pragma.assigns) return rights_.restore(s);
  if (pragma.name == "foreign_key_check") return checker_.foreign_key_check(s, delivery, options);
  if (DatabaseNumbers::has(pragma)) return runner_.run({s.text, {}, &s, options}, delivery);
  return delivery.finish(checks_all ? checker_.integrity_check(s) : outcome_for(s));
}

SqlResult<Outcome> PragmaRunner::outcome_for(const ParsedStatement& s) {
  const PragmaHead& pragma = s.head.pragma;
  if (pragma.name == "as_of_system_time") return as_of_system_time(s);
  if (pragma.name == "seen") return seen(s);
  if (pragma.name == "transaction_isolation") return transaction_isolation(s);
  if (pragma.name == "migration")
    return pragma.assigns ? changed_setting(s, with_sqlstate(set_migration(pragma.value)))
                          : shown_setting(s, settings_.migration);
  if (pragma.name == "transaction_id") return name_.run_pragma(s);
  if (pragma.name == "rights") return rights_.list(s);
  if (pragma.name == "stray_roles") return rights_.stray_roles(s);
  if (pragma.name == "key_sequences") return pragma.assigns ? set_key_sequence(s) : list_key_sequences(s);
  if (pragma.name == "size_limit") return shown_size_limit(s, catalog_);
  if (pragma.name == "statistics") return pragma_statistics(s, executor_, catalog_.statistics());
  if (is_group_request(pragma)) return move_tables(s);
  if (pragma.name == "table_groups") return table_groups(s);
  return run_pragma(s, executor_, block_.is_open());
}

Result<void> PragmaRunner::set_migration(const std::string& name) {
  if (block_.is_open()) return fail(Code::refused, "a transaction has one schema: set migration before it begins");
  if (auto known = catalog_.change_client(settings_.migration, name); !known) return known;
  settings_.migration = name;
  return {};
}

SqlResult<Outcome> PragmaRunner::as_of_system_time(const ParsedStatement& s) {
  const PragmaHead& pragma = s.head.pragma;
  if (!pragma.assigns) return shown_setting(s, time_.setting().empty() ? "off" : time_.setting());
  if (block_.is_open()) return refuse("a transaction reads at one time: set as_of_system_time before it begins", Code::refused);
  return changed_setting(s, time_.set(same_name(pragma.value, "off") ? "" : pragma.value));
}

/// X3: a client passes it to another session, which then sees its writes too.
SqlResult<Outcome> PragmaRunner::seen(const ParsedStatement& s) {
  const auto own = time_.seen();
  if (!own) return std::unexpected(own.error());
  if (!s.head.pragma.assigns) return shown_setting(s, static_cast<int64_t>(own->value));
  const std::string& text = s.head.pragma.value;
  Timestamp wanted;
  if (text.empty() || std::from_chars(text.data(), text.data() + text.size(), wanted.value).ptr != text.data() + text.size())
    return refuse("seen takes a timestamp, not " + text + ": what PRAGMA seen prints in another session", Code::usage);
  if (const auto at = wanted > kv_.lately().given ? time_.resolve(text) : env::Past{}; !at) return std::unexpected(at.error());
  txn_.set_seen(std::max(*own, wanted));
  return changed_setting(s);
}

SqlResult<Outcome> PragmaRunner::transaction_isolation(const ParsedStatement& s) {
  const PragmaHead& pragma = s.head.pragma;
  if (!pragma.assigns)
    return shown_setting(s, std::ranges::find(isolation_names, block_.isolation(), &IsolationName::level)->text);
  if (block_.is_open())
    return refuse("a transaction has one level of isolation: set transaction_isolation before it begins", Code::refused);
  for (const auto& [level, text] : isolation_names)
    if (same_name(pragma.value, text)) return block_.set_isolation(level), changed_setting(s);
  return refuse("no such isolation level: " + pragma.value + ": it is serializable, snapshot or read_committed", Code::usage);
}

/// The strict ones, and those whose next number was set. Any other continues above the rows that are loaded, as in SQLite.
SqlResult<Outcome> PragmaRunner::list_key_sequences(const ParsedStatement& s) {
  const auto schema = txn_.present_schema();
  const auto hidden = privileges_.hidden();
  Outcome outcome{result_of(s), {{"name", "TEXT"}, {"seq", "INTEGER"}}};
  for (const auto& [id, table] : schema->tables) {
    if (!has_key_sequence(table) || (hidden && hidden->contains(to_lower(table.name)))) continue;
    if (!key_sequence_of(table).is_strict) {
      const auto next = catalog_.row_ids().uncalled(id);
      if (!next) return std::unexpected(to_sql_error(next.error()));
      if (*next) outcome.rows.push_back({table.name, static_cast<int64_t>(**next - 1)});
      continue;
    }
    const auto last = catalog_.row_ids().last(id);
    if (!last) return std::unexpected(to_sql_error(last.error()));
    outcome.rows.push_back({table.name, last->value_or(0)});
  }
  outcome.result.rows = outcome.rows.size();
  return outcome;
}

SqlResult<Outcome> PragmaRunner::set_key_sequence(const ParsedStatement& s) {
  const std::string& text = s.head.pragma.value;
  const size_t equals = text.rfind('=');
  const char* const end = text.data() + text.size();
  int64_t last = -1;
  if (equals == std::string::npos || std::from_chars(text.data() + equals + 1, end, last).ptr != end || last < 0)
    return refuse("key_sequences takes a table and the last number that it has drawn, as 'item=41'", Code::usage);
  const auto schema = txn_.present_schema();
  const Table* const table = schema->find_table(text.substr(0, equals));
  if (table == nullptr || !has_key_sequence(*table))
    return refuse("there is no table " + text.substr(0, equals) + " whose key numbers its rows", Code::not_found);
  if (auto may = block_.check_writable(); !may) return std::unexpected(may.error());
  if (const auto known = privileges_.rights(); !known) return std::unexpected(to_sql_error(known.error()));
  if (!privileges_.may(Right::update, table->id))
    return std::unexpected(to_sql_error({SqlState::insufficient_privilege, "permission denied for table " + table->name}));
  const bool is_called = key_sequence_of(*table).is_strict;  // any other is listed only while it is not
  return changed_setting(s, with_sqlstate(catalog_.row_ids().restart(table->id, static_cast<uint64_t>(last) + 1, is_called)));
}

SqlResult<Outcome> PragmaRunner::table_groups(const ParsedStatement& s) {
  if (s.head.pragma.assigns) return refuse("table_groups takes no value: PRAGMA group_tables makes a group", Code::usage);
  const auto hidden = privileges_.hidden();
  Outcome outcome{result_of(s)};
  report_groups(
      *txn_.present_schema(), [&](const Table& table) { return !hidden || !hidden->contains(to_lower(table.name)); }, outcome);
  return outcome;
}

/// In a block the tables move after the commit, so that a dump can declare its groups.
SqlResult<Outcome> PragmaRunner::move_tables(const ParsedStatement& s) {
  if (auto may = block_.check_writable(); !may) return std::unexpected(may.error());
  if (txn_ && !txn_->savepoint_names().empty())
    return refuse("PRAGMA " + s.head.pragma.name + " cannot be rolled back to a savepoint: release all first", Code::refused);
  const auto request = parse_group_request(s.head.pragma);
  if (!request) return std::unexpected(to_sql_error(request.error()));
  const auto done =
      block_.is_open() ? catalog_.regrouper().check(*request, *txn_.present_schema()) : catalog_.regrouper().run(*request);
  if (!done) return std::unexpected(to_sql_error(done.error()));
  Outcome outcome{result_of(s)};
  const auto has_moved = [&](const Table& table) {
    return std::ranges::any_of(request->members, [&](const auto& member) { return same_name(member.table, table.name); });
  };
  if (block_.is_open()) block_.postponed().add({.ddl = request->text(), .schema = txn_.present_schema()});
  else report_groups(*txn_.present_schema(), has_moved, outcome);
  return outcome;
}

}  // namespace ddb::sql
