// The clients and statements of all gateways, and who may see what they do.
#include <algorithm>
#include <cmath>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/values.hpp"
#include "pg/type/datetime.hpp"
#include "sql/access/rights.hpp"

namespace ddb::pg {

namespace {

using codec::Value;
using namespace catalog;

Value moment(int64_t unix_microseconds) {
  constexpr int64_t since_1970 = 946'684'800'000'000;  // 2000-01-01
  const auto text = unix_microseconds == 0 ? std::nullopt : timestamp_text(unix_microseconds - since_1970, true);
  return text ? Value{*text} : Value{};
}

std::string_view wait_event(Awaits awaits) {
  return awaits == Awaits::table ? "relation" : awaits == Awaits::advisory ? "advisory" : "tuple";
}

/// Whoever was let in without a role has all rights.
bool has_all_rights(const Environment& environment, uint64_t id) {
  if (id == sql::everybody) return true;
  const auto access = environment.access ? environment.access() : nullptr;
  const sql::Role* const role = access ? access->find(id) : nullptr;
  return role != nullptr && role->superuser;
}

}  // namespace

bool is_superuser(const Environment& environment) { return has_all_rights(environment, environment.role); }

bool may_see(const Environment& environment, const Activity& one) {
  if (environment.role == one.role || is_superuser(environment)) return true;
  const auto access = environment.access ? environment.access() : nullptr;
  const auto rights = access ? sql::Rights::of(*access, access, environment.role) : std::nullopt;
  return rights && one.role != sql::everybody && rights->acts_as(one.role);
}

bool may_signal(const Environment& environment, const Activity& one) {
  return has_all_rights(environment, one.role) ? is_superuser(environment) : may_see(environment, one);
}

/// The columns of version 1.10 of the extension. Everybody sees the numbers, but texts only of the own role.
std::vector<CatalogRow> pg_stat_statements(const Environment& environment, const sql::Schema&, sqlite3*) {
  constexpr std::string_view relation = "pg_stat_statements";
  NamedRows out{relation};
  const bool sees_all = is_superuser(environment);
  const auto databases = databases_of(environment);
  for (const auto& one : environment.statements ? environment.statements() : std::vector<gateway::StatementTotals>{}) {
    if (one.calls == 0) continue;
    const bool seen = sees_all || one.role == environment.role;
    const auto database = databases.find(one.database);
    const double variance = one.squares / static_cast<double>(one.calls) - one.mean() * one.mean();
    out.add({{"userid", number(role_oid(one.role))},
             {"dbid", number(database == databases.end() ? 0 : database->second)},
             {"toplevel", boolean(true)},
             {"queryid", seen ? number(static_cast<int64_t>(one.shape)) : null()},
             {"query", text(seen ? std::string_view{one.text} : "<insufficient privilege>")},
             {"calls", number(static_cast<int64_t>(one.calls))},
             {"total_exec_time", Value{one.total / 1000.0}},
             {"min_exec_time", Value{one.least / 1000.0}},
             {"max_exec_time", Value{one.most / 1000.0}},
             {"mean_exec_time", Value{one.mean() / 1000}},
             {"stddev_exec_time", Value{std::sqrt(std::max(variance, 0.0)) / 1000}},
             {"rows", number(static_cast<int64_t>(one.rows))}});
  }
  std::vector<CatalogRow> rows = out.take();
  const auto& columns = find_system_relation(relation)->columns;
  for (CatalogRow& row : rows) {
    for (size_t i = 0; i < row.size(); ++i)  // blocks, plans and the like are not counted
      if (std::holds_alternative<std::monostate>(row[i]) && columns[i].name != "queryid") row[i] = number(0);
  }
  return rows;
}

std::vector<CatalogRow> pg_stat_activity(const Environment& environment, const sql::Schema&, sqlite3*) {
  std::vector<CatalogRow> out;
  for (const Activity& one : environment.activity ? environment.activity() : std::vector<Activity>{}) {
    const bool seen = may_see(environment, one);
    const bool waits = one.awaits != Awaits::nothing;
    const auto shown = [&](Value value) { return seen ? std::move(value) : Value{}; };
    out.push_back({Value{},
                   text(one.database),
                   number(one.process),
                   Value{},
                   Value{},
                   text(one.user),
                   text(one.application),
                   shown(one.address.empty() ? Value{} : text(one.address)),
                   Value{},
                   Value{},
                   shown(moment(one.connected_at)),
                   shown(moment(one.transaction_at)),
                   shown(moment(one.statement_at)),
                   shown(moment(one.statement_at)),
                   shown(waits ? text("Lock") : Value{}),
                   shown(waits ? text(wait_event(one.awaits)) : Value{}),
                   shown(text(one.state)),
                   Value{},
                   Value{},
                   Value{},
                   text(seen ? std::string_view{one.statement} : "<insufficient privilege>"),
                   text("client backend")});
  }
  return out;
}

}  // namespace ddb::pg
