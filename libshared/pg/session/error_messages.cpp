#include "pg/session/error_messages.hpp"

#include <array>

#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

/// The fragments of SQLite's message around one or two names, and PostgreSQL's message with $1 and $2 for these names.
struct Wording {
  std::array<std::string_view, 3> found;
  std::string_view said;
};
constexpr std::array wordings{
    Wording{{"near \"", "\": syntax error", ""}, "syntax error at or near \"$1\""},
    Wording{{"no such table: ", "", ""}, "relation \"$1\" does not exist"},
    Wording{{"no such view: ", "", ""}, "view \"$1\" does not exist"},
    Wording{{"no such index: ", "", ""}, "index \"$1\" does not exist"},
    Wording{{"no such collation sequence: ", "", ""}, "collation \"$1\" for encoding \"UTF8\" does not exist"},
    Wording{{"no such function: ", "", ""}, "function $1 does not exist"},
    Wording{{"no such savepoint: ", "", ""}, "savepoint \"$1\" does not exist"},
    Wording{{"ambiguous column name: ", "", ""}, "column reference \"$1\" is ambiguous"},
    Wording{{"duplicate column name: ", "", ""}, "column \"$1\" specified more than once"},
    Wording{{"table ", " has no column named ", ""}, "column \"$2\" of relation \"$1\" does not exist"},
    Wording{{"table ", " already exists", ""}, "relation \"$1\" already exists"},
};

}  // namespace

std::string worded(std::string message, std::string_view rest) {
  constexpr std::string_view no_column = "no such column: ";
  if (message == "incomplete input") return "syntax error at end of input";
  if (message.starts_with(no_column)) {  // a.b is not quoted
    const std::string name = sql::unquote(std::string_view{message}.substr(no_column.size()));
    return name.contains('.') ? "column " + name + " does not exist" : "column \"" + name + "\" does not exist";
  }
  for (const auto& [found, said] : wordings) {
    const size_t first = found[0].size();
    const size_t end = found[1].empty() ? message.size() : message.find(found[1], first);
    if (!message.starts_with(found[0]) || end == message.npos) continue;
    const size_t behind = end + found[1].size();
    const bool second = said.contains("$2");
    if (!second && behind != message.size()) continue;
    std::string name = sql::unquote(std::string_view{message}.substr(first, end - first));
    // Restores the client's spelling of a name that was folded to lower case.
    if (sql::equal_nocase(name, rest.substr(0, name.size()))) name = rest.substr(0, name.size());
    std::string out{said};
    if (const size_t at = out.find("$1"); at != out.npos) out.replace(at, 2, name);
    if (const size_t at = second ? out.find("$2") : out.npos; at != out.npos) out.replace(at, 2, message.substr(behind));
    return out;
  }
  return message;
}

}  // namespace ddb::pg
