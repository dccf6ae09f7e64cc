// The clients and statements of all gateways, and who may see what they do.
#include <algorithm>
#include <cmath>

#include "pg/catalog/values.hpp"
#include "pg/type/datetime.hpp"
#include "sql/access/rights.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

Datum moment(int64_t unix_microseconds) {
  return unix_microseconds == 0 ? std::nullopt : timestamp_text(unix_microseconds - unix_microseconds_at_2000, true);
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

bool session_acts_as(const Environment& environment, uint64_t role) {
  return is_superuser(environment) ||
         (role != sql::everybody && sql::Rights::of_session(&roles_of(environment), nullptr, environment.role).acts_as(role));
}

/// The columns of version 1.10 of the extension. Everybody sees the numbers, but texts only of the own role.
void pg_stat_statements(Rows& out, const Schema&) {
  const Environment& environment = out.environment;
  const bool sees_all = session_acts_as(environment, sql::predefined::read_all_stats);
  auto databases = databases_of(environment);
  out.count_nothing();  // blocks, plans and the like
  for (const auto& one : environment.statements ? environment.statements() : std::vector<gateway::StatementTotals>{}) {
    if (one.calls == 0) continue;
    const bool seen = sees_all || one.role == environment.role;
    const double variance = one.squares / static_cast<double>(one.calls) - one.mean() * one.mean();
    out.add("userid, dbid, toplevel, calls, rows", {role_oid(one.role), databases[one.database], true, one.calls, one.rows});
    out.set("queryid, query", {only_if(seen, one.shape), seen ? std::string_view{one.text} : "<insufficient privilege>"});
    out.set("total_exec_time, min_exec_time, max_exec_time", {one.total / 1000.0, one.least / 1000.0, one.most / 1000.0});
    out.set("mean_exec_time, stddev_exec_time", {one.mean() / 1000, std::sqrt(std::max(variance, 0.0)) / 1000});
  }
}

void pg_stat_activity(Rows& out, const Schema&) {
  for (const Activity& one : out.environment.activity ? out.environment.activity() : std::vector<Activity>{}) {
    out.add("datname, pid, application_name, query, backend_type",
            {one.database, one.process, one.application, "<insufficient privilege>", "client backend"});
    const bool seen = may_see(out.environment, one);
    if (seen || one.pid == 0) out.set("usename", {one.user});  // a program's user is no role, but an account of the operator
    if (!seen) continue;
    out.set("client_addr, state, query", {or_null(one.address), one.state, one.statement});
    if (one.pid != 0)
      out.set("client_hostname, application_name", {one.machine, one.application + ", pid " + std::to_string(one.pid)});
    out.set("backend_start, xact_start, query_start, state_change",
            {moment(one.connected_at), moment(one.transaction_at), moment(one.statement_at), moment(one.statement_at)});
    if (one.awaits != Awaits::nothing) out.set("wait_event_type, wait_event", {"Lock", wait_event(one.awaits)});
  }
}

}  // namespace

bool is_superuser(const Environment& environment) { return has_all_rights(environment, environment.role); }

bool may_see(const Environment& environment, const Activity& one) {
  return environment.role == one.role || session_acts_as(environment, one.role) ||
         session_acts_as(environment, sql::predefined::read_all_stats);
}

bool may_signal(const Environment& environment, const Activity& one) {
  if (has_all_rights(environment, one.role)) return is_superuser(environment);
  return session_acts_as(environment, one.role) || session_acts_as(environment, sql::predefined::signal_backend);
}

const Catalogs activity_views{
    {"pg_stat_activity", pg_stat_activity, Catalog::changes},
    {"pg_stat_statements", pg_stat_statements, Catalog::changes},
};

}  // namespace ddb::pg
