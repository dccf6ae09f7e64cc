#include "pg/definer/object_definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/command.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/define/row_types.hpp"
#include "pg/define/rule_text.hpp"
#include "pg/define/sequence.hpp"
#include "pg/define/text.hpp"
#include "pg/define/view_options.hpp"
#include "pg/definer/planned_change.hpp"
#include "pg/depend/dependencies.hpp"
#include "pg/query/tree/null_keys.hpp"
#include "pg/translate/definition_heads.hpp"
#include "pg/translate/trigger_names.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/list_text.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/edits.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg {

namespace {

/// The definition of a routine with other options.
std::string with_routine_options(const std::string& definition, const AlterRoutine& change) {
  const Tree tree = must(unplaced(Tree::of(definition)));
  const auto before = routine_options(tree.root(), definition);
  sql::Edits edits{definition};
  const size_t first = before.empty() ? options_end(tree.root(), definition) : before.front().offset;
  for (const RoutineOption& option : change.options) edits.insert(first, option.text.empty() ? "" : option.text + " ");
  for (const RoutineOption& old : before) {
    const auto replaces = [&](const RoutineOption& one) {
      return one.name == old.name || (one.name == "set " && old.name.starts_with("set "));
    };
    if (std::ranges::any_of(change.options, replaces)) edits.replace(old.offset, old.offset + old.text.size(), "");
  }
  return edits.apply();
}

}  // namespace

const sql::Table& ObjectDefiner::own_table(const sql::Schema& schema, const std::string& name) {
  const sql::Table* const table = schema.find_table(name);
  if (table == nullptr && has_relation(*with_temporaries(), name))
    stop("0A000", "this change is supported only for a permanent table that is no partition");
  if (table == nullptr) stop("42P01", is_missing("relation", name));
  check_owner(*table, "table");
  return *table;
}

void ObjectDefiner::step(const std::string& object, const RenameObject& change) {
  const auto schema = this->schema();
  const sql::SchemaObject* const view = schema->find_object(object);
  if (view == nullptr) stop("42P01", is_missing("relation", object));
  must(session().may_define("CREATE VIEW " + sql::quote_name(change.name) + " AS SELECT 1"));
  const std::string name{place_of(*schema, change.name).name};
  std::string stored = change.name;
  if (auto routine = Routine::of(*view)) {
    routine->name = change.name, stored = routine->stored_name();
    if (!DropFunctionCommand::Name{change.name, routine->signature()}.views_in(*schema).empty())
      stop("42723", "function " + stored + " already exists");
  }
  const bool is_type = is_type_kind(view->kind());
  if (stored == view->name || (!sql::same_name(stored, object) && has_relation(*schema, stored)))
    stop(is_type ? "42710" : "42P07", exists_already(is_type ? "type" : "relation", name));
  const auto of_type = define::tables_of_type(*with_temporaries(), view->name, true);
  if (const auto type = Enumeration::of(*view)) must(Enumeration{stored, type->labels}.check_storable());
  PlannedChange{*this, {depend::Change::renaming(view->name, stored)}}.run();
  for (const std::string& table : of_type) step(table, SetRowType{stored});
}

void ObjectDefiner::step(const std::string& object, const RenameField& change) {
  const auto schema = with_temporaries();
  const sql::SchemaObject* const view = schema->find_object(object);
  const auto type = view == nullptr ? std::nullopt : Composite::of(*view);
  if (view == nullptr || (!type && view->kind() != sql::ObjectKind::view)) stop("42P01", is_missing("relation", object));
  std::vector<std::string> names;
  if (type) std::ranges::transform(type->attributes, std::back_inserter(names), &Composite::Attribute::name);
  else names = column_names_of(*view, {.text = "", .schema = *schema});
  if (std::ranges::count(names, change.name) == 0) stop("42703", is_missing("column", change.name));
  if (is_named(names, change.new_name)) stop("42701", exists_already("column \"" + change.new_name + "\" of relation", object));
  PlannedChange{*this, {{depend::Change::Verb::rename, view->name, sql::Reference::Kind::column, change.name, change.new_name}}}
      .run();
}

void ObjectDefiner::step(const std::string& table, const RenameTrigger& change) {
  lock(table);
  const auto schema = this->schema();
  if (const sql::View* const view = schema->find_view(table)) check_owner(*view);
  else own_table(*schema, table);
  const std::string noun = change.of_rule ? "rule" : "trigger";
  const auto rule_name = [&](const std::string& name) { return define::stored_rule(name, table); };
  const auto stored = [&](const std::string& name) { return change.of_rule ? rule_name(name) : name; };
  const auto seen = with_temporaries();
  depend::Dependencies dependencies{*schema, {.text = "", .schema = *seen}};
  std::vector<sql::Restatement> texts;
  for (const sql::Trigger* const trigger : triggers_on(*schema, table)) {
    const auto command = trigger_command(*trigger);
    const std::string name = command ? command->name : trigger->is_rule() ? rule_name(trigger->identity.name) : trigger->name;
    if (name == stored(change.new_name)) stop("42710", exists_already(noun + " \"" + change.new_name + "\" for relation", table));
    if (name != stored(change.name)) continue;
    std::string text = command ? dependencies.parts_of(trigger->id).front().text.source : trigger->sql;
    text = with_trigger_name(std::move(text), stored(change.new_name));
    if (command) text = must(TriggerCommand::read(text)).text_in_place_of(*trigger);
    texts.push_back({trigger->id, command || change.of_rule ? with_unused_trigger_name(*schema, text, trigger->id) : text});
    stating(texts.back().sql, {trigger->identity.kind, "", change.new_name});
  }
  if (texts.empty()) stop("42704", is_missing(noun + " \"" + change.name + "\" for table", table));
  restate(texts);
}

void ObjectDefiner::step(const std::string&, const MoveParts& change) {
  const auto schema = this->schema();
  const sql::Table& table = own_table(*schema, change.table);
  const auto moved = [&](const std::string& name) { return define::beside(*schema, table.name, place_of(*schema, name).name); };
  const sql::ParsedStatement s = sql::parse_statement(table.sql);
  sql::Edits edits{table.sql};
  for (const size_t i : descriptor_of(table).constraint_names)
    if (place_of(*schema, s.name(i)).name != s.name(i))
      edits.replace(s.tokens[i].offset, s.tokens[i].end(), sql::quote_name(moved(s.name(i))));
  std::vector<sql::Restatement> texts{{table.id, edits.apply()}};
  for (const sql::Index& index : table.indexes)
    if (!index.sql.empty()) texts.push_back({index.id, stating(with_index_name(index.sql, moved(index.name)), index.identity)});
  restate(texts);
  std::vector<std::string> sequences = sql::sequences_of(*schema, table);
  // Where several tables draw from a sequence, only its name tells whose it is.
  for (const sql::Column& column : table.columns) {
    const auto found = define::sequence_of(*schema, table, column);
    if (found && !found->of_key() && !is_named(sequences, found->table->name) &&
        place_of(*schema, found->table->name).name == sequence_name(table.identity.name, column.name))
      sequences.push_back(found->table->name);
  }
  for (const std::string& sequence : sequences)
    perform_all({fmt::format("ALTER SEQUENCE {} SET SCHEMA {}", qualified_name(*schema, sequence),
                             sql::quote_name(table.identity.schema))});
}

/// Its objects move to a new schema, whose place the old one then takes with its owner and grants.
void ObjectDefiner::step(const std::string& space, const RenameSchema& change) {
  const auto before = schema();
  const sql::SchemaObject* const old = find_namespace(*before, space);
  if (space == "public")
    stop("0A000", "renaming the schema public is not supported", "ALTER ... SET SCHEMA moves objects to another one");
  if (old == nullptr || old->identity.name != space) stop("3F000", is_missing("schema", space));
  if (change.name == "public") stop("42P06", exists_already("schema", change.name));
  check_owner(*old);
  perform_all({"CREATE SCHEMA " + sql::quote_name(change.name)});
  const auto left_in = [&](const auto& objects, uint64_t id) {
    return objects.contains(id) && objects.at(id).identity.schema == space ? objects.at(id).name : "";
  };
  for (const auto& entry : before->tables)
    if (const std::string name = left_in(schema()->tables, entry.first); !name.empty())
      perform_all({fmt::format("ALTER TABLE {} SET SCHEMA {}", qualified_name(*before, name), sql::quote_name(change.name))});
  for (const auto& [id, view] : before->objects()) {
    const std::string name = left_in(schema()->objects(), id);
    const auto stored_name = is_routine(view) ? sql::stored_name_of_routine : sql::stored_name_of;
    if (name.empty()) continue;
    const sql::ObjectIdentity identity{view.kind(), change.name, view.identity.name};
    const std::string moved = stored_name(*schema(), identity.place());
    state().identities.push_back({moved, identity});
    step(name, RenameObject{moved});
  }
  const sql::SchemaObject made = *schema()->find_namespace(change.name);
  stating(made.sql, made.identity);
  execute_own("DROP VIEW " + sql::quote_name(made.name));
  restate({{old->id, made.sql}});
}

void ObjectDefiner::step(const std::string& name, const AlterRoutine& change) {
  const auto schema = this->schema();
  const sql::SchemaObject* const view = schema->find_routine(name);
  if (view == nullptr) stop("42883", "function " + name + " does not exist");
  check_owner(*view);
  const Routine was = Routine::of(*view).value();
  if (was.aggregate) stop("42809", name + " is an aggregate function");
  Routine routine = must(Routine::read(with_routine_options(was.definition, change)));
  if (std::ranges::count(change.options, "security", &RoutineOption::name) == 0) routine.definer = was.definer;
  if (was.volatility == 'i' && was.strict != routine.strict) {  // indexes and generated columns need a new copy
    perform(*Statement::of_command({}, RoutineCommand{FunctionCommand{std::move(routine), true}}));
    return;
  }
  PlannedChange{*this, {{depend::Change::Verb::redefine, name}}}.run([&] { redefine(*view, routine.descriptor()); });
}

void ObjectDefiner::step(const std::string& name, const DeferForeignKey& change) {
  lock(name);
  const auto schema = schema_with(name);
  const sql::Table& table = own_table(*schema, name);
  for (const auto& [constraint, declared] : sql::named_constraints(table, sql::foreign_keys(*schema, table))) {
    if (sql::name_within(table, constraint) != change.name) continue;
    const auto& keys = descriptor_of(table).foreign_keys;
    const auto key = std::ranges::find(keys, declared, [](const sql::TableDescriptor::Constraint& one) { return &one; });
    if (key == keys.end())
      stop("42809", fmt::format(R"(constraint "{}" of relation "{}" is not a foreign key constraint)", change.name, name));
    sql::TableText text{table};
    text.set_deferral(*key, change.deferrable, change.deferred);
    must(session().check_deferred());  // what waits for the commit would be forgotten
    return restate({{table.id, text.print()}});
  }
  stop("42704", is_missing("constraint \"" + change.name + "\" of relation", name));
}

/// A UNIQUE takes the index as it is. Rows are stored in the order of a primary key, and a deferrable one has other entries.
void ObjectDefiner::step(const std::string& name, const AdoptIndex& change) {
  lock(name);
  const auto schema = this->schema();
  const sql::Table& table = own_table(*schema, name);
  const std::string stored = define::beside(*schema, name, change.index),
                    wanted = change.name.empty() ? change.index : change.name;
  const auto index = std::ranges::find(table.indexes, stored, &sql::Index::name);
  if (schema->find_table_of_index(stored) == nullptr) stop("42704", is_missing("index", change.index));
  if (index == table.indexes.end()) stop("55000", fmt::format(R"(index "{}" does not belong to table "{}")", change.index, name));
  if (index->sql.empty() || index->identity.kind == sql::ObjectKind::constraint)
    stop("55000", "index \"" + change.index + "\" is already associated with a constraint");
  std::string columns;
  for (const sql::KeyColumn& key : sql::declared_keys(table, *index)) {
    if (!index->unique || !index->where.empty() || key.descending || table.column(key.column) == nullptr)
      stop("42809", "\"" + change.index + "\" is not a unique index of plain columns in ascending order, for all rows");
    append(columns, sql::quote_name(table.column(key.column)->name));
  }
  if (wanted != change.index)
    notice(fmt::format(R"(ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index "{}" to "{}")", change.index, wanted));
  if (change.primary || change.deferrable) {
    execute_own("DROP INDEX " + sql::quote_name(stored));
    return perform_all({fmt::format("ALTER TABLE {} ADD CONSTRAINT {} {} ({}){}{}", qualified_name(*schema, name),
                                    sql::quote_name(wanted), change.primary ? "PRIMARY KEY" : "UNIQUE", columns,
                                    change.deferrable ? " DEFERRABLE" : "", change.deferred ? " INITIALLY DEFERRED" : "")});
  }
  const std::string text =
      stating(with_index_name(index->sql, define::beside(*schema, name, wanted)), {sql::ObjectKind::constraint, "", wanted});
  restate({{index->id, sql::with_role(text, sql::Uniqueness::Role::constraint)}});
}

void ObjectDefiner::step(const std::string& name, const SetRowType& change) {
  lock(name);
  const auto schema = schema_with(name);
  const sql::Table& table = own_table(*schema, name);
  if (!change.type.empty()) define::check_fits_type(*schema, table, change.type);
  else if (define::row_type_of(*schema, table) == nullptr) stop("42809", "\"" + name + "\" is not a typed table");
  restate({{table.id, sql::with_row_type(table.sql, change.type)}});
}

/// It is discarded unless the table's text has the constraint, and the role owns the table.
void ObjectDefiner::step(const std::string& name, const CommentOnConstraint& change) {
  lock(name);
  const auto schema = this->schema();
  const sql::Table* const table = schema->find_table(name);
  if (table == nullptr ||
      (!must(session().rights())->owns(table->id) && state().settings.strictness().allows(sql::Leniency::discarded_comment)))
    return;
  check_owner(*table, "table");
  const sql::TableDescriptor::Constraint* found = sql::key_constraint(*table, change.name);
  if (found == nullptr) found = sql::key_constraint(*table, define::beside(*schema, name, change.name));
  for (const auto& [constraint, declared] : sql::named_constraints(*table, sql::foreign_keys(*schema, *table)))
    if (sql::name_within(*table, constraint) == change.name) found = declared;
  if (found == nullptr) return;
  restate({{table->id, sql::with_comment_behind(sql::parse_statement(table->sql), found->body, change.text)}});
}

void ObjectDefiner::step(const std::string& name, const ChangeView& change) {
  const auto schema = with_temporaries();
  const sql::View* const view = schema->find_view(name);
  if (!has_relation(*schema, name)) stop("42P01", is_missing("relation", name));
  if (place_of(*schema, name).schema == temporary_schema)
    stop("0A000", "ALTER VIEW of a temporary view is not supported", "replace it");
  if (view == nullptr || view->kind() != sql::ObjectKind::view) stop("42809", fmt::format("\"{}\" is not a view", name));
  check_owner(*view);
  if (std::string text = define::changed_view(*view, change, *schema); text != view->sql)
    restate_exactly({{view->id, std::move(text)}});
  if (change.invoker) execute_own(define::invoker_statement(name, *change.invoker));
}

/// Earlier releases accepted it from any role, and discarded it.
void ObjectDefiner::step(const std::string& object, const SetComment& change) {
  const auto schema = this->schema();
  const sql::SchemaObject* const view = schema->find_object(object);
  if (view == nullptr) return;  // a temporary function
  const auto owned = define::caught([&] { check_owner(*view); });
  if (!owned && owned.error().sqlstate == "42501" && state().settings.strictness().allows(sql::Leniency::discarded_comment))
    return notice(Severity::warning, "01000", "the comment is discarded: " + owned.error().error.message);
  must(owned);
  if (!view->record) return restate_exactly({{view->id, sql::with_object_comment(view->sql, change.text)}});
  sql::ObjectRecord record = *view->record;
  record.comment = change.text;
  restate_exactly({sql::Restatement::of(sql::record_object(view->id, view->name, std::move(record)))});
}

}  // namespace ddb::pg
