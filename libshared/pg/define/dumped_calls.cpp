#include "pg/define/dumped_calls.hpp"

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <vector>

#include "pg/translate/routine.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/schema_text/stored_names.hpp"

namespace ddb::pg::define {

namespace {

/// Returns the stored names of the functions that have the name and the types of this one, however these are spelled.
std::vector<std::string> other_spellings_of(std::string_view stored, const sql::Schema& schema) {
  const std::string_view name = sql::without_arguments(stored);
  const auto model = Routine::read(fmt::format("CREATE FUNCTION f{} RETURNS int RETURN 1", stored.substr(name.size())));
  if (!model) return {};
  return DropFunctionCommand::Name{std::string{name}, model->signature()}.views_in(schema);
}

}  // namespace

bool respell_dumped_calls(const Node& definition, const sql::Schema& schema, SourceEditor& editor) {
  if (schema.routines.empty()) return false;
  bool is_changed = false;
  for (const Node* const call : nodes_with(definition, "funcname")) {
    const Node& name = (*call)["args"].at(0);
    if (!sql::is_routine_call((*call)["funcname"].back().text()) || !name["sval"]) continue;
    if (schema.find_routine(name["sval"].text()) != nullptr) continue;
    const std::vector<std::string> found = other_spellings_of(name["sval"].text(), schema);
    if (found.empty()) continue;
    editor.replace_string(name, found.front());
    is_changed = true;
  }
  return is_changed;
}

}  // namespace ddb::pg::define
