#include "sql/session/definition_runner.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include "sql/access/binder.hpp"
#include "sql/access/scopes.hpp"
#include "sql/bind/sources.hpp"
#include "sql/catalog/definition_locks.hpp"
#include "sql/change/add_primary_key.hpp"
#include "sql/read/virtual_table.hpp"
#include "sql/schema/index_kinds.hpp"
#include "sql/schema/policy_meaning.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/stored_names.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/session/record_runner.hpp"

namespace ddb::sql {

namespace {

/// The table that a statement with this tag names; nullptr: it is another statement, or there is no such table.
const Table* target_of(std::string_view tag, const ParsedStatement& s, const Schema& schema) {
  return s.head.tag == tag && !s.head.object.empty() ? schema.find_table(s.head.object.back()) : nullptr;
}

/// The table that a statement renames or drops, or a part of which; nullptr: none.
const Table* table_losing_names(const ParsedStatement& s, const Schema& schema) {
  return target_of(s.is_any(s.head.name.last, {"RENAME", "DROP"}) ? "ALTER TABLE" : "DROP TABLE", s, schema);
}

/// The table whose partition or materialized query a CREATE VIEW defines; nullptr: none. A change of a partition skips the statement
/// triggers of its root, and a query turns a table into a materialized view.
const Table* table_extended_by(const ParsedStatement& s, const Schema& schema) {
  if (s.head.tag != "CREATE VIEW" || s.head.object.empty()) return nullptr;
  const ObjectDescriptor as_partition = ObjectDescriptor::decode(s.head.object.back(), s.text, ObjectKind::partition);
  if (const auto* const partition = std::get_if<PartitionDescriptor>(&as_partition.object))
    return schema.find_table(partition->root);
  const ObjectDescriptor made = ObjectDescriptor::decode(s.head.object.back(), s.text);
  const auto* const query = std::get_if<MaterializedQuery>(&made.object);
  return query != nullptr ? schema.find_table(query->table) : nullptr;
}

/// PostgreSQL's clients have made their policies follow a change before it comes here.
Result<std::vector<Restatement>> policy_texts_for(const ParsedStatement& s, const Schema& schema, const SessionOptions& options) {
  if (const auto checked = check_column_named_user(s, schema); !checked) return std::unexpected(checked.error());
  if (options.policies != nullptr) return {};
  const auto policies = policies_to_qualify(s, schema);
  if (!policies) return std::unexpected(policies.error());
  std::vector<Restatement> out;
  for (const Policy& policy : *policies) out.push_back(Restatement::of(policy));
  return out;
}

/// The shell's .schema shows them among the user's.
bool creates_table_of_sqlite(const ParsedStatement& s) {
  if (s.head.tag != "CREATE TABLE" || s.head.object.empty()) return false;
  return is_statistics_table(s.head.object.back()) || same_name(s.head.object.back(), "sqlite_sequence");
}

/// ALTER TABLE t VALIDATE CONSTRAINT name
bool is_validation(const ParsedStatement& s) {
  const size_t verb = s.head.name.last;
  return s.head.tag == "ALTER TABLE" && s.is(verb, "VALIDATE") && s.is(verb + 1, "CONSTRAINT") && s.is_name(verb + 2) &&
         verb + 3 == s.tokens.size();
}

Executed answer_of(const ParsedStatement& s, const SqlResult<void>& done) {
  return done ? Executed{result_of(s)} : std::unexpected(done.error());
}

}  // namespace

Executed DefinitionRunner::run(const ParsedStatement& s, std::span<const Parameter> parameters) {
  const auto may = check_privileges(s);
  Executed defined = answer_of(s, may);
  const auto carry_on = [&] {
    const auto before = txn_.present_schema();
    privileges_.while_defining(object_changed_by(s, *before), [&] { defined = define(s, parameters); });
    if (const Table* const was = table_losing_names(s, *before)) block_.postponed().follow(*was, *txn_.present_schema());
    const Table* const altered = defined ? target_of("ALTER TABLE", s, *before) : nullptr;
    if (altered == nullptr) return;
    block_.postponed().follow_types(s, altered->name);
    if (const auto given = give_new_sequences(*altered); !given) defined = refuse(given.error());
  };
  if (may) s.head.kind == StatementKind::alter ? privileges_.without_force(carry_on) : carry_on();
  access_.audit(s.head.tag, s, defined);
  return defined;
}

/// A column's sequence belongs to the owner of the table, whoever has added it.
Result<void> DefinitionRunner::give_new_sequences(const Table& was) {
  if (txn_.draft() == nullptr) return {};
  const auto grants = privileges_.draft().of(catalog_);
  if (!grants) return std::unexpected(grants.error());
  AccessChange change = bind_new_sequences(was, *txn_.present_schema(), **grants, privileges_.role(),
                                           [&](uint64_t id) { return txn_.has_created(id); });
  return change.edits.empty() ? Result<void>{} : privileges_.add(borrowed(catalog_), std::move(change));
}

SqlResult<void> DefinitionRunner::check_privileges(const ParsedStatement& s) {
  const auto known = privileges_.rights();
  if (!known) return std::unexpected(to_sql_error(known.error()));
  const Rights& rights = **known;
  if (rights.everything()) return {};
  const auto schema = txn_.present_schema();
  const bool is_trigger = s.head.tag == "CREATE TRIGGER";
  if (is_trigger)  // nobody checks this when it fires
    if (auto may = may_call(rights, *schema, work_.triggers().function_of(s.text)); !may) return may;
  const bool is_temporary = work_.temporary().owns(s);
  if (auto may = check_scopes_of_definition(rights, *schema, s, is_temporary); !may || is_temporary) return may;
  // A trigger runs with the owner's rights, so the privilege TRIGGER is not enough.
  if (s.head.kind != StatementKind::create || s.head.tag == "CREATE INDEX" || is_trigger) {
    const uint64_t target = object_changed_by(s, *schema);
    if (target == 0 && s.is(0, "REINDEX")) return privileges_.check_superuser("REINDEX of all tables");
    if (target != 0 && !rights.owns(target)) {
      const std::string name = schema->tables.contains(target) ? "table " + schema->tables.at(target).name
                                                               : "view " + schema->objects().at(target).name;
      return permission_error({Code::refused, "must be owner of " + name, {}, {}});
    }
  }
  if (const Table* const table = table_extended_by(s, *schema); table != nullptr && !rights.owns(table->id))
    return permission_error({Code::refused, "must be owner of table " + table->name, {}, {}});
  for (const DefinitionNames named = DefinitionNames::of(s); const std::string& name : named.parents) {
    const Table* const parent = schema->find_table(name);
    if (parent != nullptr && !rights.may_some(Right::references, parent->id))
      return permission_error(denied("table", parent->name, Right::references));
  }
  return {};
}

/// A block that has read the table's previous definition is replayed, if it can be.
SqlResult<std::unique_ptr<env::KvTxn>> DefinitionRunner::lock(const ParsedStatement& s) {
  if (!block_.is_open()) return editor_.lock(s);
  for (;;) {
    if (auto begun = block_.begin_statement(); !begun) return std::unexpected(begun.error());
    auto locked = editor_.lock(s);
    if (locked) return locked;
    const Error& why = locked.error().error;
    if (txn_.is_lost() && !is_retryable(why)) block_.close();
    if (!runner_.restarts_after(why)) return block_.log().give_up(), std::move(locked);
    if (auto restarted = runner_.restart(locked.error()); !restarted) return std::unexpected(restarted.error());
  }
}

SqlResult<void> DefinitionRunner::lock_ahead(const ParsedStatement& s) {
  if (block_.as_of() || !check_privileges(s)) return {};  // the definition itself will be refused
  if (block_.is_open() && !work_.temporary().owns(s))
    if (auto turned = with_sqlstate(turns_.take(WriteTurn::Need::rows)); !turned) return turned;
  const auto locked = lock(s);
  turns_.pause();
  return locked ? SqlResult<void>{} : std::unexpected(locked.error());
}

Executed DefinitionRunner::define(const ParsedStatement& s, std::span<const Parameter> parameters) {
  if (work_.temporary().owns(s)) return define_temporary(s, parameters);
  if (auto may = block_.check_writable(); !may) return std::unexpected(may.error());
  if (auto error = virtual_table(s)) return std::unexpected(to_sql_error(*std::move(error)));
  if (creates_table_of_sqlite(s)) return result_of(s);
  auto locked = lock(s);
  if (!locked) return std::unexpected(locked.error());
  if (block_.is_open()) editor_.forget_marks();
  if (auto checked = check_form(s); !checked) return std::unexpected(checked.error());
  block_.log().give_up();

  const auto policies = policy_texts_for(s, *txn_.present_schema(), settings_.options);
  if (!policies) return refuse(policies.error());
  if (!policies->empty() && !block_.is_open()) {
    locked->reset();  // the transaction takes the lock itself
    return commands_.atomically([&] { return define(s, parameters); });
  }
  if (!policies->empty())
    if (auto qualified = RecordRunner{*this, block_, turns_}.restate(*policies); !qualified)
      return std::unexpected(qualified.error());

  const auto schema = txn_.present_schema();
  const std::string_view ddl = s.cut({0, s.tokens.size()});
  const auto rebuild = rebuild_for(ddl, *schema);
  if (!rebuild) return std::unexpected(to_sql_error(rebuild.error()));
  if (*rebuild) return commands_.atomically([&] { return copier_.rebuild(s); });
  auto altered = parse_deferred_unique(s);
  if (!altered) altered = parse_alter_table(s.text);
  const bool adds_unnamed_key =
      altered && altered->change == AlterTable::Change::add_foreign_key && !s.is(s.head.name.last + 1, "CONSTRAINT");
  if (const Table* const child = adds_unnamed_key ? target_of("ALTER TABLE", s, *schema) : nullptr) {
    const std::string name = block_.postponed().free_key_name(altered->name, *child, *schema);
    const std::string named = name != altered->name ? with_constraint_name(std::string{ddl}, name) : "";
    if (const auto key = parse_alter_table(named)) return answer_of(s, alter(parse_statement(named), *key));
  }
  if (altered) return answer_of(s, alter(s, *altered));
  if (is_validation(s)) return commands_.atomically([&] { return validate(s); });
  if (const auto key =
          block_.is_open() ? parse_add_primary_key(ddl) : std::nullopt) {  // it moves the rows while others write them
    uint64_t next_id = schema->next_id;
    if (const auto may = clustered_by(*key, *schema, next_id); !may) return std::unexpected(to_sql_error(may.error()));
    return answer_of(s, postpone(s, key->table));
  }
  if (!s.head.create_as.select.empty()) return commands_.atomically([&] { return copier_.create_as(s, parameters); });
  const KeyDuties duties = settings_.foreign_keys ? key_duties(*schema, s, settings_.asked_for_foreign_keys) : KeyDuties{};
  if (duties.empty() && target_of("DROP TABLE", s, *schema) == nullptr) return apply_plain(s);
  return commands_.atomically([&] { return apply_with_duties(s, duties); });
}

/// Only PostgreSQL's clients get the forms of ALTER TABLE that SQLite lacks.
Executed DefinitionRunner::define_temporary(const ParsedStatement& s, std::span<const Parameter> parameters) {
  if (s.head.kind == StatementKind::alter && settings_.options.temporary_keys) {
    if (const auto wanted = parse_alter_table(s.text)) (void)work_.sequences().before_change({}, *wanted);  // it makes no request
    const auto rewrite = rewrite_of_temporary(s, work_.temporary().text_of(s.head.object.back()));
    if (!rewrite) return std::unexpected(to_sql_error(rewrite.error()));
    if (*rewrite) return commands_.atomically([&] { return answer_of(s, copier_.rewrite(**rewrite)); });
  }
  Delivery none;
  return runner_.run({s.text, parameters, &s}, none);
}

SqlResult<void> DefinitionRunner::check_form(const ParsedStatement& s) const {
  const auto schema = txn_.present_schema();
  if (const auto name = internal_name(s, *schema))
    return refuse(fmt::format("the name {} is reserved", s.text.substr(name->offset, name->size)), Code::refused);
  const Table* const altered = target_of("ALTER TABLE", s, *schema);
  if (altered != nullptr && altered->text && !(s.is(s.tokens.size() - 3, "RENAME") && s.is(s.tokens.size() - 2, "TO")))
    return refuse(SqlState::feature_not_supported, "virtual tables may not be altered");
  const Table* const dropped = target_of("DROP TABLE", s, *schema);
  if (const std::string column = dropped != nullptr && Sequence::of(*dropped) ? drawn_from(*schema, *dropped) : "";
      !column.empty())
    return std::unexpected(to_sql_error(
        {SqlState::dependent_objects_still_exist,
         fmt::format("cannot drop sequence {}: the DEFAULT of {} draws from it", dropped->name, column), "drop that first"}));
  if (altered != nullptr)
    if (auto may = check_beside_postponed(s, *altered); !may) return may;
  // ALTER has forms that SQLite does not know.
  auto wrong = block_.is_open() && s.head.kind != StatementKind::alter ? parse_error(work_.db(), s.text) : std::nullopt;
  return wrong ? std::unexpected(*std::move(wrong)) : SqlResult<void>{};
}

/// Refuses an ALTER TABLE that the table's postponed statements would not survive.
SqlResult<void> DefinitionRunner::check_beside_postponed(const ParsedStatement& s, const Table& table) const {
  const PostponedList& postponed = block_.postponed();
  if (!postponed.concerns(table.name)) return {};
  const size_t verb = s.head.name.last;
  const bool adds_key =
      TableDescriptor::decode(s, s.head.added).primary_key().primary || (s.is(verb, "REBUILD") && s.is(verb + 1, "ADD"));
  if (adds_key && postponed.adds_key_to(table.name))
    return refuse(SqlState::invalid_table_definition, "table \"" + table.name + "\" has more than one primary key");
  const auto wanted = parse_alter_table(s.text);
  if (wanted && wanted->change == AlterTable::Change::drop_not_null && postponed.adds_key_with(table.name, wanted->name))
    return refuse(SqlState::invalid_table_definition, "column \"" + wanted->name + "\" is in a primary key");
  if (wanted && wanted->change == AlterTable::Change::add_check && !postponed.statement_of_key(table, wanted->name).empty())
    return refuse(SqlState::duplicate_object, "such a constraint already exists: " + wanted->name);
  if (!s.is_any(verb, {"RENAME", "DROP"}) || wanted || !postponed.redefines(table.name)) return {};
  return std::unexpected(to_sql_error(
      {SqlState::feature_not_supported,
       fmt::format("cannot change the names in table {}: its SET DEFINITION waits for a key that the commit adds", table.name),
       "commit first"}));
}

SqlResult<void> DefinitionRunner::renew_indexes(const ParsedStatement& s) {
  if (block_.is_open() || settings_.is_read_only()) return {};
  const std::string name = s.tokens.size() > 1 ? s.name(s.tokens.size() - 1) : "";
  const auto schema = txn_.present_schema();
  for (const auto& [id, table] : schema->tables) {
    for (const Index& index : table.indexes) {
      const bool is_meant = name.empty() || same_name(name, table.name) || same_name(name, index.name);
      if (!is_meant || !is_outdated(table, index) || is_twin(index.name)) continue;
      if (!catalog_.all_gateways_know(level_of_new_indexes)) return {};
      if (auto renewed = renew_index(table, index); !renewed) return renewed;
    }
  }
  return {};
}

/// A new index is filled after its commit, and is dropped if that fails. So a spare one shows first that the rows fit, and serves
/// the queries meanwhile.
SqlResult<void> DefinitionRunner::renew_index(const Table& table, const Index& index) {
  const auto find = [&](const auto& is_wanted) {
    const auto schema = txn_.present_schema();
    const auto now = schema->tables.find(table.id);
    return now != schema->tables.end() && std::ranges::any_of(now->second.indexes, is_wanted);
  };
  // Another session may have dropped, renamed or replaced it.
  const auto is_unchanged = [&] { return find([&](const Index& one) { return one.id == index.id && one.sql == index.sql; }); };
  if (!is_unchanged()) return {};
  std::string spare = index.name + "_ccnew";
  for (int number = 1; txn_.present_schema()->find_table_of_index(spare) != nullptr; ++number)
    spare = fmt::format("{}_ccnew{}", index.name, number);
  const ParsedStatement s = parse_statement(index.sql);
  const std::string_view rest = s.text.substr(s.tokens[s.head.name.last - 1].end());
  const auto run_one = [&](const std::string& ddl) { return define(parse_statement(ddl)); };
  if (const auto made = run_one(fmt::format("CREATE INDEX main.{}{}", quote_name(spare), rest)); !made)
    return std::unexpected(made.error());
  bool is_replaced = false;
  const std::string drop = "DROP INDEX main." + quote_name(index.name);
  const auto done = commands_.atomically([&]() -> Executed {
    is_replaced = false;
    if (const auto locked = lock(parse_statement(drop)); !locked) return std::unexpected(locked.error());
    if (!is_unchanged()) return result_of(s);
    is_replaced = true;
    auto dropped = run_one(drop);
    return dropped ? run_one(fmt::format("CREATE INDEX main.{}{}", s.cut(s.head.name), rest)) : dropped;
  });
  if (is_replaced && !find([&](const Index& one) { return one.name == index.name && one.state == IndexState::public_; }))
    return refuse(fmt::format("index {} could not be built again, and {} has taken its place", index.name, spare),
                  Code::unavailable);
  const auto dropped = run_one("DROP INDEX IF EXISTS main." + quote_name(spare));
  if (!done || !dropped) return std::unexpected(done ? dropped.error() : done.error());
  return {};
}

/// A syntax error gets its position in the client's text.
Executed DefinitionRunner::apply_plain(const ParsedStatement& s) {
  auto done = editor_.define(s.cut({0, s.tokens.size()}));
  const auto parsed = done ? std::nullopt : parse_error(work_.db(), s.text);
  if (parsed && parsed->error == done.error().error) done.error().position = parsed->position;
  return answer_of(s, done);
}

/// A dropped table takes its own sequences with it.
Executed DefinitionRunner::apply_with_duties(const ParsedStatement& s, const KeyDuties& duties) {
  if (auto begun = block_.begin_statement(); !begun) return std::unexpected(begun.error());
  const Table* const table = target_of("DROP TABLE", s, *work_.schema());
  const std::vector<std::string> sequences =
      table != nullptr ? sequences_of(*work_.schema(), *table) : std::vector<std::string>{};
  if (auto done = carry_out(duties); !done) return std::unexpected(done.error());
  if (auto done = apply_plain(s); !done) return done;
  for (const std::string& name : sequences)
    if (auto done = editor_.define("DROP TABLE IF EXISTS main." + quote_name(name)); !done) return std::unexpected(done.error());
  return result_of(s);
}

/// The actions and checks of the foreign keys that a definition concerns.
SqlResult<void> DefinitionRunner::carry_out(const KeyDuties& duties) {
  if (duties.empty()) return {};
  const StatementOptions holding = checker_.hold_reads();
  for (const std::string& action : duties.actions)
    if (const auto ran = runner_.count_rows({action}); !ran) return std::unexpected(ran.error());
  for (const KeyDuties::Check& check : duties.checks) {
    const auto orphans = runner_.count_rows({.sql = check.query, .options = holding});
    if (!orphans) return std::unexpected(orphans.error());
    if (*orphans > 0) return std::unexpected(to_sql_error(check.error));
  }
  return {};
}

/// Adds a constraint that is NOT VALID again, which checks the rows. It may be a key that waits for the commit.
Executed DefinitionRunner::validate(const ParsedStatement& s) {
  const auto schema = txn_.present_schema();
  const Table* const table = target_of("ALTER TABLE", s, *schema);
  if (table == nullptr) return refuse(no_such_table(s.head.object.back()));
  const std::string name = s.name(s.tokens.size() - 1), alter = "ALTER TABLE main." + quote_name(table->name);
  std::string add = block_.postponed().statement_of_key(*table, name);
  for (const NamedConstraint& one : named_constraints(*table, foreign_keys(*schema, *table)))
    if (same_name(one.name, name) || same_name(name_within(*table, one.name), name))
      add = fmt::format("{} ADD {}", alter, parse_statement(table->sql).cut(one.declared->tokens));
  if (add.empty()) return refuse(no_such_object(SqlState::undefined_object, "constraint", name));
  const std::string valid = parse_alter_table(add) ? with_validity(add, true) : add;  // other forms cannot be NOT VALID
  const auto wanted = valid != add ? parse_alter_table(valid) : std::nullopt;
  if (!wanted) return result_of(s);
  if (auto checked = checker_.check(*wanted, checker_.hold_reads()); !checked) return std::unexpected(checked.error());
  for (const std::string& step : {alter + " DROP CONSTRAINT " + quote_name(wanted->name), valid})
    if (auto done = define(parse_statement(step)); !done) return done;
  return result_of(s);
}

/// A CHECK that is NOT VALID gets exceptions only if it needs them, because they take a schema level.
SqlResult<void> DefinitionRunner::alter(const ParsedStatement& s, const AlterTable& wanted) {
  if (auto ready = with_sqlstate(work_.sequences().before_change(*txn_.present_schema(), wanted)); !ready) return ready;
  auto done = block_.is_open() ? alter_in_block(s, wanted) : alter_alone(s, wanted);
  if (done || wanted.change != AlterTable::Change::add_check || unfit_rows(wanted).empty()) return done;
  const bool is_of_row = done.error().error.cause == Cause::failed_check || done.error().sqlstate.starts_with("22");
  const std::string lenient = is_of_row ? with_exceptions(s.text) : "";
  const auto again = parse_alter_table(lenient);
  return again && unfit_rows(*again).empty() ? alter(parse_statement(lenient), *again) : done;
}

/// The second check finds rows that came before all gateways knew of a new constraint.
SqlResult<void> DefinitionRunner::alter_alone(const ParsedStatement& s, const AlterTable& wanted) {
  if (auto checked = checker_.check(wanted); !checked) return checked;
  if (auto defined = editor_.define(s.cut({0, s.tokens.size()})); !defined) return defined;
  auto checked = checker_.check(wanted);
  const auto undone = checked ? checked : editor_.define(undo(wanted));
  return undone ? checked : undone;
}

SqlResult<void> DefinitionRunner::alter_in_block(const ParsedStatement& s, const AlterTable& wanted) {
  if (must_wait(s, wanted)) return postpone(s, wanted.table);
  if (block_.postponed().change_key(wanted, *work_.schema())) return {};
  const Draft::Mark mark = control_.definition_mark();
  auto done = wanted.is_index() ? editor_.define(s.cut({0, s.tokens.size()})) : editor_.alter(wanted);
  if (done && wanted.change == AlterTable::Change::rename_constraint)
    block_.postponed().follow_constraint(wanted, *work_.schema());
  if (!done || unfit_rows(wanted).empty()) return done;
  done = checker_.check(wanted, checker_.hold_reads());
  if (done) done = check_again_after_commit(wanted);
  const auto undone = done ? done : with_sqlstate(control_.undo_definitions(mark));
  return undone ? done : undone;
}

/// Others may violate it until the commit. They cannot write a new table, but they can delete the parents of its rows.
SqlResult<void> DefinitionRunner::check_again_after_commit(const AlterTable& constraint) {
  if (const Table* const table = work_.schema()->find_table(constraint.table); table != nullptr && txn_.has_created(table->id)) {
    if (constraint.change != AlterTable::Change::add_foreign_key) return {};
    const auto rows = runner_.count_rows({"SELECT 1 FROM main." + quote_name(table->name) + " LIMIT 1"});
    if (!rows || *rows == 0) return rows ? SqlResult<void>{} : std::unexpected(rows.error());
  }
  block_.postponed().add({.constraint = AddedConstraint{constraint, *work_.schema()}});
  return {};
}

/// Rows that violate its constraint are reported now, as for any other.
SqlResult<void> DefinitionRunner::postpone(const ParsedStatement& s, const std::string& table) {
  const std::string_view ddl = s.cut({0, s.tokens.size()});
  if (const auto constraint = constraint_added_by(ddl))
    if (auto checked = checker_.check(*constraint, checker_.hold_reads()); !checked) return checked;
  const Table* const found = work_.schema()->find_table(table);
  if (found == nullptr) return refuse(no_such_table(table));
  return with_sqlstate(block_.postponed().add_statement(s, *found, *work_.schema()));
}

/// A foreign key and a whole definition may need a postponed key. A postponed definition would undo the changes that overtake it.
bool DefinitionRunner::must_wait(const ParsedStatement& s, const AlterTable& wanted) const {
  const PostponedList& postponed = block_.postponed();
  if (wanted.change != AlterTable::Change::add_foreign_key && wanted.change != AlterTable::Change::definition)
    return postponed.redefines(wanted.table);
  const auto is_waiting = [&](const std::string& table) { return postponed.concerns(table); };
  return is_waiting(wanted.table) || std::ranges::any_of(DefinitionNames::of(s).parents, is_waiting);
}

}  // namespace ddb::sql
