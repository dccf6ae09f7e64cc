// What clients read about the schema: rows of pg_class and its like, as far as psql and drivers look.
#include <algorithm>
#include <set>

#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domain_columns.hpp"
#include "pg/catalog/dump_order.hpp"
#include "pg/catalog/expiry_dependents.hpp"
#include "pg/catalog/operator_classes.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/key_orders.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/row_types.hpp"
#include "pg/define/rule_text.hpp"
#include "pg/define/shown_default.hpp"
#include "pg/depend/bound_body.hpp"
#include "pg/depend/dependencies.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/extensions.hpp"
#include "pg/type/list_text.hpp"
#include "sql/access/grants.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/row_security.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

constexpr const char* public_access = "{pg_database_owner=UC/pg_database_owner,=U/pg_database_owner}";
constexpr int64_t heap = 2;
constexpr int64_t other_databases = 15'000;
constexpr int64_t oid_of_class = 1259, oid_of_attrdef = 2604, oid_of_namespace = 2615, oid_of_rewrite = 2618;
constexpr int64_t oid_of_collation = 3456, oid_of_type = 1247, oid_of_proc = 1255, oid_of_constraint = 2606;

/// Years before 1 and after 9999 are without their rank.
std::string shown_bound(const Partition& partition) {
  std::string out = partition.bound;
  const PartitionBound bound = partition.values();
  for (const auto* values : {&bound.listed, &bound.from, &bound.to})
    for (const PartitionBound::Value& value : *values)
      if (const size_t at = out.find(value.text); at != out.npos && timestamp_number(value.text))
        out.erase(at, value.text.size() - without_rank(value.text).size());
  return out;
}

Array shown_view_options(const Schema& schema, uint64_t id) {
  Array out;
  if (!schema.views.contains(id)) return out;
  const sql::ViewOptions& options = sql::query_of(schema.views.at(id)).options;
  if (schema.access && schema.access->is_invoker_view(id)) out.emplace_back("security_invoker=true");
  if (options.barrier) out.emplace_back(*options.barrier ? "security_barrier=true" : "security_barrier=false");
  if (!options.check_word().empty()) out.emplace_back(std::string{"check_option="}.append(options.check_word()));
  return out;
}

bool has_triggers(const Schema& schema, const std::string& view) {
  return std::ranges::any_of(schema.triggers_of(view),
                             [](const sql::Trigger* one) { return descriptor_of(*one).function.has_value(); });
}

void pg_class(Rows& out, const Schema& schema) {
  // `of`: the table that an index belongs to, else the same name.
  const auto add = [&](int64_t oid, std::string_view name, std::string_view of, std::string_view kind, size_t columns) {
    const int64_t space = namespace_oid(schema, of);
    out.add("oid, relname, relnamespace, relkind, relnatts", {oid, place_of(schema, name).name, space, kind, columns});
    out.set("relowner, relpersistence, relreplident", {owner, space == temporary_namespace ? "t" : "p", "d"});
    out.set("reltuples, relispopulated, relfrozenxid, relminmxid", {-1, true, 0, 0});
  };
  const auto set_rights = [&](uint64_t id, uint32_t part = sql::all_columns) {
    out.set("relowner, relacl", {owner_oid(schema, id), shown_access(out.environment, schema, id, part)});
    if (const Array options = shown_view_options(schema, id); !options.empty()) out.set("reloptions", {options});
  };
  for (const SequenceView& sequence : sequences_in(schema)) {
    add(sequence.oid, sequence.name, sequence.name, "S", 3);
    const sql::Table* const own = schema.find_table(sequence.name);
    if (own != nullptr && sql::Sequence::of(*own)) set_rights(own->id);
    else if (sequence.table != nullptr) set_rights(sequence.table->id, sql::key_sequence_column);
  }
  std::multiset<const sql::Table*> checked;
  // PostgreSQL keeps foreign keys by triggers, and clients look for them only where there are any.
  std::set<const sql::Table*> keyed;
  for (const ConstraintView& one : declared_constraints(schema)) {
    if (one.is_check()) checked.insert(one.table);
    else keyed.insert({one.table, one.parent});
  }
  for (const auto& [id, table] : schema.tables) {
    if (sql::Sequence::of(table)) continue;
    const auto indexes = indexes_of(table);
    add(oid_of(id), table.name, table.name, find_query(schema, table.name) == nullptr ? "r" : "m",
        has_no_columns(table.columns) ? 0 : table.columns.size());
    set_rights(id);
    const sql::SchemaObject* const row_type = define::row_type_of(schema, table);
    out.set("relispopulated, reloftype",
            {descriptor_of(table).is_populated, row_type == nullptr ? 0 : type_of_composite(row_type->name)});
    const auto [enabled, forced] = sql::RowSecurity::of(schema, table.name);
    out.set("reltype, relam, relhasindex, relchecks",
            {type_of_composite(table.name), heap, !indexes.empty(), checked.count(&table)});
    out.set("relhastriggers, relrowsecurity, relforcerowsecurity",
            {keyed.contains(&table) || !schema.triggers_of(table.name).empty(), enabled, forced});
    out.set("relhasrules", {!schema.rules_of(table.name).empty() || find_query(schema, table.name) != nullptr});
    if (const auto partition = Partition::find(schema, table.name))
      out.set("relispartition, relpartbound", {true, shown_bound(*partition)});
    if (PartitionKey::of(table)) out.set("relam, relkind, relhassubclass", {0, "p", !partitions_of(schema, table.name).empty()});
    for (const IndexView& index : indexes) {
      const Array options(index.words.options.begin(), index.words.options.end());
      add(index.oid, index.name, table.name, "i", index.columns.size());
      out.set("relam, reloptions", {method_named(index.method()), only_if(!options.empty(), options)});
    }
  }
  for (const auto& [id, view] : schema.views) {
    if (!is_relation(view)) continue;
    add(oid_of(id), view.name, view.name, "v", sql::query_of(view).results.size());
    out.set("reltype, relhasrules, relhastriggers", {type_of_composite(view.name), true, has_triggers(schema, view.name)});
    set_rights(id);
  }
  for (const auto& [id, view] : schema.types)
    if (const auto type = Composite::of(view))
      add(oid_of(id), view.name, view.name, "c", type->attributes.size()), out.set("reltype", {type->type()});
  for (const SystemRelation& one : system_relations()) {
    add(one.oid, one.name, "", one.view ? "v" : "r", one.columns.size());
    out.set("relnamespace", {one.schema == "pg_catalog" ? catalog_namespace : information_namespace});
    out.set("reltype", {row_type_number(one)});
    if (!one.view) out.set("relam, relhasindex", {heap, true});
  }
}

void pg_namespace(Rows& out, const Schema& schema) {
  out.add({catalog_namespace, "pg_catalog", owner});
  const int64_t given = owner_oid(schema, sql::public_schema);
  out.add({public_namespace, "public", given == owner ? public_owner(out.environment) : given,
           shown_scope_access(out.environment, schema, sql::public_schema)});
  out.add({information_namespace, "information_schema", owner});
  for (const auto& [stored, space] : sql::objects_of<sql::NamespaceDescriptor>(schema))
    out.add(
        {oid_of(stored.id), space.name, owner_oid(schema, stored.id), shown_scope_access(out.environment, schema, stored.id)});
  if (!schema.tables.empty() && schema.tables.rbegin()->first >= temporary_ids)
    out.add({temporary_namespace, temporary_schema, owner});
}

void pg_init_privs(Rows& out, const Schema&) { out.add({public_namespace, oid_of_namespace, 0, "i", public_access}); }

/// Of one of its own columns, from 0; zero: none is known.
int64_t class_of_key(const IndexView& index, size_t position) {
  const auto& said = index.words.columns;
  const int64_t named = position < said.size() ? operator_class_named(index.method(), said[position].operator_class) : 0;
  return named != 0 ? named : operator_class_of(type_of_key(index, position).oid, index.method());
}

/// As PostgreSQL calls an index's columns: an expression by its function, and the second of a name with a number.
std::vector<std::string> names_of_columns(const IndexView& index) {
  std::vector<std::string> out;
  for (size_t i = 0; i < index.columns.size(); ++i) {
    const sql::Column* const column = index.table->column(index.columns[i].column);
    std::string name = column == nullptr ? "expr" : column->name;
    if (column == nullptr) {
      const std::string shown = index_column(index, i + 1);
      const sql::ParsedStatement s = sql::parse_statement(shown);
      if (s.is_name(0) && s.symbol(1, "(")) name = s.name(0);
    }
    out.push_back(free_name(name, [&](const std::string& one) { return std::ranges::count(out, one) > 0; }));
  }
  return out;
}

/// What only ddb has, which pg_dump writes as ALTER COLUMN ... SET (options). It leaves their values as they are.
Array column_options(const Schema& schema, const sql::Table& table, const sql::Column& column) {
  Array out;
  for (const sql::ExpiryRule& rule : sql::expiry_rules(table)) {
    if (!sql::same_name(rule.column, column.name)) continue;
    out.emplace_back("ddb.expire_after=" + sql::quote_text(rule.text()));
    const uint32_t awaited = std::max(rule.awaited, count_expiry_dependents(schema, table));  // JB5
    if (awaited > 0) out.emplace_back("ddb.expire_awaits=" + sql::quote_text(std::to_string(awaited)));
  }
  if (table.group && table.group->tenant == column.id) out.emplace_back("ddb.table_group=" + sql::quote_text(table.group->name));
  if (table.group && table.group->tenant == 0 && &column == &table.columns.front()) out.emplace_back("ddb.spread=true");
  return out;
}

void pg_attribute(Rows& out, const Schema& schema) {
  const auto add = [&](const Attribute& a) {
    const Type& type = type_of(a.type.oid);
    const int64_t declared = declared_oid(schema, a.type);
    const int32_t modifier = declared == a.type.oid ? a.type.modifier : -1;
    out.add({a.relation, a.name, declared, -1, type.size, a.position, type.category == 'A', -1, modifier});
    out.identify(a);
    out.set("attbyval, attalign, attstorage, attcompression", {is_by_value(type.size), "i", storage_of(a.type.oid), ""});
    out.set("attnotnull, atthasdef, attislocal", {a.not_null, !a.default_sql.empty() || !a.generated.empty(), true});
    out.set("attidentity", {a.identity == sql::Identity::none ? "" : a.identity == sql::Identity::always ? "a" : "d"});
    out.set("attgenerated, attcollation", {a.generated.empty() ? "" : "s", collation_number_of(a.type, &schema)});
  };
  for (const Attribute& a : attributes_in(schema, out)) {
    add(a);
    const sql::Table* const table = a.of_view ? nullptr : schema.find_table(a.relation_name);
    if (const sql::View* const view = a.of_view ? schema.find_view(a.relation_name) : nullptr)
      out.set("attacl", {shown_access(out.environment, schema, view->id, static_cast<uint32_t>(a.position))});
    if (table == nullptr) continue;
    const sql::Column& column = table->columns.at(static_cast<size_t>(a.position) - 1);
    if (has_not_null_of_domain(schema, *table, column)) out.set("attnotnull", {false});
    const Array options = Partition::find(schema, table->name) ? Array{} : column_options(schema, *table, column);
    out.set("attacl, attoptions",
            {shown_access(out.environment, schema, table->id, column.id), only_if(!options.empty(), options)});
  }
  for (const Attribute& a : system_attributes(out)) add(a);
  for (const Attribute& a : type_attributes(schema, out)) add(a);
  const auto* const wanted = std::get_if<int64_t>(&out.subject);
  const sql::Table* const indexed = wanted == nullptr ? nullptr : table_of_oid(schema, *wanted);
  for (const auto& [id, table] : schema.tables) {
    if (wanted != nullptr && &table != indexed) continue;
    for (const IndexView& index : indexes_of(table)) {
      const auto names = names_of_columns(index);
      for (size_t i = 0; i < names.size(); ++i) {
        const DeclaredType type = type_of_key(index, i);
        const uint32_t kept = i < index.keys ? kept_type(type.oid, class_of_key(index, i)) : type.oid;
        add({index.oid, {}, names[i], kept == type.oid ? type : DeclaredType{kept, -1}, static_cast<int64_t>(i) + 1});
        out.set("attcollation", {i < index.keys ? collation_number_of(type, &schema) : 0});
      }
    }
  }
}

int64_t default_oid(int64_t relation, int64_t position) { return relation * 1000 + position; }

void pg_attrdef(Rows& out, const Schema& schema) {
  for (const Attribute& a : attributes_in(schema, out)) {
    const std::string& value = a.generated.empty() ? a.default_sql : a.generated;
    if (value.empty()) continue;
    out.add({default_oid(a.relation, a.position), a.relation, a.position, value});
    out.identify(a);
  }
}

void pg_index(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables) {
    for (const IndexView& index : indexes_of(table)) {
      std::vector<int64_t> key, collations, classes, options;  // options: 1 is descending, 2 is NULLs first
      std::string expressions;
      for (size_t i = 0; i < index.columns.size(); ++i) {
        const sql::KeyColumn& part = index.columns[i];
        const size_t position = table.position(part.column);
        key.push_back(position < table.columns.size() ? position + 1 : 0);
        if (i >= index.keys) continue;
        const bool nulls_otherwise = i < index.words.columns.size() && index.words.columns[i].nulls_otherwise;
        options.push_back((part.descending ? 1 : 0) + (part.descending != nulls_otherwise ? 2 : 0));
        collations.push_back(collation_number_of(type_of_key(index, i), &schema));
        classes.push_back(class_of_key(index, i));
        if (!part.expression.empty()) append(expressions, shown_expression(define::without_type_order(part), table));
      }
      out.add("indexrelid, indrelid, indnatts, indnkeyatts", {index.oid, oid_of(id), index.columns.size(), index.keys});
      out.set("indisunique, indnullsnotdistinct, indisprimary", {index.unique, index.equal_nulls, index.primary});
      out.set("indisexclusion, indimmediate", {!index.excludes.empty(), !index.deferrable});
      out.set("indisvalid, indisready, indislive", {true, true, true});
      out.set("indkey, indcollation, indclass", {vector_text(key), vector_text(collations), vector_text(classes)});
      out.set("indoption, indexprs", {vector_text(options), or_null(expressions)});
      if (!index.where.empty()) out.set("indpred", {index_condition(index)});
    }
  }
}

/// The relation that the view makes: for the catalogs a materialized view is one, as its table. Zero: it makes none.
int64_t relation_of(const Schema& schema, const sql::View& view) {
  if (is_relation(view)) return oid_of(view.id);
  const sql::Table* const table = schema.find_table(materialized_by(view));
  return table == nullptr ? 0 : oid_of(table->id);
}

void pg_rewrite(Rows& out, const Schema& schema) {
  for (const auto& [id, view] : schema.views)
    if (const int64_t made = relation_of(schema, view); made != 0) out.add({made + rule_oids, "_RETURN", made, "1", "O", true});
  for (const auto& [id, rule] : schema.triggers) {
    if (!rule.is_rule()) continue;
    const std::string_view event = descriptor_of(rule).event;
    const char* const type = event == "UPDATE" ? "2" : event == "INSERT" ? "3" : "4";
    out.add({oid_of(id), rule.identity.name, relation_number(schema, rule.table), type, "O", define::is_instead(rule)});
  }
}

/// A catalog's number, an object's there, and a column's or zero.
using ObjectAddress = std::array<int64_t, 3>;

std::optional<ObjectAddress> address_of(const Schema& schema, const std::string& object, const std::string& part = {}) {
  if (const sql::Table* const table = schema.find_table(object)) {
    const sql::Column* const column = table->find_column(part);
    return ObjectAddress{oid_of_class, oid_of(table->id),
                         column == nullptr ? 0 : static_cast<int64_t>(table->position(column->id)) + 1};
  }
  const sql::SchemaObject* const view = schema.find_object(object);
  if (view == nullptr) return std::nullopt;
  if (const auto made = made_type(schema, object)) return ObjectAddress{oid_of_type, made->type, 0};
  const sql::ObjectKind kind = view->kind();
  if (kind == sql::ObjectKind::collation) return ObjectAddress{oid_of_collation, oid_of(view->id), 0};
  return ObjectAddress{kind == sql::ObjectKind::routine  ? oid_of_proc
                       : kind == sql::ObjectKind::domain ? oid_of_type
                       : kind == sql::ObjectKind::schema ? oid_of_namespace
                                                         : oid_of_class,
                       oid_of(view->id), 0};
}

void pg_description(Rows& out, const Schema& schema) {
  out.add({public_namespace, oid_of_namespace, 0, "standard public schema"});
  for (const auto& [id, table] : schema.tables) {
    for (size_t position = 0; position <= table.columns.size(); ++position)
      if (const std::string said = description(table, position); !said.empty())
        out.add({oid_of(id), oid_of_class, position, said});
    for (const IndexView& index : indexes_of(table))
      if (!index.comment.empty()) out.add({index.oid, oid_of_class, 0, index.comment});
    for (const auto& [oid, said] : constraint_comments(schema, table)) out.add({oid, oid_of_constraint, 0, said});
    if (table.rowid_alias != 0 && !sql::key_sequence_of(table).comment.empty())
      out.add({oid_of(id) + sequence_oids, oid_of_class, 0, sql::key_sequence_of(table).comment});
  }
  for (const auto& [id, view] : schema.objects()) {
    const std::string& comment = comment_of(view);
    if (const auto address = comment.empty() ? std::nullopt : address_of(schema, view.name))
      out.add({(*address)[1], (*address)[0], 0, comment});
  }
}

/// nullopt: a dump has it behind all that it can use.
std::optional<ObjectAddress> address_of(const Schema& schema, const depend::Dependent& one) {
  using Part = depend::Dependent::Kind;
  const auto own = address_of(schema, one.owner, one.name);
  if (!own || one.kind == Part::routine || one.kind == Part::domain || one.kind == Part::column || one.kind == Part::generated)
    return own;
  if (one.kind == Part::view) return ObjectAddress{oid_of_rewrite, (*own)[1] + rule_oids, 0};
  if (one.kind == Part::default_value) return ObjectAddress{oid_of_attrdef, default_oid((*own)[1], (*own)[2]), 0};
  for (const ConstraintView& check :
       one.kind == Part::check ? constraints_around(schema, {one.owner}) : std::vector<ConstraintView>{})
    if (check.table->name == one.owner && check.name == one.name) return ObjectAddress{oid_of_constraint, check.oid, 0};
  return std::nullopt;
}

/// Sequences have rows of their own. Tables are only looked into if they call a function or have a type of the user's.
void add_references(Rows& out, const Schema& schema) {
  depend::Dependencies dependencies{schema, {.text = "", .schema = schema, .zone = out.environment.settings->zone()}};
  std::set<std::pair<ObjectAddress, ObjectAddress>> rows;
  const auto add = [&](uint64_t id) {
    for (const depend::Dependent& one : dependencies.parts_of(id)) {
      for (const sql::Reference& use : one.text.references) {
        const auto used = use.kind == sql::Reference::Kind::alias || use.object == one.owner
                              ? std::nullopt
                              : address_of(schema, use.object, use.part);
        const auto user = used ? address_of(schema, one) : std::nullopt;
        if (user && ((*user)[0] != oid_of_attrdef || (*used)[0] != oid_of_class)) rows.emplace(*user, *used);
      }
    }
  };
  const auto has_domain = [](const sql::TableDescriptor::Column& column) { return !column.domain.empty(); };
  const auto has_made_type = [&](const sql::Column& column) {
    return !made_name(column.type).empty() || schema.find_table(sql::unquote(column.type)) != nullptr;
  };
  for (const auto& [id, table] : schema.tables)
    if (std::ranges::any_of(table.columns, has_made_type) || std::ranges::any_of(descriptor_of(table).columns, has_domain) ||
        !callees_in(table.sql).empty())
      add(id);
  for (const auto& [id, view] : schema.objects()) add(id);
  for (const auto& [id, routine] : schema.routines)
    for (const std::string& object : depend::objects_in_bound_body(routine, schema).value_or(std::set<std::string>{}))
      if (const auto used = address_of(schema, object)) rows.emplace(ObjectAddress{oid_of_proc, oid_of(id), 0}, *used);
  for (const auto& [user, used] : rows)
    if (const auto next = rows.upper_bound({user, used});
        used[2] != 0 || next == rows.end() || next->first != user || next->second[1] != used[1])
      out.add({user[0], user[1], user[2], used[0], used[1], used[2], "n"});  // a table only if none of its columns
}

/// A sequence depends on the column that it belongs to, and the column's DEFAULT on the sequence; a view, by its rule, on what it reads.
void pg_depend(Rows& out, const Schema& schema) {
  add_type_dependencies(out, schema);
  add_references(out, schema);
  add_part_dependencies(out, schema);
  for (const auto& [id, view] : schema.views) {
    const int64_t made = relation_of(schema, view), rule = made + rule_oids;
    if (made == 0) continue;
    out.add({oid_of_rewrite, rule, 0, oid_of_class, made, 0, "i"});
    add_grouped_keys(out, schema, view, rule);
    // pg_dump finds what a materialized view reads only by starting from a row about the relation itself.
    out.add({oid_of_class, made, 0, oid_of_namespace, namespace_oid(schema, view.name), 0, "n"});
  }
  const std::vector<SequenceView> sequences = sequences_in(schema);
  const auto add_default = [&](const sql::Table& table, size_t position, const SequenceView& drawn) {
    out.add({oid_of_attrdef, default_oid(oid_of(table.id), static_cast<int64_t>(position)), 0, oid_of_class, drawn.oid, 0, "n"});
  };
  for (const SequenceView& one : sequences) {
    if (one.table == nullptr) continue;
    const bool owned = one.sequence.owned || one.oid > sequence_oids, identity = one.identity != sql::Identity::none;
    if (owned) out.add({oid_of_class, one.oid, 0, oid_of_class, oid_of(one.table->id), one.position, identity ? "i" : "a"});
    if (!identity) add_default(*one.table, one.position, one);
  }
  for (const auto& [id, table] : schema.tables) {  // others that draw from it, or name a relation
    for (size_t i = 0; i < table.columns.size(); ++i) {
      if (const std::string named = relation_in_default(schema, table.columns[i]); !named.empty() && named != table.name)
        out.add({oid_of_attrdef, default_oid(oid_of(id), static_cast<int64_t>(i + 1)), 0, oid_of_class,
                 relation_number(schema, named).value_or(0), 0, "n"});
      const std::string name = sql::drawn_by(table.columns[i]);
      if (name.empty()) continue;
      const auto stored = sql::find_sequence(schema, name);
      if (!stored) continue;
      const int64_t oid = oid_of(stored->table->id) + (stored->of_key() ? sequence_oids : 0);
      const auto shown = std::ranges::find(sequences, oid, &SequenceView::oid);
      if (shown != sequences.end() && (shown->table != &table || shown->position != i + 1)) add_default(table, i + 1, *shown);
    }
  }
}

void pg_sequence(Rows& out, const Schema& schema) {
  for (const auto& [oid, name, sequence, table, position, type, identity] : sequences_in(schema))
    out.add({oid, type, sequence.start, sequence.increment, sequence.max, sequence.min, std::max<int64_t>(sequence.cache, 1),
             sequence.cycle});
}

void pg_am(Rows& out, const Schema& schema) {
  out.add({heap, "heap", "heap_tableam_handler", "t"});
  const auto has_bloom = [](const auto& entry) {
    return std::ranges::count(indexes_of(entry.second), "bloom", &IndexView::method) > 0;
  };
  for (const IndexMethod& method : index_methods)
    if (method.name != "bloom" || std::ranges::any_of(schema.tables, has_bloom))
      out.add({method.oid, method.name, method.handler, "i"});
}

/// Dumps create all but plpgsql, which every database of PostgreSQL's has.
void pg_extension(Rows& out, const Schema& schema) {
  for (const Extension& one : extensions())
    if (one.is_installed(schema))
      out.add(
          {one.oid, one.name, owner, one.is_in_public() ? public_namespace : catalog_namespace, !one.is_language(), one.version});
}

/// Each database stores its owner and locale, so only those of the present one are known. pg_dump asks for no other.
void pg_database(Rows& out, const Schema& schema) {
  const uint64_t role = schema.access ? sql::database_owner(*schema.access) : sql::everybody;
  const int64_t own = roles_of(out.environment).find(role) != nullptr ? role_oid(role) : owner;
  for (const auto& [name, oid] : databases_of(out.environment)) {
    out.add(
        {oid, name, name == out.environment.database ? own : owner, 6, "c", false, true, -1, 0, 1, 1663, "C.UTF-8", "C.UTF-8"});
    if (const auto* const locale = name == out.environment.database ? default_collation(schema) : nullptr) {
      out.set("datcollate, datctype", {locale->lc_collate, locale->lc_ctype});
      if (!sql::LanguageName::parse(locale->order).value().is_libc)
        out.set("datlocprovider, daticulocale", {"i", locale->icu_locale});
      if (sorts_by_language(locale->order)) out.set("datcollversion", {built_collation_version(schema)});
    }
    if (name == out.environment.database) out.set("datacl", {shown_scope_access(out.environment, schema, sql::the_database)});
  }
}

void pg_tablespace(Rows& out, const Schema&) { out.add({1663, "pg_default", owner}); }

}  // namespace

std::map<int64_t, std::string> relations_named_in(const sql::View& view, const Schema& schema) {
  depend::Dependencies dependencies{schema, {.text = "", .schema = schema}};
  std::map<int64_t, std::string> found;
  for (const depend::Dependent& query : dependencies.parts_of(view.id))
    for (const sql::Reference& use : query.text.references)
      if (const auto used = address_of(schema, use.object); used && (*used)[0] == oid_of_class)
        found.emplace((*used)[1], use.object);
  return found;
}

std::string object_description(const sql::Schema& schema, std::string_view catalog, int64_t oid) {
  const SystemRelation* const relation = find_system_relation(catalog);
  if (catalog == "pg_constraint")
    for (const auto& [id, table] : schema.tables)
      if (const auto comments = constraint_comments(schema, table); comments.contains(oid)) return comments.at(oid);
  const sql::Table* const keyed = catalog.empty() || catalog == "pg_class" ? table_of_oid(schema, oid) : nullptr;
  if (keyed != nullptr && oid == oid_of(keyed->id) + sequence_oids) return sql::key_sequence_of(*keyed).comment;
  for (const auto& [id, view] : schema.objects()) {
    const std::string& comment = comment_of(view);
    const bool may_be_it = !comment.empty() && (oid_of(id) == oid || made_type(schema, view.name));  // a type has its own number
    const auto address = may_be_it ? address_of(schema, view.name) : std::nullopt;
    if (address && (*address)[1] == oid && (catalog.empty() || (relation != nullptr && relation->oid == (*address)[0])))
      return comment;
  }
  return {};
}

std::map<std::string, int64_t> databases_of(const Environment& environment) {
  std::map<std::string, int64_t> oids{{environment.database, open_database}};
  if (const auto known = environment.databases ? environment.databases() : Result<std::vector<std::string>>{})
    for (const std::string& name : *known) oids.try_emplace(name, other_databases + static_cast<int64_t>(oids.size()));
  return oids;
}

const Catalogs object_catalogs{
    {"pg_class", pg_class},
    {"pg_namespace", pg_namespace},
    {"pg_attribute", pg_attribute, Catalog::cached, "attrelid"},
    {"pg_attrdef", pg_attrdef, Catalog::cached, "adrelid"},
    {"pg_index", pg_index},
    {"pg_am", pg_am},
    {"pg_database", pg_database, Catalog::per_statement},
    {"pg_tablespace", pg_tablespace},
    {"pg_init_privs", pg_init_privs},
    {"pg_description", pg_description},
    {"pg_extension", pg_extension},
    {"pg_depend", pg_depend},
    {"pg_rewrite", pg_rewrite},
    {"pg_sequence", pg_sequence},
};

}  // namespace ddb::pg
