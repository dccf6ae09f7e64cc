#include "sql/access/listing.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/access/grants.hpp"
#include "sql/access/statement.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::sql {

namespace {

std::vector<Right> each_right(Rightset rights) {
  std::vector<Right> all;
  for (Rightset one = 1; one <= static_cast<Rightset>(Right::execute); one <<= 1)
    if ((rights & one) != 0) all.push_back(static_cast<Right>(one));
  return all;
}

/// "SELECT (a), UPDATE (a)"
std::string rights_text(Rightset rights, const Column* column = nullptr) {
  std::vector<std::string> words;
  for (const Right right : each_right(rights))
    words.push_back(column == nullptr ? std::string{to_string(right)}
                                      : fmt::format("{} ({})", to_string(right), quote_name(column->name)));
  return fmt::format("{}", fmt::join(words, ", "));
}

/// Empty: the object was dropped.
std::string granted_object(const Schema& schema, uint64_t object) {
  if (const auto table = schema.tables.find(object); table != schema.tables.end()) return table->second.name;
  if (const auto view = schema.views.find(object); view != schema.views.end()) return view->second.name;
  return object == the_database ? "(database)" : "";
}

/// nullptr: the grant is on a whole object, or its column was dropped.
const Column* granted_column(const Schema& schema, const Grant& grant) {
  const auto table = schema.tables.find(grant.object);
  return table == schema.tables.end() || grant.column == all_columns ? nullptr : table->second.column(grant.column);
}

std::string closing_statement(const std::string& function) { return "REVOKE EXECUTE ON FUNCTION " + function + " FROM PUBLIC"; }

void append_grants(const Schema& schema, const Access& roles, uint64_t object, std::vector<std::string>& out) {
  constexpr auto execute = static_cast<Rightset>(Right::execute);
  const std::string name = quote_name(granted_object(schema, object));
  for (const Grant& grant : schema.access->grants) {
    if (grant.object != object) continue;
    const Role* const role = roles.find(grant.role);
    const Column* const column = granted_column(schema, grant);
    if ((role == nullptr && grant.role != everybody) || (column == nullptr && grant.column != all_columns)) continue;
    for (const GrantSource& source : grantors_of(grant)) {
      const Role* const grantor = roles.find(source.grantor);
      const auto append = [&](Rightset rights, std::string_view option) {
        if (const std::string words = rights_text(rights, column); !words.empty())
          out.push_back(fmt::format("GRANT {} ON {}{} TO {}{}{}", words, rights == execute ? "FUNCTION " : "", name,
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

std::vector<std::string> granting_statements(const Schema& schema, const Access& roles, uint64_t object) {
  std::vector<std::string> out;
  if (!schema.access) return out;
  if (is_restricted(*schema.access, object)) out.push_back(closing_statement(quote_name(granted_object(schema, object))));
  append_grants(schema, roles, object, out);
  return out;
}

std::vector<std::string> restoring_statements(const Schema& schema, const Access& roles, uint64_t object) {
  std::vector<std::string> out;
  if (!schema.access) return out;
  const std::string name = quote_name(granted_object(schema, object));
  const uint64_t owner = schema.access->owner_of(object);
  const auto view = schema.views.find(object);
  const bool is_view = view != schema.views.end(), restricted = is_restricted(*schema.access, object);
  const bool lends_rights =
      owner != everybody && is_view && view->second.name.ends_with(')') && view->second.sql.contains(definer_mark);
  const std::string alter = (is_view ? "ALTER VIEW " : "ALTER TABLE ") + name;
  if (restricted || lends_rights) out.push_back(closing_statement(name));
  if (const Role* const role = roles.find(owner)) out.push_back(alter + " OWNER TO " + quote_name(role->name));
  else if (owner != everybody) return out;  // the owner was dropped
  if (lends_rights && !restricted) out.push_back("GRANT EXECUTE ON FUNCTION " + name + " TO PUBLIC");
  append_grants(schema, roles, object, out);
  if (std::ranges::count(schema.access->audited, object) > 0) out.push_back(alter + " SET (audit = true)");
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
