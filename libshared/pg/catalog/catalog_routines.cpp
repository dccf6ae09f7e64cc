// Functions and triggers as PostgreSQL's catalogs and information_schema show them.
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "pg/catalog/information_types.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/define/shown_routine.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/pseudo_types.hpp"
#include "sql/parse/head.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/tree/stored_texts.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

constexpr int64_t internal_language = 12;
constexpr int64_t sql_language = 14;
constexpr int64_t plpgsql_language = 13'562;
constexpr int64_t first_built_in = 7000;  // PostgreSQL has no objects from there to 9000

uint32_t type_number(const Schema& schema, std::string_view name) {
  for (const auto& [unlisted, number] : unlisted_types)
    if (unlisted == name) return number;
  if (name.empty() || name == "record") return oid::record;
  const uint32_t own = type_of_cast(name);
  if (own != oid::unknown) return own;
  if (name.starts_with("public.")) name.remove_prefix(std::string_view{"public."}.size());
  const sql::View* const view = schema.find_view(sql::unquote(name));
  return view != nullptr ? type_of_composite(view->name) : type_written(schema, name).oid;
}

std::string qualified(const Schema& schema, std::string_view name) { return shown_place(place_of(schema, name), true); }

/// pg_trigger.tgtype (PostgreSQL 15, pg_trigger.h).
int64_t trigger_bits(const TriggerCommand& trigger) {
  int64_t bits = (trigger.each_row ? 1 : 0) + (trigger.timing == "BEFORE" ? 2 : trigger.timing == "INSTEAD OF" ? 64 : 0);
  for (const std::string& event : trigger.events)
    bits += event == "INSERT" ? 4 : event == "DELETE" ? 8 : event == "TRUNCATE" ? 32 : 16;
  return bits;
}

std::string aggregate_result(const Schema& schema, const Routine::Aggregate& aggregate) {
  const auto finals = DropFunctionCommand::Name{aggregate.final, std::nullopt}.views_in(schema);
  if (!finals.empty()) return Routine::of(*schema.find_routine(finals.front()))->returns;
  const auto built_in = queries::signatures_of(aggregate.final);
  return built_in.empty() ? aggregate.state : queries::words_of(built_in.front().returns.front().second);
}

void add_function(Rows& out, const Schema& schema, int64_t oid, std::string_view name, const Routine& routine) {
  std::vector<int64_t> types;
  for (const Routine::Column& argument : routine.arguments) types.push_back(type_number(schema, argument.type));
  Array all_types, modes, names, settings;
  for (const Routine::Column& one : routine.declared) {
    all_types.emplace_back(std::to_string(type_number(schema, one.type)));
    modes.emplace_back(routine.modes.substr(modes.size(), 1));
    names.emplace_back(one.name);
  }
  for (const auto& [setting, value] : routine.settings) settings.emplace_back(fmt::format("{}={}", setting, value));
  const std::string& result = routine.table && routine.columns.size() == 1 ? routine.columns.front().type : routine.returns;
  out.add({oid, name, catalog_namespace, owner, internal_language});
  const Routine::Hints& hints = routine.hints;
  out.set("procost, prorows, proparallel", {hints.cost, routine.rows ? hints.rows : 0.0, hints.parallel});
  out.set("prosupport, prosrc", {"-", routine.body});
  out.set("prokind, prosecdef", {routine.aggregate ? "a" : routine.procedure ? "p" : "f", routine.definer});
  out.set("proisstrict, proretset, provolatile", {routine.strict, routine.rows, routine.volatility});
  out.set("pronargs, proargtypes, prorettype", {types.size(), vector_text(types), type_number(schema, result)});
  out.set("pronargdefaults", {std::ranges::count_if(routine.arguments, [](const auto& one) { return !one.fallback.empty(); })});
  if (routine.variadic) out.set("provariadic", {type_of(static_cast<uint32_t>(types.back())).element});
  if (routine.modes.find_first_not_of('i') != std::string::npos) out.set("proallargtypes, proargmodes", {all_types, modes});
  if (!std::ranges::all_of(routine.declared, &std::string::empty, &Routine::Column::name)) out.set("proargnames", {names});
  if (!settings.empty()) out.set("proconfig", {settings});  // by which pg_dump writes the SET clauses
}

/// Fills in the last row for a line of the table of functions, with so many of its arguments.
void describe_built_in(Rows& out, const queries::Signature& signature, size_t count) {
  using queries::Role;
  namespace pseudo = queries::pseudo;
  const auto shown = [](uint32_t type) {
    return type == pseudo::value ? pseudo::element : type < pseudo::value ? pseudo::any : type;
  };
  std::vector<int64_t> types;
  for (size_t i = 0; i < count; ++i) types.push_back(shown(signature.takes[i]));
  out.set("pronargs, proargtypes, proretset", {count, vector_text(types), signature.role == Role::rows});
  out.set("prokind", {signature.role == Role::aggregate ? "a" : signature.role == Role::window ? "w" : "f"});
  out.set("prorettype", {signature.returns.size() > 1 ? oid::record : shown(signature.returns.front().second)});
  if (signature.variadic) out.set("provariadic", {shown(signature.takes.back())});
}

void pg_proc(Rows& out, const Schema& schema) {
  for (const auto& [id, view] : schema.routines) {
    auto routine = Routine::of(view);
    if (!routine) continue;
    if (routine->aggregate) routine->body = "aggregate_dummy", routine->returns = aggregate_result(schema, *routine->aggregate);
    add_function(out, schema, oid_of(id), view.identity.name, with_qualified_body(*routine, schema));
    out.set("pronamespace, proowner, proacl",
            {namespace_oid(schema, routine->name), owner_oid(schema, id), shown_function_access(out.environment, schema, id)});
    if (!routine->aggregate) out.set("prolang", {routine->language == "sql" ? sql_language : plpgsql_language});
  }
  const auto add_built_in = [&](int64_t oid, std::string_view name) {
    Routine routine{};
    routine.body = name, routine.returns = "text";
    add_function(out, schema, oid, name, routine);
  };
  // Drivers tell arrays by the function that reads them.
  for (const std::string& name : type_functions()) add_built_in(type_function_number(name), name);
  int64_t oid = first_built_in;
  for (const queries::Signature& signature : queries::signatures()) {
    if (queries::is_operator(signature.name)) continue;
    const size_t most = signature.takes.size();
    for (size_t count = signature.variadic ? most : signature.required; count <= most; ++count)
      add_built_in(oid++, signature.name), describe_built_in(out, signature, count);
  }
}

void pg_aggregate(Rows& out, const Schema& schema) {
  const auto function = [&](const std::string& name) {
    const bool is_users = !DropFunctionCommand::Name{name, std::nullopt}.views_in(schema).empty();
    return name.empty() ? "-" : is_users ? qualified(schema, name) : name;
  };
  for (const auto& [id, view] : schema.routines) {
    const auto routine = Routine::of(view);
    if (!routine || !routine->aggregate) continue;
    const auto& [step, state, initial, final, final_extra] = *routine->aggregate;
    out.add("aggfnoid, aggkind, aggtransfn, aggfinalfn", {oid_of(id), "n", function(step), function(final)});
    out.set("aggfinalextra, aggtranstype, agginitval", {final_extra, type_number(schema, state), initial});
    out.set("aggcombinefn, aggserialfn, aggdeserialfn, aggmtransfn, aggminvtransfn, aggmfinalfn", {"-", "-", "-", "-", "-", "-"});
    out.set("aggfinalmodify, aggmfinalmodify", {"r", "r"});
  }
}

/// Those between types that are here, as PostgreSQL 15 has them: i(mplicit), a(ssignment), e(xplicit); by f(unction), i(n and out), b(inary).
void pg_cast(Rows& out, const Schema&) {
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
  int64_t oid = 10'000;
  for (const auto& [source, targets] : casts) {
    for (const auto word : std::views::split(targets, ' ')) {
      const std::string cast{word.begin(), word.end()};
      out.add({oid++, source, std::stoi(cast), 0, cast[cast.size() - 2], cast.back()});
    }
  }
}

void pg_language(Rows& out, const Schema&) {
  out.add({sql_language, "sql", owner, false, true});
  out.add({plpgsql_language, "plpgsql", owner, true, true});
}

/// The columns by which information_schema tells functions of one name apart.
void add_specific(Rows& out, const Schema& schema, const Routine& routine, uint64_t id) {
  const Place place = place_of(schema, routine.name);
  out.add({Place{place.schema, fmt::format("{}_{}", place.name, oid_of(id))}});
}

/// Of the last row. `udt`: the columns for the type's name.
void describe_written_type(Rows& out, const Schema& schema, const std::string& name, std::string_view udt) {
  const bool array = name.ends_with("[]"), is_pseudo = name == "trigger" || name == "void";
  const std::string one = array ? name.substr(0, name.find('[')) : name;
  const auto made = made_type(schema, one);
  const uint32_t element = made ? made->type : type_of_cast(sql::to_lower(one));
  const uint32_t type = array ? array_type_of(element).oid : element == oid::unknown ? uint32_t{oid::text} : element;
  const UserType named = is_pseudo ? UserType{"pg_catalog", name} : user_type_of(schema, type);
  out.set("data_type", {is_pseudo ? name : data_type_of(type)});
  out.set(udt, {named.place()});
}

void information_routines(Rows& out, const Schema& schema) {
  for (const auto& [id, view] : schema.routines) {
    const auto routine = Routine::of(view);
    if (!routine) continue;
    const bool sql = routine->language == "sql";
    add_specific(out, schema, *routine, id);
    out.set("routine_*, routine_type, routine_definition", {view.identity.place(), "FUNCTION", routine->body});
    out.set("routine_body, external_language", {sql ? "SQL" : "EXTERNAL", sql ? "SQL" : "PLPGSQL"});
    out.set("dtd_identifier, parameter_style, sql_data_access, security_type", {"0", "GENERAL", "MODIFIES", "INVOKER"});
    out.set("is_deterministic, is_null_call, as_locator, is_udt_dependent", {false, false, false, false});
    out.set("schema_level_routine, max_dynamic_result_sets", {true, 0});
    if (routine->columns.empty()) describe_written_type(out, schema, routine->returns, "type_udt_*");
    else out.set("data_type, type_udt_*", {"record", Place{"pg_catalog", "record"}});
  }
}

void information_parameters(Rows& out, const Schema& schema) {
  for (const auto& [id, view] : schema.routines) {
    const auto routine = Routine::of(view);
    if (!routine) continue;
    int64_t position = 0;
    const auto add = [&, key = id](const Routine::Column& one, std::string_view mode) {
      add_specific(out, schema, *routine, key);
      out.set("ordinal_position, parameter_mode, parameter_name", {++position, mode, or_null(one.name)});
      out.set("is_result, as_locator, dtd_identifier", {false, false, std::to_string(position)});
      describe_written_type(out, schema, one.type, "udt_*");
    };
    for (const Routine::Column& one : routine->arguments) add(one, "IN");
    for (const Routine::Column& one : routine->columns) add(one, "OUT");
  }
}

/// What stands behind WHEN; empty: nothing.
std::string trigger_condition(const Schema& schema, const sql::Trigger& trigger, const TriggerCommand& said,
                              Parentheses parentheses) {
  const sql::Table* const table = said.condition.empty() ? nullptr : schema.find_table(trigger.table);
  return table == nullptr ? with_bare_calls(said.condition) : shown_source(said.condition, *table, parentheses, &schema);
}

/// EXECUTE FUNCTION public.f('x')
std::string trigger_action(const Schema& schema, const TriggerCommand& trigger, bool searches_public = true) {
  std::string arguments;
  for (const std::string& argument : trigger.arguments) arguments += (arguments.empty() ? "" : ", ") + sql::quote_text(argument);
  const Place function = place_of(schema, trigger.function);
  return "EXECUTE FUNCTION " + shown_place(function, function.schema != "public" || !searches_public) + "(" + arguments + ")";
}

struct KnownTrigger {
  const sql::Trigger* stored;
  TriggerCommand said;
};
/// Returns trigger_command() with the present names of its columns.
/// A client in SQLite's dialect renames a column of UPDATE OF only in the head of the stored trigger for that event.
std::optional<TriggerCommand> shown_command(const Schema& schema, const sql::Trigger& trigger) {
  auto said = trigger_command(trigger);
  if (!said || said->columns.empty()) return said;
  const auto update_of = [](const std::vector<std::string>& columns) {
    return fmt::format("UPDATE OF {}", fmt::join(columns | std::views::transform(shown_identifier), ", "));
  };
  for (const sql::Trigger* const one : schema.triggers_of(trigger.table)) {
    const auto other = descriptor_of(*one).event == "UPDATE" ? trigger_command(*one) : std::nullopt;
    if (!other || other->name != said->name) continue;
    std::vector<std::string> present = sql::parse_trigger(*sql::parsed_once(schema, one->sql)).columns;
    if (std::ranges::equal(present, said->columns, sql::same_name) || present.size() != said->columns.size()) break;
    std::ranges::replace(said->events, update_of(said->columns), update_of(present));
    said->columns = std::move(present);
  }
  return said;
}

/// Each once, whatever triggers SQL here has for its events.
std::vector<KnownTrigger> known_triggers(const Schema& schema) {
  std::vector<KnownTrigger> out;
  for (const auto& [id, trigger] : schema.triggers) {
    const auto said = shown_command(schema, trigger);
    const auto same = [&](const KnownTrigger& one) { return one.said.name == said->name && one.stored->table == trigger.table; };
    if (said && std::ranges::none_of(out, same)) out.push_back({&trigger, *said});
  }
  return out;
}

void pg_trigger(Rows& out, const Schema& schema) {
  for (const auto& [stored, said] : known_triggers(schema)) {
    const sql::Table* const table = schema.find_table(stored->table);
    const auto function = Routine::find(schema, said.function);
    const sql::SchemaObject* const view = function ? schema.find_routine(function->stored_name()) : nullptr;
    out.add("oid, tgrelid, tgname, tgfoid",
            {oid_of(stored->id), table == nullptr ? 0 : oid_of(table->id), said.name, view == nullptr ? 0 : oid_of(view->id)});
    out.set("tgtype, tgenabled, tgnargs, tgattr, tgargs",
            {trigger_bits(said), "ODRA"[static_cast<size_t>(descriptor_of(*stored).marks.state_in(stored->table))],
             said.arguments.size(), "", ""});
    out.set("tgdeferrable, tginitdeferred", {said.deferrable, said.deferred});
    if (const sql::View* const on = schema.find_view(stored->table)) out.set("tgrelid", {oid_of(on->id)});
    if (const auto partition = is_inherited(stored->id) ? Partition::find(schema, stored->table) : std::nullopt)
      for (const sql::Trigger* const above : schema.triggers_of(parent_of(schema, *partition)))
        if (above->name == stored->name) out.set("tgparentid", {oid_of(above->id)});
    out.set("tgoldtable, tgnewtable", {or_null(said.old_table), or_null(said.new_table)});
  }
}

/// Among those of its kind on the table, which run in the order of their names.
int64_t order_of(const std::vector<KnownTrigger>& all, const KnownTrigger& trigger, std::string_view event) {
  return 1 + std::ranges::count_if(all, [&](const KnownTrigger& other) {
           return other.stored->table == trigger.stored->table && other.said.timing == trigger.said.timing &&
                  other.said.name < trigger.said.name &&
                  std::ranges::any_of(other.said.events, [&](const std::string& its) { return its.starts_with(event); });
         });
}

void information_triggers(Rows& out, const Schema& schema) {
  const auto all = known_triggers(schema);
  for (const KnownTrigger& one : all) {
    const Place table = place_of(schema, one.stored->table);
    const std::string condition = trigger_condition(schema, *one.stored, one.said, Parentheses::all);
    for (const std::string& event : one.said.events) {
      const std::string word = event.substr(0, event.find(' '));  // UPDATE OF a
      if (word == "TRUNCATE") continue;                           // the standard has no such event
      out.add({Place{table.schema, one.said.name}, word, table, order_of(all, one, word), or_null(condition),
               trigger_action(schema, one.said), one.said.each_row ? "ROW" : "STATEMENT", one.said.timing,
               or_null(one.said.old_table), or_null(one.said.new_table)});
    }
  }
}

void triggered_update_columns(Rows& out, const Schema& schema) {
  for (const auto& [stored, said] : known_triggers(schema)) {
    const Place table = place_of(schema, stored->table);
    for (const std::string& column : said.columns) out.add({Place{table.schema, said.name}, table, column});
  }
}

}  // namespace

std::optional<Routine> find_routine(const Schema& schema, int64_t oid) {
  for (const auto& [id, view] : schema.routines)
    if (oid_of(id) == oid) return Routine::of(view);
  return std::nullopt;
}

std::string trigger_text_of(const Schema& schema, int64_t oid, Parentheses parentheses, bool searches_public) {
  const auto found = std::ranges::find_if(schema.triggers, [&](const auto& entry) { return oid_of(entry.first) == oid; });
  const auto said = found == schema.triggers.end() ? std::nullopt : shown_command(schema, found->second);
  if (!said) return {};
  const std::string events = fmt::format("{}", fmt::join(said->events, " OR "));
  const bool bare = parentheses != Parentheses::all && found->second.identity.schema == "public";
  const std::string deferral = !said->deferrable ? ""
                               : said->deferred  ? " DEFERRABLE INITIALLY DEFERRED"
                                                 : " DEFERRABLE INITIALLY IMMEDIATE";
  return (said->deferrable ? "CREATE CONSTRAINT TRIGGER " : "CREATE TRIGGER ") + shown_identifier(said->name) + " " +
         said->timing + " " + events + " ON " + shown_place(place_of(schema, found->second.table), !bare) + deferral +
         (said->has_transitions() ? " REFERENCING" : "") +
         (said->old_table.empty() ? "" : " OLD TABLE AS " + shown_identifier(said->old_table)) +
         (said->new_table.empty() ? "" : " NEW TABLE AS " + shown_identifier(said->new_table)) +
         (said->each_row ? " FOR EACH ROW " : " FOR EACH STATEMENT ") +
         (said->condition.empty() ? "" : "WHEN (" + trigger_condition(schema, found->second, *said, parentheses) + ") ") +
         trigger_action(schema, *said, searches_public);
}

const Catalogs routine_catalogs{
    {"pg_proc", pg_proc},
    {"pg_aggregate", pg_aggregate},
    {"pg_cast", pg_cast},
    {"pg_language", pg_language},
    {"pg_trigger", pg_trigger},
    {"routines", information_routines},
    {"parameters", information_parameters},
    {"triggers", information_triggers},
    {"triggered_update_columns", triggered_update_columns},
};

}  // namespace ddb::pg
