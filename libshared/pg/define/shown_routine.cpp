#include "pg/define/shown_routine.hpp"

#include <fmt/format.h>

#include "pg/parse/layout.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/list_text.hpp"

namespace ddb::pg {

namespace {

/// Those that differ from the defaults, as a line.
std::string shown_traits(const Routine& routine) {
  const Routine::Hints usual, &hints = routine.hints;
  std::string out = routine.volatility == 'i' ? " IMMUTABLE" : routine.volatility == 's' ? " STABLE" : "";
  if (hints.parallel != usual.parallel) out += hints.parallel == 's' ? " PARALLEL SAFE" : " PARALLEL RESTRICTED";
  if (routine.strict) out += " STRICT";
  if (routine.definer) out += " SECURITY DEFINER";
  if (hints.cost != usual.cost) out += fmt::format(" COST {:g}", hints.cost);
  if (hints.rows != usual.rows) out += fmt::format(" ROWS {:g}", hints.rows);
  return out.empty() ? out : out + "\n";
}

/// 'a', 'b' of a, b.
std::string shown_schemas(const std::string& path) {
  const SourceText list{path};
  std::string out;
  for (const Extent item : list.items(0)) append(out, sql::quote_text(list.name_at(list.token_at(item.begin))));
  return out.empty() ? "''" : out;
}

}  // namespace

bool has_bound_body(const Routine& routine) {
  if (routine.language != "sql") return false;
  const auto tree = Tree::of(routine.definition);
  return tree && tree->root()["sql_body"];
}

Routine with_qualified_body(Routine routine, const sql::Schema& schema) {
  if (!has_bound_body(routine)) return routine;
  if (auto shown = Routine::read(shown_to(routine.definition, schema, {})))
    routine.definition = std::move(shown->definition), routine.body = std::move(shown->body);
  return routine;
}

std::string shown_implementation(const Routine& routine) {
  std::string out = " LANGUAGE " + routine.language + "\n" + shown_traits(routine);
  for (const auto& [name, value] : routine.settings)
    out += fmt::format(" SET {} TO {}\n", shown_identifier(name),
                       name == "search_path" ? shown_schemas(value) : sql::quote_text(value));
  if (const auto tree = Tree::of(routine.definition); tree && tree->root()["sql_body"])
    return out + routine.definition.substr(BodyLayout::of(SourceText{routine.definition}, tree->root()["sql_body"]).begin) + "\n";
  std::string quote = routine.procedure ? "$procedure" : "$function";
  while (routine.body.contains(quote)) quote += 'x';
  return fmt::format("{0}AS {1}${2}{1}$\n", out, quote, routine.body);
}

}  // namespace ddb::pg
