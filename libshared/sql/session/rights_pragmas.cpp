#include "sql/session/rights_pragmas.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "sql/access/listing.hpp"
#include "sql/access/owners.hpp"
#include "sql/access/scopes.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::sql {

namespace {

/// SE22. Returns the object of an OWNER TO if it would act with the rights of its loader. Only the loader may call a SECURITY
/// DEFINER function by now, but a trigger calls it for anybody.
std::optional<uint64_t> acting_object_of(const ParsedStatement& step, const Schema& schema) {
  const auto parsed = parse_access(step);
  const auto* const altered = parsed ? std::get_if<request::AlterObject>(&*parsed) : nullptr;
  if (altered == nullptr || altered->is_schema || altered->sets != request::AlterObject::Sets::owner) return std::nullopt;
  const Table* const table = schema.find_table(altered->object.name);
  const SchemaObject* const object = schema.find_object(altered->object.name);
  if (table == nullptr && object == nullptr) return std::nullopt;
  const uint64_t id = table != nullptr ? table->id : object->id;
  const auto may_call_it = [&](const auto& entry) {
    const auto& call = descriptor_of(entry.second).function;
    return call && std::ranges::count(possible_names(call->source), to_lower(object->identity.name), &PossibleName::name) > 0;
  };
  if (schema.routines.contains(id) && std::ranges::none_of(schema.triggers, may_call_it)) return std::nullopt;
  return acts_as_owner(schema, id) ? std::optional{id} : std::nullopt;
}

}  // namespace

SqlResult<Outcome> RightsPragmas::list(const ParsedStatement& s) {
  Outcome outcome{result_of(s), {{"name", ""}, {"statements", ""}}};
  const auto schema = privileges_.draft().shown(txn_.present_schema());
  if (!schema->access) return outcome;
  const auto roles = privileges_.roles();
  if (!roles) return std::unexpected(to_sql_error(roles.error()));
  const auto hidden = privileges_.hidden();
  const auto add = [&](const std::string& name, const std::vector<std::string>& statements) {
    if (!statements.empty()) outcome.rows.push_back({Value{name}, Value{fmt::format("{}", fmt::join(statements, "; "))}});
  };
  const auto add_all = [&](const auto& objects) {
    for (const auto& [id, object] : objects)
      if (!hidden || !hidden->contains(to_lower(object.name))) add(object.name, restoring_statements(*schema, **roles, id));
  };
  add_all(schema->tables);
  add_all(schema->objects());
  add("", database_statements(*schema, **roles));
  return outcome;
}

/// An object that cannot get its owner gets no grants either, because its triggers or its query would run with the loader's rights.
Executed RightsPragmas::restore(const ParsedStatement& s) {
  const std::string script = s.head.pragma.value + ";";
  std::vector<std::pair<ParsedStatement, AccessStatement>> steps;
  for (std::string_view rest = script; !is_blank(rest); rest.remove_prefix(steps.back().first.tail)) {
    ParsedStatement step = parse_statement(rest);
    auto what = access_statement(step);
    if (!what || what->kind != AccessKind::grants)
      return refuse({Code::usage, "PRAGMA rights takes only GRANT, REVOKE and OWNER TO"});
    steps.emplace_back(std::move(step), *std::move(what));
  }
  return commands_.atomically([&]() -> Executed {
    StatementResult result = result_of(s);
    const auto warn = [&](const std::string& warning) {
      if (warned_.insert(warning).second) result.warnings.push_back(warning);
    };
    for (const auto& [step, what] : steps) {
      auto done = access_.run(step, what);
      if (done) continue;
      const bool lacks_role = done.error().sqlstate == SqlState::undefined_object;
      // Dumps of 0.5.0 have grants on hidden objects.
      const bool lacks_relation = step.is(0, "GRANT") && done.error().sqlstate == SqlState::undefined_table;
      if (!lacks_role && !lacks_relation && done.error().sqlstate != SqlState::insufficient_privilege) return done;
      warn("some owners and rights are not restored: " + done.error().error.message);
      const auto schema = txn_.present_schema();
      if (const auto object =
              lacks_role && privileges_.known_rights().everything() ? acting_object_of(step, *schema) : std::nullopt) {
        if (const auto left = privileges_.add(borrowed(catalog_), {{Owner{*object, missing_owner}}}); !left)
          return refuse(left.error());
        warn("no owner to act as for " + describe_object(*schema, *object) + ": use ALTER ... OWNER TO");
      }
      if (!step.is(0, "GRANT") && !step.is(1, "DEFAULT") && !step.is(1, "DATABASE") && !(step.is(0, "REVOKE") && lacks_role))
        break;
    }
    return result;
  });
}

SqlResult<Outcome> RightsPragmas::stray_roles(const ParsedStatement& s) {
  if (auto may = privileges_.check_superuser("PRAGMA stray_roles"); !may) return std::unexpected(may.error());
  const auto main = privileges_.role_catalog();
  if (!main) return refuse(main.error());
  const bool is_main = *main == &catalog_;
  if (s.head.pragma.assigns) {
    if (!same_name(s.head.pragma.value, "forget")) return refuse({Code::usage, "stray_roles takes only the value forget"});
    if (settings_.is_read_only()) return std::unexpected(read_only_session());
    if (block_.is_open()) return refuse({Code::refused, "PRAGMA stray_roles = forget cannot run in a transaction"});
    const auto forget = [](const Schema&, Access& access) { return access.roles.clear(), Result<void>{}; };
    if (const auto done = is_main ? Result<void>{} : catalog_.change_access(forget); !done)
      return std::unexpected(to_sql_error(done.error()));
    return Outcome{result_of(s)};
  }
  const auto roles = privileges_.roles();
  if (!roles) return std::unexpected(to_sql_error(roles.error()));
  Outcome outcome{result_of(s), {{"role", ""}, {"reaches", ""}, {"object", ""}, {"rights", ""}}};
  for (const StrayGrant& one : is_main ? std::vector<StrayGrant>{} : stray_grants(*catalog_.schema(), **roles))
    outcome.rows.push_back({Value{one.role}, Value{one.reaches}, Value{one.object}, Value{one.rights}});
  return outcome;
}

}  // namespace ddb::sql
