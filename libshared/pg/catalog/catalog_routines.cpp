// Functions and triggers as PostgreSQL's catalogs show them.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/values.hpp"
#include "pg/query/signatures.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/array.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

using codec::Value;
using namespace catalog;

constexpr int64_t internal_language = 12;
constexpr int64_t sql_language = 14;
constexpr int64_t plpgsql_language = 13'562;
constexpr uint32_t trigger_type = 2279;
constexpr int64_t first_built_in = 7000;  // PostgreSQL has no objects from there to 9000

uint32_t type_number(const sql::Schema& schema, std::string_view name) {
  if (name == "trigger" || name == "void") return name == "void" ? 2278 : trigger_type;
  if (name.empty() || name == "record") return oid::record;
  const uint32_t own = type_of_cast(name);
  return own != oid::unknown ? own : type_written(schema, name.starts_with("public.") ? name.substr(7) : name).oid;
}

std::string qualified(const sql::Schema& schema, std::string_view name) {
  const Place place = pg::place_of(schema, name);
  return std::string{place.schema} + "." + shown_identifier(place.name);
}

/// {"search_path=app, public"}: by it pg_dump writes the SET clauses.
Value settings_of(const Routine& routine) {
  Array out;
  for (const auto& [name, value] : routine.settings) out.emplace_back(fmt::format("{}={}", name, value));
  return out.empty() ? Value{} : text(array_text(out));
}

/// pg_trigger.tgtype (PostgreSQL 15, pg_trigger.h).
int64_t trigger_bits(const TriggerCommand& trigger) {
  int64_t bits = (trigger.each_row ? 1 : 0) + (trigger.timing == "BEFORE" ? 2 : trigger.timing == "INSTEAD OF" ? 64 : 0);
  for (const std::string& event : trigger.events) bits += event == "INSERT" ? 4 : event == "DELETE" ? 8 : 16;
  return bits;
}

std::string aggregate_result(const sql::Schema& schema, const Routine::Aggregate& aggregate) {
  const auto finals = DropFunctionCommand::Name{aggregate.final, std::nullopt}.views_in(schema);
  if (!finals.empty()) return Routine::of(*schema.find_view(finals.front()))->returns;
  const auto built_in = queries::signatures_of(aggregate.final);
  return built_in.empty() ? aggregate.state : queries::words_of(built_in.front().returns.front().second);
}

/// Fills in a row of pg_proc for a line of the table of functions, with so many of its arguments.
void describe_built_in(const queries::Signature& signature, size_t count, CatalogRow& row) {
  using queries::Role;
  namespace pseudo = queries::pseudo;
  constexpr size_t variadic = 7, kind = 9, returns_rows = 13, arguments = 16, result = 18, argument_types = 19;
  const auto shown = [](uint32_t type) {
    return type == pseudo::value ? pseudo::element : type < pseudo::value ? pseudo::any : type;
  };
  std::string types;
  for (size_t i = 0; i < count; ++i) types += (i == 0 ? "" : " ") + std::to_string(shown(signature.takes[i]));
  row[variadic] = number(signature.variadic ? shown(signature.takes.back()) : 0);
  row[kind] = text(signature.role == Role::aggregate ? "a" : signature.role == Role::window ? "w" : "f");
  row[returns_rows] = boolean(signature.role == Role::rows);
  row[arguments] = number(static_cast<int64_t>(count));
  row[result] = number(signature.returns.size() > 1 ? oid::record : shown(signature.returns.front().second));
  row[argument_types] = text(types);
}

}  // namespace

std::string trigger_action(const sql::Schema& schema, const TriggerCommand& trigger) {
  std::string arguments;
  for (const std::string& argument : trigger.arguments) arguments += (arguments.empty() ? "" : ", ") + sql::quote_text(argument);
  std::string function = qualified(schema, trigger.function);
  if (function.starts_with("public.")) function.erase(0, 7);  // which is looked in anyway
  return "EXECUTE FUNCTION " + function + "(" + arguments + ")";
}

std::vector<CatalogRow> pg_proc(const Environment& environment, const sql::Schema& schema, sqlite3*) {
  std::vector<CatalogRow> out;
  const auto add = [&](int64_t oid, std::string_view name, int64_t space, int64_t language, const Routine& routine) {
    std::string types;
    for (const Routine::Column& argument : routine.arguments)
      types += (types.empty() ? "" : " ") + std::to_string(type_number(schema, argument.type));
    Array all_types, modes, names;
    for (const Routine::Column& one : routine.declared) {
      all_types.emplace_back(std::to_string(type_number(schema, one.type)));
      modes.emplace_back(routine.modes.substr(modes.size(), 1));
      names.emplace_back(one.name);
    }
    const bool only_in = routine.modes.find_first_not_of('i') == std::string::npos;
    const bool unnamed = std::ranges::all_of(routine.declared, &std::string::empty, &Routine::Column::name);
    out.push_back({number(oid),
                   text(name),
                   number(space),
                   number(owner),
                   number(language),
                   Value{100.0},
                   Value{routine.rows ? 1000.0 : 0.0},
                   number(routine.variadic ? type_of(type_number(schema, routine.arguments.back().type)).element : 0),
                   text("-"),
                   text(routine.aggregate   ? "a"
                        : routine.procedure ? "p"
                                            : "f"),
                   boolean(routine.definer),
                   boolean(false),
                   boolean(routine.strict),
                   boolean(routine.rows),
                   text({&routine.volatility, 1}),
                   text("u"),
                   number(static_cast<int64_t>(routine.arguments.size())),
                   number(std::ranges::count_if(routine.arguments, [](const auto& one) { return !one.fallback.empty(); })),
                   number(type_number(
                       schema, routine.table && routine.columns.size() == 1 ? routine.columns.front().type : routine.returns)),
                   text(types),
                   only_in ? Value{} : text(array_text(all_types)),
                   only_in ? Value{} : text(array_text(modes)),
                   unnamed ? Value{} : text(array_text(names)),
                   Value{},
                   Value{},
                   text(routine.body),
                   Value{},
                   Value{},
                   settings_of(routine),
                   Value{}});
  };
  for (const auto& [id, view] : schema.views) {
    constexpr size_t proowner = 3;
    auto routine = Routine::of(view);
    if (!routine) continue;
    if (routine->aggregate) routine->body = "aggregate_dummy", routine->returns = aggregate_result(schema, *routine->aggregate);
    add(oid_of(id), pg::place_of(schema, routine->name).name, namespace_oid(schema, routine->name),
        routine->aggregate           ? internal_language
        : routine->language == "sql" ? sql_language
                                     : plpgsql_language,
        *routine);
    out.back()[proowner] = number(owner_oid(schema, id));
    out.back().back() = shown_function_access(environment, schema, id);
  }
  const auto built_in = [](std::string_view body, const char* returns) {
    Routine routine{};
    routine.body = body, routine.returns = returns;
    return routine;
  };
  // Drivers tell arrays by the function that reads them.
  for (const std::string& name : type_functions())
    add(type_function_number(name), name, catalog_namespace, internal_language, built_in(name, "text"));
  int64_t oid = first_built_in;
  for (const queries::Signature& signature : queries::signatures()) {
    if (queries::is_operator(signature.name)) continue;
    for (size_t count = signature.variadic ? signature.takes.size() : signature.required; count <= signature.takes.size();
         ++count) {
      add(oid++, signature.name, catalog_namespace, internal_language, built_in(signature.name, ""));
      describe_built_in(signature, count, out.back());
    }
  }
  return out;
}

std::vector<CatalogRow> pg_aggregate(const Environment&, const sql::Schema& schema, sqlite3*) {
  NamedRows out{"pg_aggregate"};
  const auto function = [&](const std::string& name) {
    const bool is_users = !DropFunctionCommand::Name{name, std::nullopt}.views_in(schema).empty();
    return text(name.empty() ? "-" : is_users ? qualified(schema, name) : name);
  };
  for (const auto& [id, view] : schema.views) {
    const auto routine = Routine::of(view);
    if (!routine || !routine->aggregate) continue;
    const auto& [step, state, initial, final, final_extra] = *routine->aggregate;
    out.add({{"aggfnoid", number(oid_of(id))},
             {"aggkind", text("n")},
             {"aggtransfn", function(step)},
             {"aggfinalfn", function(final)},
             {"aggfinalextra", boolean(final_extra)},
             {"aggtranstype", number(type_number(schema, state))},
             {"agginitval", initial ? text(*initial) : null()}});
    for (const char* const none :
         {"aggcombinefn", "aggserialfn", "aggdeserialfn", "aggmtransfn", "aggminvtransfn", "aggmfinalfn"})
      out.set(none, text("-"));
    for (const char* const zero :
         {"aggnumdirectargs", "aggmfinalextra", "aggsortop", "aggtransspace", "aggmtranstype", "aggmtransspace"})
      out.set(zero, number(0));
    for (const char* const mode : {"aggfinalmodify", "aggmfinalmodify"}) out.set(mode, text("r"));
  }
  return out.take();
}

/// Those between types that are here, as PostgreSQL 15 has them: i(mplicit), a(ssignment), e(xplicit); by f(unction), i(n and out), b(inary).
std::vector<CatalogRow> pg_cast(const Environment&, const sql::Schema&, sqlite3*) {
  struct Casts {
    int64_t source;
    std::string_view targets;
  };
  static constexpr std::array casts{
      Casts{16, "23ef 25af 1042af 1043af"},
      Casts{18, "23ef 25if 1042af 1043af"},
      Casts{19, "25if 1042af 1043af"},
      Casts{20, "21af 23af 26if 700if 701if 1700if"},
      Casts{21, "20if 23if 26if 700if 701if 1700if"},
      Casts{23, "16ef 18ef 20if 21af 26ib 700if 701if 1700if"},
      Casts{25, "18af 19if 1042ib 1043ib"},
      Casts{26, "20af 23ab"},
      Casts{114, "3802ai"},
      Casts{700, "20af 21af 23af 701if 1700af"},
      Casts{701, "20af 21af 23af 700af 1700af"},
      Casts{1042, "18af 19if 25if 1042if 1043if"},
      Casts{1043, "18af 19if 25ib 1042ib 1043if"},
      Casts{1082, "1114if 1184if"},
      Casts{1083, "1083if 1186if 1266if"},
      Casts{1114, "1082af 1083af 1114if 1184if"},
      Casts{1184, "1082af 1083af 1114af 1184if 1266af"},
      Casts{1186, "1083af 1186if"},
      Casts{1266, "1083af 1266if"},
      Casts{1700, "20af 21af 23af 700if 701if 1700if"},
      Casts{3802, "16ef 20ef 21ef 23ef 114ai 700ef 701ef 1700ef"},
  };
  constexpr int64_t first = 10'000;
  std::vector<CatalogRow> out;
  for (const auto& [source, targets] : casts) {
    for (size_t at = 0; at < targets.size();) {
      const size_t end = std::min(targets.find(' ', at), targets.size());
      int64_t target = 0;
      (void)std::from_chars(targets.data() + at, targets.data() + end, target);
      out.push_back({number(first + static_cast<int64_t>(out.size())), number(source), number(target), number(0),
                     text(targets.substr(end - 2, 1)), text(targets.substr(end - 1, 1))});
      at = end + 1;
    }
  }
  return out;
}

std::vector<CatalogRow> pg_language(const Environment&, const sql::Schema&, sqlite3*) {
  const auto row = [](int64_t oid, std::string_view name, bool procedural) {
    return CatalogRow{number(oid), text(name), number(owner), boolean(procedural), boolean(true), number(0),
                      number(0),   number(0),  Value{}};
  };
  return {row(sql_language, "sql", false), row(plpgsql_language, "plpgsql", true)};
}

std::optional<Routine> find_routine(const sql::Schema& schema, int64_t oid) {
  for (const auto& [id, view] : schema.views)
    if (oid_of(id) == oid) return Routine::of(view);
  return std::nullopt;
}

std::string trigger_condition(const sql::Schema& schema, const sql::Trigger& trigger, const TriggerCommand& said,
                              Parentheses parentheses) {
  const sql::Table* const table = said.condition.empty() ? nullptr : schema.find_table(trigger.table);
  return table == nullptr ? said.condition : shown_expression(said.condition, *table, parentheses);
}

std::string trigger_text_of(const sql::Schema& schema, int64_t oid, Parentheses parentheses) {
  const auto found = std::ranges::find_if(schema.triggers, [&](const auto& entry) { return oid_of(entry.first) == oid; });
  const auto said = found == schema.triggers.end() ? std::nullopt : trigger_command(found->second);
  if (!said) return {};
  std::string events;
  for (const std::string& event : said->events) events += (events.empty() ? "" : " OR ") + event;
  const bool bare = parentheses != Parentheses::all && pg::place_of(schema, found->second.table).schema == "public";
  return "CREATE TRIGGER " + shown_identifier(said->name) + " " + said->timing + " " + events + " ON " +
         (bare ? shown_identifier(found->second.table) : qualified(schema, found->second.table)) +
         (said->each_row ? " FOR EACH ROW " : " FOR EACH STATEMENT ") +
         (said->condition.empty() ? "" : "WHEN (" + trigger_condition(schema, found->second, *said, parentheses) + ") ") +
         trigger_action(schema, *said);
}

/// One for all of its events.
std::vector<CatalogRow> pg_trigger(const Environment&, const sql::Schema& schema, sqlite3*) {
  std::vector<CatalogRow> out;
  std::vector<std::string> seen;
  for (const auto& [id, trigger] : schema.triggers) {
    const auto said = trigger_command(trigger);
    const std::string key = said ? trigger.table + "." + said->name : std::string{};
    if (!said || std::ranges::find(seen, key) != seen.end()) continue;
    seen.push_back(key);
    const sql::Table* const table = schema.find_table(trigger.table);
    const auto function = Routine::find(schema, said->function);
    const sql::View* const view = function ? schema.find_view(function->stored_name()) : nullptr;
    out.push_back({number(oid_of(id)), number(table == nullptr ? 0 : oid_of(table->id)), number(0), text(said->name),
                   number(view == nullptr ? 0 : oid_of(view->id)), number(trigger_bits(*said)), text("O"), boolean(false),
                   number(0), number(0), number(0), boolean(false), boolean(false),
                   number(static_cast<int64_t>(said->arguments.size())), text(""), text(""), Value{}, Value{}, Value{}});
  }
  return out;
}

}  // namespace ddb::pg
