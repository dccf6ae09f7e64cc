// Commands that show the database, and take rows out and in.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "cli/record.hpp"
#include "cli/text.hpp"
#include "shell/commands.hpp"
#include "shell/dump.hpp"
#include "shell/dump_file.hpp"
#include "shell/file_input.hpp"
#include "shell/import.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::shell {

/// What a query returns, as text; NULL is empty.
Result<std::vector<Commands::Words>> Commands::rows(std::string_view sql, const Words& parameters) {
  class Texts final : public sql::RowSink {
   public:
    Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const sql::ValueView> values) override {
      Words& words = found.emplace_back();
      for (const auto& value : values) {
        const auto* text = std::get_if<std::string_view>(&value);
        words.emplace_back(text != nullptr ? *text : "");
      }
      return {};
    }
    std::vector<Words> found;
  } sink;
  std::vector<sql::Parameter> given;
  for (const auto& word : parameters) given.push_back({{}, word});
  if (auto done = at_.session.execute(sql, given, sink); !done) return std::unexpected(done.error().error);
  return std::move(sink.found);
}

/// Down and then right, on 80 columns, as sqlite3 does.
Result<void> Commands::in_columns(std::string_view sql, const Words& parameters) {
  const auto found = rows(sql, parameters);
  if (!found) return std::unexpected(found.error());
  const auto& names = *found;
  size_t width = 0;
  for (const auto& name : names) width = std::max(width, cli::display_width(name[0]));
  const size_t across = std::max<size_t>(80 / (width + 2), 1);
  const size_t lines = (names.size() + across - 1) / across;
  for (size_t line = 0; line < lines; ++line) {
    std::string text;
    for (size_t i = line; i < names.size(); i += lines) text += fmt::format("{}{:<{}}", i < lines ? "" : "  ", names[i][0], width);
    at_.out.text(text + "\n");
  }
  return {};
}

Result<void> Commands::tables(const Words& words) {
  return in_columns(words.empty() ? "SELECT name FROM sqlite_schema WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite_%' ORDER BY 1"
                                  : "SELECT name FROM sqlite_schema WHERE type IN ('table', 'view') AND name LIKE ?1 ORDER BY 1", words);
}

Result<void> Commands::indexes(const Words& words) {
  return in_columns(words.empty() ? "SELECT name FROM sqlite_schema WHERE type = 'index' AND name NOT LIKE 'sqlite_%' ORDER BY 1"
                                  : "SELECT name FROM sqlite_schema WHERE type = 'index' AND tbl_name LIKE ?1 ORDER BY 1", words);
}

/// With the columns of views, and with IF NOT EXISTS where the name is in quotes, as sqlite3 has them.
Result<void> Commands::schema(const Words& given) {
  Words words = given;
  std::erase_if(words, [](const std::string& word) { return word == "--indent" || word == "--nosys"; });
  if (words.size() > 1) return fail(Code::usage, "write .schema [PATTERN]");
  const auto found = rows(words.empty() ? "SELECT type, name, sql FROM sqlite_schema WHERE sql NOT NULL"
                                        : "SELECT type, name, sql FROM sqlite_schema WHERE sql NOT NULL AND (name LIKE ?1 OR tbl_name LIKE ?1)", words);
  if (!found) return std::unexpected(found.error());
  for (const auto& row : *found) {
    std::string text = row[2];
    const sql::ParsedStatement s = sql::parse_statement(row[2]);
    const bool is_quoted = s.at(2).starts_with('"') || s.at(2).starts_with('\'');
    if (s.is(1, "TABLE") && is_quoted) text.insert(s.tokens[2].offset, "IF NOT EXISTS ");
    const auto view = row[0] == "view" ? at_.session.describe("SELECT * FROM " + sql::quote_name(row[1])) : sql::SqlResult<sql::Session::Description>{};
    if (row[0] == "view" && view) {
      text += "\n/* " + cli::sql_name(row[1]) + "(";
      for (size_t i = 0; i < view->columns.size(); ++i) text += (i > 0 ? "," : "") + cli::sql_name(view->columns[i].name);
      text += ") */";
    }
    at_.out.text(text + ";\n");
  }
  return {};
}

namespace {

/// Rows alone: for tables that are there.
class OnlyRows final : public DumpSink {
 public:
  explicit OnlyRows(DumpSink& to) : to_{to} {}
  Result<void> statement(std::string_view) override { return {}; }
  Result<void> rows_of(std::string_view insert, size_t columns) override { return to_.rows_of(insert, columns); }
  Result<void> row(std::span<const sql::ValueView> values) override { return to_.row(values); }

 private:
  DumpSink& to_;
};

}  // namespace

Result<void> Commands::dump(const Words& words) {
  const auto now = at_.now();
  if (!now) return std::unexpected(now.error());
  Words names;
  bool data_only = false;
  for (const auto& word : words) {
    data_only |= word == "--data-only";
    if (word == "--data-only" || word == "--preserve-rowids" || word == "--newlines" || word == "--nosys") continue;
    if (word.starts_with("--")) return fail(Code::usage, "\"" + word + "\" is unknown", "write .dump [--data-only] [PATTERN...]");
    const auto found = rows("SELECT name FROM sqlite_schema WHERE type IN ('table', 'view') AND name LIKE ?1 ORDER BY 1", {word});
    if (!found) return std::unexpected(found.error());
    for (const auto& row : *found) names.push_back(row[0]);
    if (found->empty()) names.push_back(word);  // which is told to be missing
  }
  DumpText text{[this](std::string_view lines) -> Result<void> {
    if (at_.out.text(lines)) return {};
    return fail(Code::io, "cannot write the output");
  }};
  const DumpOptions options{.tables = names, .as_of = {}, .now = *now};
  if (data_only) {
    OnlyRows only{text};
    return shell::dump(at_.session, options, only);
  }
  if (auto begun = text.begin(); !begun) return begun;
  if (auto done = shell::dump(at_.session, options, text); !done) return done;
  return text.end();
}

Result<void> Commands::backup(const Words& words) {
  if (words.size() == 2 && words[0] != "main") return fail(Code::usage, "there is no database " + words[0], "write .backup FILE");
  const auto now = at_.now();
  if (!now) return std::unexpected(now.error());
  auto file = DumpFile::create(words.back(), Replaces::databases);
  if (!file) return std::unexpected(file.error());
  auto done = shell::dump(at_.session, {.tables = {}, .as_of = {}, .now = *now}, **file);
  return done ? (*file)->commit() : done;
}

namespace {

/// What separates fields and records, by the mode and .separator, as in sqlite3. `found`: a mode that sqlite3 does not have says
/// nothing about it.
ImportOptions import_options(const cli::Style& style) {
  using enum cli::Format;
  ImportOptions options;
  options.as_shell = true;
  const bool own = style.format == tsv || style.format == aligned || style.format == json;
  if (style.format == csv || style.format == quote) options.separator = ',';
  else if (style.format == tabs) options.separator = '\t';
  else if (style.format == ascii) options.separator = '\x1f', options.row_end = '\x1e';
  else if (!own) options.separator = '|';
  if (style.separator && style.separator->size() == 1) options.separator = style.separator->front();
  if (style.row_separator && style.row_separator->size() == 1) options.row_end = style.row_separator->front();
  return options;
}

}  // namespace

/// As sqlite3's: the first record names columns only where the table is made, and the mode's separators count. What cannot go in is
/// told and left out, and makes the exit status that of a failure; the text goes on.
Result<void> Commands::import(const Words& words) {
  constexpr std::string_view usage = "write .import [--csv|--tsv|--json|--ascii] [--skip N] FILE TABLE";
  const auto& style = at_.out.style();
  ImportOptions options = import_options(style);
  Words names;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string option = words[i].starts_with("--") ? words[i].substr(1) : words[i];
    if (option == "-csv") options.format = RecordFormat::csv, options.separator = ',', options.row_end = '\n';
    else if (option == "-ascii") options.format = RecordFormat::csv, options.separator = '\x1f', options.row_end = '\x1e';
    else if (option == "-tsv") options.format = RecordFormat::tsv;
    else if (option == "-json") options.format = RecordFormat::json;
    else if (option == "-skip" && i + 1 < words.size()) options.skip = std::strtoull(words[++i].c_str(), nullptr, 10);
    else if (option == "-v") continue;
    else if (option.starts_with('-') && option.size() > 1) return fail(Code::usage, "\"" + words[i] + "\" is unknown", std::string{usage});
    else names.push_back(words[i]);
  }
  if (names.size() != 2) return fail(Code::usage, std::string{usage});
  if (names[0].starts_with('|'))
    return fail(Code::usage, "what a program prints is not imported here", "give it to ddb-route by a pipe: " + names[0].substr(1) + " | ddb-route import --csv - " + names[1]);
  if (at_.script.batches()) return fail(Code::usage, "an import commits by itself", "leave out --batch and --txn-id");
  const auto schema = at_.session.schema();
  if (!schema) return std::unexpected(schema.error());
  options.table = names[1];
  options.create = options.header = (*schema)->find_table(names[1]) == nullptr;
  options.bad_max = UINT64_MAX;  // each is told, and none stops it
  options.report = at_.report;
  auto input = FileInput::open(names[0], at_.loop, at_.fibers);
  if (!input) return std::unexpected(input.error());
  at_.session.check_unique(sql::UniqueCheck::at_statement);  // to know which row it is
  Import import{at_.session, at_.session, options};
  ImportCounts counts;
  auto done = import.run(names[0], [&] { return (*input)->read(); }, counts);
  if (!at_.script.settings().keep_going) at_.session.check_unique(at_.unique_check);
  if (done && counts.bad > 0 && !at_.script.at_prompt()) at_.exit_with(1);
  return done;
}

}  // namespace ddb::shell
