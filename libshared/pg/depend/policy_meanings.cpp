#include "pg/depend/policy_meanings.hpp"

#include <fmt/format.h>

#include <map>

#include "base/cause.hpp"
#include "pg/define/refusals.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/query.hpp"
#include "pg/translate/binding.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg::depend {

namespace {

using Names = std::vector<PolicyMeanings::Name>;

void add_names(const Node& node, const queries::Resolutions& found, std::map<queries::SourceId, size_t>& numbers, Names& out) {
  if (const auto column = found.columns.find(&node); column != found.columns.end()) {
    const auto& [id, qualifier, is_row] = column->second;
    const size_t source = numbers.try_emplace(id.first, numbers.size()).first->second;
    out.push_back({source, is_row, source != 0 && qualifier.empty()});
  }
  for (const Node& child : node) add_names(child, found, numbers, out);
}

/// In the order of the text, which has `expression_head`.
SqlResult<Names> names_in(const std::string& text, const std::string& table, Reading reading) {
  const sql::Table* const own = reading.schema.find_table(table);
  if (own == nullptr) define::stop("40001", "table " + table + " has been dropped meanwhile");
  reading.text = text;
  Names out;
  const auto bound = bound_text(reading, [&](const Node& root, const queries::Context& context) {
    const queries::Source row = bound_row(*own, place_of(context.schema, own->name).name, context);
    queries::bind_part(root["targetList"].at(0)["val"], text.size(), context, {{row}, nullptr});
    std::map<queries::SourceId, size_t> numbers{{row.id, 0}};
    out.clear();
    add_names(root, *context.resolutions, numbers, out);
    return std::string{};
  });
  if (!bound) return std::unexpected(bound.error());
  return out;
}

}  // namespace

PolicyMeanings::PolicyMeanings(const ChangePlan& plan, const Reading& before) : plan_{plan} {
  for (const ChangePlan::Step& step : plan.steps)
    if (const Dependent& one = step.dependent; one.kind == Dependent::Kind::policy && step.fate != Fate::drop)
      known_.push_back({&step, define::must(names_in(one.text.source, one.owner, before))});
}

void PolicyMeanings::check(const Reading& after) const {
  for (const auto& [step, names] : known_) {
    const Dependent& one = step->dependent;
    const std::string table = plan_.new_name(one.owner);
    for (const sql::Policy& policy : sql::policies_of(after.schema, table)) {
      if (policy.name != one.name) continue;
      const auto now =
          names_in(fmt::format("{}{}", expression_head, one.number == 0 ? policy.visible : policy.check), table, after);
      // A function may get a result that its callers cannot take. A policy that fails shows no row.
      if (now ? *now == names : step->fate == Fate::refresh && now.error().error.cause != Cause::subquery_too_wide) continue;
      define::stop(plan_.changes.front().verb == Change::Verb::drop ? "2BP01" : "0A000",
                   fmt::format("this change would break {}: {}", described(one),
                               now ? "a name in it would get another meaning" : now.error().error.message),
                   "drop that first, and create it again afterwards");
    }
  }
}

}  // namespace ddb::pg::depend
