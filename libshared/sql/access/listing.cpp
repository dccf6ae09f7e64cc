#include "sql/access/listing.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/size_text.hpp"
#include "sql/access/grants.hpp"
#include "sql/access/hidden_objects.hpp"
#include "sql/access/owners.hpp"
#include "sql/access/scopes.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::sql {

namespace {

/// "SELECT (a), UPDATE (a)"
std::string rights_text(Rightset rights, const std::string& column = {}) {
  std::vector<std::string> words;
  for (const Right right : each_right(rights))
    words.push_back(column.empty() ? std::string{to_string(right)}
                                   : fmt::format("{} ({})", to_string(right), quote_name(column)));
  return fmt::format("{}", fmt::join(words, ", "));
}

/// Empty: the object was dropped.
std::string granted_object(const Schema& schema, uint64_t object) {
  return object == the_database    ? "(database)"
         : object == public_schema ? "(public)"
                                   : std::string{stored_name_of_object(schema, object)};
}

/// Empty: the grant is on a whole object, or its column was dropped.
std::string granted_column(const Schema& schema, const Grant& grant) {
  if (grant.column == all_columns) return {};
  if (schema.views.contains(grant.object)) {
    const std::vector<std::string> names = query_of(schema.views.at(grant.object)).column_names();
    return grant.column <= names.size() ? names[grant.column - 1] : "";
  }
  const Column* const column =
      schema.tables.contains(grant.object) ? schema.tables.at(grant.object).column(grant.column) : nullptr;
  return column != nullptr ? column->name : "";
}

std::string closing_statement(const std::string& function) { return "REVOKE EXECUTE ON FUNCTION " + function + " FROM PUBLIC"; }

/// Empty: the role was dropped.
std::string grantee_text(const Access& roles, uint64_t id) {
  const Role* const role = roles.find(id);
  return id == everybody ? "PUBLIC" : role == nullptr ? "" : quote_name(role->name);
}

/// "SCHEMA shop"; empty: the object is neither a schema nor the database.
std::string scope_text(const Schema& schema, uint64_t object) {
  const std::string_view name = scope_name(schema, object);
  return object == the_database ? "DATABASE CURRENT_CATALOG" : name.empty() ? "" : "SCHEMA " + quote_name(name);
}

/// Appends what makes an object less open than a new one is.
void append_restrictions(const Schema& schema, const Access& roles, uint64_t object, std::vector<std::string>& out) {
  const std::string name = quote_name(granted_object(schema, object));
  if (is_restricted(*schema.access, object)) out.push_back(closing_statement(name));
  if (schema.access->is_invoker_view(object)) out.push_back("ALTER VIEW " + name + " SET (security_invoker = true)");
  for (const Revocation& one : schema.access->revocations)
    if (const std::string role = one.object == object ? grantee_text(roles, one.role) : ""; !role.empty())
      out.push_back(fmt::format("REVOKE {} ON {} FROM {}", rights_text(one.rights), scope_text(schema, object), role));
}

/// Appends the REVOKE of what the owner lacks.
void append_revoked(const Schema& schema, const Access& roles, uint64_t object, std::vector<std::string>& out) {
  const bool is_routine = schema.routines.contains(object);
  const Rightset revoked = schema.access->revoked_from_owner(object) & effective_rights(schema, object);
  if (revoked == 0) return;
  const std::string scope = scope_text(schema, object), name = scope.empty() ? quote_name(granted_object(schema, object)) : scope;
  out.push_back(fmt::format("REVOKE {} ON {}{} FROM {}", rights_text(revoked), is_routine ? "FUNCTION " : "", name,
                            grantee_text(roles, schema.access->owner_of(object))));
}

void append_default(const Schema& schema, const Access& roles, const DefaultGrant& grant, std::vector<std::string>& out) {
  const std::string maker = grantee_text(roles, grant.maker), role = grantee_text(roles, grant.role);
  const std::string scope = scope_text(schema, grant.schema);
  if (maker.empty() || role.empty() || scope.empty()) return;
  const std::string head = fmt::format("ALTER DEFAULT PRIVILEGES{}{}", grant.maker == everybody ? "" : " FOR ROLE " + maker,
                                       grant.schema == the_database ? "" : " IN " + scope);
  if (has(grant.rights, Right::restricted)) return out.push_back(head + " REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC");
  if (grant.revoked != 0)
    out.push_back(fmt::format("{} REVOKE {} ON {} FROM {}", head, rights_text(grant.revoked), to_string(grant.kind()), role));
  for (const bool option : {false, true})
    if (const Rightset rights = option ? grant.grantable : grant.rights & ~grant.grantable; rights != 0)
      out.push_back(fmt::format("{} GRANT {} ON {} TO {}{}", head, rights_text(rights), to_string(grant.kind()), role,
                                option ? " WITH GRANT OPTION" : ""));
}

void append_grants(const Schema& schema, const Access& roles, uint64_t object, std::vector<std::string>& out) {
  constexpr auto execute = static_cast<Rightset>(Right::execute);
  const std::string scope = scope_text(schema, object), name = scope.empty() ? quote_name(granted_object(schema, object)) : scope;
  const std::vector<Grant> on_scope = scope.empty() ? std::vector<Grant>{} : grants_on_scope(*schema.access, object);
  for (const Grant& grant : scope.empty() ? schema.access->grants : on_scope) {
    if (grant.object != object) continue;
    const Role* const role = roles.find(grant.role);
    const std::string column = granted_column(schema, grant);
    const bool on_sequence = grant.column == key_sequence_column && has_key_sequence(schema.tables.at(object));
    if (role == nullptr && grant.role != everybody) continue;
    if (column.empty() && grant.column != all_columns && !on_sequence) continue;
    const std::string target = on_sequence ? quote_name(key_sequence_name(schema, schema.tables.at(object))) : name;
    for (const GrantSource& source : grantors_of(grant)) {
      const Role* const grantor = roles.find(source.grantor);
      const auto append = [&](Rightset rights, std::string_view option) {
        if (const std::string words = rights_text(rights & effective_rights(schema, object), column); !words.empty())
          out.push_back(fmt::format("GRANT {} ON {}{} TO {}{}{}", words, rights == execute ? "FUNCTION " : "", target,
                                    role == nullptr ? "PUBLIC" : quote_name(role->name), option,
                                    grantor == nullptr ? "" : " GRANTED BY " + quote_name(grantor->name)));
      };
      for (const Rightset kind : {execute, ~execute}) {
        append(kind & source.rights & ~source.grantable, "");
        append(kind & source.grantable, " WITH GRANT OPTION");
      }
    }
  }
}

}  // namespace

std::vector<std::string> restoring_statements(const Schema& schema, const Access& roles, uint64_t object) {
  std::vector<std::string> out;
  if (!schema.access) return out;
  const std::string name = quote_name(granted_object(schema, object));
  const uint64_t owner = schema.access->owner_of(object);
  const bool is_view = schema.objects().contains(object), restricted = is_restricted(*schema.access, object);
  const bool lends_rights = owner != everybody && is_view && runs_as_owner(schema.objects().at(object));
  const std::string scope = scope_text(schema, object);
  const std::string alter = "ALTER " + (scope.empty() ? (is_view ? "VIEW " : "TABLE ") + name : scope);
  append_restrictions(schema, roles, object, out);
  if (lends_rights && !restricted) out.push_back(closing_statement(name));
  const Role* const role = roles.find(owner);
  if (role != nullptr || (owner != everybody && acts_as_owner(schema, object)))
    out.push_back(alter + " OWNER TO " + quote_name(role != nullptr ? role->name : missing_owner_name));
  if (role == nullptr && owner != everybody) return out;
  if (lends_rights && !restricted) out.push_back("GRANT EXECUTE ON FUNCTION " + name + " TO PUBLIC");
  append_revoked(schema, roles, object, out);
  append_grants(schema, roles, object, out);
  if (std::ranges::count(schema.access->audited, object) > 0) out.push_back(alter + " SET (audit = true)");
  return out;
}

std::vector<std::string> database_statements(const Schema& schema, const Access& roles) {
  std::vector<std::string> out;
  if (!schema.access) return out;
  if (const uint64_t limit = schema.access->size_limit; limit != 0)
    out.push_back("ALTER DATABASE CURRENT_CATALOG SET ddb.size_limit = " + quote_text(size_text(limit)));
  append_restrictions(schema, roles, the_database, out);
  append_grants(schema, roles, the_database, out);
  for (const DefaultGrant& grant : schema.access->defaults) append_default(schema, roles, grant, out);
  std::ranges::move(restoring_statements(schema, roles, public_schema), std::back_inserter(out));
  return out;
}

std::vector<StrayGrant> stray_grants(const Schema& schema, const Access& roles) {
  std::vector<StrayGrant> out;
  if (!schema.access) return out;
  for (const Role& stray : schema.access->roles) {
    const Role* const real = roles.find(stray.id);
    const std::string reaches = real != nullptr ? real->name : stray.id < roles.next_role ? "(dropped)" : "";
    const size_t before = out.size();
    const auto add = [&](const std::string& object, const std::string& rights) {
      if (!object.empty()) out.push_back({stray.name, reaches, object, rights});
    };
    for (const Owner& owner : schema.access->owners)
      if (owner.role == stray.id) add(granted_object(schema, owner.object), "OWNER");
    for (const Grant& grant : schema.access->grants)
      if (grant.role == stray.id)
        add(granted_object(schema, grant.object), rights_text(grant.rights, granted_column(schema, grant)));
    for (const DefaultGrant& grant : schema.access->defaults)
      if (grant.role == stray.id) add(grant.sequences ? "(new sequences)" : "(new tables)", rights_text(grant.rights));
    if (out.size() == before) out.push_back({stray.name, reaches});
  }
  return out;
}

}  // namespace ddb::sql
