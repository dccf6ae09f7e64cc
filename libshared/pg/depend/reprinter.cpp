#include "pg/depend/reprinter.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/column_default.hpp"
#include "pg/define/command.hpp"
#include "pg/define/create_index.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/define/rule_text.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/depend/rule_parts.hpp"
#include "pg/depend/unbound.hpp"
#include "pg/parse/scan.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/translate/printing.hpp"
#include "pg/translate/trigger_names.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/identifier.hpp"
#include "sql/parse/edits.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::pg::depend {

namespace {

using Use = sql::Reference::Kind;
using Part = Dependent::Kind;
using define::must;

void replace_part(std::string& text, std::string_view part, const std::string& by) {
  text.replace(static_cast<size_t>(part.data() - text.data()), part.size(), by);
}

/// A materialized view's query loses its record, and gets the one that this text implies when it is stored.
void set_text(sql::View& view, std::string create) {
  view.sql = std::move(create);
  view.record.reset();
}

void set_text(sql::Trigger& trigger, std::string create) { trigger = with_text(trigger, std::move(create)); }

/// A text of an unbound dependent, with the names that its sequences have after the change. `head` makes a statement of it.
std::string with_sequences_renamed(std::string_view text, const Dependent& one, std::string_view head = {}) {
  const std::string statement = std::string{head}.append(text);
  sql::Edits edits{statement};
  for (const SequenceLiteral& literal : sequence_literals(statement)) {
    const auto use = std::ranges::find_if(one.text.references, [&](const sql::Reference& known) {
      return known.kind == Use::object && known.offsets.empty() && known.written == literal.text;
    });
    if (use == one.text.references.end()) continue;
    const size_t size = first_token(std::string_view{statement}.substr(literal.offset)).end();
    edits.replace(literal.offset, literal.offset + size, sql::quote_text(shown_identifier(use->object)));
  }
  return edits.apply().substr(head.size());
}

/// Changes a copy of the schema in two passes: first all names, and then the translations, which read these.
class Reprinter {
 public:
  Reprinter(const ChangePlan& plan, const Reading& reading)
      : plan_{plan}, reading_{reading}, before_{reading.schema}, after_{before_} {}

  Reprint run() {
    for (const Change& change : plan_.changes)
      if (const sql::SchemaObject* const view = before_.find_object(change.object);
          view != nullptr && change.verb == Change::Verb::rename)
        rename(after_.edit_object(view->id), change);
    sql::identify_objects(after_);
    each_step(&Reprinter::print);
    each_step(&Reprinter::translate);
    for (const Change& change : plan_.changes)
      if (change.verb == Change::Verb::rename && change.kind == Use::object && Partition::find(before_, change.object))
        for (auto& [id, trigger] : after_.triggers) trigger = with_renamed_partition(trigger, change.object, change.new_name);
    for (auto& [id, trigger] : after_.triggers)
      if (trigger.sql != before_.triggers.at(id).sql) set_text(trigger, with_unused_trigger_name(before_, trigger.sql, id));
    for (const auto& [id, name] : routine_names_) rename_record(after_.routines.at(id), name);
    collect(before_.objects(), after_.objects());
    collect(before_.tables, after_.tables);
    collect(before_.triggers, after_.triggers);
    for (const auto& [id, policy] : after_.policies)
      if (policy != before_.policies.at(id)) out_.restatements.push_back(sql::Restatement::of(policy));
    for (const auto& [id, checks] : relaxed_) relax(after_.tables.at(id), checks);
    return std::move(out_);
  }

 private:
  void each_step(void (Reprinter::*pass)(const ChangePlan::Step&)) {
    sql::Schema joined = after_;
    if (has_partitioned_tables(joined)) add_partition_tables(joined);
    seen_ = sql::sealed(std::move(joined));
    for (const ChangePlan::Step& step : plan_.steps) {
      if (step.fate == Fate::drop || step.fate == Fate::dangle) continue;
      const auto done = define::caught([&] { (this->*pass)(step); });
      if (done) continue;
      if (step.fate != Fate::refresh)
        define::stop(plan_.changes.front().verb == Change::Verb::drop ? "2BP01" : "0A000",
                     fmt::format("this change would break {}: {}", described(step.dependent), done.error().error.message),
                     "drop that first, and create it again afterwards");
      if (step.dependent.kind == Part::view) set_text(view_of(step.dependent), before_.find_view(step.dependent.holder)->sql);
    }
  }

  static sql::Restatement restatement_of(const auto& object) { return {object.id, object.sql}; }
  static sql::Restatement restatement_of(const sql::SchemaObject& object) {
    const bool is_run_by_sqlite = !object.record || object.kind() == sql::ObjectKind::materialized_query;
    return is_run_by_sqlite ? sql::Restatement{object.id, object.sql} : sql::Restatement::of(object);
  }

  template <class Objects>
  void collect(const Objects& before, const Objects& after) {
    for (const auto& [id, is] : after) {
      const auto& was = before.at(id);
      if (&was == &is) continue;
      if (was.sql != is.sql) out_.restatements.push_back(restatement_of(is));
      if constexpr (requires { is.indexes; }) collect_indexes(was, is);
    }
  }

  void relax(const sql::Table& table, const std::set<std::string>& checks) {
    sql::Edits edits{table.sql};
    for (const TableExpression& one : expressions_of(table)) {
      if (one.kind != Part::check || !checks.contains(one.name)) continue;
      const auto begin = static_cast<size_t>(one.sql.data() - table.sql.data());
      edits.replace(begin, begin + one.sql.size(), "1");
    }
    out_.relaxed.push_back({table.id, edits.apply()});
    out_.tightened.push_back({table.id, table.sql});
  }

  void collect_indexes(const sql::Table& was, const sql::Table& is) {
    for (const sql::Index& index : is.indexes) {
      if (rebuilt_.contains(index.id)) out_.rebuilds.push_back({is.name, "DROP INDEX " + sql::quote_name(index.name), index.sql});
      else if (index.sql != was.index(index.id)->sql) out_.restatements.push_back({index.id, index.sql});
    }
  }

  template <class Object>
  static uint64_t id_of(const Object* object) {
    if (object == nullptr) define::stop("40001", "it has been dropped meanwhile");
    return object->id;
  }
  sql::SchemaObject& view_of(const Dependent& one) { return after_.edit_object(id_of(before_.find_object(one.holder))); }
  sql::Table& table_of(const Dependent& one) { return after_.tables.edit(id_of(before_.find_table(plan_.new_name(one.holder)))); }
  sql::Trigger& trigger_of(const Dependent& one) {
    const auto found = std::ranges::find_if(before_.triggers, [&](const auto& entry) { return entry.second.name == one.holder; });
    return after_.triggers.at(id_of(found == before_.triggers.end() ? nullptr : &found->second));
  }

  Reading reading_of(const std::vector<std::string>* callees) const {
    return {.text = "",
            .schema = *seen_,
            .zone = reading_.zone,
            .describe = reading_.describe,
            .callees = callees,
            .spells_casts = reading_.spells_casts};
  }

  void rename_record(sql::SchemaObject& object, const std::string& name) const {
    sql::ObjectRecord record = object.record.value();
    // An unnamed CHECK is called after its domain, and has to keep that name.
    if (const auto domain = Domain::of(object))
      record.definition = sql::DomainDescriptor{domain->with_clauses(domain->clauses())};
    object = sql::record_object(object.id, name, std::move(record));
  }

  void rename(sql::SchemaObject& view, const Change& change) const {
    if (view.kind() == sql::ObjectKind::materialized_query) view.record.reset();  // its text is about to change
    if (change.kind == Use::object && view.record) {
      rename_record(view, change.new_name);
    } else if (change.kind == Use::object) {
      replace_part(view.sql, sql::parse_statement(view.sql).at(2), sql::quote_name(view.name = change.new_name));
      view.identity = {view.kind()};
    } else if (auto type = Enumeration::of(view)) {
      std::ranges::replace(type->labels, change.part, change.new_name);
      view = with_definition(view, sql::EnumDescriptor{type->labels});
    } else if (auto record = Composite::of(view)) {
      record->attributes.at(record->place(change.part).value()).name = change.new_name;
      view = with_definition(view, sql::CompositeDescriptor{record->attributes});
    } else if (view.kind() != sql::ObjectKind::partition) {
      sql::ViewText text = as_view(view);
      text.columns = column_names_of(view, reading_);
      std::ranges::replace(text.columns, change.part, change.new_name);
      set_text(view, printed_view(text));
    }
  }

  std::string printed(const Dependent& one, Spelling spelling, std::string_view head = {}) const {
    const bool is_whole_statement =
        one.kind == Part::view || one.kind == Part::routine || one.kind == Part::domain || one.kind == Part::trigger;
    return (is_whole_statement ? printed_text : printed_expression)(one.text, *seen_, spelling).substr(head.size());
  }

  void print(const ChangePlan::Step& step) {
    const Dependent& one = step.dependent;
    switch (one.kind) {
      case Part::view: return one.form == Dependent::Form::unbound ? print_unbound_view(one) : print_query(one);
      case Part::routine: return print_routine(one);
      case Part::attribute: return print_attribute(one);
      case Part::domain: return redefine(one, sql::DomainDescriptor{printed(one, Spelling::stored, domain_head)});
      case Part::trigger: return print_trigger(one);
      case Part::rule: return one.form == Dependent::Form::unbound ? print_rule(one) : print_rule_part(one);
      case Part::policy: return print_policy(one);
      case Part::column: return print_column(one);
      case Part::default_value:
      case Part::generated:
      case Part::check:
      case Part::index:
      case Part::foreign_key:
      case Part::partition_key: return;
    }
  }

  void translate(const ChangePlan::Step& step) {
    const Dependent& one = step.dependent;
    if (one.kind == Part::view && one.form != Dependent::Form::unbound) translate_query(one);
    if (one.kind == Part::rule && one.form != Dependent::Form::unbound) translate_rule(one);
    if (one.kind == Part::default_value && Partition::find(before_, one.holder)) translate_own_default(one);
    else if (one.kind >= Part::default_value && one.kind <= Part::index) translate_expression(step);
  }

  void rename_tokens(std::string& sql) const {
    const sql::ParsedStatement s = sql::parse_statement(sql);
    sql::Edits edits{sql};
    for (const sql::Reference& use : suggested_references(sql, "", before_)) {
      const std::string name = plan_.new_name(use.object);
      for (const size_t offset : name == use.object ? std::vector<size_t>{} : use.offsets)
        edits.replace(offset, std::ranges::upper_bound(s.tokens, offset, {}, &sql::Token::end)->end(),
                      sql[offset] == '\'' ? sql::quote_text(name) : sql::quote_name(name));
    }
    sql = edits.apply();
  }

  void print_unbound_view(const Dependent& one) {
    std::string text = view_of(one).sql;
    rename_tokens(text);
    set_text(view_of(one), with_sequences_renamed(text, one));
  }

  /// Until it is translated, its SQL only tells the views above it which functions it calls.
  void print_query(const Dependent& one) {
    sql::View& view = view_of(one);
    sql::ViewText text = as_view(view);
    text.query = {printed(one, Spelling::qualified)};
    for (const std::string& callee : callees_of(one.text, *seen_))
      text.query.references.push_back({Use::object, callee, "", callee});
    if (!text.is_bound()) rename_tokens(text.sql);
    set_text(view, printed_view(text));
  }

  void translate_query(const Dependent& one) {
    sql::View& view = view_of(one);
    const sql::ViewText was = as_view(view);
    const std::vector<std::string> callees = callees_of(one.text, *seen_);
    const sql::ViewText is = must(bound_view(was, reading_of(&callees)));
    constexpr auto name = &sql::ViewText::Result::name;
    if (was.is_bound() && !std::ranges::equal(was.results, is.results, {}, name, name))
      define::stop("0A000", "it would have other columns");
    set_text(view, printed_view(is));
    if (as_view(before_.views.at(view.id)) == as_view(view)) set_text(view, before_.views.at(view.id).sql);
  }

  void redefine(const Dependent& one, sql::ObjectRecord::Definition definition) {
    sql::SchemaObject& object = view_of(one);
    object = with_definition(object, std::move(definition));
  }

  void print_routine(const Dependent& one) {
    if (before_.find_routine(one.holder) == nullptr) return;  // CREATE OR REPLACE has spelled its types otherwise
    const uint64_t id = view_of(one).id;
    Routine routine = must(Routine::read(printed(one, Spelling::stored)));
    routine.definer = Routine::of(before_.routines.at(id))->definer;  // the words alone do not give an owner's rights
    redefine(one, routine.descriptor());
    routine_names_[id] = routine.stored_name();
  }

  void print_attribute(const Dependent& one) {
    Composite type = Composite::of(view_of(one)).value();
    type.attributes.at(type.place(one.name).value()).type = printed(one, Spelling::stored, type_head);
    redefine(one, sql::CompositeDescriptor{type.attributes});
  }

  void print_trigger(const Dependent& one) {
    set_text(trigger_of(one), must(TriggerCommand::read(printed(one, Spelling::stored))).text_in_place_of(trigger_of(one)));
  }

  /// Its stored name ends in that of its relation.
  void print_rule(const Dependent& one) {
    std::string text = with_sequences_renamed(trigger_of(one).sql, one);
    rename_tokens(text);
    if (one.is_rule) {
      const std::string name = define::stored_rule(trigger_of(one).identity.name, plan_.new_name(one.owner));
      replace_part(text, sql::parse_statement(text).at(2), sql::quote_name(name));
    }
    set_text(trigger_of(one), std::move(text));
  }

  void print_rule_part(const Dependent& one) {
    const uint64_t id = trigger_of(one).id;
    sql::RuleSource& source = rules_.try_emplace(id, descriptor_of(before_.triggers.at(id)).rule.value()).first->second;
    if (one.number == 0) source.condition = printed(one, Spelling::qualified, expression_head);
    else source.actions.at(one.number - 1) = printed_text(one.text, *seen_);
  }

  /// The translator lets unknown names pass, so the source is bound first.
  void translate_rule(const Dependent& one) {
    const auto source = rules_.extract(trigger_of(one).id);
    if (!source) return;  // another of its parts has done this
    sql::Trigger rule = before_.triggers.at(source.key());
    rule.table = plan_.new_name(one.owner);
    const std::vector<std::string> callees = callees_in(trigger_of(one).sql);
    (void)must(bound_rule_parts(source.mapped(), rule.table, reading_of(&callees)));
    set_text(trigger_of(one), define::rule_from_source(rule, source.mapped(), reading_of(&callees)));
  }

  void print_policy(const Dependent& one) {
    const auto found = after_.policies.find(before_.trigger_id(one.holder));
    sql::Policy& policy = after_.policies.at(id_of(found == after_.policies.end() ? nullptr : &found->second));
    (one.number == 0 ? policy.visible : policy.check) = printed(one, Spelling::qualified, expression_head);
  }

  void print_column(const Dependent& one) {
    sql::Table& table = table_of(one);
    sql::Column& column = table.columns.at(table.position(id_of(table.find_column(one.name))));
    for (const sql::Reference& type : one.text.references) {
      if (type.object.ends_with(sql::collation_suffix)) continue;  // the column has only its order
      const sql::ParsedStatement s = sql::parse_statement(table.sql);
      const size_t name = sql::column_definition(s, one.name).first;
      if (descriptor_of(table).column(one.name).domain == type.written) {
        replace_part(table.sql, sql::find_domain_clause(s, one.name), sql::domain_clause(type.object));
        continue;
      }
      const size_t word = made_name(column.type).empty() ? 0 : 1;  // the row type of a table has only its name
      replace_part(table.sql, s.at(name + 1 + word), sql::quote_name(type.object));
      if (word == 0) column.type = type.object;
      else replace_part(column.type, sql::parse_statement(column.type).at(word), sql::quote_name(type.object));
    }
  }

  std::string translated(const Dependent& one, const TableExpression& place, const sql::Table& table) const {
    if (one.form == Dependent::Form::unbound && one.kind == Part::default_value)
      return with_sequences_renamed(place.sql.empty() ? table.find_column(one.name)->default_sql : place.sql, one);
    if (one.form == Dependent::Form::sql) return printed(one, Spelling::stored, expression_head);
    const std::vector<std::string> callees = callees_of(one.text, *seen_);
    const Reading reading = reading_of(&callees);
    const define::Parsed parsed{printed(one, Spelling::qualified), define::Text{reading}};
    const define::Expression value = sole_expression(parsed);
    if (one.kind == Part::default_value) return default_value(value, table.find_column(one.name)->type);
    if (one.kind == Part::check) return stored_condition(value, table);
    if (one.kind == Part::generated) return stored_immutable(value, table, table.find_column(one.name));
    if (place.number >= place.index->columns.size()) return stored_immutable(value, table);
    return key_in_place_of(value, table, *place.index, place.number);
  }

  void translate_own_default(const Dependent& one) {
    sql::View& view = view_of(one);
    Partition partition = Partition::of(view).value();
    const std::string sql = translated(one, {}, *seen_->find_table(view.name));
    partition.defaults[one.name] = sql::recorded_default(sql);
    view.sql = partition.create_text();
  }

  void translate_expression(const ChangePlan::Step& step) {
    const Dependent& one = step.dependent;
    sql::Table& table = table_of(one);
    for (const TableExpression& place : expressions_of(table)) {
      if (place.kind != one.kind || place.name != one.name || place.number != one.number) continue;
      // Entries and stored values were computed by the old SQL.
      const bool keeps_sql = step.fate == Fate::refresh && (place.index != nullptr || one.kind == Part::generated);
      const std::string sql = keeps_sql ? with_words(place.sql, printed(one, Spelling::qualified, expression_head), table)
                                        : translated(one, place, table);
      if (place.index != nullptr) {
        if (step.fate == Fate::rebuild) rebuilt_.insert(place.index->id);
        replace_part(std::ranges::find(table.indexes, place.index->id, &sql::Index::id)->sql, place.sql, sql);
      } else if (step.fate == Fate::rebuild && one.kind == Part::generated) {
        out_.rebuilds.push_back({table.name, "",
                                 fmt::format("ALTER TABLE {} ALTER COLUMN {} SET EXPRESSION AS ({})", sql::quote_name(table.name),
                                             sql::quote_name(one.name), sql)});
      } else {
        if (step.fate == Fate::rebuild) relaxed_[table.id].insert(one.name);
        replace_part(table.sql, place.sql, sql);
      }
      return;
    }
  }

  const ChangePlan& plan_;
  const Reading& reading_;
  const sql::Schema& before_;
  sql::Schema after_;
  std::shared_ptr<const sql::Schema> seen_;            // after_ when the pass began, with partitions as tables
  std::set<uint64_t> rebuilt_;                         // indexes
  std::map<uint64_t, std::set<std::string>> relaxed_;  // names of CHECKs, by table
  std::map<uint64_t, sql::RuleSource> rules_;          // printed and not yet translated, by trigger
  /// A stored name has the types of the arguments. It changes last, because the plan's references have the former one.
  std::map<uint64_t, std::string> routine_names_;
  Reprint out_;
};

}  // namespace

Reprint reprint(const ChangePlan& plan, const Reading& reading) { return Reprinter{plan, reading}.run(); }

}  // namespace ddb::pg::depend
