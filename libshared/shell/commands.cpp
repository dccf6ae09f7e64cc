#include "shell/commands.hpp"

#include <fmt/format.h>
#include <sqlite3.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <utility>

#include "cli/spelling.hpp"
#include "codec/json.hpp"
#include "shell/file_input.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::shell {

struct Commands::Command {
  std::string_view name;
  std::string_view words;
  std::string_view purpose;
  size_t least;
  size_t most;
  bool prints;
  Result<void> (*run)(Commands&, const Words&);
};

namespace {

constexpr std::string_view blanks = " \t\r\n";
constexpr size_t wrap_usual = 60;  // sqlite3's

/// After a backslash.
char unescaped(char c) { return c == 't' ? '\t' : c == 'n' ? '\n' : c == 'r' ? '\r' : c; }

/// At blanks; words in quotes may hold some. A backslash counts everywhere but in single quotes.
std::vector<std::string> split(std::string_view line) {
  std::vector<std::string> words;
  for (size_t at = line.find_first_not_of(blanks); at < line.size(); at = line.find_first_not_of(blanks, at)) {
    const char quote = line[at] == '\'' || line[at] == '"' ? line[at++] : '\0';
    const auto ends = [&](char c) { return quote != '\0' ? c == quote : blanks.contains(c); };
    std::string word;
    for (; at < line.size() && !ends(line[at]); ++at) {
      const bool escaped = line[at] == '\\' && quote != '\'' && at + 1 < line.size();
      word += escaped ? unescaped(line[++at]) : line[at];
    }
    words.push_back(std::move(word));
    if (at < line.size()) ++at;
  }
  return words;
}

Result<bool> on_or_off(const std::string& given) {
  const std::string word = sql::to_lower(given);
  if (word == "on" || word == "yes" || word == "1") return true;
  if (word == "off" || word == "no" || word == "0") return false;
  return fail(Code::usage, "\"" + given + "\" is neither on nor off");
}

Result<int> number(const std::string& word) {
  int value = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), value);
  if (error == std::errc{} && end == word.data() + word.size() && std::abs(value) < 10'000) return value;
  return fail(Code::usage, "\"" + word + "\" is no width");
}

std::string joined(const std::vector<std::string>& words) {
  std::string line;
  for (size_t i = 0; i < words.size(); ++i) line += (i > 0 ? " " : "") + words[i];
  return line;
}

const char* state(bool on) { return on ? "on" : "off"; }

/// What people who know sqlite3 look for, and find elsewhere.
std::string advice(std::string_view name) {
  if (name == ".open") return "start ddb-route with --oracle or --data";
  if (name == ".restore") return "ddb-route import FILE takes a SQLite database";
  const auto names = Commands::names();
  const std::string meant = cli::nearest(name, std::vector<std::string>(names.begin(), names.end()));
  return meant.empty() ? ".help lists them" : "perhaps " + meant;
}

/// Those by which sqlite3's shell looks into itself: scripts have them, and nothing here hangs on them.
bool is_about_sqlite(std::string_view name) {
  constexpr std::string_view names[] = {".auth", ".binary", ".log", ".progress", ".prompt", ".scanstats", ".stats", ".trace"};
  return std::ranges::find(names, name) != std::end(names);
}

/// As sqlite3 takes them: a beginning is enough, of its own names for the modes first.
std::optional<cli::Format> mode_named(const std::string& word) {
  if (const auto exact = cli::find_format(word)) return exact;
  constexpr std::string_view names[] = {"lines", "columns", "list", "html", "tcl", "csv", "tabs", "insert", "quote", "ascii", "markdown", "table", "box", "json"};
  const auto found = std::ranges::find_if(names, [&](std::string_view name) { return !word.empty() && name.starts_with(word); });
  if (found == std::end(names)) return std::nullopt;
  return cli::find_format(*found == "lines" || *found == "columns" ? found->substr(0, found->size() - 1) : *found);
}

}  // namespace

std::span<const Commands::Command> Commands::all() {
  static const Command commands[] = {
      {".backup", "[main] FILE", "write the whole database to a SQLite file", 1, 2, false, [](Commands& c, const Words& w) { return c.backup(w); }},
      {".bail", "on|off", "stop at the first error, or not", 1, 1, false,
       [](Commands& c, const Words& w) {
         auto done = c.turn(&ScriptSettings::keep_going, w[0]);
         bool& keep_going = c.at_.script.settings().keep_going;
         if (done) keep_going = !keep_going;
         if (keep_going) c.at_.session.check_unique(sql::UniqueCheck::at_statement);
         return done;
       }},
      {".cd", "DIRECTORY", "look for files there", 1, 1, false,
       [](Commands&, const Words& w) { return chdir(w[0].c_str()) == 0 ? Result<void>{} : fail(Code::failed, fmt::format("cannot go to {}: {}", w[0], std::strerror(errno))); }},
      {".changes", "on|off", "print how many rows each statement changed, or not", 1, 1, false, [](Commands& c, const Words& w) { return c.turn(&ScriptSettings::changes, w[0]); }},
      {".databases", "", "print where the database is", 0, 0, true, [](Commands& c, const Words&) { return c.at_.out.text("main: " + c.at_.database + " r/w\n"), Result<void>{}; }},
      {".dump", "[--data-only] [PATTERN...]", "print tables as SQL", 0, SIZE_MAX, true, [](Commands& c, const Words& w) { return c.dump(w); }},
      {".echo", "on|off", "print statements and commands before they run, or not", 1, 1, false, [](Commands& c, const Words& w) { return c.turn(&ScriptSettings::echo, w[0]); }},
      {".eqp", "on|off", "print each statement's query plan, or not", 1, 1, false, [](Commands& c, const Words& w) { return c.turn(&ScriptSettings::plans, w[0]); }},
      {".exit", "[STATUS]", "exit, with this status", 0, 1, false, [](Commands& c, const Words& w) { return c.exit(w); }},
      {".explain", "[on|off|auto]", "draw query plans as trees; auto: in formats for people", 0, 1, false, [](Commands& c, const Words& w) { return c.explain(w); }},
      {".headers", "on|off", "print the names of columns, or not", 1, 1, false, [](Commands& c, const Words& w) { return c.headers(w); }},
      {".help", "[TEXT]", "print this, or the commands that have TEXT in their name", 0, 1, true, [](Commands& c, const Words& w) { return c.help(w); }},
      {".import", "[--csv|--tsv|--json] [--skip N] FILE TABLE", "insert the rows of a file into a table", 2, SIZE_MAX, false, [](Commands& c, const Words& w) { return c.import(w); }},
      {".indexes", "[TABLE]", "list indexes", 0, 1, true, [](Commands& c, const Words& w) { return c.indexes(w); }},
      {".mode", "[FORMAT [TABLE]] [--wrap N]", "set the output format; TABLE: name for insert", 0, 8, false, [](Commands& c, const Words& w) { return c.mode(w); }},
      {".nullvalue", "TEXT", "print it for NULL", 1, 1, false,
       [](Commands& c, const Words& w) {
         auto style = c.at_.out.style();
         style.null = w[0];
         return c.at_.out.use(std::move(style)), Result<void>{};
       }},
      {".once", "FILE or |COMMAND", "write the next result to FILE", 1, SIZE_MAX, false, [](Commands& c, const Words& w) { return c.lead_to(w, true); }},
      {".output", "[FILE or |COMMAND]", "write rows to FILE from now on; without FILE: here again", 0, SIZE_MAX, false, [](Commands& c, const Words& w) { return c.lead_to(w, false); }},
      {".parameter", "list|clear|set NAME VALUE|unset NAME", "values for :name, @name, $name and ?1 in SQL", 1, 3, true, [](Commands& c, const Words& w) { return c.parameter(w); }},
      {".print", "TEXT...", "print it", 0, SIZE_MAX, true, [](Commands& c, const Words& w) { return c.at_.out.text(joined(w) + "\n"), Result<void>{}; }},
      {".quit", "", "leave", 0, 0, false, [](Commands& c, const Words&) { return c.at_.script.stop(), Result<void>{}; }},
      {".read", "FILE", "run the text in a file", 1, 1, false, [](Commands& c, const Words& w) { return c.read(w); }},
      {".schema", "[PATTERN]", "print the SQL of tables, indexes, views and triggers", 0, SIZE_MAX, true, [](Commands& c, const Words& w) { return c.schema(w); }},
      {".separator", "COLUMN [ROW]", "separators between values and between rows, in list, tabs, csv and quote", 1, 2, false, [](Commands& c, const Words& w) { return c.separator(w); }},
      {".shell", "COMMAND...", "run it in a shell", 1, SIZE_MAX, false, [](Commands& c, const Words&) { return c.shell(); }},
      {".show", "", "print the settings", 0, 0, true, [](Commands& c, const Words& w) { return c.show(w); }},
      {".system", "COMMAND...", "run it in a shell", 1, SIZE_MAX, false, [](Commands& c, const Words&) { return c.shell(); }},
      {".tables", "[PATTERN]", "list tables and views", 0, 1, true, [](Commands& c, const Words& w) { return c.tables(w); }},
      {".timeout", "MILLISECONDS", "as in sqlite3, but without effect", 0, 1, false, [](Commands&, const Words&) { return Result<void>{}; }},
      {".timer", "on|off", "print how long each statement took, or not", 1, 1, false, [](Commands& c, const Words& w) { return c.turn(&ScriptSettings::timer, w[0]); }},
      {".version", "", "print whose SQL this is", 0, 0, true, [](Commands& c, const Words&) { return c.at_.out.text(fmt::format("SQLite {} {}\n", sqlite3_libversion(), sqlite3_sourceid())), Result<void>{}; }},
      {".width", "[N...]", "minimum widths of columns; negative: aligned to the right", 0, SIZE_MAX, false, [](Commands& c, const Words& w) { return c.widths(w); }},
  };
  return commands;
}

std::vector<std::string_view> Commands::names() {
  std::vector<std::string_view> found;
  for (const Command& command : all()) found.push_back(command.name);
  return found;
}

Result<void> Commands::run(std::string_view line) {
  const size_t end = std::min(line.find_first_of(blanks), line.size());
  const std::string_view name = line.substr(0, end);
  rest_ = line.substr(end);
  const Words words = split(rest_);
  const Command* const found = find(name);
  if (found == nullptr && is_about_sqlite(name)) return {};
  if (found == nullptr) return fail(Code::usage, fmt::format("there is no command {}", name), advice(name));
  if (words.size() < found->least || words.size() > found->most) return fail(Code::usage, fmt::format("write {} {}", found->name, found->words));
  if (!found->prints) return found->run(*this, words);
  at_.outlet.begin();
  auto done = found->run(*this, words);
  auto given = at_.outlet.end();
  return done ? given : done;
}

/// As in sqlite3 a beginning is enough; the first that fits is meant.
const Commands::Command* Commands::find(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> others[] = {{".indices", ".indexes"}, {".fullschema", ".schema"}, {".save", ".backup"}, {".clone", ".backup"}};
  const auto fits = [&](std::string_view command) { return name.size() > 1 && command.starts_with(name); };
  const auto found = std::ranges::find_if(all(), [&](const Command& command) { return fits(command.name); });
  if (found != all().end()) return &*found;
  const auto* const other = std::ranges::find_if(others, [&](const auto& pair) { return fits(pair.first); });
  return other == std::end(others) ? nullptr : find(other->second);
}

Result<void> Commands::help(const Words& words) {
  for (const Command& command : all())
    if (words.empty() || command.name.contains(words[0])) at_.out.text(fmt::format("{:<48} {}\n", fmt::format("{} {}", command.name, command.words), command.purpose));
  return {};
}

Result<void> Commands::turn(bool ScriptSettings::* setting, const std::string& word) {
  const auto on = on_or_off(word);
  if (!on) return std::unexpected(on.error());
  at_.script.settings().*setting = *on;
  return {};
}

Result<void> Commands::explain(const Words& words) {
  auto& trees = at_.script.settings().trees;
  if (!words.empty() && words[0] == "auto") return trees.reset(), Result<void>{};
  const auto on = words.empty() ? Result<bool>{true} : on_or_off(words[0]);
  if (!on) return std::unexpected(on.error());
  trees = *on;
  return {};
}

Result<void> Commands::mode(const Words& words) {
  auto style = at_.out.style();
  if (words.empty()) return at_.out.text(fmt::format("current output mode: {}\n", name_of(style.format))), Result<void>{};
  std::optional<cli::Format> format;
  std::optional<std::string> table;
  size_t wrap = wrap_usual;
  bool quotes = false;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const std::string option = word.starts_with("--") ? word.substr(1) : word;
    if (option == "-wrap" && i + 1 < words.size()) {
      const auto columns = number(words[++i]);
      if (!columns) return std::unexpected(columns.error());
      wrap = static_cast<size_t>(std::abs(*columns));
    } else if (option == "-wordwrap" && i + 1 < words.size()) {
      ++i;  // lines are cut at their width
    } else if (option == "-quote" || option == "-noquote") {
      quotes = option == "-quote";
    } else if (!format && !word.starts_with("-")) {
      format = mode_named(word);
      if (!format) return fail(Code::usage, "\"" + word + "\" is not " + cli::all_formats());
    } else if (format == cli::Format::insert && !table && !word.starts_with("-")) {
      table = word;
    } else {
      return fail(Code::usage, "\"" + word + "\" is unknown", "write .mode [FORMAT [TABLE]] [--wrap N] [--quote]");
    }
  }
  style.format = format.value_or(style.format);
  if (quotes && style.format == cli::Format::box) style.format = cli::Format::qbox;
  at_.script.settings().exact = false;  // word for word what sqlite3 prints
  style.separator.reset();
  style.row_separator.reset();
  style.table = table.value_or("table");
  style.wrap = wrap;
  at_.out.use(std::move(style));
  return {};
}

Result<void> Commands::headers(const Words& words) {
  const auto on = on_or_off(words[0]);
  if (!on) return std::unexpected(on.error());
  auto style = at_.out.style();
  style.header = *on;
  at_.out.use(std::move(style));
  return {};
}

Result<void> Commands::separator(const Words& words) {
  auto style = at_.out.style();
  style.separator = words[0];
  if (words.size() > 1) style.row_separator = words[1];
  at_.out.use(std::move(style));
  return {};
}

Result<void> Commands::widths(const Words& words) {
  auto style = at_.out.style();
  style.widths.clear();
  for (const auto& word : words) {
    const auto width = number(word);
    if (!width) return std::unexpected(width.error());
    style.widths.push_back(*width);
  }
  at_.out.use(std::move(style));
  return {};
}

Result<void> Commands::show(const Words&) {
  const auto& style = at_.out.style();
  const auto& settings = at_.script.settings();
  const auto quoted = [](const std::optional<std::string>& text) { return text ? codec::json_string(*text) : "as the mode has it"; };
  const auto tell = [&](std::string_view name, std::string_view value) { at_.out.text(fmt::format("{:>12}: {}\n", name, value)); };
  std::string widths;
  for (const int width : style.widths) widths += fmt::format("{} ", width);
  tell("bail", state(!settings.keep_going));
  tell("changes", state(settings.changes));
  tell("echo", state(settings.echo));
  tell("eqp", state(settings.plans));
  tell("explain", settings.trees ? state(*settings.trees) : "auto");
  tell("headers", state(style.has_header()));
  tell("mode", name_of(style.format));
  tell("nullvalue", quoted(style.null));
  tell("output", at_.outlet.place());
  tell("colseparator", quoted(style.separator));
  tell("rowseparator", quoted(style.row_separator));
  tell("timer", state(settings.timer));
  tell("width", widths);
  tell("database", at_.database);
  return {};
}

Result<void> Commands::exit(const Words& words) {
  if (!words.empty()) {
    const auto status = number(words[0]);
    if (!status || *status < 0 || *status > 255) return fail(Code::usage, "\"" + words[0] + "\" is no exit status", "it is a number from 0 to 255");
    at_.exit_with(*status);
  }
  at_.script.stop();
  return {};
}

/// Its errors end it alone, and were told.
Result<void> Commands::read(const Words& words) {
  if (words[0].starts_with('|')) return fail(Code::usage, "what a program prints is not read here", "give it to ddb-route by a pipe: " + words[0].substr(1) + " | ddb-route");
  auto input = FileInput::open(words[0], at_.loop, at_.fibers);
  if (!input) return std::unexpected(input.error());
  const bool before = at_.session.in_transaction();
  auto done = at_.script.run(words[0], [&] { return (*input)->read(); }, Script::Ending::may_be_cut);
  if (!done && before && !at_.session.in_transaction()) return fail(Code::failed, "the open transaction was rolled back");
  return done;
}

Result<void> Commands::lead_to(const Words& words, bool once) {
  const size_t begin = std::min(rest_.find_first_not_of(blanks), rest_.size());
  const size_t end = rest_.find_last_not_of(blanks) + 1;
  const bool program = begin < end && rest_[begin] == '|';
  if (!program && words.size() > 1) return fail(Code::usage, "name one file, in quotes if it has blanks");
  if (auto typed = program ? typed_only() : Result<void>{}; !typed) return typed;
  return at_.outlet.lead_to(program ? rest_.substr(begin, end - begin) : joined(words), once);
}

Result<void> Commands::shell() {
  if (auto typed = typed_only(); !typed) return typed;
  auto program = Program::start(rest_, Program::Input::inherited, at_.loop, at_.fibers);
  if (!program) return std::unexpected(program.error());
  (*program)->finish();
  return {};
}

/// A text may come from anywhere.
Result<void> Commands::typed_only() const {
  if (at_.script.typed()) return {};
  return fail(Code::refused, "a file cannot start programs", "type this at the prompt, or give it with -c");
}

}  // namespace ddb::shell
