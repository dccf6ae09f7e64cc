#include "pg/catalog/operator_classes.hpp"

#include <algorithm>
#include <array>

#include "pg/catalog/values.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;
using Rows = std::vector<CatalogRow>;

constexpr uint32_t any_array = 2277;
constexpr uint32_t any_enumeration = 3500;
constexpr uint32_t any_range = 3831;
constexpr uint32_t any_element = 2283;
constexpr int64_t hash_method = 405, gist_method = 783, gin_method = 2742, brin_method = 3580, spgist_method = 4000;

struct OperatorClass {
  int64_t oid;
  std::string_view name;
  int64_t family;
  uint32_t type;
  bool is_default = true;
  int64_t method = btree_method;
  int64_t kept_as = 0;  // the type of what the index holds; zero: the column's
};
/// Those of PostgreSQL 15 whose types are here.
constexpr std::array operator_classes{
    OperatorClass{1978, "int4_ops", 1976, oid::int4},
    OperatorClass{1979, "int2_ops", 1976, oid::int2},
    OperatorClass{1981, "oid_ops", 1989, oid::oid},
    OperatorClass{3122, "date_ops", 434, oid::date},
    OperatorClass{3123, "float8_ops", 1970, oid::float8},
    OperatorClass{3124, "int8_ops", 1976, oid::int8},
    OperatorClass{3125, "numeric_ops", 1988, oid::numeric},
    OperatorClass{3126, "text_ops", 1994, oid::text},
    OperatorClass{3127, "timestamptz_ops", 434, oid::timestamptz},
    OperatorClass{3128, "timestamp_ops", 434, oid::timestamp},
    OperatorClass{4217, "text_pattern_ops", 2095, oid::text, false},
    OperatorClass{4218, "varchar_pattern_ops", 2095, oid::text, false},
    OperatorClass{4219, "bpchar_pattern_ops", 2097, oid::bpchar, false},
    OperatorClass{10000, "array_ops", 397, any_array},
    OperatorClass{10003, "bool_ops", 424, oid::boolean},
    OperatorClass{10004, "bpchar_ops", 426, oid::bpchar},
    OperatorClass{10006, "bytea_ops", 428, oid::bytea},
    OperatorClass{10007, "char_ops", 429, oid::character},
    OperatorClass{10009, "cidr_ops", 1974, oid::inet, false},
    OperatorClass{10012, "float4_ops", 1970, oid::float4},
    OperatorClass{10015, "inet_ops", 1974, oid::inet},
    OperatorClass{10022, "interval_ops", 1982, oid::interval},
    OperatorClass{10024, "macaddr_ops", 1984, oid::macaddr},
    OperatorClass{10028, "name_ops", 1994, oid::name},
    OperatorClass{10032, "oidvector_ops", 1991, oid::oidvector},
    OperatorClass{10034, "record_ops", 2994, oid::record},
    OperatorClass{10038, "time_ops", 1996, oid::time},
    OperatorClass{10041, "timetz_ops", 2000, oid::timetz},
    OperatorClass{10044, "varchar_ops", 1994, oid::text, false},
    OperatorClass{10065, "uuid_ops", 2968, oid::uuid},
    OperatorClass{10069, "enum_ops", 3522, any_enumeration},
    OperatorClass{10076, "range_ops", 3901, any_range},
    OperatorClass{10088, "jsonb_ops", 4033, oid::jsonb},
    OperatorClass{10001, "array_ops", 627, any_array, true, hash_method, 0},
    OperatorClass{10005, "bpchar_ops", 427, oid::bpchar, true, hash_method, 0},
    OperatorClass{10008, "char_ops", 431, oid::character, true, hash_method, 0},
    OperatorClass{10010, "cidr_ops", 1975, oid::inet, false, hash_method, 0},
    OperatorClass{10011, "date_ops", 435, oid::date, true, hash_method, 0},
    OperatorClass{10013, "float4_ops", 1971, oid::float4, true, hash_method, 0},
    OperatorClass{10014, "float8_ops", 1971, oid::float8, true, hash_method, 0},
    OperatorClass{10016, "inet_ops", 1975, oid::inet, true, hash_method, 0},
    OperatorClass{10017, "inet_ops", 3550, oid::inet, false, gist_method, 0},
    OperatorClass{10018, "inet_ops", 3794, oid::inet, true, spgist_method, 0},
    OperatorClass{10019, "int2_ops", 1977, oid::int2, true, hash_method, 0},
    OperatorClass{10020, "int4_ops", 1977, oid::int4, true, hash_method, 0},
    OperatorClass{10021, "int8_ops", 1977, oid::int8, true, hash_method, 0},
    OperatorClass{10023, "interval_ops", 1983, oid::interval, true, hash_method, 0},
    OperatorClass{10025, "macaddr_ops", 1985, oid::macaddr, true, hash_method, 0},
    OperatorClass{10029, "name_ops", 1995, oid::name, true, hash_method, 0},
    OperatorClass{10030, "numeric_ops", 1998, oid::numeric, true, hash_method, 0},
    OperatorClass{10031, "oid_ops", 1990, oid::oid, true, hash_method, 0},
    OperatorClass{10033, "oidvector_ops", 1992, oid::oidvector, true, hash_method, 0},
    OperatorClass{10035, "record_ops", 6194, oid::record, true, hash_method, 0},
    OperatorClass{10037, "text_ops", 1995, oid::text, true, hash_method, 0},
    OperatorClass{10039, "time_ops", 1997, oid::time, true, hash_method, 0},
    OperatorClass{10040, "timestamptz_ops", 1999, oid::timestamptz, true, hash_method, 0},
    OperatorClass{10042, "timetz_ops", 2001, oid::timetz, true, hash_method, 0},
    OperatorClass{10045, "varchar_ops", 1995, oid::text, false, hash_method, 0},
    OperatorClass{10046, "timestamp_ops", 2040, oid::timestamp, true, hash_method, 0},
    OperatorClass{10048, "bool_ops", 2222, oid::boolean, true, hash_method, 0},
    OperatorClass{10049, "bytea_ops", 2223, oid::bytea, true, hash_method, 0},
    OperatorClass{10056, "text_pattern_ops", 2229, oid::text, false, hash_method, 0},
    OperatorClass{10057, "varchar_pattern_ops", 2229, oid::text, false, hash_method, 0},
    OperatorClass{10058, "bpchar_pattern_ops", 2231, oid::bpchar, false, hash_method, 0},
    OperatorClass{10064, "array_ops", 2745, any_array, true, gin_method, 2283},
    OperatorClass{10066, "uuid_ops", 2969, oid::uuid, true, hash_method, 0},
    OperatorClass{10070, "enum_ops", 3523, any_enumeration, true, hash_method, 0},
    OperatorClass{10071, "tsvector_ops", 3626, oid::tsvector},
    OperatorClass{10072, "tsvector_ops", 3655, oid::tsvector, true, gist_method, 0},
    OperatorClass{10073, "tsvector_ops", 3659, oid::tsvector, true, gin_method, 25},
    OperatorClass{10074, "tsquery_ops", 3683, oid::tsquery},
    OperatorClass{10077, "range_ops", 3903, any_range, true, hash_method, 0},
    OperatorClass{10078, "range_ops", 3919, any_range, true, gist_method, 0},
    OperatorClass{10079, "range_ops", 3474, any_range, true, spgist_method, 0},
    OperatorClass{10086, "text_ops", 4017, oid::text, true, spgist_method, 0},
    OperatorClass{10089, "jsonb_ops", 4034, oid::jsonb, true, hash_method, 0},
    OperatorClass{10090, "jsonb_ops", 4036, oid::jsonb, true, gin_method, 25},
    OperatorClass{10091, "jsonb_path_ops", 4037, oid::jsonb, false, gin_method, 23},
    OperatorClass{10092, "bytea_minmax_ops", 4064, oid::bytea, true, brin_method, 17},
    OperatorClass{10093, "bytea_bloom_ops", 4578, oid::bytea, false, brin_method, 17},
    OperatorClass{10094, "char_minmax_ops", 4062, oid::character, true, brin_method, 18},
    OperatorClass{10095, "char_bloom_ops", 4577, oid::character, false, brin_method, 18},
    OperatorClass{10096, "name_minmax_ops", 4065, oid::name, true, brin_method, 19},
    OperatorClass{10097, "name_bloom_ops", 4579, oid::name, false, brin_method, 19},
    OperatorClass{10098, "int8_minmax_ops", 4054, oid::int8, true, brin_method, 20},
    OperatorClass{10099, "int8_minmax_multi_ops", 4602, oid::int8, false, brin_method, 20},
    OperatorClass{10100, "int8_bloom_ops", 4572, oid::int8, false, brin_method, 20},
    OperatorClass{10101, "int2_minmax_ops", 4054, oid::int2, true, brin_method, 21},
    OperatorClass{10102, "int2_minmax_multi_ops", 4602, oid::int2, false, brin_method, 21},
    OperatorClass{10103, "int2_bloom_ops", 4572, oid::int2, false, brin_method, 21},
    OperatorClass{10104, "int4_minmax_ops", 4054, oid::int4, true, brin_method, 23},
    OperatorClass{10105, "int4_minmax_multi_ops", 4602, oid::int4, false, brin_method, 23},
    OperatorClass{10106, "int4_bloom_ops", 4572, oid::int4, false, brin_method, 23},
    OperatorClass{10107, "text_minmax_ops", 4056, oid::text, true, brin_method, 25},
    OperatorClass{10108, "text_bloom_ops", 4573, oid::text, false, brin_method, 25},
    OperatorClass{10109, "oid_minmax_ops", 4068, oid::oid, true, brin_method, 26},
    OperatorClass{10110, "oid_minmax_multi_ops", 4606, oid::oid, false, brin_method, 26},
    OperatorClass{10111, "oid_bloom_ops", 4580, oid::oid, false, brin_method, 26},
    OperatorClass{10115, "float4_minmax_ops", 4070, oid::float4, true, brin_method, 700},
    OperatorClass{10116, "float4_minmax_multi_ops", 4608, oid::float4, false, brin_method, 700},
    OperatorClass{10117, "float4_bloom_ops", 4582, oid::float4, false, brin_method, 700},
    OperatorClass{10118, "float8_minmax_ops", 4070, oid::float8, true, brin_method, 701},
    OperatorClass{10119, "float8_minmax_multi_ops", 4608, oid::float8, false, brin_method, 701},
    OperatorClass{10120, "float8_bloom_ops", 4582, oid::float8, false, brin_method, 701},
    OperatorClass{10121, "macaddr_minmax_ops", 4074, oid::macaddr, true, brin_method, 829},
    OperatorClass{10122, "macaddr_minmax_multi_ops", 4609, oid::macaddr, false, brin_method, 829},
    OperatorClass{10123, "macaddr_bloom_ops", 4583, oid::macaddr, false, brin_method, 829},
    OperatorClass{10127, "inet_minmax_ops", 4075, oid::inet, false, brin_method, 869},
    OperatorClass{10128, "inet_minmax_multi_ops", 4611, oid::inet, false, brin_method, 869},
    OperatorClass{10129, "inet_bloom_ops", 4585, oid::inet, false, brin_method, 869},
    OperatorClass{10130, "inet_inclusion_ops", 4102, oid::inet, true, brin_method, 869},
    OperatorClass{10131, "bpchar_minmax_ops", 4076, oid::bpchar, true, brin_method, 1042},
    OperatorClass{10132, "bpchar_bloom_ops", 4586, oid::bpchar, false, brin_method, 1042},
    OperatorClass{10133, "time_minmax_ops", 4077, oid::time, true, brin_method, 1083},
    OperatorClass{10134, "time_minmax_multi_ops", 4612, oid::time, false, brin_method, 1083},
    OperatorClass{10135, "time_bloom_ops", 4587, oid::time, false, brin_method, 1083},
    OperatorClass{10136, "date_minmax_ops", 4059, oid::date, true, brin_method, 1082},
    OperatorClass{10137, "date_minmax_multi_ops", 4605, oid::date, false, brin_method, 1082},
    OperatorClass{10138, "date_bloom_ops", 4576, oid::date, false, brin_method, 1082},
    OperatorClass{10139, "timestamp_minmax_ops", 4059, oid::timestamp, true, brin_method, 1114},
    OperatorClass{10140, "timestamp_minmax_multi_ops", 4605, oid::timestamp, false, brin_method, 1114},
    OperatorClass{10141, "timestamp_bloom_ops", 4576, oid::timestamp, false, brin_method, 1114},
    OperatorClass{10142, "timestamptz_minmax_ops", 4059, oid::timestamptz, true, brin_method, 1184},
    OperatorClass{10143, "timestamptz_minmax_multi_ops", 4605, oid::timestamptz, false, brin_method, 1184},
    OperatorClass{10144, "timestamptz_bloom_ops", 4576, oid::timestamptz, false, brin_method, 1184},
    OperatorClass{10145, "interval_minmax_ops", 4078, oid::interval, true, brin_method, 1186},
    OperatorClass{10146, "interval_minmax_multi_ops", 4613, oid::interval, false, brin_method, 1186},
    OperatorClass{10147, "interval_bloom_ops", 4588, oid::interval, false, brin_method, 1186},
    OperatorClass{10148, "timetz_minmax_ops", 4058, oid::timetz, true, brin_method, 1266},
    OperatorClass{10149, "timetz_minmax_multi_ops", 4604, oid::timetz, false, brin_method, 1266},
    OperatorClass{10150, "timetz_bloom_ops", 4575, oid::timetz, false, brin_method, 1266},
    OperatorClass{10153, "numeric_minmax_ops", 4055, oid::numeric, true, brin_method, 1700},
    OperatorClass{10154, "numeric_minmax_multi_ops", 4603, oid::numeric, false, brin_method, 1700},
    OperatorClass{10155, "numeric_bloom_ops", 4574, oid::numeric, false, brin_method, 1700},
    OperatorClass{10156, "uuid_minmax_ops", 4081, oid::uuid, true, brin_method, 2950},
    OperatorClass{10157, "uuid_minmax_multi_ops", 4614, oid::uuid, false, brin_method, 2950},
    OperatorClass{10158, "uuid_bloom_ops", 4589, oid::uuid, false, brin_method, 2950},
    OperatorClass{10159, "range_inclusion_ops", 4103, any_range, true, brin_method, 3831},
};

struct Family {
  int64_t oid;
  std::string_view name;
  int64_t method = btree_method;
};
constexpr std::array operator_families{
    Family{397, "array_ops"},
    Family{424, "bool_ops"},
    Family{426, "bpchar_ops"},
    Family{428, "bytea_ops"},
    Family{429, "char_ops"},
    Family{434, "datetime_ops"},
    Family{1970, "float_ops"},
    Family{1974, "network_ops"},
    Family{1976, "integer_ops"},
    Family{1982, "interval_ops"},
    Family{1984, "macaddr_ops"},
    Family{1988, "numeric_ops"},
    Family{1989, "oid_ops"},
    Family{1991, "oidvector_ops"},
    Family{1994, "text_ops"},
    Family{1996, "time_ops"},
    Family{2000, "timetz_ops"},
    Family{2095, "text_pattern_ops"},
    Family{2097, "bpchar_pattern_ops"},
    Family{2968, "uuid_ops"},
    Family{2994, "record_ops"},
    Family{3522, "enum_ops"},
    Family{3901, "range_ops"},
    Family{4033, "jsonb_ops"},
    Family{427, "bpchar_ops", hash_method},
    Family{431, "char_ops", hash_method},
    Family{435, "date_ops", hash_method},
    Family{627, "array_ops", hash_method},
    Family{1971, "float_ops", hash_method},
    Family{1975, "network_ops", hash_method},
    Family{1977, "integer_ops", hash_method},
    Family{1983, "interval_ops", hash_method},
    Family{1985, "macaddr_ops", hash_method},
    Family{1990, "oid_ops", hash_method},
    Family{1992, "oidvector_ops", hash_method},
    Family{1995, "text_ops", hash_method},
    Family{1997, "time_ops", hash_method},
    Family{1998, "numeric_ops", hash_method},
    Family{1999, "timestamptz_ops", hash_method},
    Family{2001, "timetz_ops", hash_method},
    Family{2040, "timestamp_ops", hash_method},
    Family{2222, "bool_ops", hash_method},
    Family{2223, "bytea_ops", hash_method},
    Family{2229, "text_pattern_ops", hash_method},
    Family{2231, "bpchar_pattern_ops", hash_method},
    Family{2745, "array_ops", gin_method},
    Family{2969, "uuid_ops", hash_method},
    Family{3474, "range_ops", spgist_method},
    Family{3523, "enum_ops", hash_method},
    Family{3550, "network_ops", gist_method},
    Family{3626, "tsvector_ops"},
    Family{3655, "tsvector_ops", gist_method},
    Family{3659, "tsvector_ops", gin_method},
    Family{3683, "tsquery_ops"},
    Family{3794, "network_ops", spgist_method},
    Family{3903, "range_ops", hash_method},
    Family{3919, "range_ops", gist_method},
    Family{4017, "text_ops", spgist_method},
    Family{4034, "jsonb_ops", hash_method},
    Family{4036, "jsonb_ops", gin_method},
    Family{4037, "jsonb_path_ops", gin_method},
    Family{4054, "integer_minmax_ops", brin_method},
    Family{4055, "numeric_minmax_ops", brin_method},
    Family{4056, "text_minmax_ops", brin_method},
    Family{4058, "timetz_minmax_ops", brin_method},
    Family{4059, "datetime_minmax_ops", brin_method},
    Family{4062, "char_minmax_ops", brin_method},
    Family{4064, "bytea_minmax_ops", brin_method},
    Family{4065, "name_minmax_ops", brin_method},
    Family{4068, "oid_minmax_ops", brin_method},
    Family{4070, "float_minmax_ops", brin_method},
    Family{4074, "macaddr_minmax_ops", brin_method},
    Family{4075, "network_minmax_ops", brin_method},
    Family{4076, "bpchar_minmax_ops", brin_method},
    Family{4077, "time_minmax_ops", brin_method},
    Family{4078, "interval_minmax_ops", brin_method},
    Family{4081, "uuid_minmax_ops", brin_method},
    Family{4102, "network_inclusion_ops", brin_method},
    Family{4103, "range_inclusion_ops", brin_method},
    Family{4572, "integer_bloom_ops", brin_method},
    Family{4573, "text_bloom_ops", brin_method},
    Family{4574, "numeric_bloom_ops", brin_method},
    Family{4575, "timetz_bloom_ops", brin_method},
    Family{4576, "datetime_bloom_ops", brin_method},
    Family{4577, "char_bloom_ops", brin_method},
    Family{4578, "bytea_bloom_ops", brin_method},
    Family{4579, "name_bloom_ops", brin_method},
    Family{4580, "oid_bloom_ops", brin_method},
    Family{4582, "float_bloom_ops", brin_method},
    Family{4583, "macaddr_bloom_ops", brin_method},
    Family{4585, "network_bloom_ops", brin_method},
    Family{4586, "bpchar_bloom_ops", brin_method},
    Family{4587, "time_bloom_ops", brin_method},
    Family{4588, "interval_bloom_ops", brin_method},
    Family{4589, "uuid_bloom_ops", brin_method},
    Family{4602, "integer_minmax_multi_ops", brin_method},
    Family{4603, "numeric_minmax_multi_ops", brin_method},
    Family{4604, "timetz_minmax_multi_ops", brin_method},
    Family{4605, "datetime_minmax_multi_ops", brin_method},
    Family{4606, "oid_minmax_multi_ops", brin_method},
    Family{4608, "float_minmax_multi_ops", brin_method},
    Family{4609, "macaddr_minmax_multi_ops", brin_method},
    Family{4611, "network_minmax_multi_ops", brin_method},
    Family{4612, "time_minmax_multi_ops", brin_method},
    Family{4613, "interval_minmax_multi_ops", brin_method},
    Family{4614, "uuid_minmax_multi_ops", brin_method},
    Family{6194, "record_ops", hash_method},
};

Rows pg_opclass(const Environment&, const sql::Schema&, sqlite3*) {
  constexpr int64_t letters = 2275;  // cstring, as which an index keeps names
  Rows out;
  for (const OperatorClass& one : operator_classes)
    out.push_back({number(one.oid), number(one.method), text(one.name), number(catalog_namespace), number(owner),
                   number(one.family), number(one.type), boolean(one.is_default),
                   number(one.type == oid::name && one.method == btree_method ? letters : one.kept_as)});
  return out;
}

Rows pg_opfamily(const Environment&, const sql::Schema&, sqlite3*) {
  Rows out;
  for (const Family& one : operator_families)
    out.push_back({number(one.oid), number(one.method), text(one.name), number(catalog_namespace), number(owner)});
  return out;
}

constexpr int64_t default_collation = 100;
constexpr int64_t plain_collation = 950;  // C

Rows pg_collation(const Environment&, const sql::Schema&, sqlite3*) {
  const auto row = [](int64_t oid, std::string_view name, std::string_view provider, codec::Value words) {
    return CatalogRow{number(oid),   text(name),     number(catalog_namespace),
                      number(owner), text(provider), boolean(true),
                      number(-1),    words,          words,
                      null(),        null()};
  };
  Rows out{row(default_collation, "default", "d", null()), row(plain_collation, "C", "c", text("C")),
           row(951, "POSIX", "c", text("POSIX"))};
  for (const std::string& name : language_collations()) {
    out.push_back(row(collation_number_of({.collation = name}), name, "i", null()));
    out.back()[9] = text(name.substr(0, name.size() - language_suffix.size()));
  }
  return out;
}

}  // namespace

int64_t method_named(std::string_view name) {
  constexpr int64_t bloom_method = 13'900;  // of an extension: any number that is free
  return name == "hash"     ? hash_method
         : name == "bloom"  ? bloom_method
         : name == "gist"   ? gist_method
         : name == "gin"    ? gin_method
         : name == "brin"   ? brin_method
         : name == "spgist" ? spgist_method
                            : btree_method;
}

int64_t operator_class_named(std::string_view method, std::string_view name) {
  const int64_t number = method_named(method);
  const auto found =
      std::ranges::find_if(operator_classes, [&](const OperatorClass& one) { return one.method == number && one.name == name; });
  return found == operator_classes.end() ? 0 : found->oid;
}

uint32_t kept_type(uint32_t type, int64_t operator_class) {
  const auto found = std::ranges::find(operator_classes, operator_class, &OperatorClass::oid);
  if (found == operator_classes.end()) return type;
  if (found->method == hash_method) return oid::int4;
  return found->kept_as == any_element                        ? type_of(type).element
         : found->kept_as == any_range || found->kept_as == 0 ? type
                                                              : static_cast<uint32_t>(found->kept_as);
}

int64_t operator_class_of(uint32_t type, std::string_view method) {
  const uint32_t wanted = type == oid::varchar                    ? uint32_t{oid::text}
                          : type == oid::cidr                     ? uint32_t{oid::inet}
                          : is_enumeration(type)                  ? any_enumeration
                          : type == oid::oidvector                ? type
                          : is_range(type)                        ? any_range
                          : type_of(type).element != oid::unknown ? any_array
                                                                  : type;
  const int64_t number = method_named(method);
  const auto found = std::ranges::find_if(
      operator_classes, [&](const OperatorClass& one) { return one.type == wanted && one.is_default && one.method == number; });
  return found == operator_classes.end() ? 0 : found->oid;
}

int64_t collation_number_of(const DeclaredType& declared) {
  constexpr int64_t languages = 12'500;
  if (declared.collation == "C" || declared.collation == "POSIX") return plain_collation + (declared.collation == "C" ? 0 : 1);
  if (!declared.collation.empty()) {
    const auto& all = language_collations();
    return languages + (std::ranges::find(all, declared.collation) - all.begin());
  }
  const uint32_t type = declared.oid;
  const uint32_t element = type_of(type).element == oid::unknown ? type : type_of(type).element;
  if (element == oid::name) return plain_collation;
  return element == oid::text || element == oid::varchar || element == oid::bpchar ? default_collation : 0;
}

std::span<const CatalogTable> order_catalogs() {
  static constexpr std::array tables{CatalogTable{"pg_opclass", pg_opclass}, CatalogTable{"pg_opfamily", pg_opfamily},
                                     CatalogTable{"pg_collation", pg_collation}};
  return tables;
}

}  // namespace ddb::pg
