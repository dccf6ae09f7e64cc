// What clients ask about the server: who else is there, and what takes how much room.
#include <fmt/format.h>

#include <algorithm>

#include "gateway/sessions.hpp"
#include "keeper/space.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/values.hpp"
#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/scan.hpp"
#include "sql/access/rights.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

namespace {

const int64_t process_start_microseconds = gateway::unix_microseconds();

auto process_start() { return timestamp_text(process_start_microseconds - unix_microseconds_at_2000, true); }

/// The settings with the ends of the connection are empty on a local socket.
std::optional<std::string> connection_setting(const Call& call, std::string_view name) {
  auto value = call.environment().settings->get(name);
  return value != "" ? value : std::nullopt;
}
auto client_address(const Call& call) { return connection_setting(call, "ddb.client_address"); }
auto server_address(const Call& call) { return connection_setting(call, "ddb.server_address"); }
auto client_port(const Call& call) { return number_in<int64_t>(connection_setting(call, "ddb.client_port").value_or("")); }
auto server_port(const Call& call) { return number_in<int64_t>(connection_setting(call, "ddb.server_port").value_or("")); }

template <bool ends>
void signal_client(const Call& call, int64_t process) {
  const Environment& environment = call.environment();
  for (const Activity& one : environment.activity ? environment.activity() : std::vector<Activity>{}) {
    if (one.process != process) continue;
    if (!may_signal(environment, one))
      return call.fail(SqlState::insufficient_privilege, std::string{"permission denied: must be a member of the role whose "} +
                                                             (ends ? "process is being terminated" : "query is being canceled"));
    environment.note_effect();
    return call.give(environment.signal(one.process, ends));
  }
  call.give(0);
}

void reset_statements(const Call& call) {
  if (!is_superuser(call.environment()))
    return call.fail(SqlState::insufficient_privilege, "permission denied for function pg_stat_statements_reset");
  call.environment().note_effect();
  call.environment().reset_statements();
  call.give("");
}

std::string blocking_pids(const Call& call, int64_t process) {
  return fmt::format("{{{}}}", fmt::join(blocking(call.environment(), process), ","));
}

/// For PostgreSQL's isolationtester: whether the session waits for one of the others.
bool session_is_blocked(const Call& call, int64_t process, const Array& others) {
  const auto is_listed = [&](int64_t one) { return std::ranges::count(others, std::to_string(one)) > 0; };
  return std::ranges::any_of(blocking(call.environment(), process), is_listed);
}

/// The timestamp that the transaction reads at.
void export_snapshot(const Call& call) {
  const auto at = call.environment().snapshot();
  if (!at) return call.fail(sql::to_sql_error(at.error()));
  call.give(std::to_string(at->value));
}

enum class SizeOf : uint8_t { table, indexes, total };

/// NULL if there is no such relation, as in PostgreSQL. Views and sequences take nothing, and so do forks other than the main one.
template <SizeOf what>
void relation_size(const Call& call) {
  const auto schema = call.schema();
  const keeper::MeasuredSpace& space = call.environment().space(call.environment().database);
  const int64_t oid = call.integer(0);
  const bool is_main = call.count() < 2 || call.text(1) == "main";
  for (const auto& [id, table] : schema->tables) {
    uint64_t indexes = 0;
    for (const sql::Index& index : table.indexes) {
      const uint64_t bytes = space.of(id, index.id).bytes();
      if (oid_of(index.id) == oid) return call.give(static_cast<int64_t>(what != SizeOf::indexes && is_main ? bytes : 0));
      indexes += bytes;
    }
    if (oid_of(id) != oid) continue;
    const uint64_t total = space.of(id).bytes();
    return call.give(what == SizeOf::total ? total : what == SizeOf::indexes ? indexes : is_main ? total - indexes : 0);
  }
  const auto is_it = [&](const auto& entry) { return oid_of(entry.first) == (oid & ~(key_oids | sequence_oids)); };
  if (oid < first_oid || std::ranges::any_of(schema->tables, is_it) || std::ranges::any_of(schema->objects(), is_it))
    call.give(0);
}

void give_size_of_all(const Call& call, const std::string& database) {
  keeper::Space sum;
  for (const auto& [key, part] : call.environment().space(database).parts) sum += part.space;
  call.give(static_cast<int64_t>(sum.bytes()));
}

/// `grants`: those of a database.
sql::Rights rights_under(const Environment& environment, std::shared_ptr<const sql::Access> grants) {
  return sql::Rights::of_session(environment.access ? environment.access().get() : nullptr, std::move(grants), environment.role);
}

bool sees_all_sizes(const Environment& environment) {
  const sql::Rights rights = rights_under(environment, nullptr);
  return rights.everything() || rights.acts_as(sql::predefined::read_all_stats);
}

/// As in PostgreSQL, it takes CONNECT.
void give_size_of_database(const Call& call, const std::string& name) {
  const Environment& environment = call.environment();
  if (!sees_all_sizes(environment) && environment.committed_schema) {
    const auto schema = environment.committed_schema(name == environment.database ? "" : name);
    if (schema == nullptr) return;  // it has just been dropped
    if (!rights_under(environment, schema->access).holds(sql::Right::connect, sql::the_database))
      return call.fail(SqlState::insufficient_privilege, "permission denied for database " + name);
  }
  give_size_of_all(call, name);
}

void database_size(const Call& call) {
  for (const auto& [name, oid] : databases_of(call.environment()))
    if (call.type(0) == SQLITE_INTEGER ? call.integer(0) == oid : call.text(0) == name) return give_size_of_database(call, name);
  if (call.type(0) != SQLITE_INTEGER)
    call.fail(SqlState::invalid_catalog_name, "database \"" + call.text(0) + "\" does not exist");
}

/// The sum of all databases, less its own, would tell a tenant the size of the others.
void tablespace_size(const Call& call) {
  if (call.text(0) != "pg_default" && call.text(0) != "1663") return call.give(0);
  give_size_of_all(call, sees_all_sizes(call.environment()) ? "" : call.environment().database);
}

/// Zero: the session has no temporary tables.
void temporary_namespace_oid(const Call& call) {
  const auto schema = call.schema();
  const bool any = !schema->tables.empty() && schema->tables.rbegin()->first >= temporary_ids;
  call.give(any ? catalog::temporary_namespace : int64_t{0});
}

}  // namespace

constinit const FunctionList client_functions{
    Function{"pg_table_size", strict<relation_size<SizeOf::table>>},
    Function{"pg_indexes_size", strict<relation_size<SizeOf::indexes>>},
    Function{"pg_relation_size", strict<relation_size<SizeOf::table>>},
    Function{"pg_total_relation_size", strict<relation_size<SizeOf::total>>},
    Function{"pg_database_size", strict<database_size>},
    Function{"pg_tablespace_size", strict<tablespace_size>},
    Function{"pg_my_temp_schema", entry<temporary_namespace_oid>},
    Function{"pg_is_other_temp_schema", strict<always<0>>},
    Function{"inet_client_addr", entry<client_address>},
    Function{"inet_server_addr", entry<server_address>},
    Function{"inet_client_port", entry<client_port>},
    Function{"inet_server_port", entry<server_port>},
    Function{"pg_postmaster_start_time", entry<process_start>},
    Function{"pg_stat_statements_reset", entry<reset_statements>},
    Function{"pg_blocking_pids", strict<blocking_pids>},
    Function{"pg_isolation_test_session_is_blocked", strict<session_is_blocked>},
    Function{"pg_export_snapshot", entry<export_snapshot>},
    Function{"pg_cancel_backend", with_effect<strict<signal_client<false>>>},
    Function{"pg_terminate_backend", with_effect<strict<signal_client<true>>>},
};

}  // namespace ddb::pg
