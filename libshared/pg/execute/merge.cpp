#include "pg/execute/merge.hpp"

#include <algorithm>
#include <map>
#include <unordered_set>

#include "base/assert.hpp"
#include "pg/define/refusals.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "sql/execute/retry_policy.hpp"
#include "sql/row/spill_queue.hpp"

namespace ddb::pg {

namespace {

using define::must, queries::MergePlan;
using MergeVerb = queries::Change::Verb;

/// What one run of the query has chosen.
struct MergedRows {
  explicit MergedRows(const MergePlan& plan) : key_size{plan.key_size} {
    while (values.size() < plan.actions.size()) values.emplace_back(MemoryUse::transaction);
  }

  Result<void> add(const codec::Value& result) {
    if (codec::is_null(result)) return {};
    auto cells = unpacked_row(codec::to_view(result));
    if (!cells) return std::unexpected(cells.error());
    std::vector<codec::Value> row;
    for (const codec::Value& pack : std::span{*cells}.subspan(2)) {
      auto more = unpacked_row(codec::to_view(pack));
      if (!more) return std::unexpected(more.error());
      std::ranges::move(*more, std::back_inserter(row));
    }
    actions.push_back(static_cast<uint32_t>(std::get<int64_t>(cells->front())));
    codec::Value& seen = cells->at(1);
    if (auto pushed = values.at(actions.back()).push_row(row); !pushed || codec::is_null(seen)) return pushed;
    row.resize(key_size);
    if (!keys.insert(sql::pack_values(row)).second) return repeats_row = true, Result<void>{};
    row.push_back(std::move(seen));
    return matched.push_row(row);
  }

  size_t key_size;
  std::vector<uint32_t> actions;                    // of each row
  std::vector<sql::SpillQueue> values;              // for each action
  sql::SpillQueue matched{MemoryUse::transaction};  // the parameters of MergePlan::check
  std::unordered_set<Bytes> keys;                   // of those
  bool repeats_row = false;
};

class MergeRun {
 public:
  using Batch = std::vector<std::vector<codec::Value>>;

  MergeRun(const queries::Written& statement, const RunStep& run) : statement_{statement}, plan_{*statement.merge}, run_{run} {}

  /// Runs the query until its rows are those that are stored.
  void choose(const Statement& query, std::span<const sql::Parameter> parameters, bool locks) {
    const sql::StatementEffects& effects = statement_.effects;
    for (sql::RetryBudget budget;; budget.count_failure()) {
      EachRow keep{[this](const std::vector<codec::Value>& row) { return rows_.add(row.front()); }};
      must(run_(query, parameters, keep, after_query()));
      if (plan_.calls_use_table && rows_.actions.size() > 1)
        define::unsupported("MERGE of several rows with a volatile function that may use its table",
                            "declare the function STABLE, or merge one row at a time");
      if (!locks || lock_matched()) break;
      if (!budget.allows_retry() || (effects.calls_volatile_routine && effects.routines_use_rows))
        define::stop("40001", "could not serialize access due to concurrent update");
      rows_ = MergedRows{plan_};
    }
    if (rows_.repeats_row)
      define::stop("21000", "MERGE command cannot affect row a second time",
                   "Ensure that not more than one source row matches any one target row.");
  }

  int64_t change() {
    // Also an action without rows needs its rights, and fires the triggers for the statement.
    std::vector<size_t> empty_runs = actions_by({MergeVerb::insert, MergeVerb::update, MergeVerb::erase});
    if (!plan_.has_triggers) std::erase_if(empty_runs, [this](size_t action) { return !rows_.values[action].empty(); });
    size_t left = empty_runs.size() + rows_.actions.size();
    int64_t changes = 0;
    const auto apply = [&](size_t action, size_t rows_max) {
      const Batch batch = rows_max == 0 ? Batch{} : must(rows_.values[action].pop_rows(rows_max));
      left -= std::max<size_t>(batch.size(), 1);
      NoRows none;
      changes += run(plan_.actions[action], batch, none, left == 0 ? sql::NextPart::none : before_change());
    };
    for (const size_t action : empty_runs) apply(action, 0);
    if (keeps_order())
      for (const size_t action : rows_.actions) apply(action, 1);
    // Unique values are freed before others take them.
    for (const size_t action : actions_by({MergeVerb::erase, MergeVerb::update, MergeVerb::insert}))
      while (!rows_.values[action].empty()) apply(action, batch_rows());
    DDB_ASSERT(left == 0);
    return changes;
  }

  /// Returns the next batch of matched rows that are not locked yet.
  Batch take_matched() { return must(rows_.matched.pop_rows(batch_rows())); }

  /// Returns how many of these rows are still as they were seen.
  int64_t lock(const Batch& matched) {
    int64_t unchanged = 0;
    EachRow count{
        [&](const std::vector<codec::Value>& row) { return unchanged += std::get<int64_t>(row.front()), Result<void>{}; }};
    run(plan_.check, matched, count, after_query());
    return unchanged;
  }

 private:
  /// Under policies only a comparison with a parameter can use the key (SE14).
  size_t batch_rows() const { return plan_.has_policies ? 1 : 2'000; }

  /// The order of a join is not defined, but triggers show it. It is kept while a statement for each row is cheap.
  bool keeps_order() const { return rows_.actions.size() <= (plan_.has_triggers ? 100 : 4); }

  sql::NextPart before_change() const { return plan_.is_temporary ? sql::NextPart::query : sql::NextPart::change; }
  sql::NextPart after_query() const {
    return statement_.modifying_ctes.empty() || plan_.actions.empty() ? sql::NextPart::none : before_change();
  }

  std::vector<size_t> actions_by(std::initializer_list<MergeVerb> verbs) const {
    std::vector<size_t> out;
    for (const MergeVerb verb : verbs)
      for (size_t action = 0; action < plan_.actions.size(); ++action)
        if (plan_.actions[action].verb == verb) out.push_back(action);
    return out;
  }

  /// False: some have changed or gone.
  bool lock_matched() {
    int64_t unchanged = 0;
    while (!rows_.matched.empty()) unchanged += lock(take_matched());
    return unchanged == std::ssize(rows_.keys);
  }

  /// Returns the number of changed rows. `next`: what follows the whole batch.
  int64_t run(const MergePlan::Step& step, const Batch& batch, Receiver& to, sql::NextPart next) {
    if (step.fixed == 0 || batch.size() < 2) return run_once(step, batch, to, next);
    std::map<Bytes, Batch> groups;
    for (const auto& row : batch) groups[sql::pack_values(std::span{row}.first(step.fixed))].push_back(row);
    int64_t changes = 0;
    for (size_t left = groups.size(); const auto& [values, rows] : groups)
      changes += run_once(step, rows, to, --left == 0 || &step == &plan_.check ? next : before_change());
    return changes;
  }

  int64_t run_once(const MergePlan::Step& step, const Batch& batch, Receiver& to, sql::NextPart next) {
    std::vector<sql::Parameter> parameters;
    if (batch.size() == 1) {
      for (const codec::Value& value : batch.front()) parameters.push_back({.name = {}, .value = value});
    } else {
      codec::Blob packed;
      for (const auto& row : batch) add_packed_row(packed.bytes, row);
      parameters.push_back({.name = {}, .value = std::move(packed)});
    }
    const sql::StatementPtr& form = batch.size() == 1 ? step.one : step.many;
    std::shared_ptr<Statement>& statement = statements_[form.get()];
    const env::LockMode mode = &step == &plan_.check ? env::LockMode::no_key_update : env::LockMode::none;
    if (statement == nullptr) statement = Statement::of_step(form, {}, mode);
    return must(run_(*statement, parameters, to, next)).changes;
  }

  const queries::Written& statement_;
  const MergePlan& plan_;
  const RunStep& run_;
  MergedRows rows_{plan_};
  std::map<const sql::ParsedStatement*, std::shared_ptr<Statement>> statements_;  // by their trees in the plan
};

}  // namespace

int64_t MergeRunner::run(const queries::Written& statement, const sql::StatementPtr& query,
                         std::span<const sql::Parameter> parameters, env::Isolation isolation, const RunStep& run_step) {
  const auto identity = [&] {
    std::vector<codec::Value> out{std::string{query->text}};
    for (const sql::Parameter& one : parameters) out.push_back(one.value);
    return out;
  };
  MergeRun merge{statement, run_step};
  if (!contended_.empty() && loser_ == identity()) (void)merge.lock(std::exchange(contended_, {}));
  merge.choose(*Statement::of_step(query, statement.effects, statement.lock_mode), parameters,
               isolation == env::Isolation::read_committed && !statement.merge->is_temporary);
  auto changes = define::caught([&] { return merge.change(); });
  if (!changes && changes.error().sqlstate == "40001") loser_ = identity(), contended_ = merge.take_matched();
  return must(std::move(changes));
}

}  // namespace ddb::pg
