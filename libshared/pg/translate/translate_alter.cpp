// ALTER TABLE: what a column becomes, with its values.
#include <algorithm>

#include "pg/translate/translate.hpp"
#include "pg/translate/translator.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

/// How many digits a numeric has before its point, and behind it.
std::pair<int32_t, int32_t> digits_of(int32_t modifier) {
  const int32_t scale = (modifier - 4) & 0x7ff;
  return {((modifier - 4) >> 16) - scale, scale};
}

/// Whether all values of a type are the same in another.
bool keeps_values(const DeclaredType& from, const DeclaredType& to) {
  const bool any_length = to.modifier < 0;
  if (from.exact != to.exact) return false;
  if (is_integer(from.oid) && is_integer(to.oid)) return type_of(from.oid).size <= type_of(to.oid).size;
  if (is_real(from.oid) && is_real(to.oid)) return from.oid == to.oid || to.oid == oid::float8;
  if (from.oid == oid::varchar || from.oid == oid::text) {
    return (to.oid == oid::varchar || to.oid == oid::text) &&
           (any_length || (from.modifier >= 0 && from.modifier <= to.modifier));
  }
  if (from.oid != to.oid) return false;
  if (any_length || from.modifier == to.modifier) return true;
  const auto [before, behind] = digits_of(from.modifier);
  const auto [now_before, now_behind] = digits_of(to.modifier);
  return from.oid == oid::numeric && from.modifier >= 0 && before <= now_before && behind <= now_behind;
}

/// Whether PostgreSQL converts without being told how (its casts that are "assignment", or "implicit").
bool converts_itself(uint32_t from, uint32_t to) {
  const auto number = [](uint32_t type) { return is_integer(type) || is_real(type) || type == oid::numeric; };
  const auto json = [](uint32_t type) { return type == oid::json || type == oid::jsonb; };
  const auto moment = [](uint32_t type) { return type == oid::date || type == oid::timestamp || type == oid::timestamptz; };
  if (from == to || (is_text(to) && !is_enumeration(to)) || (number(from) && number(to)) || (json(from) && json(to))) return true;
  return (moment(from) && (moment(to) || (to == oid::time && from != oid::date))) || (from == oid::time && to == oid::interval);
}

/// `value`, of a column's row, as a column declared so stores it, in SQLite's words.
SqlResult<std::string> stored_as(const std::string& declared, const sql::Column& column, const std::string& value,
                                 const sql::Table& table, sql::Schema schema) {
  sql::Table to{.name = "$to",
                .sql = {},
                .columns = {},
                .primary_key = {},
                .primary_key_index_name = {},
                .indexes = {},
                .stage_sql = {},
                .second = {}};
  to.id = schema.next_id++;
  to.columns = {column};
  to.columns[0].type = declared;
  schema.tables.emplace(to.id, std::move(to));
  const auto written = Translation::by_tokens(
      "INSERT INTO \"$to\" (" + sql::quote_name(column.name) + ") SELECT " + value + " FROM " + sql::quote_name(table.name),
      &schema);
  if (!written) {
    SqlError error = written.error();
    error.position.reset();
    return std::unexpected(std::move(error));
  }
  const sql::ParsedStatement s = sql::parse_statement(written->sql());
  const size_t select = sql::find_word(s, {0, s.tokens.size()}, "SELECT");
  const size_t from = sql::find_word(s, {select, s.tokens.size()}, "FROM");
  return std::string{s.cut({select + 1, from})};
}

}  // namespace

/// ALTER TABLE t ADD COLUMN c type..., ALTER COLUMN c TYPE type, ALTER COLUMN c SET DEFAULT value
SqlResult<void> Translator::alter() {
  size_t first = 2;
  while (first < last() && !is(first, "ADD") && !is(first, "ALTER") && !is(first, "DROP") && !is(first, "RENAME")) ++first;
  if (auto done = expressions(0, first); !done) return done;
  const sql::Table* const table = schema_ == nullptr || first < 3 ? nullptr : schema_->find_table(sql::unquote(at(first - 1)));
  if (first > 2) altered_ = sql::unquote(at(first - 1));
  for (size_t i = first; i <= last(); ++i) {
    if ((symbol(i, "(") || symbol(i, "[")) && match(i) != last()) i = match(i);
    if (i != last() && !symbol(i, ",")) continue;
    if (auto done = alter_by(table, first, i); !done) return done;
    first = i + 1;
  }
  return {};
}

SqlResult<void> Translator::alter_by(const sql::Table* table, size_t first, size_t end) {
  size_t name = is(first + 1, "COLUMN") ? first + 2 : first + 1;
  if (is(first, "ADD")) {
    if (is(name, "IF")) name += 3;
    if (auto done = column(name, end, {}); !done) return done;
    const bool constraint =
        is(name, "CONSTRAINT") || is(name, "UNIQUE") || is(name, "CHECK") || is(name, "FOREIGN") || is(name, "PRIMARY");
    return constraint ? void() : unique_of_column(name, end), SqlResult<void>{};
  }
  if (!is(first, "ALTER")) return expressions(first, end);
  const std::string altered = sql::unquote(at(name++));
  if (is(name, "ADD")) return expressions(name, end);  // GENERATED ... AS IDENTITY
  if (is(name, "SET") && is(name + 1, "DEFAULT")) {
    default_value(name + 2);
    const sql::Column* const column = table == nullptr ? nullptr : table->find_column(altered);
    if (column != nullptr) default_text(name + 2, declaration_of(*table, *column));
    for (size_t i = name + 2; i < end; ++i)
      if (tokens_[i].form == Form::cast) i = uncast(i);
    return {};
  }
  if (is(name, "SET") && is(name + 1, "DATA")) name += 2;
  const TypeName type = is(name, "TYPE") ? type_name(name + 1) : TypeName{};
  if (type.end == 0 || type.end > end) return {};
  const sql::Column* const column = table == nullptr ? nullptr : table->find_column(altered);
  if (column != nullptr) return retype(*table, *column, name + 1, type, end);
  declared(name + 1, type);
  if (!is(type.end, "USING")) return {};
  const bool plain = named(type.end + 1, altered) && (type.end + 2 == end || tokens_[type.end + 2].form == Form::cast);
  if (!plain)
    return refuse("0A000",
                  "ALTER COLUMN ... TYPE ... USING an expression is not supported of a column that the same statement adds");
  return remove(type.end, end), SqlResult<void>{};
}

/// TYPE type [USING value], from token `at` to `end`: it says what values become, unless they stay as they are.
SqlResult<void> Translator::retype(const sql::Table& table, const sql::Column& column, size_t at, const TypeName& type,
                                   size_t end) {
  std::string collation;
  const size_t behind = language(type.end, collation);
  std::string text = collated_type(type, at, collation);
  const DeclaredType from = declared_type(declaration_of(table, column));
  const DeclaredType to = declared_type(text);
  if (column.id == table.rowid_alias && is_integer(to.oid))
    return replace(at, end, "INTEGER" + (to.oid == oid::int8 ? "" : key_mark(to.oid))), SqlResult<void>{};
  const size_t value = is(behind, "USING") ? behind + 1 : end;
  const bool plain = value >= end || (named(value, column.name) && (value + 1 == end || tokens_[value + 1].form == Form::cast));
  const bool sorts_alike = from.oid == oid::citext ? column.collation == sql::Collation::nocase
                                                   : !from.exact || column.collation == sql::Collation::decimal;
  if (plain && sorts_alike && keeps_values(from, to)) return replace(at, end, with_order(std::move(text))), SqlResult<void>{};
  if (value >= end && !converts_itself(from.oid, to.oid)) {
    const std::string words = type_words(to.oid, to.modifier);
    return refuse("42804", "column \"" + column.name + "\" cannot be cast automatically to type " + words,
                  "You might need to specify \"USING " + column.name + "::" + words + "\".");
  }
  const std::string written =
      value < end ? std::string{text_.substr(tokens_[value].offset, tokens_[end - 1].end() - tokens_[value].offset)}
                  : sql::quote_name(column.name);
  const auto converted = stored_as(text, column, written, table, *schema_);
  if (!converted) return std::unexpected(converted.error());
  return replace(at, end, with_order(std::move(text)) + " USING (" + *converted + ")"), SqlResult<void>{};
}

}  // namespace ddb::pg
