// Functions that PostgreSQL's clients call, as SQL functions of a session's connection.
#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <chrono>
#include <ranges>

#include "base/assert.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domain_columns.hpp"
#include "pg/catalog/environment.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/partition_key.hpp"
#include "pg/define/rule_text.hpp"
#include "pg/define/shown_routine.hpp"
#include "pg/depend/bound_body.hpp"
#include "pg/function/aggregate.hpp"
#include "pg/function/kernels.hpp"
#include "pg/parse/layout.hpp"
#include "pg/query/bind/context.hpp"
#include "pg/query/tree/missing_names.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/numbers.hpp"
#include "pg/type/pseudo_types.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/styled_text.hpp"
#include "pg/type/system_relations.hpp"
#include "pg/type/values.hpp"
#include "sql/condition/volatile_calls.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

/// What a clock in the session's time zone shows now.
std::string local_now(const Call& call) { return timestamp_text(call.zone().to_wall(call.beginning()), false).value_or(""); }
auto now(const Call& call) { return timestamp_text(call.beginning(), true); }
auto statement_timestamp(const Call& call) {
  const int64_t begun = call.environment().statement_microseconds;
  return timestamp_text(begun == 0 ? call.beginning() : begun - unix_microseconds_at_2000, true);
}
auto clock_timestamp(const Call& call) {
  return timestamp_text(call.environment().unix_microseconds() - unix_microseconds_at_2000, true);
}
std::string current_date(const Call& call) { return local_now(call).substr(0, 10); }
std::string local_time(const Call& call) { return local_now(call).substr(11); }
std::string current_time(const Call& call) { return call.zone().time_with_offset(call.beginning()); }
/// The moment of its beginning: no two of one session have the same, and later ones have more.
int64_t transaction_number(const Call& call) { return call.beginning() + unix_microseconds_at_2000; }

std::string version() { return std::string{"PostgreSQL 15.0 (ddb), SQL by SQLite "} + sqlite3_libversion(); }
void current_database(const Call& call) { call.give(call.environment().database); }
std::vector<std::string> search_path(const Call& call) {
  const Environment& session = call.environment();
  const auto schema = call.schema();
  return usable_part(path_of(session.settings->get("search_path").value_or("public"), session.user, *schema), session, *schema);
}
/// The first one of those that exist.
void current_schema(const Call& call) {
  if (const auto path = search_path(call); !path.empty()) call.give(path.front());
}
std::string current_schemas(const Call& call, bool implicit) {
  std::vector<std::string> path = search_path(call);
  if (implicit) path.insert(path.begin(), "pg_catalog");
  return fmt::format("{{{}}}", fmt::join(path, ","));
}
void notify(const Call& call) {
  call.environment().note_effect();
  call.give(call.environment().notify(call.text(0), call.text(1)));
}
void current_user(const Call& call) { call.give(call.environment().user); }
void session_user(const Call& call) {
  call.give(call.environment().login.empty() ? call.environment().user : call.environment().login);
}
void backend_pid(const Call& call) { call.give(int64_t{call.environment().process}); }

void current_setting(const Call& call) {
  const std::string name = call.text(0);
  if (const auto value = call.environment().settings->get(name)) return call.give(*value);
  if (call.integer(1) == 0) call.fail(SqlState::undefined_object, "unrecognized configuration parameter \"" + name + "\"");
}
void set_config(const Call& call) {
  call.environment().note_effect();
  Settings& settings = *call.environment().settings;
  const std::string name = call.text(0), value = call.null(1) ? settings.initial(name).value_or("") : call.text(1);
  const auto set = settings.set(name, value, call.integer(2) != 0);
  set ? call.give(name.contains('.') ? value : settings.get(name)) : call.fail(set.error());
}

/// A cast that takes text as a parameter of that type does; other values stay.
void cast(const Call& call, uint32_t type) {
  if (call.type(0) != SQLITE_TEXT) return call.give_value(call.view(0));
  call.give(take_value(call.bytes(0), type, Format::text, call.zone()));
}
template <uint32_t type>
void cast_to(const Call& call) {
  type == oid::boolean&& call.type(0) == SQLITE_INTEGER ? call.give(call.integer(0) != 0) : cast(call, type);
}
SqlResult<codec::Value> to_named_type(std::string_view text, std::string_view name) {
  if (name == "name") return name_of_text(text);
  if (name == "_name") return with_each_leaf(text, name_of_text);
  const auto type = std::ranges::find(types(), name, &Type::name);
  return take_value(text, type == types().end() ? oid::text : type->oid, Format::text);
}

/// An integer is a tid already.
SqlResult<codec::Value> to_tid(const Call& call, std::string_view text) {
  return call.type(0) == SQLITE_INTEGER ? codec::Value{call.integer(0)} : take_value(text, oid::tid, Format::text);
}

// Arrays.

Array array(const Call& call) { return call.texts(0); }
/// ARRAY[ARRAY[1, 2], ARRAY[3, 4]]
SqlResult<std::string> array_of_arrays(const Call& call) {
  const Array parts = call.texts(0);
  const auto is_empty = [](const std::optional<std::string>& part) { return !part || *part == "{}"; };
  if (std::ranges::all_of(parts, is_empty)) return "{}";
  if (std::ranges::none_of(parts, is_empty)) return nested_array_text(parts);
  return refuse("2202E", "multidimensional arrays must have array expressions with matching dimensions");
}
/// Quotes double at each level of ROW(ROW(...)): thirty levels would take gigabytes.
SqlResult<std::string> record(const Call& call) {
  constexpr size_t longest = 64 << 20;
  size_t bytes = 0;
  for (int i = 0; i < call.count(); ++i) bytes += call.bytes(i).size();
  if (bytes > longest)
    return refuse(SqlState::program_limit_exceeded, "requested length too large: the values of a record take more than 64 MB");
  return record_text(call.texts(0));
}
/// In a dimension from 1; nullopt: there is none.
std::optional<int64_t> array_length(std::string_view text, size_t dimension) {
  const std::vector<size_t> sizes = sizes_of(text);
  return dimension - 1 < sizes.size() ? std::optional<int64_t>{sizes[dimension - 1]} : std::nullopt;
}
template <bool upper>
std::optional<int64_t> array_bound(std::string_view text, size_t dimension) {
  const auto size = array_length(text, dimension);
  return size ? first_place(text, dimension) + (upper ? *size - 1 : 0) : size;
}
Array subscripts(std::string_view text, size_t dimension, bool reversed) {
  const int64_t first = first_place(text, dimension), size = array_length(text, dimension).value_or(0);
  Array out;
  for (int64_t i = 0; i < size; ++i) out.emplace_back(std::to_string(first + (reversed ? size - 1 - i : i)));
  return out;
}
/// ARRAY(SELECT ...), where no rows make an empty one.
void array_of_rows(const Call& call) { call.null(0) ? call.give("{}") : call.give_value(call.view(0)); }
/// NULL is among the elements of NULL, as far as = ANY goes: nobody knows.
template <bool texts>
std::string array_json_of(const std::optional<Array>& elements) {
  return elements ? array_json(*elements, texts) : "[null]";
}
/// {k,0} to $."k"[0]
std::optional<std::string> json_path(const Array& keys) {
  std::string path = "$";
  for (const auto& key : keys) {
    if (!key) return std::nullopt;
    path += !key->empty() && std::ranges::all_of(*key, sql::is_digit) ? "[" + *key + "]" : ".\"" + *key + "\"";
  }
  return path;
}
std::optional<std::string> array_element(const std::string& text, std::optional<size_t> place) {
  const Array elements = array_of(text);
  const size_t at = place.value_or(0) - (text.starts_with('{') ? 1 : 0);                          // int2vector counts from 0
  if (elements.empty() && !text.starts_with('{') && at < text.size()) return text.substr(at, 1);  // and a name's letters
  return at < elements.size() ? elements[at] : std::nullopt;
}
void array_dims(const Call& call, std::string_view text) {
  if (const std::string bounds = bounds_text(text); !bounds.empty()) call.give(bounds);
}
void array_dimensions(const Call& call, std::string_view text) {
  if (const size_t count = sizes_of(text).size(); count > 0) call.give(count);
}
std::string array_to_string(std::string_view text, std::string_view separator, const std::optional<std::string>& null) {
  Array all = leaves_of(text);
  std::ranges::replace(all, std::optional<std::string>{}, null);
  return joined_texts(all, separator);
}

// Views of earlier releases call these.
void add_element(Array& all, const Call& call) { all.push_back(call.text_or_null(0)); }
void give_elements(Array& all, const Call& call) {
  if (!all.empty()) call.give(all);
}
template <class Join>
void add_truth(std::optional<bool>& truth, const Call& call) {
  if (!call.null(0)) truth = Join{}(truth.value_or(call.real(0) != 0), call.real(0) != 0);
}
void give_truth(std::optional<bool>& truth, const Call& call) { call.give(truth); }

// Catalogs.

bool looks_in_public(const Call& call) { return std::ranges::count(search_path(call), "public") > 0; }
/// Whether the search path finds it by its name alone.
bool is_in_path(const Call& call, const sql::Schema& schema, std::string_view stored) {
  return shown_name(schema, stored, search_path(call)) == place_of(schema, stored).name;
}
void give_definition(const Call& call, const std::string& text) { call.give(shown_to(text, *call.schema(), search_path(call))); }

/// Of a type, which may be one that CREATE TYPE has made.
std::string shown_type_words(const Call& call, uint32_t type, int32_t modifier) {
  for (const auto& [name, number] : unlisted_types)
    if (number == type) return std::string{name};
  for (const SystemRelation& one : system_relations())
    if (row_type_number(one) == type) return std::string{one.name};
  const auto schema = call.schema();
  const auto made = made_type(*schema, type);
  const std::string stored = made ? made->name : domain_name(*schema, type);
  if (stored.empty()) return type_words(type, modifier);
  const Place place = place_of(*schema, stored);
  const std::string name = shown_identifier(place.name) + ((made ? made->array : is_domain_array(type)) ? "[]" : "");
  const bool bare = place.schema == "public" ? looks_in_public(call) : is_in_path(call, *schema, stored);
  return bare ? name : shown_identifier(place.schema) + "." + name;
}

std::string format_type(const Call& call, uint32_t type, std::optional<int32_t> modifier) {
  return shown_type_words(call, type, modifier.value_or(-1));
}
int64_t number_of_type(const sql::Schema& schema, std::string_view written) {
  const auto [space, own, rest] = WrittenName::of(written);
  const std::string name = (space.empty() || space == "pg_catalog" ? own : sql::stored_name_of(schema, {space, own})) + rest;
  const std::string one = name.substr(0, name.find('['));
  const bool is_view = schema.find_view(one) != nullptr && type_of_cast(one) == oid::unknown;
  const auto made = is_view ? made_type(schema, type_of_composite(one)) : made_type(schema, one);
  if (const auto* const domain = made ? nullptr : schema.find_type(one))
    return oid_of(domain->id) + (one == name ? 0 : domain_array_oids);
  const std::string bare = one.substr(0, one.find('('));
  const auto is_it = [&](const Type& known) { return bare == known.name || bare == known.words; };
  const auto known = std::ranges::find_if(types(), is_it);
  const bool bits = known != types().end() && is_bits(known->oid);  // which a declaration calls otherwise
  const uint32_t type = made   ? made->type
                        : bits ? known->oid
                               : declared_type(one == "integer" ? "int4"
                                               : one == "real"  ? "float4"
                                                                : as_declared(one))
                                     .oid;
  return name.contains('[') ? array_type_of(type).oid : type;
}
/// nullopt: the search path has no type of this name.
SqlResult<std::optional<int64_t>> find_type_number(const Call& call, std::string_view written) {
  const auto schema = call.schema();
  const auto [space, own, rest] = WrittenName::of(written);
  const std::string words = own + rest.substr(0, rest.find('['));
  const bool is_own = space.empty() || space == "pg_catalog";
  if (is_own && (is_type(own) || type_of_cast(words) != oid::unknown || own == "bit" || own == "varbit"))
    return number_of_type(*schema, written);
  for (const std::string& where : space.empty() ? search_path(call) : std::vector{space})
    if (const std::string stored = sql::stored_name_of(*schema, {where, own});
        made_type(*schema, stored) || schema->find_type(stored) != nullptr)
      return number_of_type(*schema, fmt::format("{}.{}{}", sql::quote_name(where), sql::quote_name(own), rest));
  if (const auto number = is_own && rest.empty() ? look_up(unlisted_types, own) : std::nullopt) return *number;
  if (const auto* const system = is_own && rest.empty() ? find_system_relation(own) : nullptr) return row_type_number(*system);
  if (is_own && queries::is_missing_type(own)) return refuse("0A000", fmt::format("the number of type {} is not supported", own));
  return std::nullopt;
}
/// {int,text} as {23,25}
std::string numbers_of_types(const sql::Schema& schema, std::string_view names) {
  Array out = array_of(names);
  for (auto& one : out)
    if (one && one->find_first_not_of("0123456789") != one->npos) one = std::to_string(number_of_type(schema, *one));
  return array_text(out);
}
/// pg__int4(value [, type [, 1: the value is a string]]) and its like. Other values may lack braces: vectors of the catalogs,
/// and the operands of stored expressions, whose rows must stay readable.
void to_array(const Call& call, std::string_view text) {
  if (call.count() == 2 && !check_braces(text, oid::text_array)) return call.give_value(call.view(0));
  if (const auto formed = call.count() == 3 ? check_braces(text, static_cast<uint32_t>(call.integer(1))) : SqlResult<void>{};
      !formed)
    return call.fail(formed.error());
  call.count() <= 1 ? call.give(plain_array(text)) : cast(call, static_cast<uint32_t>(call.integer(1)));
}
std::vector<std::string> names_of_array_casts() {
  std::vector<std::string> out;
  for (const Type& type : types())
    if (type.element != oid::unknown) out.push_back("pg_" + std::string{type.name});
  return out;
}
void owner_name(const Call& call) { call.give(role_name(call.environment(), call.integer(0))); }

/// Where the last argument is true, without parentheses around the whole.
void expression(const Call& call, const std::string& text) {
  const sql::ParsedStatement s = sql::parse_statement(text);
  const bool is_interval = text.starts_with('\'') && text.ends_with("'::interval");
  const auto length = is_interval ? interval_of(text.substr(1, text.rfind('\'') - 1)) : std::nullopt;
  if (length && is_styled(oid::interval, call.zone().styles()))
    return call.give("'" + styled_text(interval_text(*length), oid::interval, call.zone()) + "'::interval");
  const bool closed = call.integer(2) != 0 && s.symbol(0, "(") && sql::skip_parentheses(s, 0, s.tokens.size()) == s.tokens.size();
  give_definition(call, closed ? text.substr(1, text.size() - 2) : text);
}
Parentheses parentheses_for(bool pretty) { return pretty ? Parentheses::needed : Parentheses::all; }

void index_definition(const Call& call) {
  const auto schema = call.schema();
  const auto index = find_index(*schema, call.integer(0));
  if (!index) return;
  const auto position = static_cast<size_t>(call.integer(1));
  if (position == 0) return give_definition(call, index_text(*index, parentheses_for(call.integer(2) != 0)));
  if (position > index->columns.size()) return call.give("");
  IndexView ascending = *index;  // a column alone is shown without its order
  ascending.columns[position - 1].descending = false;
  call.give(index_column(ascending, position));
}
/// Of ascending and descending keys NULLs come first and last here.
void index_property(const Call& call) {
  const auto schema = call.schema();
  const auto index = find_index(*schema, call.integer(0));
  const auto position = static_cast<size_t>(call.integer(1)) - 1;
  if (!index || position >= index->columns.size()) return;
  const std::string property = call.text(2);
  const bool down = index->columns[position].descending;
  if (property == "asc" || property == "nulls_first") call.give(int64_t{!down});
  if (property == "desc" || property == "nulls_last") call.give(int64_t{down});
}
void constraint_definition(const Call& call) {
  const auto schema = call.schema();
  if (const auto index = find_index(*schema, call.integer(0))) return give_definition(call, constraint_text(*index));
  for (const auto& one : constraints_beside(*schema, parentheses_for(call.integer(1) != 0), call.integer(0)))
    if (one.oid == call.integer(0)) return give_definition(call, one.text);
  for (const DomainView& domain : domains_in(*schema))
    for (const DomainView::Check& check : domain.checks)
      if (check.oid == call.integer(0)) return give_definition(call, check.text);
}
void partition_key_definition(const Call& call) {
  const auto schema = call.schema();
  for (const auto& [id, table] : schema->tables) {
    const auto key = oid_of(id) == call.integer(0) ? PartitionKey::of(table) : std::nullopt;
    if (!key) continue;
    const std::string words = key->words(table);
    const size_t list = words.find('(');
    call.give(words.substr(0, list) + shown_to(words.substr(list), *schema, search_path(call)));
  }
}
/// Of a view or a materialized view.
std::optional<std::string> view_definition(const Call& call, int64_t number) {
  const auto schema = call.schema();
  const auto shown = [&](const sql::View& view) {
    return shown_to(view_query(view, *schema, call.zone()), *schema, search_path(call));
  };
  for (const auto& [id, view] : schema->views)
    if (oid_of(id) == number) return shown(view);
  const auto name = relation_name(*schema, number);
  const sql::View* const query = name ? find_query(*schema, *name) : nullptr;
  return query != nullptr ? std::optional{shown(*query)} : std::nullopt;
}
void rule_definition(const Call& call, int64_t rule, bool pretty) {
  const auto schema = call.schema();
  for (const auto& [id, one] : schema->triggers)
    if (oid_of(id) == rule && one.is_rule()) return call.give(define::shown_rule(one, *schema, call.zone(), search_path(call)));
  const auto name = relation_name(*schema, rule - catalog::rule_oids);
  if (const auto query = name ? view_definition(call, rule - catalog::rule_oids) : std::nullopt)
    call.give(fmt::format("CREATE RULE \"_RETURN\" AS\n    ON SELECT TO {} DO INSTEAD {}",
                          shown_place(place_of(*schema, *name), !pretty || !is_in_path(call, *schema, *name)), *query));
}
std::vector<std::string> path_of_relations(const Call& call) {
  const Environment& session = call.environment();
  const auto schema = call.schema();
  return usable_part(path_with_temporaries(session.settings->get("search_path").value_or("public"), session.user, *schema),
                     session, *schema);
}
std::string stored_sequence_name(const Call& call, const std::string& name) {
  const auto schema = call.schema();
  const std::vector<std::string> path = path_of_relations(call);
  return queries::Context{.schema = *schema, .path = path}.stored_text(name);
}
/// By a name that may have its schema, or else is looked for.
std::optional<int64_t> find_relation(const Call& call, std::string_view name) {
  const auto schema = call.schema();
  const auto [space, own, rest] = WrittenName::of(name);
  if (!rest.empty()) return relation_number(*schema, name);  // SQLite's clients do not quote
  if (space == "pg_catalog") return relation_number(*schema, own);
  if (!space.empty()) return relation_number(*schema, NameResolver{*schema, std::nullopt}.relation(space, own));
  for (const std::string& one : path_of_relations(call))
    if (const auto found =
            one == "pg_catalog" ? std::nullopt : relation_number(*schema, sql::stored_name_of(*schema, {one, own})))
      return found;
  const auto found = relation_number(*schema, own);
  const bool is_outside_path = found && place_of(*schema, own).name == own && find_system_relation(own) == nullptr;
  return is_outside_path && !call.environment().settings->strictness().allows(sql::Leniency::inexact_name) ? std::nullopt : found;
}
std::optional<std::string> shown_relation(const Call& call, int64_t number) {
  const auto schema = call.schema();
  const auto name = relation_name(*schema, number);
  if (!name) return std::nullopt;
  // A path without public, as that of pg_dump, finds such a relation only by a leniency that PostgreSQL lacks.
  const Place place = place_of(*schema, *name);
  const bool is_beyond = place.schema == "public" && find_system_relation(number) == nullptr && !looks_in_public(call);
  return shown_place(place, is_beyond || !is_in_path(call, *schema, *name));
}
bool is_visible(const Call& call) {
  if (const SystemRelation* const system = find_system_relation(call.integer(0))) return system->schema == "pg_catalog";
  const auto schema = call.schema();
  const auto name = relation_name(*schema, call.integer(0));
  return !name || is_in_path(call, *schema, *name);
}
/// The same of a type or a function; PostgreSQL's own are always seen.
bool is_visible_object(const Call& call, uint32_t type) {
  const auto schema = call.schema();
  const auto made = made_type(*schema, type);
  const auto routine = made ? std::nullopt : find_routine(*schema, call.integer(0));
  const std::string name = made ? made->name : routine ? routine->name : domain_name(*schema, type);
  return name.empty() || is_in_path(call, *schema, name);
}
bool is_visible_collation(const Call& call, int64_t number) {
  const auto schema = call.schema();
  for (const auto& [id, collation] : schema->collations)
    if (oid_of(id) == number) return is_in_path(call, *schema, collation.name);
  return true;
}
/// The OID of the only built-in function with this name, and with these types of arguments if they are given; zero: none.
SqlResult<int64_t> built_in_number(const Call& call, const std::string& name, const std::optional<std::string>& types) {
  const auto query = sql::Query::prepare(call.db(),
                                         "SELECT iif(count(*) = 1, min(oid), 0) FROM pg_proc "
                                         "WHERE proname = ?1 AND pronamespace = 11 AND proargtypes = ifnull(?2, proargtypes)");
  if (!query) return refuse(query.error());
  query->bind(1, std::string_view{name});
  if (types) query->bind(2, std::string_view{*types});
  return query->step() == SQLITE_ROW ? SqlResult<int64_t>{query->integer(0)} : refuse(sql::sqlite_error(call.db()));
}
/// Of a number, of f, or of shop.f(int, text). Zero: there is no such function.
SqlResult<int64_t> function_number(const Call& call, const std::string& text) {
  if (const int64_t number = call.integer(0) != 0 ? call.integer(0) : type_function_number(text); number != 0) return number;
  const sql::ParsedStatement s = sql::parse_statement(text);
  const auto name = [&](size_t i) { return s.at(i).starts_with('"') ? s.name(i) : sql::to_lower(s.at(i)); };
  const size_t last = s.symbol(1, ".") ? 2 : 0;
  if (!s.is_name(last)) return 0;
  std::optional<std::string> types, numbers;
  if (s.symbol(last + 1, "(")) {
    const auto model =
        Routine::read("CREATE FUNCTION f" + text.substr(s.tokens[last + 1].offset) + " RETURNS void LANGUAGE sql AS 'SELECT'");
    if (!model) return std::unexpected(model.error());
    types = model->signature();
    numbers.emplace();
    for (const auto& argument : model->arguments)
      *numbers += fmt::format("{}{}", numbers->empty() ? "" : " ", number_of_type(*call.schema(), argument.type));
  }
  const auto schema = call.schema();
  for (const std::string& where : last > 0 ? std::vector{name(0)} : search_path(call)) {
    const auto views =
        DropFunctionCommand::Name{sql::stored_name_of_routine(*schema, {where, name(last)}), types}.views_in(*schema);
    if (views.size() > 1) return refuse("42725", "more than one function named \"" + text + "\"");
    if (!views.empty()) return oid_of(schema->find_routine(views.front())->id);
  }
  const auto number = last == 0 || name(0) == "pg_catalog" ? built_in_number(call, name(last), numbers) : 0;
  if (number != 0 || !types) return number;  // the catalogs name functions that pg_proc lacks
  if (queries::is_built_in(name(last)) || queries::is_missing_function(name(last)))
    return refuse("0A000", "looking up the built-in function " + text + " is not supported", "search pg_proc");
  return refuse("42883", "function \"" + text + "\" does not exist");
}
/// A relation's name for its number, and its number for its name.
void regclass(const Call& call, const std::string& text) {
  if (call.type(0) == SQLITE_INTEGER) return call.give(shown_relation(call, call.integer(0)).value_or(text));
  const auto number = number_in<int64_t>(text), found = number ? number : find_relation(call, text);
  found ? call.give(*found) : call.fail(SqlState::undefined_table, "relation \"" + text + "\" does not exist");
}
/// The same of a schema.
std::vector<std::pair<std::string_view, int64_t>> namespaces_of(const sql::Schema& schema) {
  std::vector<std::pair<std::string_view, int64_t>> out{{"pg_catalog", 11}, {"public", 2200}, {"information_schema", 13'000}};
  for (const auto& [id, space] : schema.namespaces) out.emplace_back(space.identity.name, oid_of(id));
  return out;
}
SqlResult<int64_t> namespace_number(const sql::Schema& schema, const std::string& said) {
  const std::string wanted = said.starts_with('"') ? sql::unquote(said) : said;
  for (const auto& [name, oid] : namespaces_of(schema))
    if (name == wanted) return oid;
  return refuse(SqlState::invalid_schema_name, "schema \"" + wanted + "\" does not exist");
}
/// pg_regnamespace(name) is its number, and the other way round.
void regnamespace(const Call& call) {
  const auto schema = call.schema();
  if (call.type(0) != SQLITE_INTEGER) return call.give(namespace_number(*schema, call.text(0)));
  for (const auto& [name, oid] : namespaces_of(*schema))
    if (oid == call.integer(0)) return call.give(name);
  call.give(call.integer(0) == 0 ? "-" : call.text(0));
}
/// a integer, m public.mood
std::string shown_arguments(const Call& call, const std::string& list) {
  constexpr std::string_view head = "CREATE FUNCTION f(";
  const std::string text = shown_to(std::string{head} + list + ")", *call.schema(), search_path(call));
  return text.substr(head.size(), text.size() - head.size() - 1);
}
void routine_arguments(const Call& call) {
  if (const auto routine = find_routine(*call.schema(), call.integer(0))) call.give(shown_arguments(call, routine->shown));
}
/// Those that tell it from others of its name.
void routine_identity(const Call& call) {
  if (const auto routine = find_routine(*call.schema(), call.integer(0)))
    call.give(shown_arguments(call, shown_columns(routine->arguments)));
}
std::string shown_result(const Call& call, const Routine& routine) {
  return !routine.table ? (routine.rows ? "SETOF " : "") + shown_arguments(call, shown_columns({{"", routine.returns}}))
                        : "TABLE(" + shown_arguments(call, shown_columns(routine.columns)) + ")";
}
void routine_result(const Call& call) {
  const auto routine = find_routine(*call.schema(), call.integer(0));
  if (routine && !routine->procedure) call.give(shown_result(call, *routine));
}
void routine_definition(const Call& call) {
  const auto schema = call.schema();
  const auto routine = find_routine(*schema, call.integer(0));
  if (!routine) return;
  if (routine->aggregate) return call.give(routine->definition);
  call.give(fmt::format("CREATE OR REPLACE {} {}({})\n{}{}", routine->kind(),
                        shown_place(place_of(*schema, routine->stored_name()), true), shown_arguments(call, routine->shown),
                        routine->procedure ? "" : " RETURNS " + shown_result(call, *routine) + "\n",
                        shown_implementation(with_qualified_body(*routine, *schema))));
}
void routine_bound_body(const Call& call) {
  const auto schema = call.schema();
  const auto routine = find_routine(*schema, call.integer(0));
  const sql::SchemaObject* const stored = routine ? schema->find_routine(routine->stored_name()) : nullptr;
  if (stored == nullptr || !depend::objects_in_bound_body(*stored, *schema)) return;
  const std::string definition = with_qualified_body(*routine, *schema).definition;
  if (const auto tree = Tree::of(definition))
    call.give(definition.substr(BodyLayout::of(SourceText{definition}, tree->root()["sql_body"]).begin));
}
void trigger_definition(const Call& call) {
  const std::string text =
      trigger_text_of(*call.schema(), call.integer(0), parentheses_for(call.integer(1) != 0), looks_in_public(call));
  if (!text.empty()) give_definition(call, text);
}
/// RAISE EXCEPTION: a text, and its SQLSTATE.
void raise_error(const Call& call) { call.fail(SqlState::parse(call.bytes(1), SqlState::raise_exception), call.text(0)); }
/// What an array holds, with spaces between: 23 25.
std::string vector(const std::string& text) { return text.starts_with('{') ? joined_texts(array_of(text), " ") : text; }
std::string relation_words(const Call& call, const std::string& text) {
  return shown_relation(call, call.integer(0)).value_or(text == "0" ? "-" : text);
}
/// What a column of the type regclass stores.
std::string stored_relation_words(const Call& call, const std::string& text) {
  const auto schema = call.schema();
  const auto name = relation_name(*schema, call.integer(0));
  if (!name) return text;
  const Place place = place_of(*schema, *name);
  return shown_place(place, place.schema != "public");
}
void serial_sequence(const Call& call, const std::string& name) {
  const auto schema = call.schema();
  const auto table = find_relation(call, name);
  if (!table) return call.fail(SqlState::undefined_table, "relation \"" + name + "\" does not exist");
  for (const SequenceView& one : sequences_of(*schema, *table))
    if (sql::same_name(one.table->columns[one.position - 1].name, call.text(1)))
      return call.give(shown_place(place_of(*schema, one.name), true));
}
/// obj_description(oid, catalog), and col_description(oid, position).
template <bool column>
void comment(const Call& call) {
  const auto schema = call.schema();
  if (!column) {
    const std::string catalog = call.count() > 1 ? call.text(1) : "";
    if (const std::string said = object_description(*schema, catalog, call.integer(0)); !said.empty()) return call.give(said);
    if (call.count() > 1 && catalog != "pg_class") return;
  }
  const int64_t position = column ? call.integer(1) : 0;
  const sql::Table* const table = table_of_oid(*schema, call.integer(0));
  if (table != nullptr && oid_of(table->id) == call.integer(0) && position >= (column ? 1 : 0) &&
      position <= std::ssize(table->columns)) {
    if (const std::string said = description(*table, static_cast<size_t>(position)); !said.empty()) call.give(said);
  }
  if (const auto index = column ? std::nullopt : find_index(*schema, call.integer(0)); index && !index->comment.empty())
    call.give(index->comment);
}
std::string words_of_type(const Call& call, uint32_t type) {
  if (call.type(0) != SQLITE_INTEGER) return call.text(0);
  const std::string words = shown_type_words(call, type, -1);  // "text" for a number that names no type
  return type == 0 ? "-" : words == "text" && type != oid::text ? call.text(0) : words;
}
void regtype(const Call& call, const std::string& text) {
  if (call.type(0) == SQLITE_INTEGER) return call_body(words_of_type, call);
  if (const auto number = number_in<uint32_t>(text)) return call.give(*number);
  const auto found = find_type_number(call, text);
  if (found && *found) return call.give(**found);
  // What names no type has SQLite's affinity NUMERIC.
  if (found && !text.starts_with('{') && number_of_type(*call.schema(), text) == oid::numeric)
    return call.fail(SqlState::undefined_object, "type \"" + text + "\" does not exist");
  text.starts_with('{') ? call.give(numbers_of_types(*call.schema(), text)) : call.give(number_of_type(*call.schema(), text));
}

// Arrays of regclass and its like. `type` is that of the elements.

SqlResult<int64_t> object_number(const Call& call, const std::string& name, uint32_t type) {
  if (const auto number = number_in<int64_t>(name)) return *number;
  if (type == queries::regnamespace) return namespace_number(*call.schema(), name);
  const bool is_role = type == queries::regrole;
  const auto found = is_role ? role_number(call.environment(), name.starts_with('"') ? sql::unquote(name) : sql::to_lower(name))
                             : find_relation(call, name);
  if (!found)
    return refuse(is_role ? SqlState::undefined_object : SqlState::undefined_table,
                  fmt::format("{} \"{}\" does not exist", is_role ? "role" : "relation", name));
  return *found;
}
void find_object(const Call& call, const std::string& name, uint32_t type) {
  if (const auto number = object_number(call, name, type); number && !number_in<int64_t>(name)) call.give(*number);
}
/// As a regproc, or `with_types` as a regprocedure. A built-in function keeps its number.
void give_function_name(const Call& call, int64_t number, bool with_types) {
  const auto schema = call.schema();
  const auto routine = find_routine(*schema, number);
  if (!routine) return call.give(number == 0 ? "-" : std::to_string(number));
  const std::string name = shown_place(place_of(*schema, routine->name), !is_in_path(call, *schema, routine->name));
  std::vector<std::string> words;
  for (const auto& argument : routine->arguments) words.push_back(shown_arguments(call, shown_columns({{"", argument.type}})));
  call.give(with_types ? fmt::format("{}({})", name, fmt::join(words, ",")) : name);
}
/// to_regproc(), and `with_types` to_regprocedure().
void find_function(const Call& call, const std::string& text, bool with_types) {
  if (with_types && !text.contains('(')) return call.fail(refuse("22P02", "expected a left parenthesis"));
  const auto schema = call.schema();
  const int64_t number = function_number(call, text).value_or(0);
  const auto routine = find_routine(*schema, number);
  if (const auto [space, own, rest] = WrittenName::of(text);
      !routine && (queries::is_built_in(own) || queries::is_missing_function(own)))
    return call.fail(refuse("0A000", "looking up a built-in function is not supported", "search pg_proc"));
  if (routine) give_function_name(call, number, with_types);
}
std::string object_name(const Call& call, int64_t number, uint32_t type) {
  if (number == 0) return "-";
  if (type == oid::regtype) return shown_type_words(call, static_cast<uint32_t>(number), -1);
  if (type == queries::regrole) return shown_identifier(role_name(call.environment(), number));
  if (type == queries::regclass) return shown_relation(call, number).value_or(std::to_string(number));
  const auto schema = call.schema();
  for (const auto& [name, oid] : namespaces_of(*schema))
    if (oid == number) return shown_identifier(name);
  return std::to_string(number);
}
SqlResult<std::string> object_numbers(const Call& call, std::string_view names, uint32_t type) {
  return with_each_leaf(names, [&](const std::string& name) {
    const auto number = object_number(call, name, type);
    return number ? SqlResult<std::string>{std::to_string(*number)} : std::unexpected(number.error());
  });
}
SqlResult<std::string> object_names(const Call& call, std::string_view numbers, uint32_t type) {
  return with_each_leaf(numbers, [&](const std::string& text) -> SqlResult<std::string> {
    const auto number = number_in<int64_t>(text);
    return number ? object_name(call, *number, type) : text;
  });
}
/// Stored views call it.
SqlResult<std::string> regnamespaces(const Call& call, std::string_view names) {
  return object_numbers(call, names, queries::regnamespace);
}

// Advisory locks.

/// 42, or 4,2 of two numbers, which are others than those of one.
std::string lock_name(const Call& call, bool shared) {
  return std::to_string(call.integer(0)) + (call.count() > 1 ? "," + std::to_string(call.integer(1)) : "") +
         std::string{shared ? AdvisoryLocks::shared_suffix : ""};
}
template <bool until_commit, bool shared = false>
void lock_now(const Call& call) {
  if (!until_commit) call.environment().note_effect();  // these are counted
  call.give(call.environment().locks->take(lock_name(call, shared), until_commit));
  call.environment().note_lock();
}
template <bool until_commit, bool shared = false>
void lock_when_free(const Call& call) {
  if (!until_commit) call.environment().note_effect();
  call.give(
      call.environment().locks->wait_for(lock_name(call, shared), until_commit, call.environment().settings->lock_timeout()));
  call.environment().note_lock();
}
template <bool shared>
void unlock(const Call& call) {
  call.environment().note_effect();
  call.give(call.environment().locks->give_back(lock_name(call, shared)));
}
void unlock_all(const Call& call) {
  call.environment().note_effect();
  call.give(call.environment().locks->give_all_back());
}

/// pg_current_key(cursor, table, part)
void current_key(const Call& call) {
  if (!call.environment().current_key)
    return call.fail(SqlState::feature_not_supported, "WHERE CURRENT OF is not supported here");
  const auto key = call.environment().current_key(call.text(0), call.text(1), static_cast<size_t>(call.integer(2)));
  key ? call.give_value(codec::to_view(*key)) : call.fail(sql::from_sql_error(key.error()));
}

void sleep(const Call& call) {
  const double seconds = std::clamp(call.real(0), 0.0, 1e9);
  call.give(call.environment().locks->sleep(std::chrono::duration_cast<Duration>(std::chrono::duration<double>{seconds})));
}

// Of intervals.
struct IntervalSum {
  Interval sum;
  int64_t count;
};
template <bool away>
void interval_step(IntervalSum& total, const Call& call) {
  if (call.null(0)) return;
  const auto interval = interval_of(call.text(0));
  const auto added = interval && away ? times(*interval, -1) : interval;
  const auto sum = added ? plus(total.sum, *added) : std::nullopt;
  if (!sum) return call.fail(SqlState::invalid_datetime_format, "no interval, or too long a sum: \"" + call.text(0) + "\"");
  total = {*sum, total.count + (away ? -1 : 1)};
}
template <bool average>
void interval_value(IntervalSum& total, const Call& call) {
  if (total.count != 0) call.give(average ? times(total.sum, 1.0 / static_cast<double>(total.count)) : total.sum);
}

constinit const AggregateList own_aggregates{
    AggregateOf<Array>::make<add_element, give_elements>("array_agg"),
    AggregateOf<std::optional<bool>>::make<add_truth<std::logical_and<>>, give_truth>("bool_and"),
    AggregateOf<std::optional<bool>>::make<add_truth<std::logical_and<>>, give_truth>("every"),
    AggregateOf<std::optional<bool>>::make<add_truth<std::logical_or<>>, give_truth>("bool_or"),
    AggregateOf<IntervalSum>::make<interval_step<false>, interval_value<false>, interval_step<true>>("pg_sum").in_batches(
        kernels::with<kernels::interval_sum, false>),
    AggregateOf<IntervalSum>::make<interval_step<false>, interval_value<true>, interval_step<true>>("pg_avg").in_batches(
        kernels::with<kernels::interval_sum, true>),
};

constinit const FunctionList of_values{
    Function{"pg_bool", 1, entry<cast_to<oid::boolean>>}.steadily(),
    Function{"pg_bytea", 1, entry<cast_to<oid::bytea>>}.steadily(),
    Function{"pg_uuid", 1, entry<cast_to<oid::uuid>>}.steadily(),
    Function{"pg_inet", 1, entry<cast_to<oid::inet>>}.steadily(),
    Function{"pg_cidr", 1, entry<cast_to<oid::cidr>>}.steadily(),
    Function{"pg_macaddr", 1, entry<cast_to<oid::macaddr>>}.steadily(),
    Function{"pg_xid", 1, entry<cast_to<oid::xid>>}.steadily(),
    Function{"pg_tid", 1, strict<to_tid>}.steadily(),
    Function{"pg_as", 2, strict<to_named_type>}.steadily(),
    Function{"pg_vector", 1, strict<vector>}.steadily(),
    Function{"pg_array", -1, entry<array>},
    Function{"pg_arrays", -1, entry<array_of_arrays>},
    Function{"pg_record", -1, entry<record>},
    Function{"array_dims", strict<array_dims>},
    Function{"pg_subscripts", strict<subscripts>},
    Function{"pg_array_of", 1, entry<array_of_rows>},
    Function{"pg_array_json", 1, entry<array_json_of<false>>},
    Function{"pg_array_texts", 1, entry<array_json_of<true>>},
    Function{"pg_path", 1, entry<json_path>},
    Function{"pg_element", 2, entry<array_element>},
    Function{"array_ndims", strict<array_dimensions>},
    Function{"array_length", entry<array_length>},
    Function{"array_upper", strict<array_bound<true>>},
    Function{"array_lower", strict<array_bound<false>>},
    Function{"array_to_string", entry<array_to_string>},
    Function{"pg__range", -1, entry<to_array>},
};

constinit const FunctionList of_the_clock{
    Function{"now", entry<now>},
    Function{"transaction_timestamp", entry<now>},
    Function{"statement_timestamp", entry<statement_timestamp>},
    Function{"pg_current_timestamp", 0, entry<now>},
    Function{"pg_localtimestamp", 0, entry<local_now>},
    Function{"pg_current_date", 0, entry<current_date>},
    Function{"pg_current_time", 0, entry<current_time>},
    Function{"pg_localtime", 0, entry<local_time>},
    Function{"clock_timestamp", entry<clock_timestamp>},
};

constinit const FunctionList of_the_session{
    Function{"version", entry<version>},
    Function{"current_database", entry<current_database>},
    Function{"current_catalog", 0, entry<current_database>},
    Function{"current_schema", entry<current_schema>},
    Function{"current_schemas", entry<current_schemas>},
    Function{"current_user", 0, entry<current_user>},
    Function{"session_user", 0, entry<session_user>},
    Function{"current_role", 0, entry<current_user>},
    Function{"pg_backend_pid", entry<backend_pid>},
    Function{"pg_is_in_recovery", entry<always<0>>},
    Function{"current_setting", strict<current_setting>},
    Function{"set_config", with_effect<entry<set_config>>},
    Function{"raise_error", -1, entry<raise_error>},
    Function{"pg_regclass", 1, entry<regclass>}.steadily(),
    Function{"pg_regnamespace", 1, strict<regnamespace>}.steadily(),
    Function{"pg_regnamespaces", 1, strict<regnamespaces>}.steadily(),
    Function{"pg_object_numbers", 2, strict<object_numbers>}.steadily(),
    Function{"pg_object_names", 2, strict<object_names>}.steadily(),
    Function{"pg_relation", 1, strict<relation_words>}.steadily(),
    Function{"pg_sequence_name", 1, strict<stored_sequence_name>}.steadily(),
    Function{"pg_relation_name", 1, strict<stored_relation_words>}.steadily(),
    Function{"pg_type_words", 1, strict<words_of_type>}.steadily(),
    Function{"pg_regtype", 1, entry<regtype>}.steadily(),
    Function{"to_regclass", entry<find_relation>}.steadily(),
    Function{"format_type", entry<format_type>}.steadily(),
    Function{"pg_get_userbyid", entry<owner_name>},
    Function{"to_regtype", strict<find_type_number>}.steadily(),
    Function{"pg_find_object", 2, strict<find_object>}.steadily(),
    Function{"pg_function_name", 2, strict<give_function_name>}.steadily(),
    Function{"pg_find_function", 2, strict<find_function>}.steadily(),
    Function{"pg_table_is_visible", entry<is_visible>},
    Function{"pg_type_is_visible", strict<is_visible_object>},
    Function{"pg_function_is_visible", strict<is_visible_object>},
    Function{"pg_collation_is_visible", strict<is_visible_collation>},
    Function{"pg_get_expr", entry<expression>},
    Function{"pg_get_partkeydef", strict<partition_key_definition>},
    Function{"pg_get_indexdef", entry<index_definition>},
    Function{"pg_index_column_has_property", entry<index_property>},
    Function{"pg_get_constraintdef", entry<constraint_definition>},
    Function{"pg_get_viewdef", entry<view_definition>},
    Function{"pg_get_serial_sequence", entry<serial_sequence>},
    Function{"pg_get_statisticsobjdef_columns", entry<always_null>},
    Function{"pg_get_function_result", entry<routine_result>},
    Function{"pg_get_function_arguments", entry<routine_arguments>},
    Function{"pg_get_function_identity_arguments", entry<routine_identity>},
    Function{"pg_get_functiondef", entry<routine_definition>},
    Function{"pg_get_function_sqlbody", entry<routine_bound_body>},
    Function{"pg_get_triggerdef", entry<trigger_definition>},
    Function{"pg_get_ruledef", strict<rule_definition>},
    Function{"pg_notify", with_effect<entry<notify>>},
    Function{"pg_advisory_lock", with_effect<strict<lock_when_free<false>>>},
    Function{"pg_advisory_xact_lock", with_effect<strict<lock_when_free<true>>>},
    Function{"pg_try_advisory_lock", with_effect<strict<lock_now<false>>>},
    Function{"pg_try_advisory_xact_lock", with_effect<strict<lock_now<true>>>},
    Function{"pg_advisory_unlock", with_effect<strict<unlock<false>>>},
    Function{"pg_advisory_lock_shared", with_effect<strict<lock_when_free<false, true>>>},
    Function{"pg_advisory_xact_lock_shared", with_effect<strict<lock_when_free<true, true>>>},
    Function{"pg_try_advisory_lock_shared", with_effect<strict<lock_now<false, true>>>},
    Function{"pg_try_advisory_xact_lock_shared", with_effect<strict<lock_now<true, true>>>},
    Function{"pg_advisory_unlock_shared", with_effect<strict<unlock<true>>>},
    Function{"pg_current_key", 3, strict<current_key>}.steadily(),
    Function{"pg_advisory_unlock_all", with_effect<entry<unlock_all>>},
    Function{"pg_sleep", with_effect<strict<sleep>>},
    Function{"txid_current", entry<transaction_number>},
    Function{"pg_current_xact_id", entry<transaction_number>},
    Function{"obj_description", strict<comment<false>>},
    Function{"col_description", strict<comment<true>>},
    Function{"shobj_description", entry<always_null>},
    Function{"pg_function_number", 1, strict<function_number>},
};

}  // namespace

std::span<const Function> scalar_functions() {
  static const std::vector<Function> all = [] {
    std::vector<Function> out;
    const auto add = [&](Needs needs, std::initializer_list<FunctionList> groups) {
      for (Function one : groups | std::views::join) {
        const std::set<int> counts =
            one.arguments == Function::as_in_table ? queries::argument_counts(one.name) : std::set{one.arguments};
        DDB_ASSERT(!counts.empty());  // it lacks its line in the table
        one.needs = std::max(one.needs, needs);
        for (const int count : counts) one.arguments = count, out.push_back(one);
      }
    };
    add(Needs::nothing, {text_functions,          time_functions,      pattern_functions,
                         array_functions,         made_json_functions, json_path_functions,
                         json_operator_functions, format_functions,    byte_functions,
                         numeric_functions,       real_functions,      answer_functions,
                         range_functions,         composite_functions, search_functions,
                         query_functions,         hstore_functions,    ltree_functions,
                         collation_functions,     geometry_functions,  of_values});
    add(Needs::nothing, {information_functions, crypto_functions});
    for (const Function& one : crypto_functions)
      if (!one.steady) sql::declare_volatile(one.name);
    add(Needs::nothing, {json_record_functions, lexeme_functions});
    add(Needs::nothing, {address_functions, word_functions, zoned_time_functions});
    add(Needs::moment, {of_the_clock});
    add(Needs::session, {privilege_functions, client_functions, catalog_functions, of_the_session});
    static const std::vector<std::string> casts = names_of_array_casts();
    for (const std::string& name : casts) out.emplace_back(name.c_str(), -1, entry<to_array>);
    return out;
  }();
  return all;
}

bool is_steady_cast(std::string_view function) {
  return function.starts_with("pg_") &&
         std::ranges::any_of(scalar_functions(), [&](const Function& one) { return one.steady && one.name == function; });
}

int add_function(sqlite3* db, const Function& function, Environment* environment, void (*forget)(void*)) {
  // SQLITE_RESULT_SUBTYPE, which older headers lack. Without it, SQLite 3.45 may refuse a result that is marked as JSON.
  const int marks_json = std::string_view{function.name}.contains("json") ? 0x1000000 : 0;
  const int flags = SQLITE_UTF8 | marks_json | (function.steady || function.needs == Needs::nothing ? SQLITE_DETERMINISTIC : 0) |
                    (function.needs == Needs::session ? 0 : SQLITE_INNOCUOUS);
  return sqlite3_create_function_v2(db, function.name, function.arguments, flags, environment, function.entry, nullptr, nullptr,
                                    forget);
}

Result<void> add_functions(sqlite3* db, Environment* environment) {
  for (const Function& one : scalar_functions())
    if (add_function(db, one, environment) != SQLITE_OK) return std::unexpected(sql::sqlite_error(db));
  if (add_orders_on_demand(db, environment) != SQLITE_OK || add_aggregates_and_orders(db) != SQLITE_OK)
    return std::unexpected(sql::sqlite_error(db));
  return {};
}

std::vector<AggregateList> aggregate_lists() {
  return {own_aggregates,  sorted_aggregates,     json_aggregates, numeric_aggregates,
          real_aggregates, statistics_aggregates, query_aggregates};
}

int add_aggregates_and_orders(sqlite3* db) {
  add_orders(db);
  int rc = add_rows_aggregate(db);
  for (const AggregateList group : aggregate_lists())
    for (const Aggregate& one : group)
      if (rc == SQLITE_OK)
        rc = sqlite3_create_window_function(db, one.name, one.arguments, SQLITE_UTF8, nullptr, one.step, one.final, one.value,
                                            one.inverse, nullptr);
  return rc;
}

}  // namespace ddb::pg
