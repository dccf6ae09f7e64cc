// PostgreSQL's types, for values that are SQLite's: a column has the type that its declaration names.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "codec/value.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Numbers of pg_type, which are the same in every PostgreSQL. Zero: not known.
namespace oid {
constexpr uint32_t unknown = 0, boolean = 16, bytea = 17, character = 18, name = 19, int8 = 20, int2 = 21, int2vector = 22,
                   int4 = 23, text = 25, oid = 26, oidvector = 30, json = 114, float4 = 700, float8 = 701, json_array = 199,
                   bytea_array = 1001, bpchar_array = 1014, time_array = 1183, inet_array = 1041, cidr_array = 651,
                   macaddr_array = 1040, boolean_array = 1000, character_array = 1002, aclitem = 1033, aclitem_array = 1034,
                   regtype = 2206, regtype_array = 2211, interval_array = 1187, float4_array = 1021, varchar_array = 1015,
                   jsonb_array = 3807, record = 2249, name_array = 1003, int2_array = 1005, int4_array = 1007, text_array = 1009,
                   int8_array = 1016, float8_array = 1022, oid_array = 1028, timestamp_array = 1115, date_array = 1182,
                   timestamptz_array = 1185, numeric_array = 1231, uuid_array = 2951, bpchar = 1042, varchar = 1043, date = 1082,
                   time = 1083, timestamp = 1114, timestamptz = 1184, interval = 1186, timetz = 1266, numeric = 1700, uuid = 2950,
                   int4range = 3904, numrange = 3906, tsrange = 3908, tstzrange = 3910, daterange = 3912, int8range = 3926,
                   jsonb = 3802, xml = 142, cidr = 650, macaddr = 829, inet = 869, tsvector = 3614, tsquery = 3615,
                   regconfig = 3734, bit = 1560, varbit = 1562, money = 790, point = 600, lseg = 601, path = 602, box = 603,
                   polygon = 604, line = 628, circle = 718, box_array = 1020, tid = 27, xid = 28;
// The types of extensions have no fixed numbers there; these are kept free.
constexpr uint32_t citext = 9001, hstore = 9002, ltree = 9004, lquery = 9006;
}  // namespace oid

/// Those of CREATE TYPE ... AS RANGE (range.hpp) have numbers that tell what they are ranges of, by its place here: it never moves.
constexpr std::array ranged_types{oid::text,      oid::varchar,     oid::int2,   oid::int4, oid::int8,
                                  oid::numeric,   oid::float4,      oid::float8, oid::date, oid::time,
                                  oid::timestamp, oid::timestamptz, oid::uuid};
constexpr bool is_made_range(uint32_t type) { return type >> 27 == 3; }
constexpr uint32_t range_arrays = uint32_t{1} << 27;
constexpr bool is_made_range_array(uint32_t type) { return type >> 27 == 2; }
/// The number of its array follows that of each of PostgreSQL's own.
constexpr bool is_range(uint32_t type) {
  return is_made_range(type) || type == oid::int4range || type == oid::numrange || type == oid::tsrange ||
         type == oid::tstzrange || type == oid::daterange || type == oid::int8range;
}
/// PostgreSQL's own multiranges (multirange.hpp), each with its range.
constexpr std::array<std::array<uint32_t, 2>, 6> multirange_types{{{4451, oid::int4range},
                                                                   {4532, oid::numrange},
                                                                   {4533, oid::tsrange},
                                                                   {4534, oid::tstzrange},
                                                                   {4535, oid::daterange},
                                                                   {4536, oid::int8range}}};
constexpr bool is_multirange(uint32_t type) { return type == 4451 || (type >= 4532 && type <= 4536); }
/// Any other type stays.
constexpr uint32_t range_of_multirange(uint32_t type) {
  for (const auto& [multirange, range] : multirange_types)
    if (multirange == type) return range;
  return type;
}
/// unknown: it has none.
constexpr uint32_t multirange_of(uint32_t type) {
  for (const auto& [multirange, range] : multirange_types)
    if (range == type) return multirange;
  return oid::unknown;
}
constexpr uint32_t element_of_range(uint32_t type) {
  if (is_made_range(type)) return ranged_types[(type >> 22 & 31) % ranged_types.size()];
  return type == oid::int4range   ? oid::int4
         : type == oid::int8range ? oid::int8
         : type == oid::numrange  ? oid::numeric
         : type == oid::tsrange   ? oid::timestamp
         : type == oid::tstzrange ? oid::timestamptz
                                  : oid::date;
}

constexpr bool is_integer(uint32_t type) {
  return type == oid::int2 || type == oid::int4 || type == oid::int8 || type == oid::oid || type == oid::xid;
}
constexpr bool is_real(uint32_t type) { return type == oid::float4 || type == oid::float8; }
/// Of text search (search.hpp).
constexpr bool is_search(uint32_t type) { return type == oid::tsvector || type == oid::tsquery || type == oid::regconfig; }
/// Those of CREATE TYPE ... AS ENUM (enumeration.hpp) have numbers of their own, which their names make.
constexpr bool is_enumeration(uint32_t type) { return type >> 29 == 3; }
/// Each has an array, whose number is its own but for this.
constexpr uint32_t enumeration_arrays = uint32_t{1} << 29;
constexpr bool is_enumeration_array(uint32_t type) { return type >> 29 == 2; }
/// Those of CREATE TYPE ... AS (composite.hpp), the same way.
constexpr bool is_composite(uint32_t type) { return type >> 28 == 3; }
constexpr uint32_t composite_arrays = uint32_t{1} << 28;
constexpr bool is_composite_array(uint32_t type) { return type >> 28 == 2; }
/// A function in a catalog, which has its name there. Clients see a text.
constexpr uint32_t regproc = 24;
constexpr bool is_text(uint32_t type) {
  return is_enumeration(type) || type == regproc || type == oid::text || type == oid::varchar || type == oid::bpchar ||
         type == oid::name || type == oid::character || type == oid::citext;
}
constexpr bool is_bits(uint32_t type) { return type == oid::bit || type == oid::varbit; }
constexpr bool is_geometric(uint32_t type) {
  return (type >= oid::point && type <= oid::polygon) || type == oid::line || type == oid::circle;
}
/// Releases took these names for SQLite's, which hold anything, so their columns are declared otherwise: see as_declared().
constexpr bool is_renamed(uint32_t type) {
  return is_geometric(type) || type == oid::money || type == oid::hstore || type == oid::ltree || type == oid::lquery;
}
constexpr bool is_moment(uint32_t type) { return type == oid::date || type == oid::timestamp || type == oid::timestamptz; }
constexpr bool is_time(uint32_t type) {  // or a part of it, or a length
  return type == oid::date || type == oid::time || type == oid::timetz || type == oid::timestamp || type == oid::timestamptz ||
         type == oid::interval;
}

struct Type {
  uint32_t oid = oid::text;
  std::string_view name;            // as pg_type has it: int4
  std::string_view words;           // as format_type() says it: integer
  int16_t size = -1;                // bytes; -1: it varies
  char category = 'S';              // pg_type.typcategory
  uint32_t element = oid::unknown;  // of an array
};

std::span<const Type> types();
/// Of text when there is none.
const Type& type_of(uint32_t oid);
/// Of what has no array of its own: that of text.
const Type& array_type_of(uint32_t element);
/// The same within an expression, which may also have arrays of regclass, regnamespace and regrole.
const Type& array_type_in_expression(uint32_t element);

struct DeclaredType {
  uint32_t oid = oid::unknown;
  int32_t modifier = -1;       // varchar(20), numeric(10,2)
  bool exact = false;          // a numeric that is stored as text, see long_numeric
  std::string collation = {};  // by which a text sorts, see collation.hpp; empty: the database's
  bool drops_zeros = false;    // see keeping_zeros()
  std::string domain = {};     // the stored name of its domain, or of that of its elements; only type_written() sets it
  std::string_view ascii_collation = {};  // "C" or "POSIX" if it is declared so; they sort by bytes
};

/// numeric, numeric(20,2) and numeric(38,18) are declared so: SQLite's numbers would lose digits of some values, or the zeros at their end,
/// and text keeps them. with_order() has them sort by their value, in indexes too; without it, as the first of them were made, they sort as
/// text.
constexpr std::string_view long_numeric = "numeric text";
/// The scale of a numeric, which is in the last 11 bits and may be negative. Stored declarations have it unsigned: 2046 for -2.
constexpr int signed_scale(int bits) { return ((bits & 0x7ff) ^ 0x400) - 0x400; }
/// What a new column of this modifier is declared as: "numeric(10,2)" where SQLite's numbers keep all its digits.
std::string numeric_declaration(int32_t modifier);
/// The same of bit(8) and bit varying, which are "bit text(8)" and "varbit text". Under their own names SQLite would store numbers.
std::string bits_declaration(uint32_t type, int32_t length);
/// The declaration that means what these words do to PostgreSQL: "hstore text", "money numeric", "interval 'day to second'(3)", which
/// releases read as "interval(3)". Other words stay.
std::string as_declared(std::string_view words);
/// As the text of a table has a declaration. Keys of citext are equal if they differ in the case of ASCII letters.
std::string with_order(std::string declaration);

/// A range of numerics, or an array of such ranges.
bool has_numeric_ends(uint32_t type);
/// The declaration of a new column. In records and ranges, a numeric keeps the zeros at its end only if the column has this mark: the keys and
/// views that release 0.3.0 has made compare bytes, and so need one text for each value.
std::string keeping_zeros(std::string declaration);

/// Between a text type and the collation that it is declared with.
constexpr std::string_view collation_word = " collated ";

/// Before a type's number, in parentheses, in the declaration of a catalog's column whose values are texts (system_relations.hpp).
constexpr std::string_view catalog_word = "catalog_text";

/// Before an enumeration's name in a column's declaration.
constexpr std::string_view enumeration_word = "enum_text";
/// The same of its array. Earlier versions have declared these _text.
constexpr std::string_view enumeration_array_word = "enum_array_text";
uint32_t type_of_enumeration(std::string_view name);
/// The same of a composite type.
constexpr std::string_view composite_word = "record_text";
constexpr std::string_view composite_array_word = "record_array_text";
uint32_t type_of_composite(std::string_view name);
/// The same of a range, with the number of what it is a range of in parentheses behind the name.
constexpr std::string_view range_word = "range_text";
constexpr std::string_view range_array_word = "range_array_text";
/// `element`: one of ranged_types.
uint32_t type_of_made_range(std::string_view name, uint32_t element);

/// What "VARCHAR(20)" in CREATE TABLE means. INTEGER holds 64 bits, as in SQLite, and is int8; int, int4 and serial are int4. What
/// PostgreSQL has no name for goes by SQLite's affinity; without any: unknown.
DeclaredType declared_type(std::string_view declared);
/// The name of the type that CREATE TYPE has made, in a declaration: mood, mood[]. Empty: it is another.
std::string made_name(std::string_view declared);
/// What a column is declared as. A serial PRIMARY KEY is an INTEGER, which SQLite numbers, and its table says of which size: see key_mark().
std::string_view declaration_of(const sql::Table& table, const sql::Column& column);
/// Behind INTEGER, in the definition of such a key: " CONSTRAINT int4 NOT NULL".
std::string key_mark(uint32_t type);
/// SQLite's tables and queries need a column. One of this name, if it is the only one, is not shown to PostgreSQL's clients.
constexpr std::string_view no_columns = "(no columns)";
inline bool has_no_columns(const auto& columns) { return columns.size() == 1 && columns.front().name == no_columns; }
/// The type that a column's values are checked by; unknown: none, for SQLite stores anything where affinity alone tells a type.
uint32_t checked_type(std::string_view declared);
/// "character varying(20)": the type's words and its modifier.
std::string type_words(uint32_t oid, int32_t modifier);

/// What a value alone tells.
uint32_t type_of_value(const codec::ValueView& value);

}  // namespace ddb::pg
