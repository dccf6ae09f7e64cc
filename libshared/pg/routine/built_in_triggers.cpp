#include "pg/routine/built_in_triggers.hpp"

#include <fmt/format.h>

#include "sql/parse/rewriter.hpp"

namespace ddb::pg::routines {

std::optional<Routine> built_in_trigger(const TriggerCommand& trigger) {
  const std::string name =
      trigger.function.substr(trigger.function.starts_with("pg_catalog.") ? trigger.function.find('.') + 1 : 0);
  const std::vector<std::string>& arguments = trigger.arguments;
  Routine routine{};
  routine.name = name, routine.language = "plpgsql", routine.returns = "trigger";
  if (name == "suppress_redundant_updates_trigger") {
    routine.body = "BEGIN IF NEW::text = OLD::text THEN RETURN NULL; END IF; RETURN NEW; END";
    return routine;
  }
  if (name != "tsvector_update_trigger" || arguments.size() < 3) return std::nullopt;
  std::string texts;
  for (size_t i = 2; i < arguments.size(); ++i) texts += ", NEW." + sql::quote_name(arguments[i]);
  routine.body = fmt::format("BEGIN NEW.{} := to_tsvector({}, concat_ws(' '{})); RETURN NEW; END", sql::quote_name(arguments[0]),
                             sql::quote_text(arguments[1]), texts);
  return routine;
}

}  // namespace ddb::pg::routines
