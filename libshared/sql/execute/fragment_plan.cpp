#include "sql/execute/fragment_plan.hpp"

#include <fmt/format.h>

#include <atomic>

#include "sql/parse/hidden_names.hpp"

namespace ddb::sql {

FragmentPlan::Choice FragmentPlan::choose(const optimize::Connection& connection, const Plan& plan,
                                          std::span<const ValueView> parameters, optimize::SplitOptions options) {
  static std::atomic<uint64_t> outputs = 0;
  return choices_.find_or_make(connection, parameters, [&](const optimize::Knowledge& knowledge) {
    options.output = hidden_name(fmt::format("$fragments{}", ++outputs));
    return make(connection, knowledge, plan, options);
  });
}

FragmentPlan::Choice FragmentPlan::make(const optimize::Connection& connection, const optimize::Knowledge& knowledge,
                                        const Plan& plan, const optimize::SplitOptions& options) {
  const auto refused = [](const Error& why) {
    return std::unexpected("SQLite refuses their text: " + without_drawn(why.message));
  };
  auto texts = optimize::split_query(plan.variants->editable_tree(), knowledge, options);
  if (!texts) return std::unexpected(texts.error());
  auto split = std::make_shared<Split>();
  for (optimize::SplitSelect& one : texts->selects) {
    if (const auto tried = Query::prepare(connection.db, one.before + one.reference + one.after); !tried)
      return refused(tried.error());
    auto bounds = Query::prepare(connection.db, one.bounds, true);
    if (!bounds) return refused(bounds.error());
    split->selects.emplace_back(connection.db, std::move(one)).bounds = *std::move(bounds);
  }
  auto merge = Query::prepare(connection.db, texts->merge, true);
  if (!merge) return refused(merge.error());
  split->merge.tag = plan.tag;
  split->merge.columns = plan.columns;
  split->merge.main = *std::move(merge);
  return split;
}

}  // namespace ddb::sql
