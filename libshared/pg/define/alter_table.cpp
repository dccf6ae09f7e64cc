// ALTER TABLE, as one statement of ddb's for each change.
#include "pg/define/alter_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "pg/define/column_default.hpp"
#include "pg/define/columns.hpp"
#include "pg/define/definition_readers.hpp"
#include "pg/define/key_orders.hpp"
#include "pg/define/names.hpp"
#include "pg/define/options.hpp"
#include "pg/define/row_types.hpp"
#include "pg/define/sequence.hpp"
#include "pg/define/strict_columns.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/define/targets.hpp"
#include "pg/define/view_options.hpp"
#include "pg/parse/layout.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/query/tree/null_keys.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/type/column_conversion.hpp"
#include "pg/type/domains.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/partition_tree.hpp"

namespace ddb::pg::define {

namespace {

/// Changes of how PostgreSQL stores or plans a relation, and the owner of an index, which is its table's.
constexpr std::array<std::string_view, 16> idle_changes{
    "AT_ChangeOwner",     "AT_SetRelOptions", "AT_ResetRelOptions", "AT_SetTableSpace",   "AT_SetLogged",  "AT_SetUnLogged",
    "AT_DropCluster",     "AT_ClusterOn",     "AT_DropOids",        "AT_SetAccessMethod", "AT_SetOptions", "AT_ResetOptions",
    "AT_ReplicaIdentity", "AT_SetStatistics", "AT_SetStorage",      "AT_SetCompression"};

/// Whether PostgreSQL converts without being told how (its casts that are "assignment", or "implicit").
bool converts_itself(uint32_t from, uint32_t to) {
  if (queries::is_array(from) && queries::is_array(to)) return converts_itself(type_of(from).element, type_of(to).element);
  if (from == oid::money || to == oid::money) return is_assignable(from, to);
  if (from == to || queries::is_string(to) || (queries::is_number(from) && queries::is_number(to))) return true;
  return (queries::is_json(from) && queries::is_json(to)) || (from == oid::time && to == oid::interval) ||
         (is_moment(from) && (is_moment(to) || (to == oid::time && from != oid::date)));
}

/// USING is absent, or names the column, perhaps with a cast to its new type.
bool is_own_value(const Text& text, const Node& value, const sql::Column& column, const DeclaredType& to) {
  if (!value.is("TypeCast"))
    return !value || (value.is("ColumnRef") && sql::same_name(value["fields"].back().text(), column.name));
  const DeclaredType cast = declared_type(declaration(text, value["typeName"], {}));
  return cast.oid == to.oid && (cast.modifier < 0 || cast.modifier == to.modifier) &&
         is_own_value(text, value["arg"], column, to);
}

/// A table's text as far as declaration_of() reads it, once its INTEGER PRIMARY KEY has this type.
std::string with_key_type(std::string create, uint32_t type) {
  for (const uint32_t old : {oid::int2, oid::int4})
    if (const size_t at = create.find(key_mark(old)); at != std::string::npos) create.erase(at, key_mark(old).size());
  return type == oid::int8 ? create : create + key_mark(type);
}

/// The keys of such an index depend on whether a column may be NULL, and on its type. `as_key`: only if it stands there as it is.
void check_no_equal_nulls(const sql::Table& table, const std::string& name, bool as_key) {
  const sql::Column* const column = table.find_column(name);
  const auto has_it = [&](const sql::KeyColumn& key) {
    return as_key ? key.column == column->id : std::ranges::count(named_columns(key.expression, table), column) > 0;
  };
  for (const sql::Index& index : table.indexes)
    if (column != nullptr && queries::has_equal_nulls(index) && std::ranges::any_of(index.columns, has_it))
      unsupported(fmt::format("this change of a column of \"{}\", which has NULLS NOT DISTINCT,", index.name),
                  "drop the index or constraint first, and create it again afterwards");
}

/// Refuses a type that cannot take the numbers of the column's identity or sequence.
void check_takes_numbers(const sql::Table& table, const sql::Column& column, uint32_t to, const sql::Strictness& strictness) {
  const bool is_key = column.id == table.rowid_alias;
  if (sql::identity_of(column) != sql::Identity::none) {
    if (!is_integer(to) && (is_key || !strictness.allows(sql::Leniency::column_clauses)))
      stop("22023", "identity column type must be smallint, integer, or bigint");
    return;
  }
  // A key that was created without ddb.strict may have been declared as a plain integer.
  const bool draws = is_key ? sql::key_sequence_of(table).is_strict && column.default_sql != dropped_key_default
                            : is_integer(declared_type(column.type).oid) && !sql::drawn_by(column).empty();
  if (draws && !converts_itself(oid::int8, to) && !strictness.allows(sql::Leniency::default_type))
    stop("42804", "default for column \"" + column.name + "\" cannot be cast automatically to type " + type_words(to, -1));
}

/// What has to follow an AlterTableCmd once the table is changed.
std::optional<Definition::Step> step_after(const Text& text, const Node& change, const sql::Table& table) {
  const std::string_view kind = change["subtype"].text();
  const sql::Column* const column = kind == "AT_AlterColumnType" ? table.find_column(change["name"].text()) : nullptr;
  if (column == nullptr) return std::nullopt;
  const std::string domain = domain_of(text, change["def"]["typeName"]).value_or(Domain{}).name;
  if (TypeDomains::of(text.schema(), declared_type(column->type).oid, domain).empty()) return std::nullopt;
  return AdoptDomain{column->name, domain};
}

/// A change of an attribute, for each table that is of the type.
void add_steps_of_typed_tables(const Text& text, const Node& change, Part part, Definition& whole) {
  for (const std::string& table : tables_of_type(text.schema(), whole.object, change["behavior"].text() == "DROP_CASCADE")) {
    TableChanges changes{text.schema(), table, false};
    changes.change(text, change, part);
    whole.steps.emplace_back(PlainStep{changes.take()});
  }
}

/// OF, NOT OF, and OWNER TO among other changes; nullopt: it is none of these.
std::optional<Definition::Step> step_of_relation(const Text& text, const Node& change, const std::string& relation) {
  const std::string_view kind = change["subtype"].text();
  if (kind == "AT_AddColumn" || kind == "AT_DropColumn" || kind == "AT_AlterColumnType")
    check_own_columns(text.schema(), relation);
  if (kind != "AT_AddOf" && kind != "AT_DropOf" && kind != "AT_ChangeOwner") return std::nullopt;
  change.skip();
  if (kind != "AT_ChangeOwner") return SetRowType{change["def"] ? composite_named(text, change["def"]) : ""};
  const std::string owner{change["newowner"]["rolename"].text()}, said = owner.empty() ? "CURRENT_USER" : sql::quote_name(owner);
  return PlainStep{
      AccessCommand{.sql = fmt::format("ALTER TABLE {} OWNER TO {}", sql::quote_name(relation), said), .owner = owner}};
}

/// The places of the changes in the order in which they are made. As in PostgreSQL, a DEFAULT that goes need not fit a new type.
std::vector<size_t> order_of_changes(const Node& changes) {
  std::vector<size_t> order;
  for (size_t i = 0; i < changes.size(); ++i) {
    const Node& change = changes.at(i);
    const auto retypes_it = [&](size_t other) {
      return changes.at(other)["subtype"].text() == "AT_AlterColumnType" &&
             changes.at(other)["name"].text() == change["name"].text();
    };
    const bool drops_default = change["subtype"].text() == "AT_ColumnDefault" && !change["def"];
    order.insert(drops_default ? std::ranges::find_if(order, retypes_it) : order.end(), i);
  }
  return order;
}

}  // namespace

TableChanges::TableChanges(const sql::Schema& schema, const std::string& name, bool if_exists)
    : table{table_named(schema, name)},
      schema_{schema},
      command_{.table = name, .if_exists = if_exists, .actions = {}},
      alter_{"ALTER TABLE " + sql::quote_name(name) + " "} {
  if (table.sql.empty()) return;
  for (sql::NamedConstraint& check : sql::named_constraints(table, {})) checks_.insert(std::move(check.name));
}

/// As PostgreSQL calls it: t_a_check, then t_a_check1.
std::string TableChanges::check_name(const Node& expression) {
  return free_name(usual_check_name(table.name, expression),
                   [&](const std::string& name) { return !checks_.insert(name).second; });
}

AlterCommand::Action& TableChanges::pass(const std::string& change) {
  return command_.actions.emplace_back(AlterCommand::Action{.sql = alter_ + change, .column = {}});
}

AlterCommand TableChanges::take() {
  if (retyping_) end_retyping();
  return {command_.table, command_.if_exists, std::exchange(command_.actions, {})};
}

void TableChanges::replace(const std::vector<Retranslation>& definitions, const std::vector<std::string>& before,
                           std::string changes) {
  for (const Retranslation& one : definitions | std::views::reverse)
    if (!one.drop.empty()) run({one.drop});
  run(before);
  for (const Retranslation& one : definitions)
    if (one.rewrites_rows()) append(changes, one.create);
  if (!changes.empty()) pass(changes);
  for (const Retranslation& one : definitions)
    if (!one.rewrites_rows()) run({one.create});
}

void TableChanges::update_expressions() {
  if (table.sql.empty() && !command_.if_exists) stop("42P01", fmt::format("relation \"{}\" does not exist", table.name));
  replace(outdated_expressions(schema_, table), {}, {});
}

void TableChanges::end_retyping() {
  const Retyping all = *std::exchange(retyping_, std::nullopt);
  auto& actions = command_.actions;
  // As in PostgreSQL, what the statement drops is not in the way of a new type.
  const auto first = std::stable_partition(actions.begin() + static_cast<ptrdiff_t>(all.place), actions.end(),
                                           [](const auto& one) { return !one.constraint.empty() || one.relaxes_column; });
  std::vector<AlterCommand::Action> later{std::make_move_iterator(first), std::make_move_iterator(actions.end())};
  actions.erase(first, actions.end());
  const sql::Table* const stored = schema_.find_table(table.name);
  std::vector<Retranslation> dependents;
  if (stored != nullptr && !stored->sql.empty()) dependents = retyped_expressions(schema_, *stored, table);
  std::erase_if(dependents, [&](const Retranslation& one) {
    return std::ranges::any_of(
        actions, [&](const auto& action) { return sql::same_name(action.constraint, sql::name_within(table, one.name)); });
  });
  const size_t begin = actions.size();
  replace(dependents, all.keeping, all.converting);
  for (size_t i = begin; i < actions.size(); ++i)
    for (const auto& [id, type] : all.types)
      if (const sql::Column* const column = table.column(id)) actions[i].retyped.push_back(column->name);
  for (const auto& [id, value] : all.defaults)
    if (const sql::Column* const column = table.column(id); column != nullptr && !column->default_sql.empty())
      set_default(column->name, value);
  std::ranges::move(later, std::back_inserter(actions));
}

void TableChanges::add(const Element& element, bool if_not_exists) {
  const std::string column{(*element.node)["colname"].text()};
  const bool is_there = if_not_exists && table.find_column(column) != nullptr;
  sql::Table with = table;
  if (table.id >= temporary_ids && (*element.node)["exclusions"])
    unsupported("EXCLUDE on a temporary table", element.node->offset());
  const bool had_none = has_no_columns(table.columns) && !column.empty();
  if (had_none) with.columns.clear();
  if (is_there) std::erase_if(with.columns, [&](const sql::Column& one) { return sql::same_name(one.name, column); });
  with.id = 0;  // SQLite adds no UNIQUE, so here that of a temporary table is an index too
  Elements parts = table_elements(schema_, {&element, 1}, with);
  if (is_there) parts.sequences.clear(), parts.uniques.clear(), parts.constraints.clear();
  else table.columns = std::move(with.columns), table.next_column_id = with.next_column_id;
  run(parts.sequences);
  for (const std::string& added : parts.columns)
    command_.actions.push_back(
        {.sql = alter_ + "ADD COLUMN " + added, .column = if_not_exists ? column : "", .wanted = false, .adds_column = true});
  if (had_none) pass("DROP COLUMN " + sql::quote_name(no_columns));
  for (std::string& added : parts.constraints) {
    if ((*element.node)["skip_validation"]) added = sql::with_validity(added, false);
    pass((sql::begins_with_word(added, "CHECK") ? "ADD CONSTRAINT " + plain_name(check_name((*element.node)["raw_expr"])) + " "
                                                : "ADD ") +
         added);
  }
  for (const Unique& unique : parts.uniques) add(unique);
}

void TableChanges::add(const Unique& unique) {
  if (unique.name.empty() && !unique.exclusion.empty()) {
    indexes_.push_back(free_index_name(schema_, unique.usual_name(table.name), indexes_));
    run({unique.create_text(indexes_.back(), table.name)});
  } else if (unique.name.empty())
    command_.actions.push_back({.sql = unique.on(table.name),
                                .column = {},
                                .index = unique.usual_name(table.name),
                                .deferrable = unique.deferrable || unique.deferred});
  else run({unique.create_text(unused_spelling(schema_, unique.name), table.name)});
}

void TableChanges::change(const Text& text, const Node& node, Part part) {
  const std::string_view kind = node["subtype"].text();
  const std::string name{node["name"].text()}, column = "ALTER COLUMN " + plain_name(name);
  const bool conditional = bool{node["missing_ok"]};
  const Node& given = node["def"];
  const bool cascades = node["behavior"].text() == "DROP_CASCADE";
  queries::check_unless_lenient(text.reading().strictness, sql::Leniency::column_clauses,
                                [&] { check_column_change(table, node); });
  if (kind == "AT_DropExpression") return drop_expression(name, conditional);
  if (kind == "AT_AddColumn" || kind == "AT_AddConstraint") return add({&text, &given}, conditional);
  if (kind == "AT_AlterColumnType") {
    retype(text, node, part);
    const sql::Column* const now = table.find_column(name);
    const bool draws = now != nullptr && now->id != table.rowid_alias && sql::identity_of(*now) != sql::Identity::none;
    if (const auto found = draws ? sequence_of(schema_, table, *now) : std::nullopt)
      run(SequenceOptions{{{"as", identity_sequence({}, checked_type(now->type)).bytes}}}.changes(schema_, *found));
    return;
  }
  // A second NOT NULL is the column's own, and may go.
  if (kind == "AT_DropNotNull" && domain_rules(name).not_null && descriptor_of(table).column(name).not_nulls.size() < 2)
    return command_.actions.push_back({});
  if (const std::string words = kind == "AT_ColumnDefault" && !given ? domain_rules(name).default_words : ""; !words.empty())
    return change(text, "ALTER " + sql::quote_name(name) + " SET DEFAULT " + words);
  if (kind == "AT_DropNotNull") check_no_equal_nulls(table, name, true);
  if (kind == "AT_SetNotNull" || kind == "AT_DropNotNull") {
    const bool drops = kind == "AT_DropNotNull";
    pass(column + (drops ? " DROP NOT NULL" : " SET NOT NULL")).relaxes_column = drops;
    return;
  }
  if (kind == "AT_AddIdentity" || kind == "AT_SetIdentity" || kind == "AT_DropIdentity") return change_identity(text, node);
  if (kind == "AT_SetOptions" || kind == "AT_ResetOptions") run(own_options(table.name, node));
  if (kind == "AT_ValidateConstraint") return validate(name);
  if (kind == "AT_ColumnDefault") return change_default(text, node, part);
  AlterCommand::Action action{.sql = {}, .column = conditional ? name : "", .cascades = cascades};
  if (kind == "AT_DropColumn") {
    if (table.columns.size() == 1 && sql::same_name(table.columns.front().name, name)) {
      pass("ADD COLUMN " + sql::quote_name(no_columns) + " text").adds_column = true;
      table.columns.push_back(
          {.id = table.next_column_id++, .name = std::string{no_columns}, .type = {}, .default_sql = {}, .missing = {}});
    }
    action.sql = alter_ + "DROP COLUMN " + sql::quote_name(action.dropped = name);
    std::erase_if(table.columns, [&](const sql::Column& one) { return sql::same_name(one.name, name); });
  } else if (kind == "AT_DropConstraint") {
    action.sql = alter_ + "DROP CONSTRAINT " + sql::quote_name(action.constraint = name);
    std::erase_if(table.indexes, [&](const sql::Index& one) { return sql::same_name(sql::name_within(table, one.name), name); });
    checks_.erase(name), checks_.erase(beside(text.schema(), table.name, name));
  } else if (std::ranges::count(idle_changes, kind) == 0) {
    unsupported("ALTER TABLE ... " + text.text(part), part.begin);
  }
  node.skip();
  command_.actions.push_back(std::move(action));
}

void TableChanges::change(const Text& outer, const std::string& action) {
  const Parsed parsed{"ALTER TABLE t " + action, outer};
  change(parsed.text(), parsed.root()["cmds"].at(0), {0, parsed.text().end()});
}

DomainRules TableChanges::domain_rules(const std::string& column) const {
  const sql::Column* const found = table.find_column(column);
  return found == nullptr || (retyping_ && retyping_->types.contains(found->id)) ? DomainRules{}
                                                                                 : DomainRules::of(schema_, table, *found);
}

void TableChanges::leave_type(const Text& text, const sql::Column& before, const std::string& declared) {
  for (const std::string& action : DomainRules::of(schema_, table, before).changes_to({}, text, table)) change(text, action);
  if (auto value = retyped_default(text, *table.column(before.id), declared)) retyping_->defaults[before.id] = *std::move(value);
}

void TableChanges::drop_expression(const std::string& name, bool if_exists) {
  const sql::Column* const column = table.find_column(name);
  if (if_exists && column != nullptr && column->generated == sql::Generated::no) return command_.actions.push_back({});
  pass("ALTER COLUMN " + plain_name(name) + " DROP EXPRESSION");
}

/// By adding it anew, which looks at the rows.
void TableChanges::validate(const std::string& name) {
  const sql::TableDescriptor& declared = descriptor_of(table);
  std::vector<sql::TableDescriptor::Constraint> all{declared.checks.begin(), declared.checks.end()};
  all.insert(all.end(), declared.foreign_keys.begin(), declared.foreign_keys.end());
  for (const sql::TableDescriptor::Constraint& one : all) {
    if (!sql::same_name(sql::name_within(table, one.name), name)) continue;
    if (one.valid) break;  // the same statement may have replaced it
    pass("DROP CONSTRAINT " + sql::quote_name(one.name));
    pass("ADD CONSTRAINT " + sql::quote_name(one.name) + " " + sql::with_validity(one.sql, true));
    return;
  }
  // Only the session knows a key that waits for the commit.
  if (table.id < temporary_ids && !sql::Partition::find(schema_, table.name))
    pass("VALIDATE CONSTRAINT " + sql::quote_name(name));
}

/// TYPE type [USING (value)]: it says what the values become, unless they stay as they are.
void TableChanges::retype(const Text& text, const Node& node, Part part) {
  const Node &type = node["def"]["typeName"], &collation = node["def"]["collClause"], &value = node["def"]["raw_default"];
  const std::string name{node["name"].text()}, declared = declaration(text, type, collation);
  const auto found = std::ranges::find_if(table.columns, [&](const sql::Column& one) { return sql::same_name(one.name, name); });
  if (!retyping_) retyping_.emplace(Retyping{}).place = command_.actions.size();
  if (const uint32_t wanted = declared_type(declared).oid; found != table.columns.end()) {
    check_takes_numbers(table, *found, wanted, text.reading().strictness);
    // SQLite numbers only an INTEGER key, and lets any other be NULL.
    if (found->id == table.rowid_alias && !is_integer(wanted)) {
      if (found->default_sql != dropped_key_default && converts_itself(oid::int8, wanted) &&
          (table.id < temporary_ids || table.autoincrement)) {
        std::ranges::move(with_own_sequence(schema_, table), std::back_inserter(retyping_->keeping));
        found->default_sql = drawing_default(sql::key_sequence_name(schema_, table), sql::Identity::none);
        end_numbering({});
      } else {
        pass("ALTER COLUMN " + plain_name(name) + " SET NOT NULL");
      }
    }
  }
  sql::Column column =
      found == table.columns.end() ? sql::Column{.name = name, .type = declared, .default_sql = {}, .missing = {}} : *found;
  const DeclaredType from = declared_type(declaration_of(table, column)), to = declared_type(declared);
  const bool plain = is_own_value(text, value, column, to),
             counts = column.id != 0 && column.id == table.rowid_alias && is_integer(to.oid);
  const std::string change =
      "ALTER COLUMN " + plain_name(name) + " TYPE " +
      (counts ? "INTEGER" + (to.oid == oid::int8 ? "" : key_mark(to.oid)) : with_collation(declared, collation)) +
      sql::collate_clause(key_order(schema_, kind_of(declared, true)));
  if (column.id != 0 && !retyping_->types.emplace(column.id, column.type).second)
    stop("0A000", fmt::format("cannot alter type of column \"{}\" twice", name));
  if (column.id != 0 && !counts) leave_type(text, column, declared);
  const bool sorts_alike =
      column.id == 0 || (from.oid == oid::citext ? column.collation == sql::Collation::nocase
                                                 : !from.exact || column.collation == sql::Collation::decimal);
  const bool may_have_numbers =
      with_order(declared).ends_with(sql::text_affinity_suffix) && column.affinity != sql::Affinity::text;
  column.type = declared;
  if (plain &&
      (counts || (sorts_alike && !may_have_numbers && !has_outdated_key(schema_, table, column) && keeps_values(from, to)))) {
    value.skip();
    retyping_->keeping.push_back(alter_ + change);
  } else if (!value && found == table.columns.end()) {
    if (!table.columns.empty()) stop("42703", fmt::format("column \"{}\" does not exist", name));
    retyping_->keeping.push_back(alter_ + change);  // the table is missing, and IF EXISTS decides when the statement runs
  } else if (value || converts_itself(from.oid, to.oid)) {
    check_no_equal_nulls(table, name, false);
    const Expression converted{text, value, {text.begin_of(value), part.end}};
    sql::Table before = table;
    for (sql::Column& one : before.columns)
      if (retyping_->types.contains(one.id)) one.type = retyping_->types.at(one.id);
    append(retyping_->converting, change + " USING (" + converted.for_column(before, column) + ")");
  } else {
    const std::string words = type_words(to.oid, to.modifier);
    stop("42804", "column \"" + name + "\" cannot be cast automatically to type " + words,
         "You might need to specify \"USING " + name + "::" + words + "\".");
  }
  if (found != table.columns.end() && !counts) found->type = declared;
  if (counts) table.sql = with_key_type(table.sql, to.oid);
}

Command alter_table(const Text& text, const Node& root) {
  const std::string_view kind = root["objtype"].text();
  const bool of_table = kind == "OBJECT_TABLE" || kind == "OBJECT_MATVIEW", of_index = kind == "OBJECT_INDEX";
  const Node& relation = root["relation"];
  Definition whole{
      .tag = CommandLayout::of(text).title, .object = text.existing(relation), .if_exists = root["missing_ok"] && !of_index};
  TableChanges changes{text.schema(), whole.object, whole.if_exists};
  std::vector<Definition::Step> last_steps;
  const auto take_plain = [&] {
    AlterCommand plain = changes.take();
    plain.only = !relation["inh"];
    return plain;
  };
  const auto end_plain_steps = [&] {
    if (AlterCommand plain = take_plain(); !plain.actions.empty()) whole.steps.emplace_back(PlainStep{std::move(plain)});
  };
  const std::vector<Part> parts =
      text.items(text.behind_name(relation.offset()) + (text.word(text.behind_name(relation.offset())) == ")" ? 1 : 0));
  for (const size_t i : order_of_changes(root["cmds"])) {
    const Node& change = root["cmds"].at(i);
    const Part part = i < parts.size() ? parts[i] : Part{};
    if (skips_change(change, whole.object, text.schema())) continue;
    if (auto of_view = view_step(text, root, change, part)) {
      whole.steps.emplace_back(*std::move(of_view));
    } else if (auto step = own_step(text, root, change)) {
      end_plain_steps();
      whole.steps.push_back(*std::move(step));
      if (kind == "OBJECT_TYPE") add_steps_of_typed_tables(text, change, part, whole);
    } else if (auto last = of_index ? std::nullopt : step_of_relation(text, change, whole.object)) {
      last_steps.push_back(*std::move(last));
    } else if (of_table) {
      changes.change(text, change, part);
      if (auto later = step_after(text, change, changes.table)) last_steps.push_back(*std::move(later));
    } else if ((of_index || kind == "OBJECT_SEQUENCE") && std::ranges::count(idle_changes, change["subtype"].text()) > 0) {
      change.skip();
    } else {
      unsupported(text.text({0, part.end}), part.begin);
    }
  }
  if (whole.steps.empty() && last_steps.empty() && kind == "OBJECT_TABLE") return take_plain();
  end_plain_steps();
  std::ranges::move(last_steps, std::back_inserter(whole.steps));
  if (whole.steps.empty()) return NoCommand{whole.tag};
  return DefineCommand{std::make_shared<const Definition>(std::move(whole))};
}

}  // namespace ddb::pg::define
