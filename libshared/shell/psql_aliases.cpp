#include "shell/psql_aliases.hpp"

#include <algorithm>
#include <array>

#include "cli/text.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

struct Habit {
  std::string_view word;
  std::string_view alone;  // the dot command if there is no argument
  std::string_view with;   // the dot command that takes the argument; empty: none is allowed
};

constexpr std::array habits{
    Habit{"help", ".help", ""},          Habit{"exit", ".quit", ""},
    Habit{"quit", ".quit", ""},          Habit{"\\q", ".quit", ""},
    Habit{"\\?", ".help", ".help"},      Habit{"\\h", ".help", ".help"},
    Habit{"\\d", ".tables", ".schema"},  Habit{"\\d+", ".schema", ".schema"},
    Habit{"\\dt", ".tables", ".tables"}, Habit{"\\di", ".indexes", ".indexes"},
    Habit{"\\l", ".databases", ""},      Habit{"\\conninfo", ".databases", ""},
    Habit{"\\i", ".read", ".read"},      Habit{"\\o", ".output", ".output"},
    Habit{"\\!", ".shell", ".shell"},    Habit{"\\timing", ".timer on", ".timer"},
    Habit{"\\x", ".mode line", ""},      Habit{"\\dt+", ".tables", ".tables"},
    Habit{"\\dv", ".tables", ".tables"}, Habit{"\\echo", ".print", ".print"},
};

}  // namespace

std::optional<ResolvedAlias> resolve_alias(std::string_view line, bool inside_statement) {
  std::string_view text = line.substr(std::min(line.find_first_not_of(" \t"), line.size()));
  text = text.substr(0, text.find_last_not_of(" \t\r\n;") + 1);
  if (text.contains('\n')) return std::nullopt;  // pasted
  const size_t end = std::min(text.find_first_of(" \t"), text.size());
  const std::string word = text.starts_with('\\') ? std::string{text.substr(0, end)} : sql::to_lower(text.substr(0, end));
  const std::string_view rest = text.substr(end);
  const auto* const habit = std::ranges::find(habits, word, &Habit::word);
  const std::string_view command = habit == habits.end() ? "" : rest.empty() ? habit->alone : habit->with;
  if (inside_statement) {
    if (command.empty() || line.contains(';')) return std::nullopt;
    return ResolvedAlias{std::string{line}, "A statement is unfinished: ; ends it, ^C drops it, ^D leaves.\n"};
  }
  if (!command.empty()) {
    const char* advice =
        command == ".help" && rest.empty() ? "Type SQL, and end it with ; (see ddb-sql(7)), or one of these commands:\n" : "";
    return ResolvedAlias{std::string{command} + std::string{rest} + "\n", advice};
  }
  if (!word.starts_with('\\')) return std::nullopt;
  return ResolvedAlias{"\n",
                       cli::one_line(text) + " is for psql, which works with ddb-route --pg. Here .help lists the commands.\n"};
}

std::string advice_for_psql(std::string_view statement) {
  statement.remove_prefix(std::min(statement.find_first_not_of(" \t\r\n"), statement.size()));
  if (!statement.starts_with('\\')) return {};
  const auto alias = resolve_alias(statement.substr(0, statement.find('\n')), false);
  if (!alias || !alias->line.starts_with('.')) return "backslash commands are for psql; .help lists those of this shell";
  return "perhaps " + alias->line.substr(0, alias->line.size() - 1);
}

}  // namespace ddb::shell
