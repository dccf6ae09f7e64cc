#include "pg/definer/routine_definer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "pg/define/alter_table.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/define/read_definition.hpp"
#include "pg/define/rule_text.hpp"
#include "pg/definer/planned_change.hpp"
#include "pg/depend/mentions.hpp"
#include "pg/parse/block.hpp"
#include "pg/parse/parameters.hpp"
#include "pg/parse/scan.hpp"
#include "pg/parse/tree.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/translate/trigger_names.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/bind/sources.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema/schema_part.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::pg {

namespace {

bool is_called(const sql::Trigger& trigger, std::string_view name, std::string_view table) {
  if (!sql::same_name(trigger.table, table)) return false;
  if (trigger.is_rule()) return false;
  if (const auto command = trigger_command(trigger)) return command->name == name || trigger.name == name;
  // One of SQLite's clients, or one whose definition a release has stored with an open comment.
  return sql::same_name(trigger.name, name) || trigger.name.starts_with(fmt::format("{} on {}, ", name, trigger.table));
}

std::vector<std::string> drops_of(const sql::Schema& schema, std::string_view name, std::string_view table,
                                  SqlState if_inherited = SqlState::dependent_objects_still_exist) {
  std::vector<std::string> out;
  for (const auto& [id, trigger] : schema.triggers) {
    if (!is_called(trigger, name, table)) continue;
    if (is_inherited(id)) stop(if_inherited, fmt::format(R"(partition "{}" inherits trigger "{}" from its parent)", table, name));
    out.push_back("DROP TRIGGER " + sql::quote_name(trigger.name));
  }
  return out;
}

/// nullptr: none has its name and the types of its arguments, however these are spelled.
const sql::SchemaObject* stored_as(const Routine& routine, const sql::Schema& schema) {
  // Release 0.5.0 could store one function in two spellings.
  if (const sql::SchemaObject* const exact = schema.find_routine(routine.stored_name())) return exact;
  for (const auto& [id, view] : schema.routines) {
    const auto other = sql::same_name(sql::without_arguments(view.name), routine.name) ? Routine::of(view) : std::nullopt;
    if (other && other->signature() == routine.signature()) return &view;
  }
  return nullptr;
}

/// 42P13 or 42809, under ddb.strict: calls of the former routine might not fit the one that replaces it.
void check_same_calls(const Routine& before, const Routine& routine, const sql::Strictness& strictness) {
  queries::check_unless_lenient(strictness, sql::Leniency::replaced_result, [&] {
    if (before.procedure != routine.procedure) stop("42809", "cannot change routine kind");
    for (size_t i = 0; i < std::min(before.arguments.size(), routine.arguments.size()); ++i) {
      const Routine::Column &was = before.arguments[i], &is = routine.arguments[i];
      if (!was.name.empty() && was.name != is.name) stop("42P13", "cannot change name of input parameter \"" + was.name + "\"");
      if (!was.fallback.empty() && is.fallback.empty()) stop("42P13", "cannot remove parameter defaults from existing function");
    }
  });
}

bool gives_rows(std::string_view statement) {
  const sql::ParsedStatement s = sql::parse_statement(statement);
  if (s.head.kind == sql::StatementKind::select) return true;
  const bool changes = s.head.kind >= sql::StatementKind::insert && s.head.kind <= sql::StatementKind::erase;
  return changes && !s.head.dml.returning.empty();
}

bool returns_value(const std::vector<BlockStep>& steps) {
  return std::ranges::any_of(steps, [](const BlockStep& step) {
    return (step.kind == BlockStep::Kind::return_value && !step.text.empty()) ||
           (step.block && returns_value(step.block->steps)) || std::ranges::any_of(step.branches, returns_value, &Branch::steps);
  });
}

/// 42883: its functions do not take these types. With polymorphic ones only a call can tell.
void check_aggregate(const Routine& routine, const sql::Schema& schema) {
  const Routine step = routine.transition();
  if (std::ranges::any_of(step.arguments, queries::is_polymorphic, &Routine::Column::type)) return;
  const Routine::Aggregate& aggregate = *routine.aggregate;
  std::string text = step.body;
  if (!aggregate.final.empty())
    text += ", " + queries::aggregate_part(aggregate.final, aggregate.final_extra ? step.arguments.size() : 1);
  if (aggregate.initial) text += fmt::format(", {}::{}", sql::quote_text(*aggregate.initial), aggregate.state);
  const std::string typed =
      with_parameters_as(text, [&](size_t number) { return "NULL::" + step.arguments.at(number - 1).type; });
  must(unplaced(read_query({.text = typed, .schema = schema})));
}

bool has_node(const Node& node, std::string_view type) {
  return node.is(type) || std::ranges::any_of(node, [type](const Node& child) { return has_node(child, type); });
}

/// 42601: a body in PL/pgSQL cannot be parsed. 42P13: the last statement of a function in SQL gives something else than it is declared to return. What its text does not tell is for
/// its calls to find out.
void check_result(const Routine& routine, const sql::Schema& schema) {
  if (routine.aggregate) return check_aggregate(routine, schema);
  const auto block = routine.language == "plpgsql" ? must(unplaced(block_of(routine.body))) : nullptr;
  if (block && (routine.rows || routine.returns == "void" || !routine.columns.empty()) && returns_value(block->steps))
    stop("42804", "RETURN cannot have a parameter in this function");
  if (routine.language != "sql" || routine.returns == "void" || routine.procedure) return;
  const uint32_t declared = type_of_cast(routine.returns), sole = declared == oid::record ? oid::unknown : declared;
  const auto wrong = [&](std::string detail) {
    auto error = refuse("42P13", "return type mismatch in function declared to return " +
                                     (!routine.columns.empty() && sole == oid::unknown ? std::string{"record"}
                                      : sole == oid::unknown                           ? routine.returns
                                                                                       : std::string{type_of(sole).words}));
    error.error().error.detail = std::move(detail);
    stop(error.error());
  };
  const std::vector<std::string_view> statements = split(routine.body);
  if (statements.empty() || !gives_rows(statements.back()))
    wrong("Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.");
  const auto last = read_query({.text = statements.back(), .schema = schema});
  if (!last || last->columns.empty()) return;
  const std::vector<NamedKind>& given = last->columns;
  const auto tree = Tree::of(statements.back());
  const bool counted = tree && !has_node(tree->root(), "A_Star"), typed = tree && !has_node(tree->root(), "ParamRef");
  if (sole != oid::unknown) {
    if (counted && given.size() != 1) wrong("Final statement must return exactly one column.");
    const uint32_t type = given.front().kind.type;
    if (typed && !is_assignable(type, sole)) wrong("Actual return type is " + std::string{type_of(type).words} + ".");
    return;
  }
  if (!counted || given.size() == 1 || routine.columns.empty()) return;  // one may be a row itself
  if (given.size() != routine.columns.size())
    wrong(given.size() < routine.columns.size() ? "Final statement returns too few columns."
                                                : "Final statement returns too many columns.");
  for (size_t i = 0; typed && i < given.size(); ++i) {
    const uint32_t wanted = type_of_cast(routine.columns[i].type);
    if (wanted == oid::unknown || is_assignable(given[i].kind.type, wanted)) continue;
    wrong(fmt::format("Final statement returns {} instead of {} at column {}.", type_of(given[i].kind.type).words,
                      type_of(wanted).words, i + 1));
  }
}

/// SQLite would notice a wrong column only at the next ALTER TABLE, of any table.
void check_columns(const TriggerCommand& command, const sql::Table& table) {
  const auto absent = [&](const std::string& column) {
    stop("42703", fmt::format("column \"{}\" of relation \"{}\" does not exist", column, table.name));
  };
  for (const TriggerCommand::RowField& row : command.row_fields) {
    if (!command.each_row) stop("42P17", "statement trigger's WHEN condition cannot reference column values");
    if (const std::string event = row.is_new ? "DELETE" : "INSERT"; std::ranges::count(command.events, event) > 0)
      stop("42P17", fmt::format("{} trigger's WHEN condition cannot reference {} values", event, row.is_new ? "NEW" : "OLD"));
    if (row.column != "*" && !sql::same_name(row.column, "tableoid") && table.find_column(row.column) == nullptr)
      absent(row.column);
  }
  for (const std::string& column : command.columns)
    if (table.find_column(column) == nullptr) absent(column);
}

bool has_trigger_in_other_case(const sql::Schema& schema, const std::string& name) {
  return std::ranges::any_of(
      schema.triggers, [&](const auto& entry) { return sql::same_name(entry.second.name, name) && entry.second.name != name; });
}

const sql::Trigger* rule_called(const sql::Schema& schema, const std::string& name, const std::string& table) {
  for (const sql::Trigger* const rule : schema.rules_of(table))
    if (rule->identity.name == name) return rule;
  return nullptr;
}

/// The stored name of the rule, or the one that it would get. The rules of temporary tables are not in the schema.
std::string trigger_of_rule(const sql::Schema& schema, const std::string& name, const std::string& table) {
  const sql::Trigger* const rule = rule_called(schema, name, table);
  return rule != nullptr ? rule->name : unused_trigger_name(schema, define::stored_rule(name, table), table);
}

}  // namespace

std::vector<TriggerCommand> RoutineDefiner::take_triggers(const AlterCommand& command) {
  std::vector<TriggerCommand> out;
  const bool other_columns = std::ranges::any_of(
      command.actions, [](const AlterCommand::Action& one) { return !one.dropped.empty() || one.adds_column; });
  if (!other_columns) return out;
  const auto schema = this->schema();
  for (const auto& [id, trigger] : schema->triggers) {
    if (!sql::same_name(trigger.table, command.table) || !descriptor_of(trigger).uses.functions.contains("pg_fire")) continue;
    auto known = trigger_command(trigger);
    if (!known || std::ranges::count(out, known->name, &TriggerCommand::name) > 0) continue;
    known->table = trigger.table;
    out.push_back(*std::move(known));
  }
  for (const TriggerCommand& one : out) execute(drops_of(*schema, one.name, one.table));
  return out;
}

void RoutineDefiner::give_triggers(const std::vector<TriggerCommand>& triggers) {
  for (const TriggerCommand& one : triggers) execute(trigger_statements(one));
}

/// Of this session alone, and never stored.
std::string RoutineDefiner::define_temporary(const Routine& routine, bool replaces) {
  const std::string name = routine.stored_name();
  std::vector<sql::SchemaObject>& routines = schemas().edit_temporary_routines();
  if (const auto former = std::ranges::find(routines, name, &sql::SchemaObject::name); replaces && former != routines.end())
    check_same_calls(Routine::of(*former).value(), routine, state().settings.strictness());
  const auto removed = std::erase_if(routines, [&](const sql::SchemaObject& one) { return replaces && one.name == name; });
  if (removed == 0 && std::ranges::count(routines, name, &sql::SchemaObject::name) > 0)
    stop("42723", "function \"" + routine.name + "\" already exists with same argument types");
  routines.push_back(sql::record_object(0, name, {routine.descriptor()}));
  return "CREATE " + routine.kind();
}

std::string RoutineDefiner::define_routine(const FunctionCommand& command, bool alone) {
  const Routine& routine = command.routine;
  if (state().settings.is_on("check_function_bodies")) check_result(routine, *with_temporaries());
  if (routine.name.starts_with(temporary_prefix)) return define_temporary(routine, command.replaces);
  const bool own = is_own(alone);
  auto schema = this->schema();
  if (const sql::SchemaObject* const former = command.replaces ? stored_as(routine, *schema) : nullptr) {
    lock(*former);
    schema = this->schema();
  }
  const sql::SchemaObject* const stored = stored_as(routine, *schema);
  const bool exists = stored != nullptr;
  if (exists && !command.replaces) stop("42723", "function \"" + routine.name + "\" already exists with same argument types");
  const auto before = exists ? Routine::of(*stored) : std::nullopt;
  if (before && before->name != routine.name)
    stop("42723", exists_already("function", before->name), "the names of functions must differ in more than case");
  if (before && before->aggregate.has_value() != routine.aggregate.has_value()) stop("42809", "cannot change routine kind");
  if (before) check_same_calls(*before, routine, state().settings.strictness());
  const sql::SchemaObject made = sql::record_object(exists ? stored->id : 0, routine.stored_name(),
                                                    {routine.descriptor(), exists ? comment_of(*stored) : ""});
  const bool renews = before && before->volatility == 'i' && (before->body != routine.body || before->strict != routine.strict);
  std::vector<depend::Change> changes;
  if (!exists) {
    for (std::string& other : DropFunctionCommand::Name{routine.name, std::nullopt}.views_in(*schema))
      changes.push_back({depend::Change::Verb::overload, std::move(other)});
  }
  if (before && stored->name != routine.stored_name())
    changes.push_back(depend::Change::renaming(stored->name, routine.stored_name()));
  const auto result = [](const Routine& one) {
    return std::tuple{one.rows, shown_columns({{"", one.returns}}), shown_columns(one.columns)};
  };
  const bool returns_other = before && result(*before) != result(routine);
  if (returns_other && !state().settings.strictness().allows(sql::Leniency::replaced_result))
    stop("42P13", "cannot change return type of existing function");
  if (returns_other || (before && before->volatility != routine.volatility))
    changes.push_back({depend::Change::Verb::redefine, stored->name});
  PlannedChange{*this, changes}.run([&] { store(made); });
  if (renews) renew_copies(routine);
  if (own) commit();
  return "CREATE " + routine.kind();
}

/// Indexes and generated columns have a copy of an immutable function, and of those that it calls.
void RoutineDefiner::renew_copies(const Routine& routine) {
  const auto schema = with_temporaries();
  for (const auto& [id, table] : schema->tables) {
    if (id >= temporary_ids || table.text) continue;
    define::TableChanges changes{*schema, table.name, false};
    std::vector<Retranslation> renewed;
    try {
      renewed = renewed_expressions(*schema, table, schemas().search_path(*schema));
    } catch (const queries::Refusal& refusal) {
      if (depend::Candidates{*schema, routine.name}.include(table))
        notice(
            Severity::warning, "01000",
            fmt::format("table {} keeps the former definition of {}: {}", table.name, routine.name, refusal.error.error.message));
    }
    // PostgreSQL keeps the stored values.
    const auto changes_values = [&, name = sql::quote_name(table.name)](const Retranslation& one) {
      return one.rewrites_rows() &&
             !first_row(fmt::format("SELECT 1 FROM main.{} WHERE {} IS NOT ({})", name, sql::quote_name(one.name), one.value))
                  .empty();
    };
    bool is_changed = false;
    if (!renewed.empty()) with_all_rows([&] { is_changed = std::ranges::any_of(renewed, changes_values); });
    if (is_changed && !state().settings.strictness().allows(sql::Leniency::recomputed_column))
      define::unsupported("replacing a function so that a generated column of " + table.name + " gets other values",
                          "turn ddb.strict off to compute the column anew");
    changes.replace(renewed, {}, {});
    if (AlterCommand command = changes.take(); !command.actions.empty()) perform(*Statement::of_command({}, std::move(command)));
  }
}

std::string RoutineDefiner::define_routine(const DropFunctionCommand& command, bool alone) {
  const auto schema = this->schema();
  std::vector<std::string> statements;
  std::vector<depend::Change> changes;
  for (const DropFunctionCommand::Name& named : command.names) {
    const auto& [name, types] = named;
    const auto is_it = [&](const sql::SchemaObject& one) { return sql::without_arguments(one.name) == name; };
    if (name.starts_with(temporary_prefix) && std::erase_if(schemas().edit_temporary_routines(), is_it) > 0) continue;
    const std::vector<std::string> found = named.views_in(*schema);
    // Release 0.5.0 could store f(basket) beside f(public.basket). Each DROP takes one of them.
    if (found.size() > 1 && !types)
      stop("42725", "function name \"" + name + "\" is not unique", "say the types of its arguments");
    if (found.empty()) {
      skip(command.if_exists, "42883", "function " + name + "(" + types.value_or("") + ") does not exist");
      continue;
    }
    const sql::SchemaObject& view = *schema->find_routine(found[0]);
    if (command.tag != "DROP ROUTINE" && Routine::of(view)->aggregate.has_value() != (command.tag == "DROP AGGREGATE"))
      stop("42809", found[0] + (command.tag == "DROP AGGREGATE" ? " is not an aggregate" : " is an aggregate function"));
    if (command.tag != "DROP ROUTINE" && command.tag != "DROP " + Routine::of(view)->kind() &&
        !state().settings.strictness().allows(sql::Leniency::dropped_kind))
      stop("42809", found[0] + " is a " + sql::to_lower(Routine::of(view)->kind()));
    changes.push_back(depend::Change::dropping(view.name, command.cascades));
    statements.push_back("DROP VIEW IF EXISTS " + sql::quote_name(found[0]));
  }
  if (!statements.empty()) PlannedChange{*this, changes}.run(statements, alone);
  return command.tag;
}

/// One for each event, in SQLite's words.
std::vector<std::string> RoutineDefiner::trigger_statements(const TriggerCommand& command) {
  const auto schema = with_temporaries();
  const sql::Table* const table = schema->find_table(command.table);
  const bool is_instead = command.timing == "INSTEAD OF";
  if (!has_relation(*schema, command.table)) stop("42P01", is_missing("relation", command.table));
  if (table != nullptr && is_instead && schema->temporary_views.contains(table->id))
    stop("0A000", "an INSTEAD OF trigger on a temporary view is not supported", "make the view permanent");
  if (table != nullptr && is_instead) stop("42809", "\"" + command.table + "\" is a table");
  if (table == nullptr && !is_instead && command.each_row) stop("42809", "\"" + command.table + "\" is a view");
  if (table == nullptr && (command.has_transitions() || command.events.back() == "TRUNCATE"))
    stop("42809", "\"" + command.table + "\" is a view");
  if (table != nullptr) check_columns(command, *table);
  const bool temporary = table != nullptr && table->id >= temporary_ids;
  const auto partition = Partition::find(*schema, command.table);
  if (temporary && (partition || PartitionKey::of(*table))) stop("0A000", "triggers are not supported for temporary partitions");
  if (partition && command.each_row && command.has_transitions())
    stop("0A000", "ROW triggers with transition tables are not supported on partitions");
  const sql::TriggerMarks marks{.partition = partition ? partition->name : "",
                                .view_timing = table == nullptr && !is_instead ? command.timing : ""};
  if (!temporary && command.function.starts_with(temporary_prefix))
    stop("0A000", "a temporary function can only serve the triggers of temporary tables");
  std::vector<std::string> out;
  for (const std::string& event : command.events)
    out.push_back(with_unused_trigger_name(
        *schema, sql::placed_trigger(command.create_text(event, temporary), root_of(*schema, command.table), marks)));
  return out;
}

std::string RoutineDefiner::define_routine(const TriggerCommand& command, bool alone) {
  const auto schema = with_temporaries();
  auto routine = Routine::find(*schema, command.function);
  if (!routine) routine = built_in_trigger(command);
  if (!routine) stop("42883", "function " + command.function + "() does not exist");
  if (routine->returns != "trigger") stop("42P17", "function " + command.function + " must return type trigger");
  std::vector<std::string> statements = drops_of(*schema, command.name, command.table, SqlState::duplicate_object);
  for (const Partition& below : command.each_row ? partitions_of(*schema, command.table) : std::vector<Partition>{})
    for (const sql::Trigger* const own : triggers_on(*schema, below.name))
      if (is_called(*own, command.name, below.name)) statements.push_back("DROP TRIGGER " + sql::quote_name(own->name));
  if (!statements.empty() && !command.replaces)
    stop("42710", fmt::format("trigger \"{}\" for relation \"{}\" already exists", command.name, command.table));
  const sql::Table* const table = schema->find_table(command.table);
  const bool temporary = table != nullptr && table->id >= temporary_ids;
  if (table != nullptr) check_owner(*table, "table");  // for a partition, the session asks only about the root
  const std::vector<std::string> made = trigger_statements(command);
  for (const std::string& text : made) statements.push_back(stating(text, {sql::ObjectKind::trigger, "", command.name}));
  run_together(statements, alone);
  if (!temporary) return "CREATE TRIGGER";
  forget_temporary(command.name, command.table);
  for (const std::string& text : made)
    schemas().edit_temporary_triggers().push_back(
        {.name = sql::parse_statement(text).name(3), .table = table->name, .sql = text});
  return "CREATE TRIGGER";
}

void RoutineDefiner::forget_temporary(const std::string& trigger, const std::string& table) {
  std::erase_if(schemas().edit_temporary_triggers(), [&](const sql::Trigger& one) { return is_called(one, trigger, table); });
}

std::string RoutineDefiner::define_routine(const DropTriggerCommand& command, bool alone) {
  const auto schema = with_temporaries();
  const auto statements = drops_of(*schema, command.name, command.table);
  if (const sql::Table* const table = schema->find_table(command.table); table != nullptr && !statements.empty())
    check_owner(*table, "table");
  if (statements.empty())
    skip(command.if_exists, "42704",
         fmt::format("trigger \"{}\" for {} \"{}\" does not exist", command.name, command.if_exists ? "relation" : "table",
                     command.table));
  else run_together(statements, alone);
  forget_temporary(command.name, command.table);
  return "DROP TRIGGER";
}

std::string RoutineDefiner::define_routine(const RuleCommand& command, bool alone) {
  const auto schema = with_temporaries();
  const sql::Table* const table = schema->find_table(command.table);
  const bool view = table != nullptr ? schema->temporary_views.contains(table->id) : schema->find_view(command.table) != nullptr;
  if (table == nullptr && !view) stop("42P01", is_missing("relation", command.table));
  if (view && !command.instead) stop("0A000", "a rule of a view has to say DO INSTEAD");
  if (!command.replaces && rule_called(*schema, command.name, command.table) != nullptr)
    stop("42710", exists_already("rule \"" + command.name + "\" for relation", command.table));
  const std::string name = trigger_of_rule(*schema, command.name, command.table);
  std::vector statements{with_unused_trigger_name(
      *schema, define::rule_trigger(command, {"", *schema, state().settings.zone(), schemas().search_path(*schema)}))};
  stating(statements.front(), {sql::ObjectKind::rule, "", command.name});
  if (command.replaces && !has_trigger_in_other_case(*schema, name))
    statements.insert(statements.begin(), "DROP TRIGGER IF EXISTS " + sql::quote_name(name));
  const auto done = define::caught([&] { run_together(statements, alone); });
  if (!done && done.error().sqlstate == SqlState::duplicate_table)
    stop("42710", exists_already("rule \"" + command.name + "\" for relation", command.table));
  return must(done), "CREATE RULE";
}

std::string RoutineDefiner::define_routine(const DropRuleCommand& command, bool alone) {
  const std::string trigger = trigger_of_rule(*schema(), command.name, command.table);
  if (!has_trigger_in_other_case(*schema(), trigger)) {
    const auto dropped = define::caught([&] { run_together({"DROP TRIGGER " + sql::quote_name(trigger)}, alone); });
    if (dropped) return "DROP RULE";
    if (dropped.error().sqlstate == "42501") must(dropped);
  }
  skip(command.if_exists, "42704", is_missing("rule \"" + command.name + "\" for relation", command.table));
  return "DROP RULE";
}

}  // namespace ddb::pg
