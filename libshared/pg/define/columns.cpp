// The type of a column, in SQLite's words.
#include "pg/define/columns.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/query/bind/collations.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/tree/missing_names.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/domains.hpp"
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
      " aclitem bit cid int2vector "
      "macaddr8 oidvector pg_lsn pg_snapshot refcursor regclass regcollation regdictionary regnamespace regoper "
      "regoperator regproc regprocedure regrole regtype serial2 tid txid_snapshot varbit xid xid8 "
      "xml ";
  constexpr std::string_view of_others =
      " any byte currency float32 float64 halfvec hugeint int1 int16 int3 int32 int64 long "
      "mediumint num number short signed smallmoney sparsevec tinyint uint uint16 uint32 uint64 uint8 unsigned vector year ";
  const std::string name = sql::to_lower(type["names"].back().text());
  if (checked_type(as_declared(name)) != oid::unknown || !sql::stored_spelling(text.schema(), text.named(type["names"])).empty())
    return false;
  if (is_listed_in(of_postgres, name)) return name == "xml";
  if (!text.reading().strictness.allows(sql::Leniency::unknown_type)) {
    if (queries::is_missing_type(name)) unsupported("a column of type " + name, type.offset(), "declare it as text");
    stop("42704", fmt::format("type \"{}\" does not exist", name), type.offset());
  }
  const uint32_t by_affinity = declared_type(name).oid;
  return by_affinity != oid::text && by_affinity != oid::bytea && !is_listed_in(of_others, name);
}

std::string type_declaration(const Text& text, const Node& type) {
  const Node& names = type["names"];
  const std::string name{names.back().text()};
  // A char without a length has one character. Without ddb.strict it has any number, as in SQLite.
  const bool is_one_character = name == "bpchar" && type["typmods"] && modifiers(type).empty() &&
                                !text.reading().strictness.allows(sql::Leniency::unlimited_char);
  const std::string numbers = is_one_character ? "(1)" : modifiers(type);
  const bool array = bool{type["arrayBounds"]}, own = names.at(0).text() == "pg_catalog";
  type["typmods"].skip();
  if (std::string made = own ? "" : made_declaration(text.schema(), text.named(names), array); !made.empty())
    return keeping_zeros(std::move(made));
  // The row type of a table is declared by the table's stored name.
  if (const auto rows = own || checked_type(name) != oid::unknown ? std::nullopt : made_type(text.schema(), text.named(names));
      rows && !sql::same_name(rows->name, name) && !rows->name.starts_with(temporary_prefix))
    return array ? std::string{type_of(oid::text_array).name} : sql::quote_name(rows->name);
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

}  // namespace

std::optional<Domain> domain_of(const Text& text, const Node& type) {
  return type["names"].at(0).text() == "pg_catalog" ? std::nullopt : Domain::find(text.schema(), text.named(type["names"]));
}

std::string declaration(const Text& text, const Node& type, const Node& collation, size_t depth) {
  if (const auto domain = domain_of(text, type)) {
    if (depth == domain_depth_max) stop("42P17", "domain " + domain->name + " is based on itself, or on too many others");
    const Parsed below{"CREATE DOMAIN d AS " + (type["arrayBounds"] ? domain->as_array() : domain->definition), text};
    const Node& root = below.root();
    type.skip();
    const uint32_t base = type_written(text.schema(), sql::quote_name(domain->name)).oid;
    if (type["arrayBounds"] && queries::is_array(base)) return std::string{type_of(domain_array_type(base)).name};
    return declaration(below.text(), root["typeName"], collation || type["arrayBounds"] ? collation : root["collClause"],
                       depth + 1);
  }
  std::string out = type_declaration(text, type);
  const auto order = queries::find_collation_named(text.schema(), text.reading().path, collation["collname"]);
  const uint32_t declared = declared_type(out).oid;
  if (queries::is_collatable(declared)) return declared_with(std::move(out), order.value_or(""));
  if (collation && order && !text.reading().strictness.allows(sql::Leniency::misplaced_collation))
    stop("42804", "collations are not supported by type " + queries::words_of(declared), collation.offset());
  return out;
}

std::string own_collation(const Node& names) {
  return !names || queries::find_collation_named({}, {}, names) ? "" : " COLLATE " + plain_name(names.back().text());
}

std::string with_collation(const std::string& declaration, const Node& collation) {
  const std::string own = declared_type(declaration).collation.empty() ? own_collation(collation["collname"]) : "";
  return own.empty() ? with_order(declaration) : declaration + own;
}

}  // namespace ddb::pg::define
