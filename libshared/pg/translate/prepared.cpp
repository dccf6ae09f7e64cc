#include "pg/translate/prepared.hpp"

#include <algorithm>
#include <array>

#include "pg/translate/names.hpp"
#include "pg/translate/scan.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/values.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

/// A place in the translation becomes one in the client's text.
SqlError in_text(SqlError error, const Translation& translation) {
  if (error.position) error.position->offset = translation.original_offset(error.position->offset);
  return error;
}

SqlError in_text(SqlError error, const std::optional<sql::Edits>& edits) {
  if (error.position && edits) error.position->offset = edits->original_offset(error.position->offset);
  return error;
}

/// Writes the result into `text`.
std::optional<sql::Edits> qualify(std::string& text, const sql::Schema& schema, const std::vector<std::string>& path) {
  auto edits = qualified_names(text, schema, path);
  if (edits) text = edits->apply();
  return edits;
}

}  // namespace

Statement::Statement(std::string source, Translation made, Command what)
    : text{std::move(source)},
      translation{std::move(made)},
      command{std::move(what)},
      kind{sql::parse_statement(sql()).head.kind} {}

SqlResult<std::shared_ptr<Statement>> Statement::make(std::string_view text, const sql::Schema& schema, const Zone& zone,
                                                      const std::optional<std::vector<std::string>>& path,
                                                      std::span<const uint32_t> parameter_types, const queries::Describe& describe) {
  if (auto checked = check_utf8(text); !checked) return std::unexpected(checked.error());
  std::string plain = folded(text);
  const std::optional<sql::Edits> qualified = path ? qualify(plain, schema, *path) : std::nullopt;
  const auto calls = routine_calls(plain, schema);
  if (!calls) return std::unexpected(calls.error());
  if (!calls->empty()) return of_command(text, CallsCommand{.text = std::move(plain)});
  auto translation = Translation::of(plain, &schema, {zone, parameter_types, {}, describe});
  if (!translation) return std::unexpected(in_text(translation.error(), qualified));
  if (qualified) translation->come_after(*qualified);
  auto literals = translation->is_typed() ? sql::Edits{translation->sql()} : typed_literals(translation->sql(), schema, zone);
  if (!literals) return std::unexpected(in_text(literals.error(), *translation));
  if (!literals->empty()) translation->change(*std::move(literals));
  if (!translation->quote_as_names()) return refuse("0A000", "a quoted name with both ` and ] in it is not supported");
  return of(text, *std::move(translation));
}

std::shared_ptr<Statement> Statement::of_command(std::string_view text, Command command) {
  return std::shared_ptr<Statement>{new Statement{std::string{text}, Translation::none(text), std::move(command)}};
}

std::shared_ptr<Statement> Statement::of(std::string_view text, Translation translation, Command command) {
  return std::shared_ptr<Statement>{new Statement{std::string{text}, std::move(translation), std::move(command)}};
}

std::shared_ptr<Statement> Statement::of_sql(std::string_view sql, std::vector<NamedKind> columns) {
  Translation translation = Translation::none(sql);
  translation.set_columns(std::move(columns));
  return std::shared_ptr<Statement>{new Statement{std::string{sql}, std::move(translation), SqlCommand{}}};
}

}  // namespace ddb::pg
