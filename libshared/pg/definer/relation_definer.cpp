#include "pg/definer/relation_definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/partition_parts.hpp"
#include "pg/define/sequence.hpp"
#include "pg/definer/collation_definer.hpp"
#include "pg/definer/planned_change.hpp"
#include "pg/execute/unpopulated.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"
#include "sql/access/scopes.hpp"
#include "sql/bind/sources.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::pg {

namespace {

/// Returns another table or partition with a foreign key to the rows of one of these; nullptr: there is none.
const sql::Table* referring_table(const std::vector<std::string>& tables, const sql::Schema& schema) {
  std::vector<std::string> roots, emptied = tables;
  for (const std::string& name : tables) {
    roots.push_back(root_of(schema, name));
    for (const Partition& below : partitions_of(schema, name)) emptied.push_back(below.name);
  }
  for (const ConstraintView& one : constraints_around(schema, roots))
    if (one.parent != nullptr && one.table->id < temporary_ids && is_named(roots, one.parent->name) &&
        !is_named(emptied, one.table->name))
      return one.table;
  return nullptr;
}

/// Those that refer to others go first, so that no row is left without its parent.
std::vector<std::string> children_first(std::vector<std::string> tables, const sql::Schema& schema) {
  const auto constraints = constraints_around(schema, tables);
  std::vector<std::string> out;
  while (!tables.empty()) {
    const auto free = std::ranges::find_if(tables, [&](const std::string& table) {
      return std::ranges::none_of(constraints, [&](const ConstraintView& one) {
        return one.parent != nullptr && sql::same_name(one.parent->name, table) && !sql::same_name(one.table->name, table) &&
               is_named(tables, one.table->name);
      });
    });
    const auto next = free == tables.end() ? tables.begin() : free;  // a circle
    out.push_back(*next);
    tables.erase(next);
  }
  return out;
}

/// 42809: it is no view. 42P16, under ddb.strict: the CREATE VIEW lacks one of its columns, or gives that another type.
void check_replaceable(const sql::View& view, const std::string& create, const sql::Strictness& strictness) {
  if (view.kind() != sql::ObjectKind::view) stop("42809", "\"" + view.name + "\" is not a view");
  const sql::ViewText was = as_view(view), is = sql::view_in(create);
  const auto name = [](const sql::ViewText& text, size_t i) {
    return i < text.columns.size() ? text.columns[i] : text.results[i].name;
  };
  for (size_t i = 0; is.is_bound() && i < was.results.size(); ++i) {
    if (i < is.results.size() && name(was, i) == name(is, i) && was.results[i].type == is.results[i].type) continue;
    if (strictness.allows(sql::Leniency::replaced_result)) return;
    stop("42P16", "cannot drop, rename or change the type of view column \"" + name(was, i) + "\"");
  }
}

/// Whether the parent has a key or a unique index on just these columns.
bool is_unique_in(const sql::Table& parent, const std::vector<std::string>& columns) {
  return std::ranges::any_of(indexes_of(parent), [&](const IndexView& one) {
    const auto same = [&](const sql::KeyColumn& key, const std::string& name) {
      return parent.column(key.column) == parent.find_column(name);
    };
    return one.unique && one.where.empty() && std::ranges::equal(one.columns, columns, same);
  });
}

/// Statements that drop the DEFAULTs of other tables that draw from the keys of these. 2BP01: it does not cascade.
std::vector<std::string> drops_of_drawing_defaults(const DropCommand& command, const sql::Schema& schema) {
  const auto is_dropped = [&](const sql::Table& table) { return std::ranges::count(command.names, table.name) > 0; };
  std::vector<std::string> out;
  for (const auto& [id, table] : schema.tables) {
    for (const sql::Column& column : table.columns) {
      const std::string drawn = sql::drawn_by(column);
      const auto found = drawn.empty() ? std::nullopt : sql::find_sequence(schema, drawn);
      if (!found || !found->of_key() || !is_dropped(*found->table) || is_dropped(table)) continue;
      if (!command.cascades)
        stop(SqlState::dependent_objects_still_exist,
             "cannot drop table " + found->table->name + " because other objects depend on it",
             fmt::format("the DEFAULT of {}.{} draws from its sequence: use DROP ... CASCADE", table.name, column.name));
      out.push_back(
          fmt::format("ALTER TABLE {} ALTER COLUMN {} DROP DEFAULT", sql::quote_name(table.name), sql::quote_name(column.name)));
    }
  }
  return out;
}

/// Statements that drop the temporary views and sequences that go with these relations.
/// 2BP01, under ddb.strict: it does not cascade.
std::vector<std::string> drops_of_temporaries(const DropCommand& command, const sql::Schema& all,
                                              const sql::Strictness& strictness) {
  std::vector<std::string> gone = command.names, out;
  const auto is_gone = [&](const std::string& name) { return is_named(gone, name); };
  for (size_t known = 0; std::exchange(known, gone.size()) < gone.size();) {
    for (const auto& [id, view] : all.temporary_views) {
      if (is_gone(view.name) || !sql::may_use_relation(sql::parse_statement(view.sql), is_gone)) continue;
      if (!command.cascades && strictness.allows(sql::Leniency::dropped_dependency)) continue;
      if (!command.cascades) stop("2BP01", "cannot drop it because view " + view.name + " depends on it", "use DROP ... CASCADE");
      gone.push_back(view.name);
      out.push_back("DROP VIEW temp." + sql::quote_name(view.name));
    }
  }
  for (const std::string& name : command.names)
    if (const sql::Table* const table = all.find_table(name); table != nullptr && table->id >= temporary_ids)
      for (const std::string& own : sql::sequences_of(all, *table))
        out.push_back("DROP TABLE IF EXISTS temp." + sql::quote_name(own));
  return out;
}

}  // namespace

std::string RelationDefiner::run_script(const ScriptCommand& command, bool alone) {
  if (!command.after.empty())
    return atomically(alone, [&] {
      run_script({command.tag, command.statements}, false);
      execute(command.after);
      return command.tag;
    });
  const bool comments = schemas().has_partitions() && command.tag == "COMMENT";
  if (comments && Partition::find(*schema(), sql::parse_statement(command.statements.front()).name(2))) return command.tag;
  const auto before = schema();
  const sql::Head head = command.tag == "CREATE VIEW" ? sql::parse_statement(command.statements.back()).head : sql::Head{};
  if (!head.object.empty()) {  // the new query has to be good before the old one goes
    const std::string query = sql::view_in(command.statements.back()).sql;
    must(planner().add_functions_for(query));
    must(unplaced(session().describe(query)));
  }
  const sql::SchemaObject* const replaced =
      head.temporary || head.object.empty() ? nullptr : before->find_object(head.object.back());
  const bool own = is_own(alone);
  if (replaced == nullptr) return run_together(command.statements, alone), command.tag;
  check_replaceable(*replaced, command.statements.back(), state().settings.strictness());
  std::vector<std::string> statements = command.statements;
  statements.back() = sql::with_object_comment(statements.back(), descriptor_of(*replaced).comment);
  PlannedChange{*this, {{depend::Change::Verb::redefine, replaced->name}}}.run([&] { replace(*replaced, *before, statements); });
  if (own) commit();
  return command.tag;
}

std::string RelationDefiner::create(const CreateCommand& command, std::span<const sql::Parameter> parameters, bool alone) {
  const sql::Head head = sql::parse_statement(command.sql).head;
  const bool there = !head.object.empty() && schema_with(head.object.back())->find_table(head.object.back()) != nullptr;
  const bool several = !there && (!command.before.empty() || !command.after.empty()), own = is_own(alone);
  if (several) execute(command.before);
  std::string tag =
      must(unplaced(define::caught([&] { return run_create(*Statement::of_sql(command.sql), parameters, alone); })));
  if (several) execute(command.after);
  if (several && own) commit();
  if (!there) note_at_commit(head, command.at_commit);
  if (head.tag == "CREATE INDEX" && !head.object.empty()) tell_if_unsearched(head.object.back());
  for (const std::string& implied : command.notices) notice(Severity::debug, "00000", implied);
  return tag;
}

void RelationDefiner::tell_if_unsearched(const std::string& name) {
  const auto present = schema();
  const sql::Table* const table = present->find_table_of_index(name);
  for (const sql::Index& index : table != nullptr ? std::span{table->indexes} : std::span<const sql::Index>{}) {
    if (!sql::same_name(index.name, name) || index.tokens != sql::Tokens::none) continue;
    const std::string& method = descriptor_of(index).words.method;
    if (!index.has_entries()) notice(fmt::format("no query will search index \"{}\": see ddb-planner(7)", index.identity.name));
    else if (method == "gin" || method == "gist" || method == "spgist")
      notice(fmt::format("index \"{}\" serves only = and <, as a btree does: see ddb-planner(7)", index.identity.name));
  }
}

std::string RelationDefiner::run_create(const Statement& statement, std::span<const sql::Parameter> parameters, bool alone) {
  if (schemas().has_partitions()) {
    if (!alone) begin();
    if (index_partition(statement.sql())) return "CREATE INDEX";
  }
  NoRows none;
  return must(executor().run_sql(statement, parameters, none, alone));
}

bool RelationDefiner::index_partition(const std::string& create) {
  const sql::ParsedStatement s = sql::parse_statement(create);
  const auto schema = with_temporaries();
  const auto partition = s.head.tag == "CREATE INDEX" ? Partition::find(*schema, s.own_name(s.head.on_table)) : std::nullopt;
  if (!partition) return false;
  check_owner(*schema->find_table(partition->name), "table");
  std::vector<std::string> columns;
  const auto index = sql::IndexDescriptor::decode(create);
  for (const std::string& key : index.columns) columns.push_back(sql::unquote(key));
  const bool implied = s.is(1, "UNIQUE") && is_unique_in(*schema->find_table(parent_of(*schema, *partition)), columns);
  if (!implied || !index.is_constraint()) execute_own(index_on_root(create, *partition));
  return true;
}

void RelationDefiner::note_at_commit(const sql::Head& create, const OnCommit& action) {
  if (action.deletes_rows) session().empty_at_commit();
  if (action.drop.empty()) return;
  if (transaction().is_open()) transaction().effects().drop_at_commit(create.object.back());
  else execute_own(action.drop);
}

std::string RelationDefiner::create_as(const CreateAsCommand& command, std::span<const sql::Parameter> parameters,
                                       std::span<const uint32_t> parameter_types, bool alone) {
  const bool own = is_own(alone);
  if (command.conditional && with_temporaries()->find_table(command.table) != nullptr)
    return skip(true, "42P07", exists_already("relation", command.table)), "CREATE TABLE AS";
  begin();
  std::string tag = create({.sql = command.definition, .at_commit = command.at_commit},
                           command.insertion.empty() && command.fills ? parameters : parameters.first(0), false);
  if (!command.insertion.empty()) {
    const auto insertion = must(unplaced(planner().read_filling(command.insertion, parameter_types)));
    std::vector<sql::Parameter> typed{parameters.begin(), parameters.end()};
    for (const auto& [number, type] : insertion->written.parameters) {  // Bind has left those without a type as texts
      const bool is_untyped =
          number <= std::min(typed.size(), parameter_types.size()) && parameter_types[number - 1] == oid::unknown;
      if (const auto* const text = is_untyped ? std::get_if<std::string>(&typed[number - 1].value) : nullptr)
        typed[number - 1].value = must(type == oid::numeric ? take_digits(*text, Format::text)
                                                            : take_value(*text, type, Format::text, state().settings.zone()));
    }
    NoRows none;
    SqlResult<sql::StatementResult> filled;
    const auto fill = [&](uint64_t) {
      filled = executor().execute_sql(*insertion, typed, none, {.fills_new_table = !transaction().in_block()});
    };
    const auto with_table = schema();
    const sql::Table* const made = with_table->find_table(command.table);
    if (made == nullptr) fill(sql::everybody);      // a temporary one
    else must(session().as_owner(made->id, fill));  // default privileges may have revoked the creator's INSERT
    tag = fmt::format("SELECT {}", must(unplaced(filled)).changes);
  }
  if (own) commit();
  return command.fills ? tag : "CREATE TABLE AS";
}

/// Here and not in the session, so that pg_blocking_pids() knows of the wait.
void RelationDefiner::await_writers(const std::vector<std::string>& tables) {
  if (state().surroundings.gateways == nullptr) return;
  const auto schema = with_temporaries();
  std::set<uint64_t> ids;
  for (const std::string& name : tables)
    if (const sql::Table* const table = schema->find_table(name); table != nullptr && table->id < temporary_ids)
      ids.insert(table->id);
  auto waited =
      define::caught([&] { must(state().locks.wait_out(must(session().open_writers(ids)), state().settings.lock_timeout())); });
  if (!waited) reword(waited.error(), state().timed_out);
  must(waited);
}

std::string RelationDefiner::truncate(const TruncateCommand& command, bool alone) {
  return atomically(alone, [&] { return truncate(command); });
}

std::string RelationDefiner::truncate(const TruncateCommand& command) {
  const auto schema = this->schema(), seen = with_temporaries();
  std::vector<std::string> tables = command.tables, roots;
  while (const sql::Table* const other = referring_table(tables, *seen)) {
    if (!command.cascades)
      stop("0A000", "cannot truncate a table referenced in a foreign key constraint",
           fmt::format("Truncate table \"{}\" at the same time, or use TRUNCATE ... CASCADE.", other->name));
    tables.push_back(other->name);
  }
  for (const std::string& name : std::vector{tables}) {
    if (find_query(*schema, name) != nullptr)
      stop("42809", "\"" + name + "\" is not a table", "Use REFRESH MATERIALIZED VIEW ... WITH NO DATA to empty it.");
    if (const auto partition = Partition::find(*schema, name))
      must(sql::may_truncate(*must(session().rights()), *schema, partition->id));
    if (const std::string root = root_of(*seen, name); !is_named(roots, root)) roots.push_back(root);
    for (const Partition& below : partitions_of(*seen, name)) std::erase(tables, below.name);
  }
  await_writers(roots);
  const auto run = [&](sql::TruncatePhase phase, const std::vector<std::string>& order) {
    for (const std::string& table : order) {
      const auto partition = Partition::find(*with_temporaries(), table);
      const std::string& root = partition ? partition->root : table;
      const bool has_triggers = seen->has_triggers_or_rules(root) || this->schema()->has_triggers_or_rules(root);
      if (phase != sql::TruncatePhase::rows && !has_triggers) continue;
      begin();
      if (!partition || phase != sql::TruncatePhase::rows) {
        must(executor().execute_own("TRUNCATE " + sql::quote_name(root),
                                    {.truncate_phase = phase, .partition = partition ? partition->id : 0}));
        continue;
      }
      const auto empty = [&] {
        with_all_rows([&] { move_rows(fmt::format("DELETE FROM {} WHERE {}", sql::quote_name(root), partition->condition)); });
      };
      // The partition's owner has written its condition, so that role needs the rights on the root.
      if (partition->id >= temporary_ids || must(session().rights())->owns(seen->find_table(root)->id)) empty();
      else with_rights_on(*seen->find_table(table), empty);
    }
  };
  run(sql::TruncatePhase::before, tables);
  for (const std::string& root : children_first(roots, *schema))
    for (const std::string& table : tables)
      if (sql::same_name(root_of(*seen, table), root)) run(sql::TruncatePhase::rows, {table});
  std::vector<std::string> statements;
  const auto restart = [&](const std::string& name, const sql::Sequence& sequence) {
    must(transaction().effects().restarts().note(name));
    statements.push_back(fmt::format("SELECT setval({}, {}, 0)", sql::quote_text(name), sequence.start));
  };
  for (const auto& name : command.restart ? tables : std::vector<std::string>{}) {
    const auto all = schema_with(name);
    const sql::Table* const table = Partition::find(*all, name) ? nullptr : all->find_table(name);
    for (const std::string& own : partition_sequences(*seen, name))
      restart(sql::quote_name(own), *sql::Sequence::of(*seen->find_table(own)));
    if (table != nullptr && table->id >= temporary_ids && table->autoincrement)
      statements.push_back("DELETE FROM temp.sqlite_sequence WHERE name = " + sql::quote_text(table->name));
    for (const sql::Column& column : table == nullptr ? std::vector<sql::Column>{} : table->columns) {
      const bool key = column.id == table->rowid_alias && table->id < temporary_ids;
      const std::string sequence = key ? sql::quote_name(sql::key_sequence_name(*schema, *table)) : sql::drawn_by(column);
      const auto found = sequence.empty() ? std::nullopt : sql::find_sequence(*all, sequence);
      if (found && (key || found->sequence.owned)) restart(sequence, found->sequence);
    }
  }
  execute(statements);
  run(sql::TruncatePhase::after, tables);
  return "TRUNCATE TABLE";
}

std::string RelationDefiner::drop(const DropCommand& command, bool alone) {
  const auto schema = this->schema();
  for (const auto& name : command.names) {
    if (command.kind != "SEQUENCE" || !numbers_a_column(name)) continue;
    const sql::Table& keyed = *sql::find_sequence(*schema, sql::quote_name(name))->table;
    DropCommand rest = command;
    std::ranges::replace(rest.names, name, sql::key_sequence_name(*schema, keyed));
    return atomically(alone,
                      [&] { return execute(define::without_key_sequence(*schema, keyed, command.cascades)), drop(rest, false); });
  }
  const std::string kind = command.kind == "SEQUENCE" ? "TABLE" : command.kind;
  std::vector<std::string> statements;
  if (command.kind == "TABLE") {
    queries::check_unless_lenient(state().settings.strictness(), sql::Leniency::dropped_dependency,
                                  [&] { statements = drops_of_drawing_defaults(command, *schema); });
    for (const auto& name : command.names)
      if (find_query(*schema, name) != nullptr)
        stop("42809", "\"" + name + "\" is not a table", "Use DROP MATERIALIZED VIEW to remove a materialized view.");
  }
  const bool own = is_own(alone);
  const auto all = with_temporaries();
  std::vector<depend::Change> changes;
  for (const auto& name : command.if_exists ? std::vector<std::string>{} : command.names) {
    const bool there = command.kind == "TABLE"  ? with_temporaries()->find_table(name) != nullptr
                       : command.kind == "VIEW" ? has_relation(*with_temporaries(), name)
                                                : true;
    if (!there) stop("42P01", is_missing(sql::to_lower(command.kind), name));
  }
  for (const auto& name : kind == "TABLE" ? children_first(command.names, *schema) : command.names) {
    const sql::Table* const table = schema->find_table(name);
    if (const sql::Table* const indexed = kind == "INDEX" ? schema->find_table_of_index(name) : nullptr)
      release_key(*indexed, name, command.cascades);
    if (command.kind == "SEQUENCE" && all->find_table(name) != nullptr && !sql::Sequence::of(*all->find_table(name)))
      stop("42809", "\"" + name + "\" is not a sequence", "Use DROP TABLE to remove a table.");
    if (command.if_exists && kind == "TABLE" && with_temporaries()->find_table(name) == nullptr) {
      skip(true, "42P01", is_missing(sql::to_lower(command.kind), name));
      continue;
    }
    if (kind == "VIEW" && table != nullptr) stop("42809", "\"" + name + "\" is not a view");
    statements.push_back("DROP " + kind + (command.if_exists ? " IF EXISTS " : " ") + sql::quote_name(name));
    if (!command.is_planned && (kind == "TABLE" ? table != nullptr : kind == "VIEW" && schema->find_object(name) != nullptr))
      changes.push_back(depend::Change::dropping(name, command.cascades));
  }
  std::ranges::move(drops_of_temporaries(command, *all, state().settings.strictness()), std::back_inserter(statements));
  PlannedChange{*this, changes}.run(statements, alone);
  if (own) commit();
  return "DROP " + command.kind;
}

bool RelationDefiner::numbers_a_column(std::string_view sequence) {
  const auto schema = this->schema();
  const auto found = sql::find_sequence(*schema, sql::quote_name(sequence));
  return found && found->of_key();
}

std::string RelationDefiner::define_sequence(const SequenceCommand& command, bool alone) {
  const std::string& name = command.sequence;
  if (command.restarts && !is_own(alone)) must(transaction().effects().restarts().note(sql::quote_name(name)));
  if (!numbers_a_column(name)) {
    const auto schema = schema_with(name);
    if (!command.creates && command.conditional && schema->find_table(name) == nullptr)
      return skip(true, "42P01", is_missing("relation", name)), command.script.tag;
    // It is called as its table is: when that was renamed, it was.
    const bool is_there = sql::find_sequence(*schema, sql::quote_name(name)).has_value();
    if (!command.new_name.empty() && schema->find_table(name) == nullptr && numbers_a_column(command.new_name))
      return command.script.tag;
    if (!command.creates && command.new_name.empty() && is_there) return alter_sequence(command, alone);
    if (command.new_name.empty() || !is_there) return run_script(command.script, alone);
    PlannedChange{*this, {depend::Change::renaming(name, command.new_name)}}.run(command.script.statements, alone);
    return command.script.tag;
  }
  const auto schema = this->schema();
  const sql::Table& table = *sql::find_sequence(*schema, sql::quote_name(name))->table;
  const std::string usual = sequence_name(table.name, table.column(table.rowid_alias)->name);
  std::optional<sql::KeySequence> record = command.key_sequence;
  if (command.new_name == usual) record.emplace(sql::key_sequence_of(table)).name = usual;
  if (!command.new_name.empty())
    return atomically(alone, [&] {
      check_owner(table, "table");
      lock(table.name);
      PlannedChange{*this, {depend::Change::renaming(sql::key_sequence_name(*schema, table), command.new_name)}}.run([&] {
        if (record) store_key_sequence(table.name, *record);
        execute(command.script.statements);
      });
      return command.script.tag;
    });
  if (record)
    return atomically(alone, [&] {
      check_owner(table, "table");
      lock(table.name);
      store_key_sequence(table.name, *record);
      execute(command.script.statements);
      return command.script.tag;
    });
  if (!command.creates) return run_script(command.script, alone);
  if (!sql::same_name(name, usual)) return run_script(command.script, alone);  // releases have left the name free after a rename
  skip(command.conditional, "42P07", exists_already("relation", name));
  return command.script.tag;
}

/// The script may replace the sequence by another, which gets its owner and grants.
std::string RelationDefiner::alter_sequence(const SequenceCommand& command, bool alone) {
  const auto before = schema();
  const sql::Table* const old = before->find_table(command.sequence);
  if (old == nullptr || command.script.statements.size() < 2) return run_script(command.script, alone);
  return atomically(alone, [&] {
    check_owner(*old, "sequence");
    execute(command.script.statements);
    if (const uint64_t now = schema()->find_table(old->name)->id; now != old->id) must(session().inherit_rights(old->id, now));
    return command.script.tag;
  });
}

void RelationDefiner::release_key(const sql::Table& table, const std::string& index, bool cascades) {
  const auto schema = schema_with(table.name);
  const std::vector<IndexView> indexes = indexes_of(table);
  for (const ConstraintView& key : constraints_around(*schema, {table.name})) {
    if (key.parent == nullptr || key.parent->name != table.name) continue;
    const auto serves = [&](const IndexView& one) {
      std::vector<size_t> columns;
      for (size_t i = 0; i < one.keys; ++i) columns.push_back(table.position(one.columns[i].column) + 1);
      return one.unique && one.where.empty() && std::ranges::is_permutation(columns, key.parent_columns);
    };
    if (std::ranges::count_if(indexes, serves) != 1 || !sql::same_name(std::ranges::find_if(indexes, serves)->name, index))
      continue;
    if (!cascades && state().settings.strictness().allows(sql::Leniency::dropped_dependency)) return;
    if (!cascades)
      stop("2BP01",
           fmt::format("cannot drop {} because constraint {} on table {} depends on it", index, key.name, key.table->name),
           "use DROP ... CASCADE");
    store_constraint_names(key.table->name);
    execute({fmt::format("ALTER TABLE {} DROP CONSTRAINT {}", sql::quote_name(key.table->name), sql::quote_name(key.name))});
  }
}

/// One that its table gives its name has that already, as when the table was renamed.
std::string RelationDefiner::rename_index(const RenameIndexCommand& command, bool alone) {
  const bool own = is_own(alone);
  if (const auto known = schema(); const sql::Table* const table = known->find_table_of_index(command.index))
    lock(table->name, own);
  const auto schema = command.index.starts_with(temporary_prefix) ? with_temporaries() : this->schema();
  const sql::Table* table = schema->find_table_of_index(command.index);
  if (table == nullptr) {
    const bool has_followed = relation_number(*schema, command.name) && schema->relation_id(command.name) == 0;
    if (has_followed || command.if_exists) return "ALTER INDEX";
    stop("42704", "index \"" + command.index + "\" does not exist, or belongs to a constraint");
  }
  const auto index =
      std::ranges::find_if(table->indexes, [&](const sql::Index& one) { return sql::same_name(one.name, command.index); });
  if (index == table->indexes.end() || index->sql.empty()) stop("0A000", "an index that belongs to a constraint keeps its name");
  std::string text = with_index_name(index->sql, command.name);
  using Role = sql::Uniqueness::Role;
  const bool is_constraint = index->identity.kind == sql::ObjectKind::constraint;
  if (index->unique && descriptor_of(*index).uniqueness.role == Role::unstated &&
      (is_constraint || sql::may_imply_constraint(command.name)))
    text = sql::with_role(text, is_constraint ? Role::constraint : Role::index);  // for dumps, where the name would decide
  check_owner(*table, "table");
  if (table->id < temporary_ids) {
    restate({{index->id, text}});
    if (own) commit();
    return "ALTER INDEX";
  }
  execute_own(text);
  execute_own("DROP INDEX " + sql::quote_name(command.index));
  return "ALTER INDEX";
}

/// Converts all columns of the table, or of all tables, and repairs the indexes.
std::string RelationDefiner::reindex(const ReindexCommand& command) {
  if (transaction().is_open())
    return notice(Severity::warning, "25001", "REINDEX does nothing inside a transaction block"), "REINDEX";
  const auto schema = state().surroundings.schema();
  const sql::Table* one = schema->find_table(command.table);
  for (const auto& [id, table] : schema->tables)
    if (std::ranges::any_of(indexes_of(table), [&](const IndexView& index) { return sql::same_name(index.name, command.index); }))
      one = &table;
  const std::string& name = command.index.empty() ? command.table : command.index;
  if (one == nullptr && !name.empty()) stop("42P01", is_missing("relation", name));
  CollationDefiner{*this}.rebuild_outdated(one, true);
  // This checks the client's rights.
  must(session().execute(one == nullptr ? "REINDEX" : "REINDEX " + sql::quote_name(one->name)));
  forms_.form_columns(*schema, one);
  return "REINDEX";
}

std::string RelationDefiner::define_materialized(const MaterializedCommand& command, bool alone) {
  using Step = MaterializedCommand::Kind;
  if (command.kind == Step::refresh) return refresh_materialized(command, alone);
  const bool own = is_own(alone);
  begin();
  std::string tag = command.kind == Step::create ? create_materialized(command) : drop_materialized(command);
  if (own) commit();
  return tag;
}

std::string RelationDefiner::create_materialized(const MaterializedCommand& command) {
  const std::string& name = command.names.front();
  std::string tag = "CREATE MATERIALIZED VIEW";
  if (has_relation(*schema(), name)) return skip(command.conditional, "42P07", exists_already("relation", name)), tag;
  const std::string made = create_as(command.table, {}, {}, false);
  note_population(name, command.table.fills);
  execute_own(command.view);
  return command.table.fills ? made : tag;
}

void RelationDefiner::note_population(const std::string& name, bool is_populated) {
  const auto now = schema();
  if (const sql::Table* const table = now->find_table(name);
      table != nullptr && descriptor_of(*table).is_populated != is_populated)
    restate({{table->id, sql::with_population(table->sql, is_populated)}});
}

/// Releases before 0.4.0 gave only the table to a new owner, and not the view with its query.
void RelationDefiner::match_owners(const std::string& materialized) {
  const auto committed = state().surroundings.schema();
  const auto roles = state().roles();
  const sql::Table* const table = committed->find_table(materialized);
  const sql::View* const query = find_query(*committed, materialized);
  if (table == nullptr || query == nullptr || !committed->access || !roles) return;
  const sql::Role* const owner = roles->find(committed->access->owner_of(table->id));
  if (owner == nullptr || owner->superuser || owner->id == committed->access->owner_of(query->id)) return;
  const std::string change = sql::quote_name(materialized) + " OWNER TO " + sql::quote_name(owner->name);
  if (transaction().is_open() || !is_superuser())
    stop("55000", "the query of materialized view \"" + materialized + "\" has another owner",
         "a superuser can ALTER MATERIALIZED VIEW " + change);
  must(session().execute("ALTER TABLE " + change));
}

std::string RelationDefiner::refresh_materialized(const MaterializedCommand& command, bool alone) {
  const std::string& name = command.names.front();
  const auto now = schema();
  const sql::Table* const table = now->find_table(name);
  if (!has_relation(*now, name)) stop("42P01", is_missing("relation", name));
  if (table == nullptr || find_query(*now, name) == nullptr) stop("42809", "\"" + name + "\" is not a materialized view");
  check_owner(*table, "materialized view");
  match_owners(name);
  const std::string insertion = "INSERT INTO " + bound_name(*now, name) + " SELECT * FROM " + bound_name(*now, query_name(name));
  return atomically(alone, [&] {
    note_population(name, command.filled);
    if (command.filled) must(check_populated(find_query(*now, name)->sql, *now, state().settings.strictness()));
    as_owner(*table, [&] {
      execute_own("DELETE FROM " + sql::quote_name(name));
      if (command.filled) execute_own(must(planner().read_filling(insertion))->sql());
    });
    return "REFRESH MATERIALIZED VIEW";
  });
}

std::string RelationDefiner::drop_materialized(const MaterializedCommand& command) {
  DropCommand tables{.kind = "TABLE", .names = {}, .cascades = command.cascades};
  for (const std::string& name : command.names) {
    if (find_query(*schema(), name) == nullptr) {
      skip(command.conditional, "42P01", is_missing("materialized view", name));
      continue;
    }
    execute_own("DROP VIEW " + sql::quote_name(query_name(name)));
    tables.names.push_back(name);
  }
  if (!tables.names.empty()) drop(tables, false);
  return "DROP MATERIALIZED VIEW";
}

}  // namespace ddb::pg
