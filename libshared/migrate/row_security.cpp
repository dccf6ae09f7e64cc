#include "migrate/row_security.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/schema/policy_meaning.hpp"
#include "sql/schema_text/policy_lookalike.hpp"
#include "sql/schema_text/policy_names.hpp"

namespace ddb::migrate {

namespace {

std::unexpected<Error> refuse_for_policies(const Place& place, const std::string& what, std::string hint) {
  return fail(Code::bad_data, fmt::format("{}: {}", to_string(place), what), std::move(hint));
}

/// DROP takes the policies with it, and the table or partition that gets the rows and the grants has none.
Result<void> check_rebuilt(const sql::Schema& after, const sql::Policy& policy, const Trace& trace) {
  if (!after.has_relation(policy.table) || trace.schema().has_relation(policy.table)) return {};
  const std::string name{after.relation_name(policy.table)};
  const auto is_it = [&](const sql::Policy* one) { return one->kind == policy.kind && one->name == policy.name; };
  if (std::ranges::any_of(after.policies_on(name), is_it)) return {};
  return refuse_for_policies(trace.touched(name), fmt::format("the rebuilt table {} would lose its row-level security", name),
                             "change it by ALTER TABLE, or end the file with its triggers as .schema shows them");
}

/// Returns where the files have last changed a table that the condition may read.
Place place_of_change(const sql::Schema& before, const sql::Schema& after, const sql::PolicyNames& names, uint64_t own,
                      const Trace& trace) {
  Place found = trace.touched(std::string{after.relation_name(own)});
  for (const auto& [id, was] : before.tables) {
    const Place place = trace.touched(after.tables.contains(id) ? after.tables.at(id).name : was.name);
    if (!place.file.empty() && (found.file.empty() || names.has_table(was))) found = place;
  }
  return found;
}

/// Checks the conditions that the files leave as they are, even if they create the policy again.
Result<void> check_meanings(const sql::Schema& before, const sql::Schema& after, const Trace& trace) {
  const sql::PolicyChange change{before, after};
  for (const auto& [id, now] : after.policies) {
    for (const sql::Policy* const was : before.policies_on(before.relation_name(now.table))) {
      for (const auto condition : {&sql::Policy::visible, &sql::Policy::check}) {
        if (was->name != now.name || was->*condition != now.*condition || change.keeps_meaning(*was, now.*condition)) continue;
        return refuse_for_policies(place_of_change(before, after, {before, *was, now.*condition}, now.table, trace),
                                   sql::lost_meaning(*was, before),
                                   "make this change with psql before or after the migration, or change the policy first");
      }
    }
  }
  return {};
}

/// A trigger that was there before may be created again.
Result<void> check_spellings(const sql::Schema& before, const sql::Schema& after, const Trace& trace) {
  for (const auto& [id, trigger] : after.triggers) {
    if (before.triggers.contains(before.trigger_id(trigger.name))) continue;
    if (const auto spelled = sql::check_policy_spelling(sql::parse_statement(trigger.sql), after); !spelled)
      return refuse_for_policies(trace.touched(trigger.name), spelled.error().message, spelled.error().hint);
  }
  return {};
}

}  // namespace

Result<void> check_row_security(const sql::Schema& before, const sql::Schema& after, const Trace& trace) {
  // A rename of the column that a policy's trigger names makes an ordinary trigger of it.
  for (const auto& [id, policy] : before.policies)
    if (const auto trigger = trace.schema().triggers.find(id); trigger != trace.schema().triggers.end())
      return refuse_for_policies(trace.touched(trigger->second.table),
                                 "this would end the row-level security of table " + trigger->second.table,
                                 "keep the name of its column row_security_note");
  if (auto spelled = check_spellings(before, after, trace); !spelled) return spelled;
  for (const auto& [id, policy] : before.policies)
    if (auto kept = check_rebuilt(after, policy, trace); !kept) return kept;
  return before.policies.empty() ? Result<void>{} : check_meanings(before, after, trace);
}

}  // namespace ddb::migrate
