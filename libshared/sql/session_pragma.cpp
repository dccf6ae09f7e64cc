// PRAGMAs that look at rows, or at the session's own settings.
#include <algorithm>
#include <charconv>

#include "sql/catalog/regrouper.hpp"
#include "sql/group_report.hpp"
#include "sql/integrity.hpp"
#include "sql/numbering/database_numbers.hpp"
#include "sql/planner_commands.hpp"
#include "sql/pragma.hpp"
#include "sql/read/as_of.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

namespace {


struct IsolationName {
  env::Isolation level;
  const char* name;
};
constexpr IsolationName isolation_names[] = {{env::Isolation::serializable, "serializable"}, {env::Isolation::snapshot, "snapshot"}, {env::Isolation::read_committed, "read_committed"}};

/// The table that PRAGMA x(table) names; nullptr: it names none.
SqlResult<const Table*> table_of(const PragmaHead& pragma, const Schema& schema) {
  if (!pragma.assigns) return nullptr;
  if (const Table* table = schema.find_table(pragma.value)) return table;
  return refuse("no such table: " + pragma.value);
}

/// Those of PRAGMA foreign_key_check; `only`: nullptr for all tables. One query cannot have the SELECTs of hundreds of keys.
Result<std::vector<std::string>> check_queries(const Schema& schema, const Table* only) {
  constexpr size_t keys_max = 150;
  std::vector<const Table*> tables{only};
  if (only == nullptr && foreign_keys(schema).size() > keys_max) {
    tables.clear();
    for (const auto& [id, table] : schema.tables) tables.push_back(&table);
  }
  std::vector<std::string> queries;
  size_t keys = 0;  // of the last one
  for (const Table* table : tables) {
    const size_t more = table != nullptr ? foreign_keys(schema, *table).size() : 0;
    if (more == 0 && !queries.empty()) continue;
    const auto query = foreign_key_check_query(schema, table);
    if (!query) return std::unexpected(query.error());
    if (queries.empty() || keys + more > keys_max) queries.push_back(*query), keys = 0;
    else queries.back() += " UNION ALL " + *query;
    keys += more;
  }
  return queries;
}

}  // namespace

SqlResult<StatementResult> Session::Impl::pragma(const ParsedStatement& s, Delivery& delivery) {
  const std::string& name = s.head.pragma.name;
  const std::string& place = s.head.pragma.schema;
  if (!place.empty() && !same_name(place, "main") && !same_name(place, "temp")) return refuse("unknown database " + place);
  if (name == "as_of_system_time") return pragma_as_of(s, delivery);
  if (name == "seen") return pragma_seen(s, delivery);
  if (name == "transaction_isolation") return pragma_isolation(s, delivery);
  if (name == "migration") return pragma_migration(s, delivery);
  if (name == "transaction_id") return pragma_transaction_id(s, delivery);
  if (name == "rights") return s.head.pragma.assigns ? restore_rights(s) : pragma_rights(s, delivery);
  if (name == "stray_roles") return pragma_stray_roles(s, delivery);
  if (name == "statistics") return deliver(pragma_statistics(s, executor, catalog.statistics()), delivery);
  if (name == "table_groups" || is_group_request(s.head.pragma)) return pragma_groups(s, delivery);
  if (name == "foreign_key_check") return foreign_key_check(s, delivery);
  const bool looks_at_all = name == "integrity_check" || name == "quick_check";
  const bool sets_for_all = s.head.pragma.assigns && DatabaseNumbers::has(s.head.pragma);
  if (looks_at_all || sets_for_all) {
    if (auto may = may_administer("PRAGMA " + name); !may) return std::unexpected(may.error());
  }
  if (looks_at_all) return integrity_check(s, delivery);
  if (DatabaseNumbers::has(s.head.pragma)) return run({s.text, {}, &s}, delivery);
  return deliver(run_pragma(s, executor, open), delivery);
}

/// Within a transaction the tables move after the commit, so that a dump can declare its groups.
SqlResult<StatementResult> Session::Impl::pragma_groups(const ParsedStatement& s, Delivery& delivery) {
  const PragmaHead& pragma = s.head.pragma;
  std::set<std::string> moved;
  if (is_group_request(pragma)) {
    if (auto may = may_administer("PRAGMA " + pragma.name); !may) return std::unexpected(may.error());
    if (as_of || !fixed_setting().empty()) return std::unexpected(only_reads());
    if (executor.is_read_only()) return std::unexpected(read_only_session());
    if (executor.in_transaction() && !executor.transaction().savepoint_names().empty())
      return refuse("PRAGMA " + pragma.name + " cannot be rolled back to a savepoint: release all first", Code::refused);
    const auto request = parse_group_request(pragma);
    if (!request) return std::unexpected(to_sql_error(request.error()));
    const auto done = open ? catalog.regrouper().check(*request, *executor.present_schema()) : catalog.regrouper().run(*request);
    if (!done) return std::unexpected(to_sql_error(done.error()));
    if (open) {
      later.push_back({.ddl = request->text(), .added = {}, .name = request->members.front().table});
      return result_of(s);
    }
    for (const GroupRequest::Member& member : request->members) moved.insert(to_lower(member.table));
  } else if (pragma.assigns) {
    return refuse("table_groups takes no value: PRAGMA group_tables makes a group", Code::usage);
  }
  const auto hidden = executor.hidden();
  const auto shows = [&](const Table& table) {
    return moved.empty() ? !hidden || !hidden->contains(to_lower(table.name)) : moved.contains(to_lower(table.name));
  };
  Outcome outcome;
  outcome.result = result_of(s);
  report_groups(*executor.present_schema(), shows, outcome);
  return deliver(std::move(outcome), delivery);
}

SqlResult<StatementResult> Session::Impl::foreign_key_check(const ParsedStatement& s, Delivery& delivery) {
  const auto schema = executor.present_schema();
  const auto table = table_of(s.head.pragma, *schema);
  if (!table) return std::unexpected(table.error());
  const auto queries = check_queries(*schema, *table);
  if (!queries) return std::unexpected(to_sql_error(queries.error()));
  const bool begins = !open && queries->size() > 1;  // for one snapshot
  if (begins) {
    const auto at = time_of(as_of_setting);
    if (!at) return std::unexpected(at.error());
    as_of = *at;
    open = true;
  }
  SqlResult<StatementResult> ran;
  for (size_t i = 0; ran && i < queries->size(); ++i) ran = run({(*queries)[i], {}, nullptr}, delivery);
  if (begins) close();
  if (!ran) return ran;
  return result_of(s);
}

/// integrity_check, integrity_check(N) and integrity_check(table). What it reads is one snapshot.
SqlResult<StatementResult> Session::Impl::integrity_check(const ParsedStatement& s, Delivery& delivery) {
  const PragmaHead& pragma = s.head.pragma;
  size_t wanted = usual_findings_max;
  const char* const end = pragma.value.data() + pragma.value.size();
  const bool counts = pragma.assigns && std::from_chars(pragma.value.data(), end, wanted).ptr == end;
  if (wanted == 0) wanted = usual_findings_max;
  const auto at = time_of(open ? "" : as_of_setting);
  if (!at) return std::unexpected(at.error());
  if (auto begun = executor.begin(open ? as_of : *at); !begun) return std::unexpected(to_sql_error(begun.error()));
  Outcome outcome;
  outcome.result = result_of(s);
  const auto found = counts || !pragma.assigns ? findings({}, wanted) : findings(pragma.value, wanted);
  if (!open) executor.rollback();
  if (!found) return std::unexpected(found.error());
  outcome.columns.push_back({pragma.name, ""});
  for (const std::string& finding : *found) outcome.rows.push_back({Value{finding}});
  if (found->empty()) outcome.rows.push_back({Value{"ok"}});
  return deliver(std::move(outcome), delivery);
}

SqlResult<std::vector<std::string>> Session::Impl::findings(const std::string& name, size_t wanted) {
  std::vector<std::string> all;
  const Schema& schema = executor.schema();
  if (!name.empty() && schema.find_table(name) == nullptr) return refuse("no such table: " + name);
  for (const auto& [id, table] : schema.tables) {
    if (!name.empty() && !same_name(table.name, name)) continue;
    auto found = check_integrity(executor.transaction().reader(), table, wanted - all.size());
    if (!found) return std::unexpected(to_sql_error(found.error()));
    std::ranges::move(*found, std::back_inserter(all));
    if (all.size() >= wanted) break;
  }
  return all;
}

/// V6. Whoever repeats a transaction through another gateway names it the same, and learns here whether that is needed.
SqlResult<StatementResult> Session::Impl::pragma_transaction_id(const ParsedStatement& s, Delivery& delivery) {
  Outcome outcome;
  outcome.result = result_of(s);
  const std::string& name = s.head.pragma.value;
  if (s.head.pragma.assigns) {
    if (open) return refuse("a transaction is named before it begins", Code::refused);
    if (auto checked = check_txn_name(name); !checked) return std::unexpected(to_sql_error(checked.error()));
    named.reset();
  }
  if (!s.head.pragma.assigns && !named) return deliver(std::move(outcome), delivery);
  const uint64_t database = catalog.numbers().database();
  const auto found = named ? named->outcome() : find_outcome(kv, TxnName{name, database});
  if (!found) return std::unexpected(to_sql_error(found.error()));
  if (!named) named = std::make_unique<NamedKv>(kv, name, found->read_ts, database);
  executor.commit_through(named.get());
  outcome.columns = {{s.head.pragma.name, ""}, {"outcome", ""}};
  outcome.rows = {{Value{named->name()}, Value{found->known ? std::string{name_of(found->known->outcome)} : "open"}}};
  return deliver(std::move(outcome), delivery);
}

/// What fails under a name may fail because the transaction was committed before: a row that it inserts is there.
SqlError Session::Impl::in_view_of_name(SqlError error) {
  const auto found = named->outcome();
  if (!found || !found->known) return error;
  const std::string outcome{name_of(found->known->outcome)};
  return to_sql_error({Code::refused, "transaction " + named->name() + " was " + outcome + " before: nothing more was done", {}, {}});
}

Result<void> Session::Impl::choose_migration(const std::string& name) {
  if (open) return fail(Code::refused, "a transaction has one schema: set migration before it begins");
  if (auto known = catalog.change_client(executor.migration, name); !known) return known;
  executor.migration = name;
  return {};
}

SqlResult<StatementResult> Session::Impl::pragma_migration(const ParsedStatement& s, Delivery& delivery) {
  Outcome outcome;
  outcome.result = result_of(s);
  const std::string& wanted = s.head.pragma.value;
  if (!s.head.pragma.assigns) {
    outcome.columns.push_back({s.head.pragma.name, ""});
    outcome.rows.push_back({Value{executor.migration}});
    return deliver(std::move(outcome), delivery);
  }
  if (auto chosen = choose_migration(wanted); !chosen) return std::unexpected(to_sql_error(chosen.error()));
  return deliver(std::move(outcome), delivery);
}

SqlResult<StatementResult> Session::Impl::pragma_isolation(const ParsedStatement& s, Delivery& delivery) {
  Outcome outcome;
  outcome.result = result_of(s);
  const std::string& wanted = s.head.pragma.value;
  if (!s.head.pragma.assigns) {
    outcome.columns.push_back({s.head.pragma.name, ""});
    outcome.rows.push_back({Value{std::string{std::ranges::find(isolation_names, isolation, &IsolationName::level)->name}}});
    return deliver(std::move(outcome), delivery);
  }
  if (open) return refuse("a transaction has one level of isolation: set transaction_isolation before it begins", Code::refused);
  const auto known = std::ranges::find_if(isolation_names, [&](const IsolationName& one) { return same_name(wanted, one.name); });
  if (known == std::end(isolation_names))
    return refuse("no such isolation level: " + wanted + ": it is serializable, snapshot or read_committed", Code::usage);
  isolation = executor.isolation = known->level;
  return deliver(std::move(outcome), delivery);
}

SqlResult<StatementResult> Session::Impl::pragma_as_of(const ParsedStatement& s, Delivery& delivery) {
  Outcome outcome;
  outcome.result = result_of(s);
  if (!s.head.pragma.assigns) {
    outcome.columns.push_back({s.head.pragma.name, ""});
    outcome.rows.push_back({Value{as_of_setting.empty() ? "off" : as_of_setting}});
    return deliver(std::move(outcome), delivery);
  }
  if (open) return refuse("a transaction reads at one time: set as_of_system_time before it begins", Code::refused);
  const std::string when = same_name(s.head.pragma.value, "off") ? "" : s.head.pragma.value;
  if (const auto at = time_of(when); !at) return std::unexpected(at.error());
  as_of_setting = when;
  return deliver(std::move(outcome), delivery);
}

/// X3: told to another session, this one's own writes are found there as well.
SqlResult<StatementResult> Session::Impl::pragma_seen(const ParsedStatement& s, Delivery& delivery) {
  Outcome outcome;
  outcome.result = result_of(s);
  const auto own = seen();
  if (!own) return std::unexpected(own.error());
  const std::string& wanted = s.head.pragma.value;
  if (!s.head.pragma.assigns) {
    outcome.columns.push_back({s.head.pragma.name, ""});
    outcome.rows.push_back({Value{static_cast<int64_t>(own->value)}});
    return deliver(std::move(outcome), delivery);
  }
  uint64_t value = 0;
  const char* const end = wanted.data() + wanted.size();
  if (std::from_chars(wanted.data(), end, value).ptr != end || wanted.empty()) {
    return refuse("seen takes a timestamp, not " + wanted + ": what PRAGMA seen prints in another session", Code::usage);
  }
  if (const auto at = Timestamp{value} > executor.lately().given ? time_of(wanted) : env::Past{}; !at) return std::unexpected(at.error());
  executor.set_seen(std::max(*own, Timestamp{value}));
  return deliver(std::move(outcome), delivery);
}

}  // namespace ddb::sql
