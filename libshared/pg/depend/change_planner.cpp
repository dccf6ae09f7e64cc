#include "pg/depend/change_planner.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "pg/define/materialized.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/refusals.hpp"
#include "pg/depend/rule_parts.hpp"
#include "pg/translate/printing.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/collation.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg::depend {

namespace {

using Use = sql::Reference::Kind;
using Part = Dependent::Kind;
using Verb = Change::Verb;

class ChangePlanner {
 public:
  ChangePlanner(Dependencies& dependencies, sql::Strictness strictness)
      : dependencies_{dependencies}, schema_{dependencies.schema()}, strictness_{strictness} {}

  ChangePlan plan(const std::vector<Change>& changes) {
    for (const Change& change : changes) add(change);
    for (const Change& change : changes) follow(change);
    std::erase_if(plan_.steps, [&](const ChangePlan::Step& step) { return step.fate != Fate::drop && is_gone(step.dependent); });
    return std::move(plan_);
  }

 private:
  /// What happens to a dependent that has some reference to the changed object.
  Fate fate_of(const Dependent& one, const Change& change) const {
    if (one.kind == Part::rule && one.form == Dependent::Form::source) return on_rule_part(one, change);
    const bool is_hit = std::ranges::any_of(one.text.references, [&](const sql::Reference& use) { return change.hits(use); });
    if (!is_hit || change.verb == Verb::extend) return beside_change(one, change);
    if (change.verb == Verb::overload) return on_overload(one);
    if (change.verb == Verb::rename)
      return one.form == Dependent::Form::unbound ? on_rename_unbound(one, change) : on_rename(one, change);
    return change.verb == Verb::drop ? on_drop(one, change) : on_redefinition(one, change);
  }

  /// The rule itself is an unbound dependent, which decides on drops.
  Fate on_rule_part(const Dependent& one, const Change& change) const {
    if (change.verb == Verb::extend && !one.is_stored_so) return Fate::refresh;
    if (change.verb != Verb::rename) return Fate::keep;
    const bool clashes = change.kind == Use::object && cannot_name_target(one.text, change.object, change.new_name);
    return clashes ? Fate::refuse : Fate::refresh;
  }

  /// Another column than those that it names changes. It may use whole rows, or have names that have to stay unambiguous.
  Fate beside_change(const Dependent& one, const Change& change) const {
    if (change.kind != Use::column) return Fate::keep;
    if (one.form == Dependent::Form::unbound)
      return change.verb == Verb::rename && schema_.find_table(change.object) == nullptr ? Fate::refuse : Fate::keep;
    if (one.form != Dependent::Form::source || (one.kind != Part::view && one.kind != Part::policy)) return Fate::keep;
    const auto sees_all = [&](const sql::Reference& use) {
      return sql::same_name(use.object, change.object) &&
             (use.kind == Use::alias || (use.kind == Use::column && use.part.empty()));
    };
    // A column of a subquery's source may hide a name that no qualifier protects (policy_meanings.hpp).
    const bool may_hide = one.kind == Part::policy && !sql::same_name(one.owner, change.object);
    if (one.is_stored_so && !may_hide && std::ranges::none_of(one.text.references, sees_all)) return Fate::keep;
    return change.verb == Verb::extend ? Fate::refresh : Fate::print;
  }

  Fate on_rename(const Dependent& one, const Change& change) const {
    const bool of_own_column = change.kind == Use::column && sql::same_name(change.object, one.owner);
    switch (one.kind) {
      case Part::view:
      case Part::routine:
      case Part::attribute:
      case Part::domain:
      case Part::trigger:
      case Part::rule:
      case Part::policy:
      case Part::column:
      case Part::default_value: return Fate::print;
      case Part::check:  // the sources of these have numbers for the columns of their table
      case Part::generated:
      case Part::index: return of_own_column ? Fate::keep : change.kind == Use::label ? Fate::rebuild : Fate::print;
      case Part::foreign_key: return Fate::keep;
      case Part::partition_key: return sql::same_name(change.object, one.owner) ? Fate::keep : Fate::refuse;
    }
    return Fate::refuse;
  }

  /// SQLite renames tables and their columns in all that it runs. A parse tree tells views and routines for certain, but nothing else.
  Fate on_rename_unbound(const Dependent& one, const Change& change) const {
    const sql::SchemaObject* const view = schema_.find_object(change.object);
    if (change.kind == Use::object && one.is_rule && one.owner == change.object) return Fate::print;
    if (change.kind == Use::object && view == nullptr && sql::find_sequence(schema_, sql::quote_name(change.object)) &&
        (one.kind == Part::view || one.kind == Part::rule || one.kind == Part::default_value))
      return Fate::print;
    if (view == nullptr)
      return one.kind == Part::policy && (change.kind == Use::column || one.owner != change.object) ? Fate::refuse : Fate::keep;
    const bool is_certain = change.kind == Use::object && !is_type_kind(view->kind());
    return is_certain && (one.kind == Part::view || one.kind == Part::rule) ? Fate::print : Fate::refuse;
  }

  Fate on_drop(const Dependent& one, const Change& change) const {
    const Fate usual = change.cascades ? Fate::drop : Fate::refuse;
    const auto passes_over = [&] { return !change.cascades && strictness_.allows(sql::Leniency::dropped_dependency); };
    const bool of_routine = schema_.find_routine(change.object) != nullptr;
    const bool of_column = change.kind == Use::column, is_unbound = one.form == Dependent::Form::unbound;
    switch (one.kind) {
      case Part::view:
        return is_unbound && of_column ? Fate::keep : usual;  // SQLite knows, and refuses
      // Releases have let programs drop and create a table under a rule.
      case Part::rule: return of_routine || (one.is_rule && !of_column && !passes_over()) ? usual : Fate::keep;
      // Releases have let programs drop and create a type or a table under a function.
      case Part::routine: return of_routine || !passes_over() ? usual : Fate::dangle;
      case Part::check:
      case Part::index: return of_column && sql::same_name(change.object, one.owner) ? Fate::drop : usual;
      case Part::default_value: return is_identity(one) ? Fate::refuse : usual;
      case Part::column: return is_unbound && passes_over() ? Fate::keep : usual;
      case Part::attribute:
      case Part::domain:
      case Part::trigger:
      case Part::policy:
      case Part::generated:
      case Part::foreign_key: return usual;
      case Part::partition_key: return Fate::refuse;
    }
    return Fate::refuse;
  }

  bool may_retype() const { return strictness_.allows(sql::Leniency::retyped_column); }

  Fate on_redefinition(const Dependent& one, const Change& change) const {
    if (has_copy_of_type(one, change)) return Fate::print;
    const bool of_routine = schema_.find_routine(change.object) != nullptr;
    const bool of_column = change.kind == Use::column, is_unbound = one.form == Dependent::Form::unbound;
    switch (one.kind) {
      case Part::view: return is_unbound ? Fate::keep : !of_column ? Fate::refresh : may_retype() ? Fate::print : Fate::refuse;
      case Part::policy:  // a view or a function may get further columns
        return of_column ? Fate::refuse : is_unbound || schema_.find_type(change.object) != nullptr ? Fate::keep : Fate::refresh;
      case Part::trigger:
      case Part::generated: return of_column && !may_retype() ? Fate::refuse : Fate::keep;
      case Part::default_value:
      case Part::check: return of_routine && one.form == Dependent::Form::source ? Fate::refresh : Fate::keep;
      case Part::index:  // ../define/retranslation.hpp writes a table's own expressions within the same copy of its rows
      case Part::routine:
      case Part::attribute:
      case Part::domain:
      case Part::rule:
      case Part::column:
      case Part::foreign_key:
      case Part::partition_key: return Fate::keep;
    }
    return Fate::refuse;
  }

  /// Dumps and policies resolve a source anew, so it gets the casts that keep each call to its routine.
  static Fate on_overload(const Dependent& one) {
    if (one.form != Dependent::Form::source) return Fate::keep;
    switch (one.kind) {
      case Part::view: return Fate::refresh;
      case Part::domain:
      case Part::trigger:
      case Part::policy:
      case Part::default_value:
      case Part::generated:
      case Part::check:
      case Part::index: return one.is_stored_so ? Fate::keep : Fate::refresh;
      case Part::routine:
      case Part::attribute:
      case Part::rule:
      case Part::column:
      case Part::foreign_key:
      case Part::partition_key: return Fate::keep;
    }
    return Fate::keep;
  }

  /// The SQL of a table's expression may have copies of a domain's constraints and of an enumeration's labels.
  bool has_copy_of_type(const Dependent& one, const Change& change) const {
    return one.kind >= Part::default_value && one.kind <= Part::index && one.form == Dependent::Form::source &&
           change.kind == Use::object && schema_.find_type(change.object) != nullptr;
  }

  bool is_identity(const Dependent& value) const {
    return sql::identity_of(*schema_.find_table(value.owner)->find_column(value.name)) != sql::Identity::none;
  }

  /// False: the plan has it already.
  bool add(const Change& change) {
    if (!known_.emplace(change.verb, sql::to_lower(change.object), sql::to_lower(change.part)).second) return false;
    plan_.changes.push_back(change);
    return true;
  }

  void entail(const Change& change) {
    if (add(change)) follow(change);
  }

  bool is_gone(const Dependent& one) const {
    const auto is_dropped = [&](const std::string& part) {
      return known_.contains({Verb::drop, sql::to_lower(one.owner), sql::to_lower(part)});
    };
    const bool of_column = one.kind == Part::column || one.kind == Part::generated || one.kind == Part::default_value;
    return is_dropped("") || (of_column && is_dropped(one.name)) || dropped_.contains({one.kind, one.holder, one.name});
  }

  void follow(const Change& change) {
    const bool is_table = schema_.find_table(change.object) != nullptr;
    const bool in_tables = change.kind != Use::column || !is_table || change.verb == Verb::drop || change.verb == Verb::redefine;
    for (const Dependent* const one : dependencies_.dependents(change.object, in_tables)) {
      const Fate fate = is_gone(*one) ? Fate::keep : fate_of(*one, change);
      if (fate == Fate::refuse) refuse_for(*one, change);
      if (fate == Fate::drop) drop(*one);
      else if (fate != Fate::keep) print(*one, fate, change);
      if (fate != Fate::drop && change.kind == Use::column) follow_stars(*one);
    }
    if (is_table) follow_companions(change);
  }

  /// A view without a binding may show the columns that its tables have now, to the policies that read it.
  void follow_stars(const Dependent& view) {
    if (view.kind != Part::view || view.form == Dependent::Form::source || !starred_.insert(&view).second) return;
    for (const Dependent* const one : dependencies_.dependents(view.holder, false)) {
      if (one->kind != Part::policy) follow_stars(*one);
      else if (one->form == Dependent::Form::source) print(*one, Fate::refresh, {Verb::redefine, view.holder});
    }
  }

  /// A table shares its columns with its partitions, and its names with the query that fills it.
  void follow_companions(const Change& change) {
    Change same = change;
    for (const Partition& partition :
         change.kind == Use::column ? partitions_of(schema_, change.object) : std::vector<Partition>{})
      same.object = partition.name, entail(same);
    if (change.verb != Verb::rename || find_query(schema_, change.object) == nullptr) return;
    same.object = query_name(change.object);
    if (change.kind == Use::object) same.new_name = query_name(change.new_name);
    entail(same);
  }

  void drop(const Dependent& one) {
    dropped_.emplace(one.kind, one.holder, one.name);
    if (one.name.empty()) entail(Change::dropping(one.owner, true));
    if (one.kind == Part::column || one.kind == Part::generated || one.kind == Part::attribute)
      entail({Verb::drop, one.owner, Use::column, one.name, "", true});
    plan_.steps.push_back({Fate::drop, one});
  }

  void print(const Dependent& one, Fate fate, const Change& change) {
    const auto [place, is_new] = printed_.try_emplace(&one, plan_.steps.size());
    if (is_new) plan_.steps.push_back({fate, one});
    ChangePlan::Step& step = plan_.steps[place->second];
    step.fate = std::max(step.fate, fate);
    for (sql::Reference& use : step.dependent.text.references) {
      if (change.verb != Verb::rename || !sql::same_name(use.object, change.object)) continue;
      if (change.kind == Use::object) use.object = change.new_name;
      else if (change.hits(use) || (use.kind == Use::alias && sql::same_name(use.part, change.part))) use.part = change.new_name;
    }
    if (one.kind == Part::routine && change.verb == Verb::rename) {
      const std::string name =
          define::must(Routine::read(printed_text(step.dependent.text, schema_, Spelling::stored))).stored_name();
      if (name != one.holder) entail(Change::renaming(one.holder, name));
    }
    // The SQL of the views above it depends on the types of its results.
    if (one.kind == Part::view && change.verb == Verb::redefine) entail({Verb::redefine, one.holder});
  }

  std::string target_of(const Change& change) const {
    const sql::Table* const table = schema_.find_table(change.object);
    const sql::SchemaObject* const view = schema_.find_object(change.object);
    const sql::ObjectKind kind = view == nullptr ? sql::ObjectKind::view : view->kind();
    if (kind == sql::ObjectKind::collation) return "collation " + collation_identity(schema_, order_of_collation(*view)).name;
    const char* const noun = table != nullptr                   ? (sql::Sequence::of(*table) ? "sequence" : "table")
                             : kind == sql::ObjectKind::routine ? "function"
                             : is_type_kind(kind)               ? "type"
                                                                : "view";
    if (change.kind == Use::object) return fmt::format("{} {}", noun, change.object);
    return fmt::format("{} {} of {} {}", change.kind == Use::label ? "label" : "column", change.part, noun, change.object);
  }

  [[noreturn]] void refuse_for(const Dependent& one, const Change& change) const {
    if (change.verb == Verb::drop)
      define::stop("2BP01", fmt::format("cannot drop {} because other objects depend on it", target_of(change)),
                   described(one) + " does: drop it first" + (change.cascades ? "" : ", or use DROP ... CASCADE"));
    define::stop("0A000",
                 fmt::format("cannot {} {} because {} depends on it", change.verb == Verb::rename ? "rename" : "change",
                             target_of(change), described(one)),
                 "drop that first, and create it again afterwards");
  }

  Dependencies& dependencies_;
  const sql::Schema& schema_;
  const sql::Strictness strictness_;
  ChangePlan plan_;
  std::set<std::tuple<Verb, std::string, std::string>> known_;    // changes, in lower case
  std::set<std::tuple<Part, std::string, std::string>> dropped_;  // by holder and name
  std::map<const Dependent*, size_t> printed_;                    // their places among the steps
  std::set<const Dependent*> starred_;                            // views that follow_stars() has seen
};

}  // namespace

bool Change::hits(const sql::Reference& reference) const {
  if (!sql::same_name(reference.object, object)) return false;
  return kind == Use::object ||
         (reference.kind == kind && (kind == Use::label ? reference.part == part : sql::same_name(reference.part, part)));
}

std::string ChangePlan::new_name(const std::string& object) const {
  for (const Change& change : changes)
    if (change.verb == Verb::rename && change.kind == Use::object && sql::same_name(change.object, object))
      return change.new_name;
  return object;
}

ChangePlan plan_changes(Dependencies& dependencies, const std::vector<Change>& changes, sql::Strictness strictness) {
  return ChangePlanner{dependencies, strictness}.plan(changes);
}

std::string described(const Dependent& one) {
  switch (one.kind) {
    case Part::view: return (one.holder == one.owner ? "view " : "materialized view ") + one.owner;
    case Part::routine: return "function " + one.owner;
    case Part::attribute: return fmt::format("column {} of composite type {}", one.name, one.owner);
    case Part::domain: return "type " + one.owner;
    case Part::trigger:
    case Part::rule: return one.is_rule ? one.name : fmt::format("trigger {} on table {}", one.name, one.owner);
    case Part::policy: return fmt::format("policy {} on table {}", one.name, one.owner);
    case Part::column:
    case Part::generated: return fmt::format("column {} of table {}", one.name, one.owner);
    case Part::default_value: return fmt::format("default value for column {} of table {}", one.name, one.owner);
    case Part::check:
    case Part::foreign_key: return fmt::format("constraint {} on table {}", one.name, one.owner);
    case Part::index: return "index " + one.name;
    case Part::partition_key: return "a partition of table " + one.owner;
  }
  return {};
}

}  // namespace ddb::pg::depend
