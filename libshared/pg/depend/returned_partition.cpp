#include "pg/depend/returned_partition.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "pg/define/partition_parts.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/define/refusals.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::pg::depend {

namespace {

Partitioning bounds_below(sql::Schema schema, const std::string& parent) {
  add_partition_tables(schema);
  return {schema, parent};
}

/// Refers to both schemas. Errors are thrown.
class PartitionReturn {
 public:
  PartitionReturn(const sql::Schema& saved, const sql::Schema& present, const std::string& name)
      : saved_{saved},
        present_{present},
        was_{*Partition::find(saved, name)},
        parent_{parent_of(saved, was_)},
        bounds_{bounds_below(present, parent_)},
        root_{*present.find_table(bounds_.parent().root)},
        own_{present, root_} {}

  backup::PartitionPlan plan() && {
    if (!sql::same_name(root_.name, was_.root) || bounds_.key().encode("0") != bounds_below(saved_, parent_).key().encode("0"))
      define::stop("42P17", fmt::format("table {} is partitioned in another way now", parent_));
    Partition is = was_;
    is.condition = bounds_.add(was_.name, was_.values()).condition;
    plan_.creates.push_back(sql::with_object_comment(is.create_text(), descriptor_of(saved_.views.at(was_.id)).comment));
    add_constraints(is);
    if (const Partition* const rest = bounds_.default_partition(); rest != nullptr && !is.is_default()) {
      plan_.taken_rows = is.condition;
      narrow_default(*rest);
    }
    plan_.texts.push_back({root_.id, std::move(own_).create_text(root_)});
    for (const sql::Index& index : own_indexes(*saved_.find_table(was_.root), was_))
      plan_.creates.push_back(index_on_root(index.sql, is));
    add_triggers();
    return std::move(plan_);
  }

 private:
  void add_constraints(const Partition& is) {
    if (bounds_.parent().condition.empty()) own_.children.push_back(is.condition);
    for (OwnConstraint& one : OwnConstraints{saved_, *saved_.find_table(was_.root)}.all) {
      if (one.condition != was_.condition) continue;
      one.condition = is.condition;
      one.stored.clear();  // another partition may have this name now
      own_.all.push_back(std::move(one));
    }
    own_.set_key(bounds_.parent().condition, bounds_.key(), bounds_.key_check());
  }

  /// The default partition, and all below it, give up the rows of the bound.
  void narrow_default(const Partition& rest) {
    const std::string narrower = bounds_.default_condition();
    own_.rebase(rest.condition, narrower);
    std::vector<Partition> all = partitions_of(present_, rest.name);
    all.push_back(*Partition::find(present_, rest.name));
    for (const Partition& wide : all) {
      Partition narrow = wide;
      narrow.condition = sql::rebased_condition(wide.condition, rest.condition, narrower);
      plan_.texts.push_back(
          {wide.id, sql::with_object_comment(narrow.create_text(), descriptor_of(present_.views.at(wide.id)).comment)});
      for (const sql::Index& index : own_indexes(root_, wide)) {
        if (index_on_root(index.sql, narrow) == index_on_root(index.sql, wide)) continue;
        plan_.drops.push_back("DROP INDEX " + sql::quote_name(index.name));
        plan_.creates.push_back(index_on_root(index.sql, narrow));
      }
    }
  }

  /// Its own ones with its policies, and the states that it had of inherited ones.
  void add_triggers() {
    for (const sql::Trigger& trigger : sql::stored_triggers_on(saved_, was_.name)) plan_.creates.push_back(trigger.sql);
    const std::vector<const sql::Trigger*> now = present_.triggers_of(root_.name);
    for (const sql::Trigger* const trigger : saved_.triggers_of(was_.root)) {
      const auto& states = descriptor_of(*trigger).marks.states;
      const auto same = std::ranges::find(now, trigger->name, &sql::Trigger::name);
      if (!states.contains(was_.name) || same == now.end()) continue;
      sql::TriggerMarks marks = descriptor_of(**same).marks;
      marks.states[was_.name] = states.at(was_.name);
      plan_.texts.push_back({(*same)->id, sql::placed_trigger((*same)->sql, root_.name, marks)});
    }
  }

  const sql::Schema& saved_;
  const sql::Schema& present_;
  const Partition was_;
  const std::string parent_;
  Partitioning bounds_;
  const sql::Table& root_;
  OwnConstraints own_;
  backup::PartitionPlan plan_;
};

}  // namespace

Result<backup::PartitionPlan> returned_partition(const sql::Schema& saved, const sql::Schema& present, const std::string& name) {
  auto plan = define::caught([&] { return PartitionReturn{saved, present, name}.plan(); });
  if (plan) return *std::move(plan);
  return fail(Code::refused, fmt::format("partition {} cannot return: {}", name, plan.error().error.message),
              "restore its partitioned table beside the present one with --as, and choose its rows by hand");
}

}  // namespace ddb::pg::depend
