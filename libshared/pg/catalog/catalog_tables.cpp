// What clients read about the schema: rows of pg_class and its like, as far as psql and drivers look.
#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <set>
#include <span>

#include "pg/catalog/attributes.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domains.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/operator_classes.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/partition.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/folding.hpp"
#include "pg/translate/materialized.hpp"
#include "pg/translate/routine.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/extensions.hpp"
#include "pg/type/system_relations.hpp"
#include "pg/type/types.hpp"
#include "sql/catalog/row_security.hpp"
#include "sql/parse/head.hpp"
#include "sql/row/query.hpp"

namespace ddb::pg {

namespace {

/// Years before 1 and after 9999 are without their rank.
std::string shown_bound(const Partition& partition) {
  std::string out = partition.words;
  const PartitionBound bound = partition.bound();
  for (const auto* values : {&bound.listed, &bound.from, &bound.to})
    for (const PartitionBound::Value& value : *values)
      if (const size_t at = out.find(value.text); at != out.npos && timestamp_number(value.text))
        out.erase(at, value.text.size() - without_rank(value.text).size());
  return out;
}

using codec::Value;
using namespace catalog;
using sql::Schema;
using Rows = std::vector<CatalogRow>;

constexpr const char* public_access = "{pg_database_owner=UC/pg_database_owner,=U/pg_database_owner}";
constexpr int64_t heap = 2;
constexpr int64_t other_databases = 15'000;
constexpr int64_t oid_of_class = 1259;

/// pg_class has many columns: this is a row with what differs. `of`: the table that an index belongs to, else the same name.
CatalogRow relation(const Schema& schema, int64_t oid, std::string_view name, std::string_view of, std::string_view kind,
                    int64_t method, size_t columns, bool has_index, bool has_triggers, int64_t checks = 0,
                    int64_t owned_by = owner, Value access = null()) {
  const int64_t space = namespace_oid(schema, of);
  return {number(oid),
          own_name(schema, name),
          number(space),
          number(0),
          number(0),
          number(owned_by),
          number(method),
          number(0),
          number(0),
          number(0),
          number(-1),
          number(0),
          number(0),
          boolean(has_index),
          boolean(false),
          text(space == temporary_namespace ? "t" : "p"),
          text(kind),
          number(static_cast<int64_t>(columns)),
          number(checks),
          boolean(false),
          boolean(has_triggers),
          boolean(false),
          boolean(false),
          boolean(false),
          boolean(true),
          text("d"),
          boolean(false),
          number(0),
          number(0),
          number(0),
          std::move(access),
          null(),
          null()};
}

int64_t system_namespace(const SystemRelation& one) {
  return one.schema == "pg_catalog" ? catalog_namespace : information_namespace;
}

/// One that is a table's own has no grants.
const sql::Table* own_table(const Schema& schema, const SequenceView& sequence) {
  const sql::Table* const table = schema.find_table(sequence.name);
  return table != nullptr && sql::Sequence::of(*table) ? table : nullptr;
}
int64_t sequence_owner(const Schema& schema, const SequenceView& sequence) {
  const sql::Table* const table = own_table(schema, sequence);
  return table == nullptr ? owner : owner_oid(schema, table->id);
}
Value sequence_access(const Environment& environment, const Schema& schema, const SequenceView& sequence) {
  const sql::Table* const table = own_table(schema, sequence);
  return table == nullptr ? null() : shown_access(environment, schema, table->id);
}

/// What a table's row says of partitions and of row-level security.
void add_partitioning(CatalogRow& row, const Schema& schema, const sql::Table& table) {
  constexpr size_t relam = 6, relkind = 16, relhassubclass = 21, relrowsecurity = 22, relforcerowsecurity = 23,
                   relispartition = 26, relpartbound = 32;
  const auto [enabled, forced] = sql::RowSecurity::of(schema, table.name);
  row[relrowsecurity] = boolean(enabled);
  row[relforcerowsecurity] = boolean(forced);
  if (const auto partition = Partition::find(schema, table.name)) {
    row[relispartition] = boolean(true);
    row[relpartbound] = text(shown_bound(*partition));
  }
  if (!PartitionKey::of(table)) return;
  row[relam] = number(0);
  row[relkind] = text("p");
  row[relhassubclass] = boolean(!partitions_of(schema, table.name).empty());
}

Rows pg_class(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  const auto constraints = constraints_of(schema);
  for (const SequenceView& sequence : sequences_in(schema))
    out.push_back(relation(schema, sequence.oid, sequence.name, sequence.name, "S", 0, 3, false, false, 0,
                           sequence_owner(schema, sequence), sequence_access(environment, schema, sequence)));
  for (const auto& [id, table] : schema.tables) {
    if (sql::Sequence::of(table)) continue;
    const auto indexes = indexes_of(table);
    const auto checks =
        std::ranges::count_if(constraints, [&](const auto& one) { return one.table == &table && one.is_check(); });
    // PostgreSQL keeps foreign keys by triggers, and clients look for them only where there are any.
    const bool has_keys = std::ranges::any_of(
        constraints, [&](const auto& one) { return !one.is_check() && (one.table == &table || one.parent == &table); });
    out.push_back(relation(schema, oid_of(id), table.name, table.name, find_query(schema, table.name) == nullptr ? "r" : "m",
                           heap, has_no_columns(table.columns) ? 0 : table.columns.size(), !indexes.empty(),
                           has_keys || !schema.triggers_of(table.name).empty(), checks, owner_oid(schema, id),
                           shown_access(environment, schema, id)));
    add_partitioning(out.back(), schema, table);
    for (const IndexView& index : indexes) {
      constexpr size_t reloptions = 31;
      out.push_back(relation(schema, index.oid, index.name, table.name, "i", method_named(index.method()), index.columns.size(),
                             false, false));
      if (const auto& options = index.words.options; !options.empty())
        out.back()[reloptions] = text(array_text({options.begin(), options.end()}));
    }
  }
  for (const auto& [id, view] : schema.views)
    if (is_relation(view))
      out.push_back(relation(schema, oid_of(id), view.name, view.name, "v", 0, 0, false, false, 0, owner_oid(schema, id),
                             shown_access(environment, schema, id)));
  for (const auto& [id, view] : schema.views)
    if (const auto type = Composite::of(view))
      out.push_back(relation(schema, oid_of(id), view.name, view.name, "c", 0, type->attributes.size(), false, false));
  for (const SystemRelation& one : system_relations()) {
    CatalogRow row =
        relation(schema, one.oid, one.name, "", one.view ? "v" : "r", one.view ? 0 : heap, one.columns.size(), !one.view, false);
    row[2] = number(system_namespace(one));
    out.push_back(std::move(row));
  }
  return out;
}

Rows pg_namespace(const Environment& environment, const Schema& schema, sqlite3*) {
  const auto row = [](int64_t oid, std::string_view name) { return CatalogRow{number(oid), text(name), number(owner), null()}; };
  Rows out{row(catalog_namespace, "pg_catalog"),
           {number(public_namespace), text("public"), number(public_owner(environment)), text(public_access)},
           row(information_namespace, "information_schema")};
  for (const auto& [id, view] : schema.views)
    if (const auto name = namespace_of(view); !name.empty()) out.push_back(row(oid_of(id), name));
  if (!schema.tables.empty() && schema.tables.rbegin()->first >= temporary_ids)
    out.push_back(row(temporary_namespace, temporary_schema));
  return out;
}

constexpr int64_t oid_of_namespace = 2615;

Rows pg_init_privs(const Environment&, const Schema&, sqlite3*) {
  return {{number(public_namespace), number(oid_of_namespace), number(0), text("i"), text(public_access)}};
}

/// Of one of its own columns, from 0; zero: none is known.
int64_t class_of_key(const IndexView& index, size_t position) {
  const auto& said = index.words.columns;
  const int64_t named = position < said.size() ? operator_class_named(index.method(), said[position].operator_class) : 0;
  return named != 0 ? named : operator_class_of(type_of_key(index, position).oid, index.method());
}

Value column_access(const Environment& environment, const Schema& schema, const Attribute& a) {
  const auto table = schema.tables.find(static_cast<uint64_t>(a.relation - first_oid));
  if (!schema.access || table == schema.tables.end() || a.position < 1 ||
      static_cast<size_t>(a.position) > table->second.columns.size())
    return null();
  return shown_access(environment, schema, table->first, table->second.columns[static_cast<size_t>(a.position) - 1].id);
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
    const std::string base = name;
    for (int number = 1; std::ranges::find(out, name) != out.end(); ++number) name = base + std::to_string(number);
    out.push_back(std::move(name));
  }
  return out;
}

Rows pg_attribute(const Environment& environment, const Schema& schema, sqlite3* db) {
  Rows out;
  const auto add = [&](const Attribute& a, Value access = null(), std::optional<int64_t> collation = {}) {
    const int64_t size = type_of(a.type.oid).size;
    out.push_back({number(a.relation),
                   text(a.name),
                   number(a.type.oid),
                   number(-1),
                   number(size),
                   number(a.position),
                   number(type_of(a.type.oid).category == 'A' ? 1 : 0),
                   number(-1),
                   number(a.type.modifier),
                   boolean(is_by_value(size)),
                   text("i"),
                   text(storage_of(a.type.oid)),
                   text(""),
                   boolean(a.not_null),
                   boolean(!a.default_sql.empty() || !a.generated.empty()),
                   boolean(false),
                   text(a.identity == sql::Identity::none     ? ""
                        : a.identity == sql::Identity::always ? "a"
                                                              : "d"),
                   text(a.generated.empty() ? "" : "s"),
                   boolean(false),
                   boolean(true),
                   number(0),
                   number(collation.value_or(collation_number_of(a.type))),
                   std::move(access),
                   null(),
                   null(),
                   null()});
  };
  for (const Attribute& a : attributes_in(schema, db)) add(a, column_access(environment, schema, a));
  for (const Attribute& a : system_attributes()) add(a);
  for (const Attribute& a : type_attributes(schema)) add(a);
  for (const auto& [id, table] : schema.tables) {
    for (const IndexView& index : indexes_of(table)) {
      const auto names = names_of_columns(index);
      for (size_t i = 0; i < names.size(); ++i) {
        DeclaredType type = type_of_key(index, i);
        const int64_t collation = i < index.keys ? collation_number_of(type) : 0;
        const uint32_t kept = i < index.keys ? kept_type(type.oid, class_of_key(index, i)) : type.oid;
        if (kept != type.oid) type = {kept, -1};
        add({.relation = index.oid, .relation_name = {}, .name = names[i], .type = type, .position = static_cast<int64_t>(i) + 1},
            null(), collation);
      }
    }
  }
  return out;
}

Rows pg_description(const Environment&, const Schema& schema, sqlite3*) {
  Rows out{{number(public_namespace), number(oid_of_namespace), number(0), text("standard public schema")}};
  for (const auto& [id, table] : schema.tables)
    for (size_t position = 0; position <= table.columns.size(); ++position)
      if (const std::string said = description(table, position); !said.empty())
        out.push_back({number(oid_of(id)), number(oid_of_class), number(static_cast<int64_t>(position)), text(said)});
  for (const auto& [id, table] : schema.tables)
    for (const IndexView& index : indexes_of(table))
      if (!index.comment.empty()) out.push_back({number(index.oid), number(oid_of_class), number(0), text(index.comment)});
  return out;
}

int64_t default_oid(int64_t relation, int64_t position) { return relation * 1000 + position; }

Rows pg_attrdef(const Environment&, const Schema& schema, sqlite3* db) {
  Rows out;
  for (const Attribute& a : attributes_in(schema, db)) {
    const std::string& value = a.generated.empty() ? a.default_sql : a.generated;
    if (!value.empty())
      out.push_back({number(default_oid(a.relation, a.position)), number(a.relation), number(a.position), text(value)});
  }
  return out;
}

Rows pg_index(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, table] : schema.tables) {
    for (const IndexView& index : indexes_of(table)) {
      std::string key;
      std::string options;  // 1: descending, 2: NULLs first
      std::string expressions;
      std::string collations;
      std::string classes;
      for (const auto& part : index.columns) {
        const size_t position = table.position(part.column);
        key += (key.empty() ? "" : " ") + std::to_string(position < table.columns.size() ? position + 1 : 0);
        const auto place = static_cast<size_t>(&part - index.columns.data());
        if (place >= index.keys) continue;
        const auto said = place < index.words.columns.size() ? index.words.columns[place] : sql::IndexWords::Column{};
        const std::string_view space = options.empty() ? "" : " ";
        options += std::string{space} + (part.descending ? said.nulls_otherwise ? "1" : "3" : said.nulls_otherwise ? "2" : "0");
        const uint32_t type = type_of_key(index, place).oid;
        collations += std::string{space} + std::to_string(collation_number_of({type}));
        classes += std::string{space} + std::to_string(class_of_key(index, place));
        if (!part.expression.empty()) expressions += (expressions.empty() ? "" : ", ") + shown_expression(part.expression, table);
      }
      out.push_back({number(index.oid),
                     number(oid_of(id)),
                     number(static_cast<int64_t>(index.columns.size())),
                     number(static_cast<int64_t>(index.keys)),
                     boolean(index.unique),
                     boolean(index.equal_nulls),
                     boolean(index.primary),
                     boolean(!index.excludes.empty()),
                     boolean(!index.deferrable),
                     boolean(false),
                     boolean(true),
                     boolean(false),
                     boolean(true),
                     boolean(true),
                     boolean(false),
                     text(key),
                     text(collations),
                     text(classes),
                     text(options),
                     expressions.empty() ? null() : text(expressions),
                     index.where.empty() ? null() : text(index_condition(index))});
    }
  }
  return out;
}

/// CHECK (...) without its word and the parentheses that belong to that.
std::string expression_of(const std::string& check) {
  constexpr std::string_view word = "CHECK (";
  return check.substr(word.size(), check.rfind(')') - word.size());
}

std::string number_array(const std::vector<size_t>& numbers) {
  std::string out = "{";
  for (const size_t one : numbers) out += (out.size() > 1 ? "," : "") + std::to_string(one);
  return out + "}";
}

/// The unique index that a foreign key refers to; zero: none.
int64_t referenced_index(const ConstraintView& key) {
  for (const IndexView& index : key.parent == nullptr ? std::vector<IndexView>{} : indexes_of(*key.parent)) {
    std::vector<size_t> columns;
    for (size_t i = 0; i < index.keys; ++i) columns.push_back(key.parent->position(index.columns[i].column) + 1);
    if (index.unique && index.where.empty() && std::ranges::is_permutation(columns, key.parent_columns)) return index.oid;
  }
  return 0;
}

Rows pg_constraint(const Environment&, const Schema& schema, sqlite3*) {
  NamedRows out{"pg_constraint"};
  // `of`: the stored name of its table or domain.
  const auto add = [&](int64_t oid, Value name, std::string_view of, std::string_view kind, bool deferrable, bool deferred) {
    out.add({{"oid", number(oid)},
             {"conname", std::move(name)},
             {"connamespace", number(namespace_oid(schema, of))},
             {"contype", text(kind)},
             {"condeferrable", boolean(deferrable || deferred)},
             {"condeferred", boolean(deferred)}});
    for (const char* const column :
         {"conrelid", "contypid", "conindid", "conparentid", "confrelid", "coninhcount", "connoinherit"})
      out.set(column, number(0));
    for (const char* const column : {"confupdtype", "confdeltype", "confmatchtype"}) out.set(column, text(" "));
    for (const char* const column : {"convalidated", "conislocal"}) out.set(column, boolean(true));
  };
  for (const ConstraintView& one : constraints_of(schema)) {
    add(one.oid, own_name(schema, one.name), one.table->name, one.is_check() ? "c" : "f", one.deferrable, one.deferred);
    out.set("convalidated", boolean(one.valid)), out.set("conrelid", number(oid_of(one.table->id)));
    out.set("conkey", text(number_array(one.columns)));
    if (one.is_check()) {
      out.set("conbin", text(expression_of(one.text)));
      continue;
    }
    out.set("conindid", number(referenced_index(one))),
        out.set("confrelid", number(one.parent == nullptr ? 0 : oid_of(one.parent->id)));
    out.set("confupdtype", text(std::string{one.on_update})), out.set("confdeltype", text(std::string{one.on_delete}));
    out.set("confmatchtype", text(one.full ? "f" : "s")), out.set("confkey", text(number_array(one.parent_columns)));
  }
  for (const auto& [id, table] : schema.tables) {
    for (const IndexView& index : indexes_of(table)) {
      if (!index.constraint) continue;
      std::vector<size_t> key;
      for (const auto& part : std::span{index.columns}.first(index.keys))
        key.push_back(part.expression.empty() ? table.position(part.column) + 1 : 0);
      const char* const kind = index.primary ? "p" : index.unique ? "u" : "x";
      add(index.oid, own_name(schema, index.name), table.name, kind, index.deferrable, index.deferred);
      out.set("conrelid", number(oid_of(id))), out.set("conindid", number(index.oid));
      out.set("connoinherit", boolean(true)), out.set("conkey", text(number_array(key)));
    }
  }
  for (const DomainView& domain : domains_in(schema)) {
    for (const DomainView::Check& check : domain.checks) {
      add(check.oid, text(check.name), domain.name, "c", false, false);
      out.set("contypid", number(domain.oid)), out.set("conbin", text(expression_of(check.text)));
    }
  }
  return out.take();
}

constexpr int64_t oid_of_attrdef = 2604;

constexpr int64_t oid_of_rewrite = 2618;
constexpr int64_t rule_oids = int64_t{1} << 28;  // of views

/// The relation that the view makes: for the catalogs a materialized view is one, as its table. Zero: it makes none.
int64_t relation_of(const Schema& schema, const sql::View& view) {
  if (is_relation(view)) return oid_of(view.id);
  const sql::Table* const table = schema.find_table(materialized_by(view.name));
  return table == nullptr ? 0 : oid_of(table->id);
}

/// Tables, and views that were there before it, whose names stand in a view.
std::vector<int64_t> named_in(const sql::View& view, const Schema& schema) {
  const sql::ParsedStatement s = sql::parse_statement(view.sql);
  std::set<int64_t> found;
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (!s.is_name(i)) continue;
    const std::string name = s.name(i);
    if (const sql::Table* const table = schema.find_table(name)) found.insert(oid_of(table->id));
    if (const sql::View* const other = schema.find_view(name); other != nullptr && other->id < view.id)
      found.insert(oid_of(other->id));
  }
  return {found.begin(), found.end()};
}

Rows pg_rewrite(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, view] : schema.views)
    if (const int64_t made = relation_of(schema, view); made != 0)
      out.push_back({number(made + rule_oids), text("_RETURN"), number(made), text("1"), text("O"), boolean(true)});
  return out;
}

/// A sequence depends on the column that it belongs to, and the column's DEFAULT on the sequence; a view, by its rule, on what it reads.
Rows pg_depend(const Environment&, const Schema& schema, sqlite3*) {
  Rows out = type_dependencies(schema);
  for (const auto& [id, view] : schema.views) {
    const int64_t made = relation_of(schema, view), rule = made + rule_oids;
    if (made == 0) continue;
    out.push_back({number(oid_of_rewrite), number(rule), number(0), number(oid_of_class), number(made), number(0), text("i")});
    for (const int64_t read : named_in(view, schema))
      out.push_back({number(oid_of_rewrite), number(rule), number(0), number(oid_of_class), number(read), number(0), text("n")});
  }
  const std::vector<SequenceView> sequences = sequences_in(schema);
  const auto find_shown = [&](const std::string& name) {
    const auto stored = sql::find_sequence(schema, name);
    auto found = std::ranges::find(sequences, stored ? oid_of(stored->table->id) : 0, &SequenceView::oid);
    if (found == sequences.end()) found = std::ranges::find(sequences, name, &SequenceView::name);  // of an INTEGER PRIMARY KEY
    return found == sequences.end() ? nullptr : &*found;
  };
  for (const SequenceView& one : sequences) {
    if (one.table == nullptr) continue;
    const int64_t table = oid_of(one.table->id);
    const auto position = static_cast<int64_t>(one.position);
    const bool owned = one.sequence.owned || one.oid > sequence_oids;
    const bool identity = one.identity != sql::Identity::none;
    if (owned)
      out.push_back({number(oid_of_class), number(one.oid), number(0), number(oid_of_class), number(table), number(position),
                     text(identity ? "i" : "a")});
    if (identity) continue;
    out.push_back({number(oid_of_attrdef), number(default_oid(table, position)), number(0), number(oid_of_class), number(one.oid),
                   number(0), text("n")});
  }
  for (const auto& [id, table] : schema.tables) {  // others that draw from it
    for (size_t i = 0; i < table.columns.size(); ++i) {
      const SequenceView* const shown = find_shown(sql::drawn_by(table.columns[i]));
      if (shown == nullptr || (shown->table == &table && shown->position == i + 1)) continue;
      out.push_back({number(oid_of_attrdef), number(default_oid(oid_of(id), static_cast<int64_t>(i) + 1)), number(0),
                     number(oid_of_class), number(shown->oid), number(0), text("n")});
    }
  }
  return out;
}

Rows pg_sequence(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [oid, name, sequence, table, position, type, identity] : sequences_in(schema)) {
    out.push_back({number(oid), number(type), number(sequence.start), number(sequence.increment), number(sequence.max),
                   number(sequence.min), number(sequence.cache), boolean(sequence.cycle)});
  }
  return out;
}

Rows pg_am(const Environment&, const Schema& schema, sqlite3*) {
  Rows out{{number(heap), text("heap"), text("heap_tableam_handler"), text("t")},
           {number(btree_method), text("btree"), text("bthandler"), text("i")},
           {number(405), text("hash"), text("hashhandler"), text("i")},
           {number(783), text("gist"), text("gisthandler"), text("i")},
           {number(2742), text("gin"), text("ginhandler"), text("i")},
           {number(4000), text("spgist"), text("spghandler"), text("i")},
           {number(3580), text("brin"), text("brinhandler"), text("i")}};
  const auto has_bloom = [](const auto& entry) {
    return std::ranges::count(indexes_of(entry.second), "bloom", &IndexView::method) > 0;
  };
  if (std::ranges::any_of(schema.tables, has_bloom))
    out.push_back({number(method_named("bloom")), text("bloom"), text("blhandler"), text("i")});
  return out;
}

/// Dumps create all but plpgsql, which every database of PostgreSQL's has.
Rows pg_extension(const Environment&, const Schema& schema, sqlite3*) {
  Rows rows;
  for (const Extension& one : extensions())
    if (one.is_installed(schema))
      rows.push_back({number(one.oid), text(one.name), number(owner), number(11), boolean(!one.is_language()), text(one.version),
                      null(), null()});
  return rows;
}

Rows pg_database(const Environment& environment, const Schema&, sqlite3*) {
  Rows rows;
  for (const auto& [name, oid] : databases_of(environment)) {
    rows.push_back({number(oid), text(name), number(owner), number(6), text("c"), boolean(false), boolean(true), number(-1),
                    number(0), number(1), number(1663), text("C.UTF-8"), text("C.UTF-8"), null(), null(), null()});
  }
  return rows;
}

Rows pg_tablespace(const Environment&, const Schema&, sqlite3*) {
  return {{number(1663), text("pg_default"), number(owner), null(), null()}};
}

}  // namespace

std::map<std::string, int64_t> databases_of(const Environment& environment) {
  std::map<std::string, int64_t> oids{{environment.database, open_database}};
  if (const auto known = environment.databases ? environment.databases() : Result<std::vector<std::string>>{})
    for (const std::string& name : *known) oids.try_emplace(name, other_databases + static_cast<int64_t>(oids.size()));
  return oids;
}

std::span<const CatalogTable> object_catalogs() {
  static constexpr std::array tables{
      CatalogTable{"pg_class", pg_class},
      CatalogTable{"pg_namespace", pg_namespace},
      CatalogTable{"pg_attribute", pg_attribute},
      CatalogTable{"pg_attrdef", pg_attrdef},
      CatalogTable{"pg_index", pg_index},
      CatalogTable{"pg_constraint", pg_constraint},
      CatalogTable{"pg_proc", pg_proc},
      CatalogTable{"pg_aggregate", pg_aggregate},
      CatalogTable{"pg_cast", pg_cast},
      CatalogTable{"pg_language", pg_language},
      CatalogTable{"pg_trigger", pg_trigger},
      CatalogTable{"pg_am", pg_am},
      CatalogTable{"pg_database", pg_database},
      CatalogTable{"pg_tablespace", pg_tablespace},
      CatalogTable{"pg_init_privs", pg_init_privs},
      CatalogTable{"pg_description", pg_description},
      CatalogTable{"pg_extension", pg_extension},
      CatalogTable{"pg_depend", pg_depend},
      CatalogTable{"pg_rewrite", pg_rewrite},
      CatalogTable{"pg_sequence", pg_sequence},
  };
  return tables;
}

}  // namespace ddb::pg
