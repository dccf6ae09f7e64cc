// information_schema: functions that clients have defined, what these take, and triggers that call them.
#include <algorithm>
#include <array>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/information_types.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/values.hpp"
#include "pg/query/type_rules.hpp"
#include "pg/type/composite.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

using codec::Value;
using namespace catalog;
using sql::Schema;
using Rows = std::vector<CatalogRow>;

/// PostgreSQL tells those of one name apart by their numbers.
std::string specific_name(const Schema& schema, const Routine& routine, uint64_t id) {
  return std::string{pg::place_of(schema, routine.name).name} + "_" + std::to_string(oid_of(id));
}

struct TypeWords {
  std::string words;
  UserType made;
};
TypeWords type_words_of(const Schema& schema, const std::string& name) {
  if (name == "trigger" || name == "void") return {name, {"pg_catalog", name}};
  const bool array = name.ends_with("[]");
  const std::string one = array ? name.substr(0, name.find('[')) : name;
  const auto made = made_type(schema, one);
  const uint32_t element = made ? made->type : type_of_cast(sql::to_lower(one));
  const uint32_t type = array ? array_type_of(element).oid : element == oid::unknown ? uint32_t{oid::text} : element;
  return {data_type_of(type), user_type_of(schema, type)};
}

Rows information_functions(const Environment& environment, const Schema& schema, sqlite3*) {
  NamedRows out{"information_schema.routines"};
  const Value database = text(environment.database);
  for (const auto& [id, view] : schema.views) {
    const auto routine = Routine::of(view);
    if (!routine) continue;
    const bool sql = routine->language == "sql";
    const TypeWords type =
        routine->columns.empty() ? type_words_of(schema, routine->returns) : TypeWords{"record", {"pg_catalog", "record"}};
    out.add({{"specific_catalog", database},
             {"specific_schema", space(schema, routine->name)},
             {"specific_name", text(specific_name(schema, *routine, id))},
             {"routine_catalog", database},
             {"routine_schema", space(schema, routine->name)},
             {"routine_name", own_name(schema, routine->name)},
             {"routine_type", text("FUNCTION")},
             {"data_type", text(type.words)},
             {"type_udt_catalog", database},
             {"type_udt_schema", text(type.made.schema)},
             {"type_udt_name", text(type.made.name)},
             {"dtd_identifier", text("0")},
             {"routine_body", text(sql ? "SQL" : "EXTERNAL")},
             {"routine_definition", text(routine->body)},
             {"external_language", text(sql ? "SQL" : "PLPGSQL")},
             {"parameter_style", text("GENERAL")},
             {"is_deterministic", text("NO")},
             {"sql_data_access", text("MODIFIES")},
             {"is_null_call", text("NO")},
             {"schema_level_routine", text("YES")},
             {"max_dynamic_result_sets", number(0)},
             {"security_type", text("INVOKER")},
             {"as_locator", text("NO")},
             {"is_udt_dependent", text("NO")}});
  }
  return out.take();
}

Rows information_parameters(const Environment& environment, const Schema& schema, sqlite3*) {
  NamedRows out{"information_schema.parameters"};
  const Value database = text(environment.database);
  for (const auto& [id, view] : schema.views) {
    const auto routine = Routine::of(view);
    if (!routine) continue;
    int64_t position = 0;
    const auto add = [&](const Routine::Column& one, std::string_view mode) {
      const TypeWords type = type_words_of(schema, one.type);
      out.add({{"specific_catalog", database},
               {"specific_schema", space(schema, routine->name)},
               {"specific_name", text(specific_name(schema, *routine, id))},
               {"ordinal_position", number(++position)},
               {"parameter_mode", text(mode)},
               {"is_result", text("NO")},
               {"as_locator", text("NO")},
               {"parameter_name", one.name.empty() ? null() : text(one.name)},
               {"data_type", text(type.words)},
               {"udt_catalog", database},
               {"udt_schema", text(type.made.schema)},
               {"udt_name", text(type.made.name)},
               {"dtd_identifier", text(std::to_string(position))}});
    };
    for (const Routine::Column& one : routine->arguments) add(one, "IN");
    for (const Routine::Column& one : routine->columns) add(one, "OUT");
  }
  return out.take();
}

struct KnownTrigger {
  const sql::Trigger* stored;
  TriggerCommand said;
  std::vector<std::string> events;
};
/// Each once, whatever triggers SQL here has for its events.
std::vector<KnownTrigger> known_triggers(const Schema& schema) {
  std::vector<KnownTrigger> out;
  for (const auto& [id, trigger] : schema.triggers) {
    const auto said = trigger_command(trigger);
    const auto same = [&](const KnownTrigger& one) { return one.said.name == said->name && one.stored->table == trigger.table; };
    if (said && std::ranges::none_of(out, same)) out.push_back({&trigger, *said, said->events});
  }
  return out;
}

/// Among those of its kind on the table, which run in the order of their names.
int64_t order_of(const std::vector<KnownTrigger>& all, const KnownTrigger& trigger, std::string_view event) {
  return 1 + std::ranges::count_if(all, [&](const KnownTrigger& other) {
           return other.stored->table == trigger.stored->table && other.said.timing == trigger.said.timing &&
                  other.said.name < trigger.said.name &&
                  std::ranges::any_of(other.events, [&](const std::string& its) { return its.starts_with(event); });
         });
}

Rows information_triggers(const Environment& environment, const Schema& schema, sqlite3*) {
  NamedRows out{"information_schema.triggers"};
  const Value database = text(environment.database);
  const auto all = known_triggers(schema);
  for (const KnownTrigger& one : all) {
    const std::string& table = one.stored->table;
    const std::string condition = trigger_condition(schema, *one.stored, one.said);
    for (const std::string& event : one.events) {
      const std::string word = event.substr(0, event.find(' '));  // UPDATE OF a
      out.add({{"trigger_catalog", database},
               {"trigger_schema", space(schema, table)},
               {"trigger_name", text(one.said.name)},
               {"event_manipulation", text(word)},
               {"event_object_catalog", database},
               {"event_object_schema", space(schema, table)},
               {"event_object_table", own_name(schema, table)},
               {"action_order", number(order_of(all, one, word))},
               {"action_condition", condition.empty() ? null() : text(condition)},
               {"action_statement", text(trigger_action(schema, one.said))},
               {"action_orientation", text(one.said.each_row ? "ROW" : "STATEMENT")},
               {"action_timing", text(one.said.timing)}});
    }
  }
  return out.take();
}

Rows triggered_update_columns(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  const Value database = text(environment.database);
  constexpr std::string_view of = "UPDATE OF ";
  for (const KnownTrigger& one : known_triggers(schema)) {
    const std::string& table = one.stored->table;
    for (const std::string& event : one.events) {
      if (!event.starts_with(of)) continue;
      for (size_t at = of.size(); at < event.size();) {
        const size_t end = std::min(event.find(", ", at), event.size());
        out.push_back({database, space(schema, table), text(one.said.name), database, space(schema, table),
                       own_name(schema, table), text(sql::unquote(event.substr(at, end - at)))});
        at = end + 2;
      }
    }
  }
  return out;
}

}  // namespace

std::span<const CatalogTable> information_routines() {
  static constexpr std::array tables{
      CatalogTable{"information_schema.routines", information_functions},
      CatalogTable{"information_schema.parameters", information_parameters},
      CatalogTable{"information_schema.triggers", information_triggers},
      CatalogTable{"information_schema.triggered_update_columns", triggered_update_columns},
  };
  return tables;
}

}  // namespace ddb::pg
