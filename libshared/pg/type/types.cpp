#include "pg/type/types.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <vector>

#include "pg/type/collation.hpp"
#include "pg/type/definitions.hpp"
#include "pg/type/interval.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/row/column_types.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

/// Only expressions have these, so neither declarations nor the catalogs know them.
constexpr std::array object_arrays{
    Type{2210, "_regclass", "regclass[]", -1, 'A', 2205},
    Type{4090, "_regnamespace", "regnamespace[]", -1, 'A', 4089},
    Type{4097, "_regrole", "regrole[]", -1, 'A', 4096},
};

constexpr std::array type_table{
    Type{oid::boolean, "bool", "boolean", 1, 'B'},
    Type{oid::bytea, "bytea", "bytea", -1, 'U'},
    Type{oid::character, "char", "\"char\"", 1, 'Z'},
    Type{oid::name, "name", "name", 64, 'S'},
    Type{oid::int8, "int8", "bigint", 8, 'N'},
    Type{oid::int2, "int2", "smallint", 2, 'N'},
    Type{oid::int4, "int4", "integer", 4, 'N'},
    Type{oid::text, "text", "text", -1, 'S'},
    Type{oid::oid, "oid", "oid", 4, 'N'},
    Type{oid::json, "json", "json", -1, 'U'},
    Type{oid::float4, "float4", "real", 4, 'N'},
    Type{oid::float8, "float8", "double precision", 8, 'N'},
    Type{oid::bytea_array, "_bytea", "bytea[]", -1, 'A', oid::bytea},
    Type{oid::bpchar_array, "_bpchar", "character[]", -1, 'A', oid::bpchar},
    Type{oid::time_array, "_time", "time without time zone[]", -1, 'A', oid::time},
    Type{oid::inet_array, "_inet", "inet[]", -1, 'A', oid::inet},
    Type{oid::cidr_array, "_cidr", "cidr[]", -1, 'A', oid::cidr},
    Type{oid::macaddr_array, "_macaddr", "macaddr[]", -1, 'A', oid::macaddr},
    Type{oid::character_array, "_char", "\"char\"[]", -1, 'A', oid::character},
    Type{oid::name_array, "_name", "name[]", -1, 'A', oid::name},
    Type{oid::int2_array, "_int2", "smallint[]", -1, 'A', oid::int2},
    Type{oid::int4_array, "_int4", "integer[]", -1, 'A', oid::int4},
    Type{oid::json_array, "_json", "json[]", -1, 'A', oid::json},
    Type{oid::jsonb_array, "_jsonb", "jsonb[]", -1, 'A', oid::jsonb},
    Type{oid::boolean_array, "_bool", "boolean[]", -1, 'A', oid::boolean},
    Type{oid::interval_array, "_interval", "interval[]", -1, 'A', oid::interval},
    Type{oid::float4_array, "_float4", "real[]", -1, 'A', oid::float4},
    Type{oid::varchar_array, "_varchar", "character varying[]", -1, 'A', oid::varchar},
    Type{oid::record, "record", "record", -1, 'P'},
    Type{oid::text_array, "_text", "text[]", -1, 'A', oid::text},
    Type{oid::int8_array, "_int8", "bigint[]", -1, 'A', oid::int8},
    Type{oid::float8_array, "_float8", "double precision[]", -1, 'A', oid::float8},
    Type{oid::oid_array, "_oid", "oid[]", -1, 'A', oid::oid},
    // Behind the arrays of their elements: these are no oid[].
    Type{oid::int2vector, "int2vector", "int2vector", -1, 'A', oid::int2},
    Type{oid::oidvector, "oidvector", "oidvector", -1, 'A', oid::oid},
    Type{oid::regtype, "regtype", "regtype", 4, 'N'},
    Type{oid::regtype_array, "_regtype", "regtype[]", -1, 'A', oid::regtype},
    Type{oid::aclitem, "aclitem", "aclitem", 12, 'U'},
    Type{oid::aclitem_array, "_aclitem", "aclitem[]", -1, 'A', oid::aclitem},
    Type{oid::timestamp_array, "_timestamp", "timestamp without time zone[]", -1, 'A', oid::timestamp},
    Type{oid::date_array, "_date", "date[]", -1, 'A', oid::date},
    Type{oid::timestamptz_array, "_timestamptz", "timestamp with time zone[]", -1, 'A', oid::timestamptz},
    Type{oid::numeric_array, "_numeric", "numeric[]", -1, 'A', oid::numeric},
    Type{oid::uuid_array, "_uuid", "uuid[]", -1, 'A', oid::uuid},
    Type{oid::bpchar, "bpchar", "character", -1, 'S'},
    Type{oid::varchar, "varchar", "character varying", -1, 'S'},
    Type{oid::date, "date", "date", 4, 'D'},
    Type{oid::time, "time", "time without time zone", 8, 'D'},
    Type{oid::timestamp, "timestamp", "timestamp without time zone", 8, 'D'},
    Type{oid::timestamptz, "timestamptz", "timestamp with time zone", 8, 'D'},
    Type{oid::interval, "interval", "interval", 16, 'T'},
    Type{oid::timetz, "timetz", "time with time zone", 12, 'D'},
    Type{oid::int4range, "int4range", "int4range", -1, 'R'},
    Type{oid::int4range + 1, "_int4range", "int4range[]", -1, 'A', oid::int4range},
    Type{oid::numrange, "numrange", "numrange", -1, 'R'},
    Type{oid::numrange + 1, "_numrange", "numrange[]", -1, 'A', oid::numrange},
    Type{oid::tsrange, "tsrange", "tsrange", -1, 'R'},
    Type{oid::tsrange + 1, "_tsrange", "tsrange[]", -1, 'A', oid::tsrange},
    Type{oid::tstzrange, "tstzrange", "tstzrange", -1, 'R'},
    Type{oid::tstzrange + 1, "_tstzrange", "tstzrange[]", -1, 'A', oid::tstzrange},
    Type{oid::daterange, "daterange", "daterange", -1, 'R'},
    Type{oid::daterange + 1, "_daterange", "daterange[]", -1, 'A', oid::daterange},
    Type{oid::int8range, "int8range", "int8range", -1, 'R'},
    Type{oid::int8range + 1, "_int8range", "int8range[]", -1, 'A', oid::int8range},
    Type{oid::numeric, "numeric", "numeric", -1, 'N'},
    Type{oid::uuid, "uuid", "uuid", 16, 'U'},
    Type{oid::jsonb, "jsonb", "jsonb", -1, 'U'},
    Type{oid::xml, "xml", "xml", -1, 'U'},
    Type{oid::cidr, "cidr", "cidr", -1, 'I'},
    Type{oid::macaddr, "macaddr", "macaddr", 6, 'U'},
    Type{oid::inet, "inet", "inet", -1, 'I'},
    Type{oid::tsvector, "tsvector", "tsvector", -1, 'U'},
    Type{3643, "_tsvector", "tsvector[]", -1, 'A', oid::tsvector},
    Type{oid::tsquery, "tsquery", "tsquery", -1, 'U'},
    Type{3645, "_tsquery", "tsquery[]", -1, 'A', oid::tsquery},
    Type{oid::regconfig, "regconfig", "regconfig", 4, 'N'},
    Type{3735, "_regconfig", "regconfig[]", -1, 'A', oid::regconfig},
    Type{oid::bit, "bit", "bit", -1, 'V'},
    Type{oid::varbit, "varbit", "bit varying", -1, 'V'},
    Type{1561, "_bit", "bit[]", -1, 'A', oid::bit},
    Type{1563, "_varbit", "bit varying[]", -1, 'A', oid::varbit},
    Type{1270, "_timetz", "time with time zone[]", -1, 'A', oid::timetz},
    Type{143, "_xml", "xml[]", -1, 'A', oid::xml},
    Type{oid::citext, "citext", "citext", -1, 'S'},
    Type{9000, "_citext", "citext[]", -1, 'A', oid::citext},
    Type{oid::money, "money", "money", 8, 'N'},
    Type{791, "_money", "money[]", -1, 'A', oid::money},
    Type{oid::point, "point", "point", 16, 'G'},
    Type{1017, "_point", "point[]", -1, 'A', oid::point},
    Type{oid::lseg, "lseg", "lseg", 32, 'G'},
    Type{1018, "_lseg", "lseg[]", -1, 'A', oid::lseg},
    Type{oid::path, "path", "path", -1, 'G'},
    Type{1019, "_path", "path[]", -1, 'A', oid::path},
    Type{oid::box, "box", "box", 32, 'G'},
    Type{oid::box_array, "_box", "box[]", -1, 'A', oid::box},
    Type{oid::polygon, "polygon", "polygon", -1, 'G'},
    Type{1027, "_polygon", "polygon[]", -1, 'A', oid::polygon},
    Type{oid::line, "line", "line", 24, 'G'},
    Type{629, "_line", "line[]", -1, 'A', oid::line},
    Type{oid::circle, "circle", "circle", 24, 'G'},
    Type{719, "_circle", "circle[]", -1, 'A', oid::circle},
    Type{oid::hstore, "hstore", "hstore", -1, 'U'},
    Type{9003, "_hstore", "hstore[]", -1, 'A', oid::hstore},
    Type{oid::ltree, "ltree", "ltree", -1, 'U'},
    Type{9005, "_ltree", "ltree[]", -1, 'A', oid::ltree},
    Type{oid::lquery, "lquery", "lquery", -1, 'U'},
    Type{9007, "_lquery", "lquery[]", -1, 'A', oid::lquery},
    Type{4451, "int4multirange", "int4multirange", -1, 'R'},
    Type{6150, "_int4multirange", "int4multirange[]", -1, 'A', 4451},
    Type{4532, "nummultirange", "nummultirange", -1, 'R'},
    Type{6151, "_nummultirange", "nummultirange[]", -1, 'A', 4532},
    Type{4533, "tsmultirange", "tsmultirange", -1, 'R'},
    Type{6152, "_tsmultirange", "tsmultirange[]", -1, 'A', 4533},
    Type{4534, "tstzmultirange", "tstzmultirange", -1, 'R'},
    Type{6153, "_tstzmultirange", "tstzmultirange[]", -1, 'A', 4534},
    Type{4535, "datemultirange", "datemultirange", -1, 'R'},
    Type{6155, "_datemultirange", "datemultirange[]", -1, 'A', 4535},
    Type{4536, "int8multirange", "int8multirange", -1, 'R'},
    Type{6157, "_int8multirange", "int8multirange[]", -1, 'A', 4536},
    Type{4072, "jsonpath", "jsonpath", -1, 'U'},
    Type{4073, "_jsonpath", "jsonpath[]", -1, 'A', 4072},
    Type{oid::xid, "xid", "xid", 4, 'U'},
    Type{1011, "_xid", "xid[]", -1, 'A', oid::xid},
    Type{oid::tid, "tid", "tid", 6, 'U'},
    Type{1010, "_tid", "tid[]", -1, 'A', oid::tid},
};

/// Names in declarations that are not in the table, or mean something else in SQLite.
constexpr std::pair<std::string_view, uint32_t> aliases[] = {
    {"integer", oid::int8},      {"int", oid::int4},          {"serial", oid::int4},           {"serial4", oid::int4},
    {"bigserial", oid::int8},    {"serial8", oid::int8},      {"smallserial", oid::int2},      {"real", oid::float8},
    {"double", oid::float8},     {"float", oid::float8},      {"decimal", oid::numeric},       {"char", oid::bpchar},
    {"character", oid::bpchar},  {"blob", oid::bytea},        {"datetime", oid::timestamp},    {"string", oid::text},
    {long_numeric, oid::numeric}, {"bit text", oid::bit},     {"varbit text", oid::varbit},  {"money numeric", oid::money},
    {"point text", oid::point},  {"lseg text", oid::lseg},    {"path text", oid::path},        {"box text", oid::box},
    {"line text", oid::line},    {"circle text", oid::circle}, {"polygon text", oid::polygon}, {"hstore text", oid::hstore},
    {"ltree text", oid::ltree},  {"lquery text", oid::lquery},
};

/// A declaration whose name has lost its collation. Its literal has the fields of an interval.
struct Words : sql::WrittenType {
  std::string collation = {};
  std::string_view ascii_collation = {};
};

Words words_of(std::string_view declared) {
  Words out{sql::WrittenType::of(declared)};
  const size_t collated = out.name.find(collation_word);
  if (collated == out.name.npos) return out;
  const std::string_view collation = std::string_view{out.name}.substr(collated + collation_word.size());
  out.collation = language_collation(collation);
  out.ascii_collation = collation == "c" ? "C" : collation == "posix" ? "POSIX" : "";
  out.name.resize(collated);
  return out;
}

/// Of a column of ranges that CREATE TYPE has made, or of their arrays; unknown: of another.
uint32_t made_range_of(const Words& words) {
  if (words.numbers.empty()) return oid::unknown;
  const auto named = [&](std::string_view word) {
    const bool is = words.name.starts_with(word) && words.name.size() > word.size();
    return is ? type_of_made_range(std::string_view{words.name}.substr(word.size() + 1), static_cast<uint32_t>(words.numbers.front()))
              : uint32_t{oid::unknown};
  };
  const uint32_t array = named(range_array_word);
  return array == oid::unknown ? named(range_word) : array - range_arrays;
}

uint32_t named(std::string_view name) {
  if (name.starts_with(enumeration_word) && name.size() > enumeration_word.size()) return type_of_enumeration(name.substr(enumeration_word.size() + 1));
  if (name.starts_with(enumeration_array_word) && name.size() > enumeration_array_word.size())
    return type_of_enumeration(name.substr(enumeration_array_word.size() + 1)) - enumeration_arrays;
  if (name.starts_with(composite_word) && name.size() > composite_word.size()) return type_of_composite(name.substr(composite_word.size() + 1));
  if (name.starts_with(composite_array_word) && name.size() > composite_array_word.size())
    return type_of_composite(name.substr(composite_array_word.size() + 1)) - composite_arrays;
  for (const auto& [alias, type] : aliases) {
    if (alias == name) return type;
  }
  constexpr std::string_view array = " array";  // text ARRAY, as earlier versions have stored it
  if (name.ends_with(array)) return array_type_of(named(name.substr(0, name.size() - array.size()))).oid;
  const auto found = std::ranges::find_if(type_table, [&](const Type& type) { return type.name == name || type.words == name; });
  return found == type_table.end() || is_bits(found->oid) || is_renamed(found->oid) ? oid::unknown : found->oid;
}

/// SQLite's rules (https://sqlite.org/datatype3.html, section 3.1).
uint32_t by_affinity(std::string_view name) {
  const auto has = [&](std::string_view part) { return name.contains(part); };
  if (name.empty()) return oid::unknown;
  if (has("int")) return oid::int8;
  if (has("char") || has("clob") || has("text")) return oid::text;
  if (has("blob")) return oid::bytea;
  if (has("real") || has("floa") || has("doub")) return oid::float8;
  return oid::numeric;
}

int32_t modifier_of(uint32_t type, const Words& words) {
  constexpr int32_t header = 4;
  const std::vector<int32_t>& numbers = words.numbers;
  if (!numbers.empty() && type_of(type).element != oid::unknown) return modifier_of(type_of(type).element, words);
  if (type == oid::interval) return interval_modifier(words.literal, numbers.empty() ? -1 : numbers[0]).value_or(-1);
  if (is_time(type)) return !numbers.empty() && numbers[0] <= 6 ? numbers[0] : -1;
  if (numbers.empty() || numbers[0] < 1 || numbers[0] > 10'485'760) return -1;
  if (is_bits(type)) return numbers[0];
  if (type == oid::varchar || type == oid::bpchar) return numbers[0] + header;
  if (type != oid::numeric || numbers[0] > 1000) return -1;
  return ((numbers[0] << 16) | (numbers.size() > 1 ? numbers[1] & 0x7ff : 0)) + header;
}

}  // namespace

std::span<const Type> types() { return type_table; }

namespace {

/// FNV-1a.
uint32_t hash_of(std::string_view name) {
  uint32_t hash = 2'166'136'261;
  for (const char c : sql::to_lower(name)) hash = (hash ^ static_cast<uint8_t>(c)) * 16'777'619;
  return hash;
}

}  // namespace

uint32_t type_of_enumeration(std::string_view name) { return uint32_t{3} << 29 | hash_of(name) >> 3; }
uint32_t type_of_composite(std::string_view name) { return uint32_t{3} << 28 | hash_of(name) >> 4; }
uint32_t type_of_made_range(std::string_view name, uint32_t element) {
  const auto place = static_cast<uint32_t>(std::ranges::find(ranged_types, element) - ranged_types.begin());
  return uint32_t{3} << 27 | place << 22 | hash_of(name) >> 10;
}

namespace {

/// Types that are made have their numbers alone; what is given out stays.
const Type& array_of_made(uint32_t type) {
  thread_local std::map<uint32_t, Type> known;
  const Type made = is_composite_array(type)    ? Type{type, "_record", "record[]", -1, 'A', type + composite_arrays}
                    : is_made_range_array(type) ? Type{type, "_range", "range[]", -1, 'A', type + range_arrays}
                                                : Type{type, "_enum", "enum[]", -1, 'A', type + enumeration_arrays};
  return known.try_emplace(type, made).first->second;
}

}  // namespace

const Type& type_of(uint32_t wanted) {
  static constexpr Type enumeration{oid::unknown, "enum", "enum", 4, 'E'};
  static constexpr Type composite{oid::unknown, "record", "record", -1, 'C'};
  static constexpr Type range{oid::unknown, "range", "range", -1, 'R'};
  if (is_enumeration(wanted)) return enumeration;
  if (is_composite(wanted)) return composite;
  if (is_made_range(wanted)) return range;
  if (is_enumeration_array(wanted) || is_composite_array(wanted) || is_made_range_array(wanted)) return array_of_made(wanted);
  const auto found = std::ranges::find(type_table, wanted, &Type::oid);
  if (found != type_table.end()) return *found;
  const auto* const array = std::ranges::find(object_arrays, wanted, &Type::oid);
  return array == object_arrays.end() ? type_of(oid::text) : *array;
}

const Type& array_type_of(uint32_t element) {
  if (is_enumeration(element)) return type_of(element - enumeration_arrays);
  if (is_composite(element)) return type_of(element - composite_arrays);
  if (is_made_range(element)) return type_of(element - range_arrays);
  const auto found = std::ranges::find(type_table, element, &Type::element);
  return element == oid::unknown || found == type_table.end() ? type_of(oid::text_array) : *found;
}

const Type& array_type_in_expression(uint32_t element) {
  const auto* const array = std::ranges::find(object_arrays, element, &Type::element);
  return array == object_arrays.end() ? array_type_of(element) : *array;
}

static DeclaredType read_declared_type(std::string_view declared) {
  const Words words = words_of(declared);
  if (words.name == catalog_word && !words.numbers.empty()) return {static_cast<uint32_t>(words.numbers.front()), -1};
  const uint32_t range = made_range_of(words);
  const uint32_t known = range != oid::unknown ? range : named(words.name);
  const bool names_object =
      known == oid::unknown &&
      std::ranges::count(std::array{"regclass", "regnamespace", "regproc", "regprocedure", "regrole"}, words.name) > 0;
  const uint32_t type = known != oid::unknown ? known : names_object ? uint32_t{oid::text} : by_affinity(words.name);
  const bool drops_zeros = words.literal.empty() && (is_composite(type) || is_composite_array(type) || has_numeric_ends(type));
  return {type, modifier_of(type, words), words.name == long_numeric, words.collation, drops_zeros, {}, words.ascii_collation};
}

DeclaredType declared_type(std::string_view declared) {
  return decoded(declared, [&] { return read_declared_type(declared); });
}

bool has_numeric_ends(uint32_t type) {
  const uint32_t range = is_range(type) ? type : type_of(type).element;
  return is_range(range) && element_of_range(range) == oid::numeric;
}

std::string keeping_zeros(std::string declaration) {
  if (declared_type(declaration).drops_zeros)
    declaration.insert(declaration.ends_with(')') ? declaration.rfind('(') : declaration.size(), sql::text_affinity_suffix);
  return declaration;
}

std::string numeric_declaration(int32_t modifier) {
  constexpr int number_digits = 15, integer_digits = 18;  // that come back
  if (modifier < 4) return std::string{long_numeric};
  const int precision = (modifier - 4) >> 16, scale = (modifier - 4) & 0x7ff;
  const bool fits = signed_scale(scale) >= 0 && precision <= (scale == 0 ? integer_digits : number_digits);
  return std::string{fits ? type_of(oid::numeric).name : long_numeric} + "(" + std::to_string(precision) + "," +
         std::to_string(scale) + ")";
}

std::string bits_declaration(uint32_t type, int32_t length) {
  return std::string{type_of(type).name} + " text" + (length < 0 ? "" : "(" + std::to_string(length) + ")");
}

std::string as_declared(std::string_view words) {
  for (const auto& [alias, type] : aliases)
    if (is_renamed(type) && alias.substr(0, alias.find(' ')) == words) return std::string{alias};
  constexpr std::string_view interval = "interval ";
  if (!words.starts_with(interval)) return std::string{words};
  const std::string_view fields = words.substr(interval.size(), words.find('(') - interval.size());
  if (fields.empty() || !interval_modifier(fields, -1)) return std::string{words};
  return std::string{interval} + sql::quote_text(fields) + std::string{words.substr(interval.size() + fields.size())};
}

std::string with_order(std::string declaration) {
  if (declaration == "json" || declaration == "jsonb" || declaration == "name") return declaration.append(sql::text_affinity_suffix);
  if (declaration == type_of(oid::citext).name) return std::move(declaration) + " COLLATE NOCASE";
  return declaration.starts_with(long_numeric) ? std::move(declaration) + " COLLATE decimal" : std::move(declaration);
}

std::string made_name(std::string_view declared) {
  static constexpr std::array words{enumeration_word,     enumeration_array_word, composite_word,
                                    composite_array_word, range_word,             range_array_word};
  const sql::WrittenType type = sql::WrittenType::of(declared);
  if (std::ranges::count(words, type.first) == 0) return {};
  return sql::unquote(type.second) + (type.first.contains("_array_") ? "[]" : "");
}

std::string key_mark(uint32_t type) { return sql::rowid_type_clause(type_of(type).name); }

std::string_view declaration_of(const sql::Table& table, const sql::Column& column) { return sql::type_of_column(table, column); }

uint32_t checked_type(std::string_view declared) {
  return decoded(declared, [&] {
    const Words words = words_of(declared);
    if (const uint32_t range = made_range_of(words); range != oid::unknown) return range;
    return words.name == catalog_word && !words.numbers.empty() ? static_cast<uint32_t>(words.numbers.front()) : named(words.name);
  });
}

std::string type_words(uint32_t type, int32_t modifier) {
  std::string out{type_of(type).words};
  const int32_t number = modifier - 4;
  if (modifier >= 0 && type_of(type).element != oid::unknown) return type_words(type_of(type).element, modifier) + "[]";
  if (is_bits(type) && modifier >= 0) return out + "(" + std::to_string(modifier) + ")";
  if (type == oid::interval && modifier >= 0) {
    if (!interval_fields(modifier).empty()) (out += ' ') += interval_fields(modifier);
    return interval_places(modifier) > 6 ? out : out + "(" + std::to_string(interval_places(modifier)) + ")";
  }
  if (is_time(type) && modifier >= 0) return out.insert(std::min(out.find(' '), out.size()), "(" + std::to_string(modifier) + ")");
  if (modifier < 4) return out;
  if (type == oid::numeric) return out + "(" + std::to_string(number >> 16) + "," + std::to_string(signed_scale(number)) + ")";
  return out + "(" + std::to_string(number) + ")";
}

uint32_t type_of_value(const codec::ValueView& value) {
  if (std::holds_alternative<int64_t>(value)) return oid::int8;
  if (std::holds_alternative<double>(value)) return oid::float8;
  if (std::holds_alternative<codec::BlobView>(value)) return oid::bytea;
  return oid::text;
}

}  // namespace ddb::pg
