// CREATE INDEX. What SQLite has no words for stands in a comment: see sql/schema_text/index_words.hpp.
#include "pg/define/create_index.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/define/columns.hpp"
#include "pg/define/key_orders.hpp"
#include "pg/define/long_names.hpp"
#include "pg/define/names.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/query/bind/collations.hpp"
#include "pg/query/bind/result_name.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/null_keys.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/index_words.hpp"
#include "sql/schema_text/old_definitions.hpp"

namespace ddb::pg::define {

namespace {

/// Adds what PostgreSQL calls an IndexElem in the name of an index that is given none.
void add_key_name(const Node& key, std::vector<std::string>& parts) {
  std::string name = key["name"] ? std::string{key["name"].text()} : queries::result_name(key["expr"]);
  if (name == "?column?") name = "expr";
  parts.push_back(free_name(name, [&](const std::string& one) { return std::ranges::count(parts, one) > 0; }));
}

std::string usual_index_name(const std::string& table, const Node& root) {
  std::vector<std::string> parts;
  for (const Node* const list : {&root["indexParams"], &root["indexIncludingParams"]})
    for (const Node& key : *list) add_key_name(key, parts);
  return fmt::format("{}_{}_idx", table, fmt::join(parts, "_"));
}

/// Empty: btree.
std::string method_of(const Node& name) {
  static constexpr std::array<std::string_view, 6> methods{"hash", "gist", "gin", "spgist", "brin", "bloom"};
  return std::string{std::ranges::count(methods, name.text()) > 0 ? name.text() : ""};
}

/// tstzrange(a, b) and its like, as every connection can compute it; nullopt: it is another expression.
std::optional<queries::Value> constructed_range(const Text& text, const Node& call, const sql::Table& table) {
  const std::string_view name = call["funcname"].back().text();
  const Node& given = call["args"];
  const uint32_t type = call.is("FuncCall") ? checked_type(name) : oid::unknown;
  if (!is_range(type) || table.id >= temporary_ids || given.size() < 2 || given.size() > 3) return std::nullopt;
  const std::vector<Part> parts = text.list_at(call.offset());
  std::vector<queries::Value> ends;
  for (size_t i = 0; i < 2; ++i) {
    const auto [end, has_source] = stored_key({text, given.at(i), parts.at(i)}, table);
    // The catalogs would show the column without its cast, and no range takes a boolean.
    const sql::Column* const column = end.op == queries::Op::column ? table.find_column(end.name) : nullptr;
    if (has_source || (column != nullptr && checked_type(column->type) == oid::boolean)) return std::nullopt;
    const uint32_t element = element_of_range(type);
    if (end.type() != element && end.op != queries::Op::null && !(is_integer(end.type()) && queries::is_number(element)))
      unsupported(fmt::format("{}() of other values than {} in an index", name, type_of(element).words), given.at(i).offset());
    ends.push_back(end);
  }
  const Node& flags = given.at(2).is("TypeCast") ? given.at(2)["arg"] : given.at(2);
  const std::string_view bounds = flags ? flags["sval"].text() : "[)";
  if (bounds != "[)" && bounds != "[]" && bounds != "(]" && bounds != "()")
    stop("42601", "invalid range bound flags", flags.offset());
  call.skip();
  return queries::call("range_of", type, {name, ends[0], ends[1], bounds});
}

/// As sql/row/ranges.hpp calls one whose ends compare as its own do.
std::string range_kind(uint32_t type) {
  if (type == oid::int4range || type == oid::int8range || type == oid::daterange) return std::string{type_of(type).name};
  if (is_time(element_of_range(type)) && element_of_range(type) != oid::time) return "tsrange";
  return queries::is_number(element_of_range(type)) ? "numrange" : "textrange";
}

/// The operator class that a gin index has to state, where the declaration of its column does not imply it.
std::string stated_gin_class(uint32_t type, const sql::Column* column) {
  if (column != nullptr && !sql::implied_gin_class(column->type).empty()) return {};
  return type == oid::jsonb ? "jsonb_ops" : type_of(type).element != oid::unknown ? "array_ops" : "";
}

enum class KeyUse : uint8_t { plain, unique, equal_nulls, exclusion, exclusion_of_equal };

struct IndexKey {
  std::string sql;
  uint32_t type = oid::unknown;
};

/// The order of its type that a key needs; empty: none. `place`: among the keys that `words` describes.
std::string order_of_key(const sql::Schema& schema, const queries::Value& value, bool is_column, const sql::Table& table,
                         const sql::IndexWords& words, size_t place, KeyUse use) {
  // Queries find the index of an expression only if it compares bytes.
  const bool is_ordered = use == KeyUse::plain ? is_column && (words.method.empty() || words.method == "hash")
                                               : use != KeyUse::exclusion || !is_range(value.type());
  const std::string order = is_ordered ? key_order(schema, value.kind, words, place) : "";
  return (!is_column || table.id >= temporary_ids) && sql::has_byte_equality(order) ? "" : order;
}

/// The name behind the COLLATE in which SQL ends; empty: it ends otherwise.
std::string last_collation(std::string_view sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  const size_t size = s.tokens.size();
  return size > 2 && s.is(size - 2, "COLLATE") ? s.name(size - 1) : "";
}

/// Of an IndexElem, which stands in `part`.
IndexKey index_key(const Text& text, const Node& key, Part part, const sql::Table& table, sql::IndexWords& words, KeyUse use) {
  queries::Value value = queries::column_value("", std::string{key["name"].text()});
  if (auto range = constructed_range(text, key["expr"], table)) value = *std::move(range);
  else if (key["expr"]) value = stored_key({text, key["expr"], {part.begin, text.behind_list(part.begin)}}, table).value;
  else if (const sql::Column* const column = table.find_column(key["name"].text())) value.kind = kind_of(column->type, true);
  const std::string_view order = key["ordering"].text(), nulls = key["nulls_ordering"].text();
  key["opclassopts"].skip();
  words.columns.push_back({.operator_class = sql::to_lower(key["opclass"].back().text()),
                           .nulls_otherwise = nulls == (order == "SORTBY_DESC" ? "SORTBY_NULLS_LAST" : "SORTBY_NULLS_FIRST")});
  // With this class it is a token index (sql/condition/token_conditions.hpp).
  if (words.columns.size() == 1 && (words.method == "gin" || words.method == "gist") && value.type() == oid::tsvector)
    words.columns.front().operator_class = "tsvector_ops";
  if (words.columns.size() == 1 && words.method == "gin" && words.columns.front().operator_class.empty())
    words.columns.front().operator_class = stated_gin_class(value.type(), table.find_column(key["name"].text()));
  if (use == KeyUse::unique && key["expr"] && value.kind.exact) value = queries::ordered(std::move(value));
  const auto named = queries::find_collation_named(text.schema(), text.reading().path, key["collation"]);
  if (named && key["collation"] && *named != queries::chosen_collation(value.kind))
    words.columns.back().collation = named->empty() ? "default" : *named;
  const std::string type_order =
      order_of_key(text.schema(), value, bool{key["name"]}, table, words, words.columns.size() - 1, use);
  const std::string collation = named ? sql::collate_clause(type_order) : own_collation(key["collation"]);
  if (const sql::Column* const column = table.find_column(key["name"].text()); use == KeyUse::equal_nulls)
    value = column != nullptr ? queries::with_equal_nulls(*column) : queries::with_equal_nulls(std::move(value));
  return {print(value) + collation + (order == "SORTBY_DESC" ? " DESC" : ""), value.type()};
}

void check_may_exclude(const sql::Table& table) {
  if (table.id >= temporary_ids) unsupported("EXCLUDE on a temporary table");
}

}  // namespace

std::vector<std::string> storage_options(const Text& text, const Node& list) {
  std::vector<std::string> out;
  for (const Node& option : list) {
    const size_t value = text.token_at(option.offset()) + 2;
    const std::string said =
        !option["arg"] ? "true" : text.name_at(value) + (text.at(value) == "-" ? text.name_at(value + 1) : "");
    out.push_back(fmt::format("{}={}", option["defname"].text(), said));
  }
  return list.skip(), out;
}

Unique exclusion_of(const Text& text, const Node& node, const sql::Table& table) {
  check_may_exclude(table);
  sql::IndexWords words{.method = method_of(node["access_method"]),
                        .included = names_of(node["including"]),
                        .options = storage_options(text, node["options"])};
  Unique out{.name = std::string{node["conname"].text()}, .included = words.included};
  sql::Exclusion all{.deferrable = bool{node["deferrable"]}, .deferred = bool{node["initdeferred"]}};
  const std::vector<Part> parts = text.list_at(node.offset());
  for (size_t i = 0; i < parts.size(); ++i) {
    const Node &key = node["exclusions"].at(i).at(0), &symbol = node["exclusions"].at(i).at(1);
    if (key["name"] && !table.columns.empty() && table.find_column(key["name"].text()) == nullptr)
      stop("42703", fmt::format("column \"{}\" named in key does not exist", key["name"].text()), parts[i].begin);
    const IndexKey value = index_key(text, key, parts[i], table, words,
                                     key["name"] && symbol.back().text() == "=" ? KeyUse::exclusion_of_equal : KeyUse::exclusion);
    sql::Exclusion::Key made{.place = i, .symbol = std::string{symbol.back().text()}, .expression = value.sql};
    // Stored ranges are equal if their keys are.
    if (is_range(value.type) && (made.symbol != "=" || !key["name"])) made.range = range_kind(value.type);
    if (made.symbol != "=" && made.symbol != "<>" && (made.range.empty() || (made.symbol != "&&" && made.symbol != "-|-")))
      unsupported(fmt::format("EXCLUDE of {} WITH {}", type_of(value.type).words, made.symbol), parts[i].begin,
                  "it has = and <>, and && and -|- of ranges");
    symbol.skip();
    add_key_name(key, out.columns);
    all.keys.push_back(std::move(made));
  }
  std::ranges::stable_partition(all.keys, [](const sql::Exclusion::Key& key) { return key.symbol == "=" && key.range.empty(); });
  std::string keys;
  for (const sql::Exclusion::Key& key : all.keys) append(keys, key.expression);
  out.exclusion = fmt::format("({}{}{})", keys, all.encode(), words.encode());
  if (const Node& where = node["where_clause"])
    out.exclusion += " WHERE " + stored_immutable({text, where, text.enclosed(where)}, table);
  return out;
}

std::string key_in_place_of(const Expression& key, const sql::Table& table, const sql::Index& index, size_t position) {
  const sql::IndexDescriptor& declared = descriptor_of(index);
  const KeyUse use = declared.exclusion                ? KeyUse::exclusion
                     : declared.uniqueness.equal_nulls ? KeyUse::equal_nulls
                     : index.unique                    ? KeyUse::unique
                                                       : KeyUse::plain;
  queries::Value value = stored_key(key, table).value;
  if (use == KeyUse::unique && value.kind.exact) value = queries::ordered(std::move(value));
  const size_t place = declared.exclusion ? declared.exclusion->keys.at(position).place : position;
  const std::string order = order_of_key(key.text.schema(), value, false, table, declared.words, place, use);
  if (use == KeyUse::equal_nulls) value = queries::with_equal_nulls(std::move(value));
  const std::string sql = print(value), former = last_collation(declared.columns.at(position));
  // One of SQLite's collations may stand behind the expression, and then no source has it.
  const bool keeps_former = order.empty() && last_collation(sql).empty() && queries::is_string(value.type()) &&
                            is_named({"nocase", "rtrim", "binary"}, sql::to_lower(former));
  return sql + (keeps_former ? " COLLATE " + former : sql::collate_clause(order));
}

std::string behind_table(const sql::Index& index) {
  const sql::ParsedStatement s = sql::parse_statement(index.sql);
  return std::string{s.cut({sql::element_list(s).first - 1, s.tokens.size()})};
}

Unique copied_index(const sql::Table& table, const sql::Index& index) {
  Unique out{.included = descriptor_of(index).words.included, .copy_of = &index};
  for (const sql::KeyColumn& key : sql::declared_keys(table, index)) {
    const sql::Column* const column = table.column(key.column);
    const std::string words = column != nullptr ? sql::quote_name(column->name) : shown_expression(key.expression, table);
    const std::string create = "CREATE INDEX ON t ((" + words + "))";
    if (const auto tree = Tree::of(create)) add_key_name(tree->root()["indexParams"].at(0), out.columns);
    else out.columns.emplace_back("expr");
  }
  return out;
}

Unique copied_exclusion(const sql::Table& table, const sql::Index& index, const sql::Table& other) {
  check_may_exclude(other);
  Unique out{.columns = std::vector<std::string>(index.columns.size()), .exclusion = behind_table(index)};
  const sql::Exclusion all = descriptor_of(index).exclusion.value();
  for (size_t i = 0; i < all.keys.size(); ++i) {
    const sql::Column* const column = table.column(index.columns[i].column);
    out.columns[all.keys[i].place] = column == nullptr ? "expr" : column->name;
  }
  return out;
}

Command create_index(const Text& text, const Node& root) {
  const Node& relation = root["relation"];
  const sql::Table table = table_named(text.schema(), text.existing(relation));
  (void)root["concurrent"], (void)root["tableSpace"];
  const bool equal_nulls = root["nulls_not_distinct"] && root["unique"];
  sql::IndexWords words{.method = method_of(root["accessMethod"]), .options = storage_options(text, root["options"])};
  const std::vector<Part> parts = text.list_at(relation.offset());
  const KeyUse use = equal_nulls ? KeyUse::equal_nulls : root["unique"] ? KeyUse::unique : KeyUse::plain;
  std::string keys;
  for (size_t i = 0; i < parts.size(); ++i)
    append(keys, index_key(text, root["indexParams"].at(i), parts[i], table, words, use).sql);
  const bool looks_like_constraint = root["unique"] && sql::may_imply_constraint(root["idxname"].text());
  keys += sql::Uniqueness{looks_like_constraint ? sql::Uniqueness::Role::index : sql::Uniqueness::Role::unstated, equal_nulls}
              .encode();
  for (const Node& included : root["indexIncludingParams"]) {
    const std::string& name = words.included.emplace_back(included["name"].text());
    if (!table.columns.empty() && table.find_column(name) == nullptr) stop("42703", "column \"" + name + "\" does not exist");
    included.skip();
  }
  std::string name = root["idxname"] ? beside(text.schema(), table.name, root["idxname"].text()) : "";
  if (name.empty()) {
    name = cut_generated_name(text.schema(), table.name, usual_index_name(table.name, root));
    if (!name.empty() && text.reading().strictness.allows(sql::Leniency::long_name)) name.clear();
  }
  if (name.empty()) name = free_index_name(text.schema(), usual_index_name(table.name, root));
  name = root["if_not_exists"] ? sql::twin_or_same(text.schema(), name) : unused_spelling(text.schema(), name);
  if (root["idxname"]) text.reading().state(name, {sql::ObjectKind::index, "", std::string{root["idxname"].text()}});
  std::string sql =
      fmt::format("CREATE {}INDEX {}{} ON {} ({}{})", root["unique"] ? "UNIQUE " : "",
                  root["if_not_exists"] ? "IF NOT EXISTS " : "", plain_name(name), plain_name(table.name), keys, words.encode());
  if (const Node& where = root["whereClause"])
    sql += " WHERE " + stored_immutable({text, where, {text.begin_of(where), text.end()}}, table);
  return CreateCommand{.sql = std::move(sql)};
}

}  // namespace ddb::pg::define
