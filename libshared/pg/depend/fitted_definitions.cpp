#include "pg/depend/fitted_definitions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "pg/define/partition_table.hpp"
#include "pg/define/refusals.hpp"
#include "pg/depend/reprinter.hpp"
#include "pg/translate/routine.hpp"
#include "sql/change/restated_schema.hpp"
#include "sql/schema_text/record_text.hpp"

namespace ddb::pg::depend {

namespace {

/// Works as if the saved database had run the statements that lead to the present definitions.
class DefinitionFitter {
 public:
  DefinitionFitter(const sql::Schema& saved, const sql::Schema& chosen, const sql::Schema& present)
      : saved_{saved}, chosen_{chosen}, present_{present} {}

  std::optional<sql::Schema> fit() {
    for (const auto& [id, routine] : chosen_.routines) follow_routine(routine);
    if (changes_.empty()) return std::nullopt;
    sql::Schema fitted = restated(saved_, present_records_);
    const Reprint texts = reprint(plan(), {.text = "", .schema = fitted});
    fitted = restated(fitted, texts.restatements);
    return restated(fitted, saved_records_);
  }

 private:
  /// A stored name has the types as they were spelled, so f(int) and f(integer) are one function.
  void follow_routine(const sql::SchemaObject& object) {
    const auto routine = present_.find_object(object.name) == nullptr ? Routine::of(object) : std::nullopt;
    if (!routine) return;
    for (const std::string& name : DropFunctionCommand::Name{routine->name, routine->signature()}.views_in(present_)) {
      if (saved_.find_object(name) != nullptr) continue;  // release 0.5.0 could store both spellings
      return add(Change::renaming(object.name, name), object, *present_.find_object(name));
    }
  }

  void add(Change change, const sql::SchemaObject& was, const sql::SchemaObject& is) {
    changes_.push_back(std::move(change));
    present_records_.push_back(sql::Restatement::of(sql::record_object(was.id, is.name, is.record.value())));
    saved_records_.push_back(sql::Restatement::of(sql::record_object(was.id, is.name, was.record.value())));
  }

  ChangePlan plan() const {
    sql::Schema seen = saved_;
    add_partition_tables(seen);
    Dependencies dependencies{saved_, {.text = "", .schema = seen}};
    ChangePlan plan = plan_changes(dependencies, changes_, {});
    std::erase_if(plan.steps, [this](const ChangePlan::Step& step) { return keeps_text(step.dependent); });
    return plan;
  }

  bool keeps_text(const Dependent& one) const {
    // Saved entries and values were computed by a copy of the saved body, which needs no function of that name.
    const bool is_computed = one.kind == Dependent::Kind::index || one.kind == Dependent::Kind::generated;
    if (is_computed && !callees_of(one.text, saved_).empty()) return true;
    const uint64_t attached = saved_.trigger_id(one.holder);
    return !chosen_.has_relation(saved_.relation_id(one.holder)) && !chosen_.triggers.contains(attached) &&
           !chosen_.policies.contains(attached);
  }

  static sql::Schema restated(const sql::Schema& schema, const std::vector<sql::Restatement>& restatements) {
    auto after = sql::restated_schema(schema, restatements, schema.next_id);
    if (!after) define::stop("0A000", after.error().message);
    return *std::move(after);
  }

  const sql::Schema& saved_;
  const sql::Schema& chosen_;
  const sql::Schema& present_;
  std::vector<Change> changes_;
  /// Both are for the changed objects. The saved records return in the end, so that an exact restore can compare them (J43).
  std::vector<sql::Restatement> present_records_, saved_records_;
};

}  // namespace

Result<std::optional<sql::Schema>> fitted_definitions(const sql::Schema& saved, const sql::Schema& chosen,
                                                      const sql::Schema& present) {
  auto fitted = define::caught([&] { return DefinitionFitter{saved, chosen, present}.fit(); });
  if (fitted) return *std::move(fitted);
  return fail(Code::refused, "the saved definitions do not fit the present ones: " + fitted.error().error.message,
              "undo the later change first, or restore into an empty database with --into, and copy the rows from there");
}

}  // namespace ddb::pg::depend
