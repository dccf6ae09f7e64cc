#include "migrate/row_security.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/schema_text/policy_names.hpp"

namespace ddb::migrate {

namespace {

std::unexpected<Error> refuse_for_policies(const Place& place, const std::string& what, std::string hint) {
  return fail(Code::bad_data, fmt::format("{}: {}", to_string(place), what), std::move(hint));
}

/// DROP TABLE takes the policies with it, and the table that gets the rows has none.
Result<void> check_rebuilt(const sql::Schema& before, const sql::Schema& after, const sql::Table& was, const Trace& trace) {
  const std::string& name = after.tables.at(was.id).name;
  const auto kept = after.policies_on(name);
  for (const sql::Policy* const policy : before.policies_on(was.name)) {
    const auto is_it = [&](const sql::Policy* one) { return one->kind == policy->kind && one->name == policy->name; };
    if (std::ranges::none_of(kept, is_it))
      return refuse_for_policies(trace.touched(name), fmt::format("the rebuilt table {} would lose its row-level security", name),
                                 "change it by ALTER TABLE, or end the file with its triggers as .schema shows them");
  }
  return {};
}

/// Returns the old name of the table, or of one of its columns, if a rename may change what the condition means. Empty: none does.
std::string lost_name(const sql::PolicyNames& names, const sql::Table& was, const sql::Table& is) {
  if (!sql::same_name(was.name, is.name) && names.has_table(was)) return was.name;
  for (const sql::Column& column : was.columns) {
    const sql::Column* const now = is.column(column.id);
    if (now == nullptr || sql::same_name(now->name, column.name)) continue;
    if (names.has_column(was, column.name) || names.has_column(was, now->name)) return was.name + "." + column.name;
  }
  return {};
}

/// Of the conditions that the files leave as they are, even if they create the policy again.
Result<void> check_renames(const sql::Schema& before, const sql::Schema& after, const sql::Policy& policy, const Trace& trace) {
  std::string kept;
  for (const auto& [id, now] : after.policies)
    for (const auto condition : {&sql::Policy::visible, &sql::Policy::check})
      if (now.table == policy.table && now.name == policy.name && now.*condition == policy.*condition)
        kept += " " + now.*condition;
  const sql::PolicyNames names{before, policy, kept};
  for (const auto& [id, was] : before.tables) {
    const auto is = after.tables.find(id);
    if (const std::string lost = is == after.tables.end() ? "" : lost_name(names, was, is->second); !lost.empty())
      return refuse_for_policies(trace.touched(is->second.name),
                                 fmt::format("policy {} would not follow the rename of {}", policy.name, lost),
                                 "rename it with psql, before or after the migration");
  }
  return {};
}

}  // namespace

Result<void> check_row_security(const sql::Schema& before, const sql::Schema& after, const Trace& trace) {
  if (before.policies.empty()) return {};
  for (const auto& [id, was] : before.tables)
    if (after.tables.contains(id) && !trace.schema().tables.contains(id))
      if (auto kept = check_rebuilt(before, after, was, trace); !kept) return kept;
  // A rename of the column that a policy's trigger names makes an ordinary trigger of it.
  for (const auto& [id, policy] : before.policies)
    if (const auto trigger = after.triggers.find(id); trigger != after.triggers.end())
      return refuse_for_policies(trace.touched(trigger->second.table),
                                 "this would end the row-level security of table " + trigger->second.table,
                                 "keep the name of its column row_security_note");
  for (const auto& [id, policy] : before.policies)
    if (auto follows = policy.is_switch() ? Result<void>{} : check_renames(before, after, policy, trace); !follows)
      return follows;
  return {};
}

}  // namespace ddb::migrate
