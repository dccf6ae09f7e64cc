// The type and the DEFAULT of a column, in SQLite's words.
#include "pg/define/columns.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/expression_words.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/query/conversions.hpp"
#include "pg/query/portable.hpp"
#include "pg/type/array.hpp"
#include "pg/type/bits.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/values.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg::define {

namespace {

/// "(10,2)". The grammar's own, as the 1 of char, have no place.
std::string modifiers(const Node& type) {
  const bool interval = type["names"].back().text() == "interval";  // whose first one is its fields
  std::string out;
  for (size_t i = interval ? 1 : 0; i < type["typmods"].size(); ++i) {
    const Node& given = type["typmods"].at(i);
    const bool has_plus = given.is("A_Expr") && !given["lexpr"] && given["name"].back().text() == "+";  // SQLite allows it
    if (has_plus) given.skip();
    const Node& number = has_plus ? given["rexpr"] : given;
    if (!number["ival"]) stop("42601", "type modifiers must be integers", type.offset());
    if (number.offset() != std::string_view::npos) append(out, number["ival"].text(), ",");
  }
  return out.empty() ? out : "(" + out + ")";
}

bool is_listed_in(std::string_view list, const std::string& name) { return list.contains(" " + name + " "); }

/// Whether a column of this type has to be declared as text, because ddb does not know the type, and SQLite would make 7 of '007'.
/// Under ddb.strict it throws 42704 if PostgreSQL does not know the type either.
bool needs_text_affinity(const Text& text, const Node& type) {
  constexpr std::string_view of_postgres =
      " aclitem bit cid datemultirange int2vector int4multirange int8multirange jsonpath "
      "macaddr8 nummultirange oidvector pg_lsn pg_snapshot refcursor regclass regcollation regdictionary regnamespace regoper "
      "regoperator regproc regprocedure regrole regtype serial2 tid tsmultirange tstzmultirange txid_snapshot varbit xid xid8 "
      "xml ";
  constexpr std::string_view of_others =
      " any byte currency float32 float64 halfvec hugeint int1 int16 int3 int32 int64 long "
      "mediumint num number short signed smallmoney sparsevec tinyint uint uint16 uint32 uint64 uint8 unsigned vector year ";
  const std::string name = sql::to_lower(type["names"].back().text());
  if (checked_type(as_declared(name)) != oid::unknown || !sql::stored_spelling(text.schema(), text.named(type["names"])).empty())
    return false;
  if (is_listed_in(of_postgres, name)) return name == "xml";
  if (text.reading().strict) stop("42704", fmt::format("type \"{}\" does not exist", name), type.offset());
  const uint32_t by_affinity = declared_type(name).oid;
  return by_affinity != oid::text && by_affinity != oid::bytea && !is_listed_in(of_others, name);
}

std::string type_declaration(const Text& text, const Node& type) {
  const Node& names = type["names"];
  const std::string name{names.back().text()}, numbers = modifiers(type);
  const bool array = bool{type["arrayBounds"]}, own = names.at(0).text() == "pg_catalog";
  type["typmods"].skip();
  if (std::string made = own ? "" : made_declaration(text.schema(), text.named(names), array); !made.empty())
    return keeping_zeros(std::move(made));
  if (names.size() > 1 && !own && names.at(0).text() != "public" && checked_type(name) == oid::unknown)
    stop("42704", fmt::format("type \"{}.{}\" does not exist", names.at(0).text(), name), type.offset());
  if (needs_text_affinity(text, type) && !array)
    return declared_type(name).oid == oid::int8 ? "text" : plain_name(name) + " text";
  if (const std::string words{array ? array_type_named(name).name : ""}; array)
    return declared_type(words + numbers).modifier < 0 ? keeping_zeros(words) : words + numbers;
  if (name == "numrange") return keeping_zeros(name);
  if (is_renamed(type_of_cast(name))) return as_declared(name);
  if (name == "interval" && type["typmods"])
    return as_declared(type_words(oid::interval, queries::modifier_of_interval(type["typmods"])));
  if (name == "bit" || name == "varbit") {
    const int32_t length = declared_type("bit text" + numbers).modifier;
    return name == "bit" ? bits_declaration(oid::bit, std::max(length, 1)) : bits_declaration(oid::varbit, length);
  }
  if (std::string exact = name == "numeric" ? numeric_declaration(declared_type(name + numbers).modifier) : "";
      exact.starts_with(long_numeric))
    return exact;
  // PRAGMA table_info and ddb-dump show the client's own words, if they mean the same to SQLite: its integer and real have 64 bits.
  std::string said = text.word(type.offset());
  if (const std::string next = text.word(type.offset(), 1); next == "varying" || next == "precision") said += " " + next;
  if (said == "integer" || name == "integer") return "int" + numbers;
  if (name == "real") return "float4";
  return (own && checked_type(said) == checked_type(name) ? said : name == "char" ? name : plain_name(name)) + numbers;
}

/// The constant within a cast that says nothing beside the type of a column; else the node itself.
const Node& without_cast(const Node& node) {
  const Node& inner = node["arg"];
  const bool cuts = node["typeName"]["typmods"] && node["typeName"]["names"].back().text() == "interval";
  const bool idle = inner["sval"] || inner["ival"] || inner["isnull"] || inner["bsval"] || inner.is("A_ArrayExpr");
  return node.is("TypeCast") && idle && !cuts ? inner : node;
}

/// The text of ARRAY['a', 'b']; nullopt: its elements are more than literals.
std::optional<std::string> array_literal(const Node& array) {
  Array elements;
  for (const Node& item : array["elements"]) {
    const Node& one = without_cast(item);
    if (!one.is("A_Const")) return std::nullopt;
    if (one["isnull"]) elements.emplace_back();
    else if (one["boolval"]) elements.emplace_back(one["boolval"].text().empty() ? "f" : "t");
    else elements.emplace_back(one.at(0).text());
  }
  return array_text(elements);
}

/// A moment means the zone and the order of day and month of the session that gives it, and 'now' is when it does.
std::string text_default(std::string said, const std::string& declared, const Reading& reading) {
  const uint32_t type = checked_type(declared);
  const std::string word = is_time(type) && reading.unix_microseconds != 0 ? sql::to_lower(said) : "";
  const int64_t now = reading.unix_microseconds - unix_microseconds_at_2000, days = word == "tomorrow"    ? 1
                                                                                    : word == "yesterday" ? -1
                                                                                                          : 0;
  if (word == "now" || word == "now()" || word == "today" || days != 0)
    said = timestamp_text(word.starts_with("now") ? now : now - now % day_microseconds + days * day_microseconds, true)
               .value_or(said);
  if (type == oid::timestamptz || type == oid::timestamp || type == oid::date) {
    if (const auto moment = take_value(said, type, Format::text, reading.zone)) {
      said.clear();
      put_text(said, type, codec::to_view(*moment));
    }
  }
  return typed_default(declared, said).value_or(sql::quote_text(said));
}

/// nullopt: it has to be computed.
std::optional<std::string> literal_default(const Node& node, const std::string& declared, const Reading& reading) {
  if (const auto array = node.is("A_ArrayExpr") ? array_literal(node) : std::nullopt)
    return text_default(*array, declared, reading);
  if (!node.is("A_Const")) return std::nullopt;
  const std::string said{node.at(0).text()};
  const uint32_t type = checked_type(declared);
  if (node["sval"]) return text_default(said, declared, reading);
  if (node["isnull"]) return "NULL";
  if (node["boolval"]) return is_text(type) ? (said.empty() ? "'false'" : "'true'") : said.empty() ? "FALSE" : "TRUE";
  if (!node["bsval"]) return stored_value(said, declared).value_or(said);
  return said.starts_with('x') && !is_bits(type) ? "x'" + said.substr(1) + "'" : sql::quote_text(must(bits_of(said)));
}

/// For these every connection has words, by which the catalogs know them again; nullopt: it is another.
std::optional<std::string> shared_default(const Node& node) {
  const std::string_view function = node.is("FuncCall") && !node["args"] ? node["funcname"].back().text() : "";
  if (function == "now" || function == "transaction_timestamp" || function == "statement_timestamp")
    return std::string{now_default};
  if (function == "gen_random_uuid") return fmt::format("({})", uuid_default);
  if (function == "uuid_generate_v4" || function.starts_with("uuid_generate_v1"))
    return with_default_source(uuid_default, std::string{function} + "()");
  if (node["op"].text().starts_with("SVFOP_CURRENT_TIMESTAMP")) return "CURRENT_TIMESTAMP";  // the column rounds it
  return std::nullopt;
}

/// Of an expression that SQLite can compute by itself, as `loose`: that, if it gives the value that PostgreSQL does.
std::string exact_default(const Expression& value, const sql::Column& column, const std::string& loose) {
  try {
    const std::string typed = value.for_column({}, column).sql;
    if (const auto constant = constant_value(typed)) return constant == constant_value(loose) ? loose : *constant;
    return is_same_sql(value.value({}, queries::Stored::exactly).sql, loose) ? loose : typed;
  } catch (const queries::Refusal&) {  // it is in SQLite's dialect
    return loose;
  }
}

}  // namespace

std::string declaration(const Text& text, const Node& type, const Node& collation) {
  std::string out = type_declaration(text, type);
  const std::string_view name = collation["collname"].back().text();
  const bool is_shown = (name == "C" || name == "POSIX") && is_text(checked_type(out));  // they sort as the default does
  if (const std::string language = is_shown ? std::string{name} : language_collation(name); !language.empty())
    out.insert(std::min(out.find('('), out.size()), std::string{collation_word} + sql::quote_name(language));
  return out;
}

std::string own_collation(const Node& names) {
  const std::string_view name = names.back().text();
  const bool by_bytes = name.empty() || name == "default" || name == "C" || name == "POSIX" || name == "ucs_basic";
  return by_bytes || !language_collation(name).empty() ? "" : " COLLATE " + plain_name(name);
}

std::string with_collation(const std::string& declaration, const Node& collation) {
  const std::string own = own_collation(collation["collname"]);
  return own.empty() ? with_order(declaration) : declaration + own;
}

std::string default_value(const Expression& value, const std::string& declared) {
  const Node& node = value.node;
  auto written = literal_default(without_cast(node), declared, value.text.reading());
  if (!written) written = shared_default(node);
  if (node.is("ColumnRef")) written = value.text.words(value.part);  // to SQLite such a name is a text
  if (written) return node.skip(), *std::move(written);
  const queries::Value portable = value.value({}, queries::Stored::loosely);
  if (node.is("SQLValueFunction") && portable.sql.starts_with("CURRENT_")) return portable.sql;
  const bool differs = portable.sql.contains("random()") || portable.sql.contains("clock_timestamp(") ||
                       portable.sql.contains("CURRENT_") || queries::is_json(portable.type());
  const sql::Column column{.name = "default", .type = declared, .default_sql = {}, .missing = {}};
  const bool is_sqlites = !differs && queries::session_function(portable.sql).empty();
  const std::string sql = is_sqlites ? exact_default(value, column, portable.sql) : value.for_column({}, column).sql;
  if (is_sqlites && sql == portable.sql) return "(" + sql + ")";
  return with_default_source(sql, value.stored_words());
}

}  // namespace ddb::pg::define
