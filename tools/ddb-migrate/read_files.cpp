#include "read_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>

#include "shell/text_decoder.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema_text/mark_seals.hpp"

namespace ddb::migration {

namespace {

constexpr const char* default_directory = "migrations";

struct CloseFile {
  void operator()(std::FILE* file) const {
    if (file != stdin) std::fclose(file);
  }
};

/// Those that are migrations, with the directory before their names.
Result<std::vector<std::string>> files_in(const std::string& directory) {
  std::error_code error;
  std::vector<std::string> files;
  for (std::filesystem::recursive_directory_iterator at{directory, error}, end; !error && at != end; at.increment(error)) {
    if (at.depth() > 1) at.disable_recursion_pending();
    const std::string inside = at->path().lexically_relative(directory).string();
    if (!at->is_directory(error) && migrate::is_migration_file(inside)) files.push_back(at->path().string());
  }
  if (error) return fail(Code::failed, "cannot read " + directory + ": " + error.message());
  if (files.empty())
    return fail(Code::not_found, "there are no migrations in " + directory,
                "they are called NAME.sql, NAME.up.sql or NAME/migration.sql");
  std::ranges::sort(files);
  return files;
}

/// A file that has run somewhere cannot get a PRAGMA, because its checksum would change. So the environment can say it.
void screen_comments(cli::Context& context, migrate::Script& script) {
  sql::CommentScreen screen;
  if (std::getenv("DDB_UNSEALED_MARKS") != nullptr) screen.note(sql::StatementKind::pragma, "PRAGMA unsealed_marks = ON");
  sql::StatementSplitter splitter;
  splitter.feed(script.text);
  script.text.clear();
  const auto add = [&](std::string_view statement) {
    const sql::ParsedStatement s = sql::parse_statement(statement);
    const bool defines = s.head.kind == sql::StatementKind::create || s.head.kind == sql::StatementKind::alter;
    const auto screened = defines ? screen.screen(statement, true) : sql::CommentScreen::Definition{std::string{statement}, ""};
    if (!screened.warning.empty()) {
      const auto lines_before = static_cast<size_t>(std::ranges::count(statement.substr(0, s.tokens.front().offset), '\n'));
      context.note(fmt::format("{}:{}: {}, or with DDB_UNSEALED_MARKS=1", script.file,
                               script.line + splitter.line() - 1 + lines_before, screened.warning));
    }
    script.text += screened.text;
    screen.note(s.head.kind, statement);
  };
  for (std::string_view statement; splitter.next(statement);) add(statement);
  add(splitter.rest());
}

}  // namespace

Result<migrate::Script> read_script(const std::string& path) {
  const std::string name = path == "-" ? "stdin" : path;
  const std::unique_ptr<std::FILE, CloseFile> file{path == "-" ? stdin : std::fopen(path.c_str(), "rbe")};
  if (!file) return fail(Code::failed, "cannot open " + path + ": " + std::strerror(errno));
  shell::TextDecoder decoder{name};
  migrate::Script script{name, {}, 1};
  std::array<char, 64 << 10> piece{};
  for (;;) {
    const size_t size = std::fread(piece.data(), 1, piece.size(), file.get());
    if (size == 0 && std::ferror(file.get()) != 0) return fail(Code::io, "cannot read " + path + ": " + std::strerror(errno));
    const auto text = decoder.decode({piece.data(), size});
    if (!text) return fail(text.error().code, name + ": " + text.error().message, text.error().hint);
    script.text += *text;
    if (size == 0) return script;
  }
}

Result<std::vector<migrate::Migration>> read_migrations(cli::Context& context, const std::vector<std::string>& paths,
                                                        Dialect dialect) {
  std::vector<migrate::Script> scripts;
  for (std::string path : paths.empty() ? std::vector<std::string>{default_directory} : paths) {
    while (path.size() > 1 && path.ends_with('/')) path.pop_back();
    std::error_code error;
    const bool directory = path != "-" && std::filesystem::is_directory(path, error);
    if (!directory && paths.empty())
      return fail(Code::not_found, "there is no directory migrations here", "name files, or a directory of them");
    const auto files = directory ? files_in(path) : Result<std::vector<std::string>>{{path}};
    if (!files) return std::unexpected(files.error());
    for (const std::string& file : *files) {
      auto script = read_script(file);
      if (!script) return std::unexpected(script.error());
      scripts.push_back(*std::move(script));
    }
  }
  auto migrations = migrate::migrations_of(std::move(scripts));
  if (!migrations) return migrations;
  for (migrate::Migration& migration : *migrations)
    for (migrate::Script* const script : {&migration.up, migration.down ? &*migration.down : nullptr})
      if (script != nullptr && is_in_sqlite(dialect, *script)) screen_comments(context, *script);
  return migrations;
}

}  // namespace ddb::migration
