#include "lint.hpp"

#include <fmt/format.h>

#include <chrono>

#include "base/cause.hpp"
#include "cli/text.hpp"
#include "migrate/difference.hpp"
#include "migrate/lint.hpp"
#include "read_files.hpp"

namespace ddb::migration {

namespace {

Result<sql::Schema> schema_before(const std::string& file) {
  if (file.empty()) return sql::Schema{};
  const auto script = read_script(file);
  return script ? migrate::schema_of(*script) : std::unexpected(script.error());
}

/// Lines as compilers write them, or columns, where a format was asked for.
void tell(cli::Output& out, const migrate::Warning& warning) {
  const auto& [file, line, column] = warning.place;
  if (out.format_chosen()) out.row(file, line, column, warning.rule, warning.text);
  else
    out.text(fmt::format("{}:{}:{}: warning: {} [{}]\n", cli::one_line(file), line, column, cli::one_line(warning.text),
                         warning.rule));
}

}  // namespace

std::string time_of_start() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  std::string text = cli::utc(
      static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(now).count()));  // 2026-01-31T12:00:00.123Z
  text.pop_back();
  text[10] = ' ';
  return text;
}

Result<void> lint(cli::Context& context, const LintOptions& options) {
  const auto migrations = read_migrations(context, options.files, options.dialect);
  if (!migrations) return std::unexpected(migrations.error());
  auto schema = schema_before(options.schema);
  if (!schema) return std::unexpected(schema.error());
  auto& out = context.out();
  if (out.format_chosen()) out.columns({"file", "line", "column", "rule", "text"});
  const std::string now = time_of_start();
  bool warned = false;
  // Each by itself, on what those before it have made.
  for (const migrate::Migration& migration : *migrations) {
    const auto translated = in_sqlite(options.dialect, *schema, {migration});
    auto difference = translated ? migrate::difference(*schema, *translated, now) : std::unexpected(translated.error());
    if (!difference) {
      Error error = std::move(difference.error());
      if (options.schema.empty() && error.hint.empty() && error.cause == Cause::no_such_table)
        error.hint = "--schema FILE sets the schema before the first file, as written by ddb-dump or sqlite3's .schema";
      return std::unexpected(std::move(error));
    }
    for (const auto& warning : migrate::warnings(*schema, *difference, migration.down.has_value())) {
      warned = true;
      tell(out, warning);
    }
    *schema = std::move(difference->after);
  }
  if (warned && options.strict) context.exit_with(cli::exit_failed);
  return {};
}

}  // namespace ddb::migration
