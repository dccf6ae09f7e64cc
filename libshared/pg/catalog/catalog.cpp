#include "pg/catalog/catalog.hpp"

#include <algorithm>
#include <utility>

#include "pg/catalog/operator_classes.hpp"
#include "pg/define/column_default.hpp"
#include "pg/define/key_orders.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/parse/range_constructor.hpp"
#include "pg/query/tree/null_keys.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/enumeration.hpp"
#include "pg/type/extensions.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/range.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/access/hidden_objects.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

/// f(...) and nothing else, which PostgreSQL has without parentheses around it.
bool is_call_or_parenthesized(std::string_view expression) {
  const sql::ParsedStatement s = sql::parse_statement(expression);
  const size_t open = s.is_name(0) ? 1 : 0;
  return s.symbol(open, "(") && sql::skip_parentheses(s, open, s.tokens.size()) == s.tokens.size();
}

/// The nondeterministic collation of a key, unless it follows from a column or from the key's source; empty: there is none.
std::string unimplied_collation(const sql::Table& table, const sql::KeyColumn& key) {
  if (!is_nondeterministic(key.type_order) || kept_words(key.expression, table)) return {};
  const auto has_it = [&](const sql::Column* one) {
    return one != nullptr && sql::same_name(declared_type(one->type).collation, key.type_order);
  };
  return has_it(table.column(key.column)) || std::ranges::any_of(named_columns(key.expression, table), has_it) ? ""
                                                                                                               : key.type_order;
}

std::string column_text(const IndexView& index, const sql::KeyColumn& key, Parentheses parentheses = Parentheses::all) {
  const sql::Table& table = *index.table;
  std::string out =
      key.expression.empty() ? "" : shown_expression(define::without_type_order(key), table, parentheses, index.schema);
  if (out.empty()) {
    const sql::Column* column = table.column(key.column);
    out = column == nullptr ? "rowid" : shown_identifier(column->name);
  } else if (!is_call_or_parenthesized(out)) {
    out = "(" + out + ")";
  }
  return key.descending ? out + " DESC" : out;
}

/// With the operator class, if it is not the type's own, and the place of NULLs.
std::string key_text(const IndexView& index, size_t position, Parentheses parentheses) {
  sql::KeyColumn key = index.columns[position];
  const bool down = std::exchange(key.descending, false);
  std::string out = column_text(index, key, parentheses);
  const auto said = position < index.words.columns.size() ? index.words.columns[position] : sql::IndexWords::Column{};
  const std::string collation = said.collation.empty() ? unimplied_collation(*index.table, key) : said.collation;
  if (const sql::Schema none; !collation.empty())
    out += " COLLATE " + shown_collation(index.schema != nullptr ? *index.schema : none, collation);
  if (!said.operator_class.empty()) {
    const uint32_t type = type_of_key(index, position).oid;
    const int64_t named = operator_class_named(index.method(), said.operator_class);
    if (named == 0 || named != operator_class_of(type, index.method())) out += " " + shown_identifier(said.operator_class);
  }
  if (down) out += " DESC";
  return said.nulls_otherwise ? out + (down ? " NULLS LAST" : " NULLS FIRST") : out;
}

/// (a, b DESC) INCLUDE (c)
std::string columns_text(const IndexView& index, Parentheses parentheses, bool operators = false) {
  std::string out = "(";
  for (size_t i = 0; i < index.columns.size(); ++i) {
    if (i > 0) out += i == index.keys ? ") INCLUDE (" : ", ";
    out += key_text(index, i, parentheses);
    if (operators && i < index.excludes.size()) out += " WITH " + index.excludes[i];
  }
  return out + ")";
}

std::string options_text(const IndexView& index) {
  std::string out;
  for (const std::string& option : index.words.options) {
    const std::string value = option.substr(option.find('=') + 1);
    out += (out.empty() ? " WITH (" : ", ") + option.substr(0, option.find('=') + 1) +
           (shown_identifier(value) == value ? value : sql::quote_text(value));
  }
  return out.empty() ? out : out + ")";
}

/// Its keys come into the order in which they were declared.
void take_exclusion(IndexView& index, const sql::Exclusion& exclusion) {
  index.constraint = true, index.deferrable = exclusion.deferrable, index.deferred = exclusion.deferred;
  index.excludes.resize(index.keys);
  const std::vector<sql::KeyColumn> stored = index.columns;
  for (size_t i = 0; i < exclusion.keys.size(); ++i)
    index.columns[exclusion.keys[i].place] = stored[i], index.excludes[exclusion.keys[i].place] = exclusion.keys[i].symbol;
}

/// t_a_b_key: what PostgreSQL calls UNIQUE (a, b).
std::string constraint_name(const sql::Table& table, const sql::Index& index) {
  std::string out = table.name;
  for (const auto& key : index.columns) {
    const sql::Column* column = table.column(key.column);
    out += "_" + (column == nullptr ? std::string{"expr"} : column->name);
  }
  return out + "_key";
}

/// Of a UNIQUE in CREATE TABLE, which may have given it one.
std::string declared_name(const sql::Table& table, const sql::Index& index) {
  const auto is_column = [&](const std::string& name, const sql::KeyColumn& key) {
    return table.find_column(name) == table.column(key.column);
  };
  for (const sql::TableDescriptor::Key& key : descriptor_of(table).keys)
    if (!key.primary && !key.name.empty() && std::ranges::equal(key.columns, index.columns, is_column)) return key.name;
  return constraint_name(table, index);
}

/// As CREATE TABLE has it, or PostgreSQL would call it.
std::string primary_key_name(const sql::Table& table) {
  const std::string& declared = descriptor_of(table).primary_key().name;
  return declared.empty() ? table.name + "_pkey" : declared;
}

void take_type_of_column(SequenceView& one) {
  const sql::Column& column = one.table->columns[one.position - 1];
  const uint32_t type = declared_type(declaration_of(*one.table, column)).oid;
  one.identity = sql::identity_of(column);
  if (one.oid > sequence_oids && sql::key_sequence_of(*one.table).bytes != 0) return;
  if ((type != oid::int4 && type != oid::int2) || one.type != oid::int8 || one.sequence.increment < 0) return;
  one.type = type;
  one.sequence.max = std::min<int64_t>(one.sequence.max, type == oid::int4 ? INT32_MAX : INT16_MAX);
}

/// Functions such as pg_table_is_visible() look an oid up for each row of a catalog.
struct TablesByOid {
  explicit TablesByOid(const sql::Schema& schema) {
    for (const auto& [id, table] : schema.tables) {
      sorted.emplace_back(oid_of(id), &table);
      if (!table.primary_key.empty()) sorted.emplace_back(oid_of(id) + key_oids, &table);
      if (table.rowid_alias != 0) sorted.emplace_back(oid_of(id) + sequence_oids, &table);
      for (const sql::Index& index : table.indexes) sorted.emplace_back(oid_of(index.id), &table);
    }
    std::ranges::stable_sort(sorted, {}, &Entry::first);
  }
  using Entry = std::pair<int64_t, const sql::Table*>;
  std::vector<Entry> sorted;
};

struct SequencesByTable {
  explicit SequencesByTable(const sql::Schema& schema) {
    for (const SequenceView& one : sequences_in(schema))
      if (one.table != nullptr) of[oid_of(one.table->id)].push_back(one);
  }
  std::map<int64_t, std::vector<SequenceView>> of;
};

}  // namespace

const sql::Table* table_of_oid(const sql::Schema& schema, int64_t oid) {
  const auto tables = schema.derived<TablesByOid>();
  const auto found = std::ranges::lower_bound(tables->sorted, oid, {}, &TablesByOid::Entry::first);
  return found == tables->sorted.end() || found->first != oid ? nullptr : found->second;
}

std::vector<SequenceView> sequences_of(const sql::Schema& schema, int64_t table) {
  const auto sequences = schema.derived<SequencesByTable>();
  const auto found = sequences->of.find(table);
  return found == sequences->of.end() ? std::vector<SequenceView>{} : found->second;
}

std::vector<SequenceView> sequences_in(const sql::Schema& schema) {
  std::vector<SequenceView> out;
  for (const auto& [id, table] : schema.tables) {
    const sql::Column* key = table.column(table.rowid_alias);
    if (const auto sequence = sql::Sequence::of(table)) {
      out.push_back({.oid = oid_of(id), .name = table.name, .sequence = *sequence});
    } else if (key != nullptr && id < temporary_ids) {
      out.push_back({.oid = oid_of(id) + sequence_oids,
                     .name = sql::key_sequence_name(schema, table),
                     .sequence = sql::counting_of_key(table),
                     .table = &table,
                     .position = table.position(key->id) + 1});
    }
  }
  for (const auto& [id, table] : schema.tables) {
    for (size_t i = 0; i < table.columns.size(); ++i) {
      const std::string name = sql::drawn_by(table.columns[i]);
      const auto found = name.empty() ? std::nullopt : sql::find_sequence(schema, name);
      const auto at = found ? std::ranges::find(out, oid_of(found->table->id), &SequenceView::oid) : out.end();
      if (at == out.end() || at->table != nullptr) continue;
      // No owner is stored, but it lies in the sequence's schema.
      if (!at->sequence.owned || found->table->identity.schema == table.identity.schema) at->table = &table, at->position = i + 1;
    }
  }
  for (SequenceView& one : out) {
    one.type = one.sequence.bytes == 2 ? oid::int2 : one.sequence.bytes == 4 ? oid::int4 : oid::int8;
    if (one.table != nullptr && (one.sequence.owned || one.oid > sequence_oids)) take_type_of_column(one);
  }
  return out;
}

std::string description(const sql::Table& table, size_t position) {
  const sql::TableDescriptor& declared = descriptor_of(table);
  return position == 0 ? declared.comment : declared.column(table.columns[position - 1].name).comment;
}

std::string generation_text(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  if (column.generated == sql::Generated::no) return {};
  const std::string& sql = descriptor_of(table).column(column.name).generation;
  return shown_definition(shown_expression(sql, table, Parentheses::all, &schema), schema);
}

std::vector<IndexView> indexes_of(const sql::Table& table) {
  std::vector<IndexView> out;
  if (sql::Sequence::of(table)) return out;
  const auto take_words = [&](const sql::IndexWords& words) {
    IndexView& index = out.back();
    index.words = words;
    index.keys = index.columns.size();
    for (const std::string& name : index.words.included)
      if (const sql::Column* const column = table.find_column(name))
        index.columns.push_back({.column = column->id, .expression = {}});
  };
  if (!table.primary_key.empty()) {
    out.push_back({.table = &table,
                   .oid = oid_of(table.id) + key_oids,
                   .name = primary_key_name(table),
                   .unique = true,
                   .primary = true,
                   .constraint = true,
                   .columns = table.primary_key,
                   .where = {}});
    take_words(descriptor_of(table).primary_key().words);
  }
  for (const sql::Index& index : table.indexes) {
    if (index.origin == sql::IndexOrigin::text || index.origin == sql::IndexOrigin::partitions) continue;
    if (index.state != sql::IndexState::public_ || index.origin == sql::IndexOrigin::primary_key) continue;
    std::string name = index.origin == sql::IndexOrigin::create ? index.name : declared_name(table, index);
    const sql::IndexDescriptor& declared = descriptor_of(index);
    const bool deferrable = declared.is_deferrable();
    out.push_back({.table = &table,
                   .oid = oid_of(index.id),
                   .name = std::move(name),
                   .unique = index.unique || deferrable,
                   .primary = declared.uniqueness.primary && table.primary_key.empty(),
                   .constraint = index.identity.kind == sql::ObjectKind::constraint,
                   .deferrable = deferrable,
                   .deferred = declared.is_deferred(),
                   .columns = sql::declared_keys(table, index),
                   .where = index.where});
    take_words(declared.words);
    out.back().equal_nulls = declared.uniqueness.equal_nulls;
    out.back().comment = declared.comment;
    if (declared.exclusion) take_exclusion(out.back(), *declared.exclusion);
    for (sql::KeyColumn& key : out.back().columns) show_constructor(key.expression);
  }
  return out;
}

std::optional<IndexView> find_index(const sql::Schema& schema, int64_t oid) {
  const sql::Table* const table = table_of_oid(schema, oid);
  if (table == nullptr || oid_of(table->id) == oid) return std::nullopt;
  for (IndexView& index : indexes_of(*table))
    if (index.schema = &schema; index.oid == oid) return std::move(index);
  return std::nullopt;
}

std::string index_text(const IndexView& index, Parentheses parentheses) {
  std::string out = index.unique ? "CREATE UNIQUE INDEX " : "CREATE INDEX ";
  Place table = index.table->identity.place();
  if (table.schema == temporary_schema) table.schema = "pg_temp";
  out += shown_identifier(sql::name_within(*index.table, index.name)) + " ON " + shown_place(table, true) + " USING ";
  return out + index_body(index, parentheses);
}

std::string index_body(const IndexView& index, Parentheses parentheses) {
  const std::string out = index.method() + " " + columns_text(index, parentheses) +
                          (index.equal_nulls ? " NULLS NOT DISTINCT" : "") + options_text(index);
  return index.where.empty() ? out : out + " WHERE " + index_condition(index, parentheses);
}

DeclaredType type_of_key(const IndexView& index, size_t position) {
  const sql::Column* const column = index.table->column(index.columns[position].column);
  DeclaredType type = column == nullptr ? DeclaredType{} : declared_type(declaration_of(*index.table, *column));
  const std::string declared = position < index.words.columns.size() ? index.words.columns[position].operator_class : "";
  if (declared == "tsvector_ops") return {oid::tsvector};
  if (column == nullptr && declared == "jsonb_ops") return {oid::jsonb};
  if (column == nullptr && declared == "array_ops") return {oid::text_array};
  if (type.oid == oid::unknown) type.oid = oid::text;
  if (const std::string own = position < index.words.columns.size() ? index.words.columns[position].collation : ""; !own.empty())
    type.collation = own == "default" ? "" : own, type.ascii_collation = {};
  return type;
}

std::string index_condition(const IndexView& index, Parentheses parentheses) {
  return shown_expression(index.where, *index.table, parentheses, index.schema);
}

std::string index_column(const IndexView& index, size_t position) {
  return position <= index.columns.size() ? column_text(index, index.columns[position - 1]) : std::string{};
}

std::string constraint_text(const IndexView& index) {
  std::string out = index.primary ? "PRIMARY KEY " : index.unique ? "UNIQUE " : "EXCLUDE USING " + index.method() + " ";
  out += (index.equal_nulls ? "NULLS NOT DISTINCT " : "") + columns_text(index, Parentheses::all, true);
  if (!index.excludes.empty())
    out += options_text(index) + (index.where.empty() ? "" : " WHERE (" + index_condition(index) + ")");
  return out + (index.deferred ? " DEFERRABLE INITIALLY DEFERRED" : index.deferrable ? " DEFERRABLE" : "");
}

bool is_relation(const sql::View& view) {
  return view.kind() == sql::ObjectKind::view || view.kind() == sql::ObjectKind::module_table;
}

std::optional<std::string> relation_name(const sql::Schema& schema, int64_t oid) {
  const sql::Table* const table = table_of_oid(schema, oid);
  if (table != nullptr && oid_of(table->id) == oid) return table->name;
  for (const auto& [id, view] : schema.objects()) {
    if (oid_of(id) == oid) return view.name;
  }
  if (const auto index = find_index(schema, oid)) return index->name;
  if (table != nullptr && oid == oid_of(table->id) + sequence_oids && table->id < temporary_ids && !sql::Sequence::of(*table))
    return sql::key_sequence_name(schema, *table);
  const SystemRelation* const system = find_system_relation(oid);
  return system == nullptr ? std::nullopt : std::optional{std::string{system->sql_name}};
}

std::optional<int64_t> relation_number(const sql::Schema& schema, std::string_view name) {
  const std::string bare = sql::twin_or_same(schema, std::string{name});
  if (const sql::Table* table = schema.find_table(bare)) return oid_of(table->id);
  const sql::SchemaObject* const object = schema.find_object(bare);
  if (object != nullptr && (!sql::is_hidden_object(*object) || object->kind() == sql::ObjectKind::composite))
    return oid_of(object->id);
  if (const SystemRelation* const system = find_system_relation(bare)) return system->oid;
  for (const auto& [id, table] : schema.tables) {
    for (const IndexView& index : indexes_of(table)) {
      if (sql::same_name(index.name, bare)) return index.oid;
    }
  }
  const auto of_key = sql::find_sequence(schema, sql::quote_name(bare));
  if (of_key && of_key->table->id < temporary_ids) return oid_of(of_key->table->id) + sequence_oids;
  return std::nullopt;
}

}  // namespace ddb::pg
