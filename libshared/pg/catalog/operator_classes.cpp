#include "pg/catalog/operator_classes.hpp"

#include <algorithm>
#include <map>

#include "pg/catalog/values.hpp"
#include "pg/type/collation.hpp"
#include "sql/row/collation_versions.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

constexpr uint32_t any_array = 2277;
constexpr uint32_t any_enumeration = 3500;
constexpr uint32_t any_range = 3831;
constexpr uint32_t any_element = 2283;

struct OperatorClass {
  int64_t oid;
  std::string name;
  int64_t family;
  std::string family_name;
  uint32_t type;
  std::string_view method;
  bool is_default;
  uint32_t kept_as = 0;  // the type of what the index holds; zero: the column's
};

/// Most types have these classes, whose names differ only by a suffix: int4_ops for btree and hash, and int4_minmax_ops,
/// int4_minmax_multi_ops and int4_bloom_ops for brin. So do those of their families.
struct UsualClasses {
  struct Numbers {
    int64_t oid = 0;  // zero: there is none
    int64_t family = 0;
  };
  std::string_view name;
  uint32_t type;
  std::string_view family;
  Numbers btree, hash = {}, minmax = {}, multi = {}, bloom = {};
};
/// The first line of a type has its defaults.
constexpr auto usual_classes = std::to_array<UsualClasses>({
    {"array", any_array, "array", {10000, 397}, {10001, 627}},
    {"bool", oid::boolean, "bool", {10003, 424}, {10048, 2222}},
    {"bpchar", oid::bpchar, "bpchar", {10004, 426}, {10005, 427}, {10131, 4076}, {}, {10132, 4586}},
    {"bytea", oid::bytea, "bytea", {10006, 428}, {10049, 2223}, {10092, 4064}, {}, {10093, 4578}},
    {"char", oid::character, "char", {10007, 429}, {10008, 431}, {10094, 4062}, {}, {10095, 4577}},
    {"date", oid::date, "datetime", {3122, 434}, {}, {10136, 4059}, {10137, 4605}, {10138, 4576}},
    {"enum", any_enumeration, "enum", {10069, 3522}, {10070, 3523}},
    {"float4", oid::float4, "float", {10012, 1970}, {10013, 1971}, {10115, 4070}, {10116, 4608}, {10117, 4582}},
    {"float8", oid::float8, "float", {3123, 1970}, {10014, 1971}, {10118, 4070}, {10119, 4608}, {10120, 4582}},
    {"inet", oid::inet, "network", {10015, 1974}, {10016, 1975}, {}, {10128, 4611}, {10129, 4585}},
    {"int2", oid::int2, "integer", {1979, 1976}, {10019, 1977}, {10101, 4054}, {10102, 4602}, {10103, 4572}},
    {"int4", oid::int4, "integer", {1978, 1976}, {10020, 1977}, {10104, 4054}, {10105, 4602}, {10106, 4572}},
    {"int8", oid::int8, "integer", {3124, 1976}, {10021, 1977}, {10098, 4054}, {10099, 4602}, {10100, 4572}},
    {"interval", oid::interval, "interval", {10022, 1982}, {10023, 1983}, {10145, 4078}, {10146, 4613}, {10147, 4588}},
    {"jsonb", oid::jsonb, "jsonb", {10088, 4033}, {10089, 4034}},
    {"macaddr", oid::macaddr, "macaddr", {10024, 1984}, {10025, 1985}, {10121, 4074}, {10122, 4609}, {10123, 4583}},
    {"name", oid::name, "text", {10028, 1994}, {10029, 1995}},
    {"numeric", oid::numeric, "numeric", {3125, 1988}, {10030, 1998}, {10153, 4055}, {10154, 4603}, {10155, 4574}},
    {"oid", oid::oid, "oid", {1981, 1989}, {10031, 1990}, {10109, 4068}, {10110, 4606}, {10111, 4580}},
    {"oidvector", oid::oidvector, "oidvector", {10032, 1991}, {10033, 1992}},
    {"range", any_range, "range", {10076, 3901}, {10077, 3903}},
    {"record", oid::record, "record", {10034, 2994}, {10035, 6194}},
    {"text", oid::text, "text", {3126, 1994}, {10037, 1995}, {10107, 4056}, {}, {10108, 4573}},
    {"time", oid::time, "time", {10038, 1996}, {10039, 1997}, {10133, 4077}, {10134, 4612}, {10135, 4587}},
    {"timestamp", oid::timestamp, "datetime", {3128, 434}, {}, {10139, 4059}, {10140, 4605}, {10141, 4576}},
    {"timestamptz", oid::timestamptz, "datetime", {3127, 434}, {}, {10142, 4059}, {10143, 4605}, {10144, 4576}},
    {"timetz", oid::timetz, "timetz", {10041, 2000}, {10042, 2001}, {10148, 4058}, {10149, 4604}, {10150, 4575}},
    {"tsquery", oid::tsquery, "tsquery", {10074, 3683}},
    {"tsvector", oid::tsvector, "tsvector", {10071, 3626}},
    {"uuid", oid::uuid, "uuid", {10065, 2968}, {10066, 2969}, {10156, 4081}, {10157, 4614}, {10158, 4589}},
    {"bpchar_pattern", oid::bpchar, "bpchar_pattern", {4219, 2097}, {10058, 2231}},
    {"cidr", oid::inet, "network", {10009, 1974}, {10010, 1975}},
    {"text_pattern", oid::text, "text_pattern", {4217, 2095}, {10056, 2229}},
    {"varchar", oid::text, "text", {10044, 1994}, {10045, 1995}},
    {"varchar_pattern", oid::text, "text_pattern", {4218, 2095}, {10057, 2229}},
});

std::vector<OperatorClass> make_operator_classes() {
  std::vector<OperatorClass> all{
      {10011, "date_ops", 435, "date_ops", oid::date, "hash", true},
      {10017, "inet_ops", 3550, "network_ops", oid::inet, "gist", false},
      {10018, "inet_ops", 3794, "network_ops", oid::inet, "spgist", true},
      {10040, "timestamptz_ops", 1999, "timestamptz_ops", oid::timestamptz, "hash", true},
      {10046, "timestamp_ops", 2040, "timestamp_ops", oid::timestamp, "hash", true},
      {10064, "array_ops", 2745, "array_ops", any_array, "gin", true, any_element},
      {10072, "tsvector_ops", 3655, "tsvector_ops", oid::tsvector, "gist", true},
      {10073, "tsvector_ops", 3659, "tsvector_ops", oid::tsvector, "gin", true, oid::text},
      {10078, "range_ops", 3919, "range_ops", any_range, "gist", true},
      {10079, "range_ops", 3474, "range_ops", any_range, "spgist", true},
      {10086, "text_ops", 4017, "text_ops", oid::text, "spgist", true},
      {10090, "jsonb_ops", 4036, "jsonb_ops", oid::jsonb, "gin", true, oid::text},
      {10091, "jsonb_path_ops", 4037, "jsonb_path_ops", oid::jsonb, "gin", false, oid::int4},
      {10096, "name_minmax_ops", 4065, "name_minmax_ops", oid::name, "brin", true, oid::name},
      {10097, "name_bloom_ops", 4579, "name_bloom_ops", oid::name, "brin", false, oid::name},
      {10127, "inet_minmax_ops", 4075, "network_minmax_ops", oid::inet, "brin", false, oid::inet},
      {10130, "inet_inclusion_ops", 4102, "network_inclusion_ops", oid::inet, "brin", true, oid::inet},
      {10159, "range_inclusion_ops", 4103, "range_inclusion_ops", any_range, "brin", true, any_range},
  };
  for (const UsualClasses& one : usual_classes) {
    const bool is_first = &one == std::ranges::find(usual_classes, one.type, &UsualClasses::type);
    const auto add = [&](UsualClasses::Numbers numbers, std::string_view method, const char* suffix, bool is_default) {
      if (numbers.oid != 0)
        all.push_back({numbers.oid, std::string{one.name} + suffix, numbers.family, std::string{one.family} + suffix, one.type,
                       method, is_default, method == "brin" ? one.type : 0});
    };
    add(one.btree, "btree", "_ops", is_first);
    add(one.hash, "hash", "_ops", is_first);
    add(one.minmax, "brin", "_minmax_ops", is_first);
    add(one.multi, "brin", "_minmax_multi_ops", false);
    add(one.bloom, "brin", "_bloom_ops", false);
  }
  std::ranges::sort(all, {}, &OperatorClass::oid);
  return all;
}

/// Of those of PostgreSQL 15 whose types are here.
const std::vector<OperatorClass>& operator_classes() {
  static const std::vector<OperatorClass> all = make_operator_classes();
  return all;
}

/// Zero: there is none.
int64_t find_class(std::string_view method, const auto& is_wanted) {
  const int64_t number = method_named(method);
  const auto found = std::ranges::find_if(
      operator_classes(), [&](const OperatorClass& one) { return is_wanted(one) && method_named(one.method) == number; });
  return found == operator_classes().end() ? 0 : found->oid;
}

void pg_opclass(Rows& out, const Schema&) {
  constexpr int64_t letters = 2275;  // cstring, as which an index keeps names
  for (const OperatorClass& one : operator_classes())
    out.add({one.oid, method_named(one.method), one.name, catalog_namespace, owner, one.family, one.type, one.is_default,
             one.type == oid::name && one.method == "btree" ? letters : one.kept_as});
}

void pg_opfamily(Rows& out, const Schema&) {
  std::map<int64_t, const OperatorClass*> families;
  for (const OperatorClass& one : operator_classes()) families[one.family] = &one;
  for (const auto& [oid, one] : families) out.add({oid, method_named(one->method), one->family_name, catalog_namespace, owner});
}

constexpr int64_t default_collation_oid = 100;
constexpr int64_t plain_collation = 950;  // C

constexpr int64_t first_language = 12'500;

void pg_collation(Rows& out, const Schema& schema) {
  const std::string version = built_collation_version(schema);
  const auto add = [&](int64_t oid, const sql::CollationDescriptor& one) {
    const bool is_icu = !sql::LanguageName::parse(one.order).value_or(sql::LanguageName{.is_libc = true}).is_libc;
    out.add({oid, collation_identity(schema, one.order).name, catalog_namespace, owner,
             one.order.empty() ? 'd'
             : is_icu          ? 'i'
                               : 'c',
             !is_nondeterministic(one.order), -1});
    if (is_icu) out.set("colliculocale", {one.icu_locale});
    else out.set("collcollate, collctype", {or_null(one.lc_collate), or_null(one.lc_ctype)});
    if (sorts_by_language(one.order)) out.set("collversion", {version});
  };
  add(default_collation_oid, {""});
  add(plain_collation, {"C", "C", "C"});
  add(plain_collation + 1, {"POSIX", "POSIX", "POSIX"});
  for (int64_t oid = first_language; const std::string& order : language_collations()) {
    const std::string name = collation_identity(schema, order).name;
    add(oid++, {order, name, name, std::string{sql::LanguageName::parse(order).value_or(sql::LanguageName{}).tag}});
  }
  for (const auto& [id, object] : schema.collations) {
    if (object.name == sql::default_collation_name) continue;
    add(oid_of(id), *sql::object_as<sql::CollationDescriptor>(object));
    out.set("collnamespace, collowner", {namespace_oid(schema, object.name), owner_oid(schema, id)});
  }
}

}  // namespace

int64_t method_named(std::string_view name) {
  const auto* const found = std::ranges::find(index_methods, name, &IndexMethod::name);
  return (found == index_methods.end() ? index_methods.front() : *found).oid;
}

int64_t operator_class_named(std::string_view method, std::string_view name) {
  return find_class(method, [&](const OperatorClass& one) { return one.name == name; });
}

uint32_t kept_type(uint32_t type, int64_t operator_class) {
  const auto found = std::ranges::find(operator_classes(), operator_class, &OperatorClass::oid);
  if (found == operator_classes().end()) return type;
  if (found->method == "hash") return oid::int4;
  if (found->kept_as == any_element) return type_of(type).element;
  return found->kept_as == any_range || found->kept_as == 0 ? type : found->kept_as;
}

int64_t operator_class_of(uint32_t type, std::string_view method) {
  const uint32_t wanted = type == oid::varchar                    ? uint32_t{oid::text}
                          : type == oid::cidr                     ? uint32_t{oid::inet}
                          : is_enumeration(type)                  ? any_enumeration
                          : type == oid::oidvector                ? type
                          : is_range(type)                        ? any_range
                          : type_of(type).element != oid::unknown ? any_array
                                                                  : type;
  return find_class(method, [&](const OperatorClass& one) { return one.type == wanted && one.is_default; });
}

std::string built_collation_version(const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    if (const std::string* const other = sql::other_collation_version(table)) return *other;
  return sql::running_collation_version();
}

int64_t collation_number_of(const DeclaredType& declared, const Schema* schema) {
  if (const auto* const created = schema != nullptr ? find_created_collation(*schema, declared.collation) : nullptr)
    return oid_of(created->id);
  if (!declared.ascii_collation.empty()) return collation_number_of({.collation = std::string{declared.ascii_collation}});
  if (declared.collation == "C" || declared.collation == "POSIX") return plain_collation + (declared.collation == "C" ? 0 : 1);
  if (!declared.collation.empty()) {
    const auto& all = language_collations();
    return first_language + (std::ranges::find(all, declared.collation) - all.begin());
  }
  const uint32_t type = declared.oid;
  const uint32_t element = type_of(type).element == oid::unknown ? type : type_of(type).element;
  if (element == oid::name) return plain_collation;
  return element == oid::text || element == oid::varchar || element == oid::bpchar ? default_collation_oid : 0;
}

const Catalogs order_catalogs{{"pg_opclass", pg_opclass}, {"pg_opfamily", pg_opfamily}, {"pg_collation", pg_collation}};

}  // namespace ddb::pg
