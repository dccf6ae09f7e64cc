// PRAGMA rights, by which dumps carry owners and grants past SQLite, and PRAGMA stray_roles.
#include <fmt/format.h>

#include "sql/access/listing.hpp"
#include "sql/parse/statement.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

SqlResult<StatementResult> Session::Impl::pragma_rights(const ParsedStatement& s, Delivery& delivery) {
  Outcome outcome;
  outcome.result = result_of(s);
  outcome.columns = {{"name", ""}, {"statements", ""}};
  const auto schema = executor.present_schema();
  if (!schema->access) return deliver(std::move(outcome), delivery);
  const auto roles = executor.roles();
  if (!roles) return std::unexpected(to_sql_error(roles.error()));
  const auto hidden = executor.hidden();
  const auto add = [&](uint64_t id, const std::string& name) {
    if (hidden && hidden->contains(to_lower(name))) return;
    const auto statements = restoring_statements(*schema, **roles, id);
    if (!statements.empty()) outcome.rows.push_back({Value{name}, Value{fmt::format("{}", fmt::join(statements, "; "))}});
  };
  for (const auto& [id, table] : schema->tables) add(id, table.name);
  for (const auto& [id, view] : schema->views) add(id, view.name);
  if (const auto statements = database_statements(*schema, **roles); !statements.empty())
    outcome.rows.push_back({Value{std::string{}}, Value{fmt::format("{}", fmt::join(statements, "; "))}});
  return deliver(std::move(outcome), delivery);
}

/// A dump has to load where its roles are missing, and for a role that may not give objects away. An object that cannot get its
/// owner gets no grants either, because its triggers or its query would run with the loader's rights.
SqlResult<StatementResult> Session::Impl::restore_rights(const ParsedStatement& s) {
  const std::string script = s.head.pragma.value + ";";
  std::vector<std::pair<ParsedStatement, AccessStatement>> steps;
  for (std::string_view rest = script; !is_blank(rest); rest.remove_prefix(steps.back().first.tail)) {
    ParsedStatement step = parse_statement(rest);
    auto what = access_statement(step);
    if (!what || what->kind != AccessKind::grants)
      return refuse("PRAGMA rights takes only GRANT, REVOKE and OWNER TO", Code::usage);
    steps.emplace_back(std::move(step), *std::move(what));
  }
  return as_transaction([&]() -> StatementSqlResult {
    StatementResult result = result_of(s);
    for (const auto& [step, what] : steps) {
      auto done = change_access(step, what);
      note_for_audit(what.tag, step, done);
      if (done) continue;
      if (done.error().sqlstate != "42704" && done.error().sqlstate != "42501") return done;
      const std::string warning = "some owners and rights are not restored: " + done.error().error.message;
      if (unrestored.insert(warning).second) result.warnings.push_back(warning);
      const bool lacks_role = step.is(0, "REVOKE") && done.error().sqlstate == "42704";
      if (!step.is(0, "GRANT") && !step.is(1, "DEFAULT") && !lacks_role) break;
    }
    return result;
  });
}

SqlResult<StatementResult> Session::Impl::pragma_stray_roles(const ParsedStatement& s, Delivery& delivery) {
  auto ready = may_administer("PRAGMA stray_roles");
  if (ready) ready = find_roles();
  if (!ready) return std::unexpected(ready.error());
  const bool is_main = options.roles == nullptr || options.roles == &catalog;
  if (s.head.pragma.assigns) {
    if (!same_name(s.head.pragma.value, "forget")) return refuse("stray_roles takes only the value forget", Code::usage);
    if (executor.is_read_only()) return std::unexpected(read_only_session());
    if (open) return refuse("PRAGMA stray_roles = forget cannot run in a transaction", Code::refused);
    const auto forget = [](const Schema&, Access& access) { return access.roles.clear(), Result<void>{}; };
    if (const auto done = is_main ? Result<void>{} : catalog.change_access(forget); !done)
      return std::unexpected(to_sql_error(done.error()));
    return result_of(s);
  }
  const auto roles = executor.roles();
  if (!roles) return std::unexpected(to_sql_error(roles.error()));
  Outcome outcome;
  outcome.result = result_of(s);
  outcome.columns = {{"role", ""}, {"reaches", ""}, {"object", ""}, {"rights", ""}};
  for (const StrayGrant& one : is_main ? std::vector<StrayGrant>{} : stray_grants(*catalog.schema(), **roles))
    outcome.rows.push_back({Value{one.role}, Value{one.reaches}, Value{one.object}, Value{one.rights}});
  return deliver(std::move(outcome), delivery);
}

}  // namespace ddb::sql
