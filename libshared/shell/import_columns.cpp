#include "shell/import_columns.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "cli/spelling.hpp"
#include "shell/written_number.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::shell {

namespace {

bool is_nothing(const WrittenValue& field) { return field.kind == WrittenValue::Kind::nothing; }

/// What a spreadsheet leaves in a cell without a value.
bool is_blank(const WrittenValue& field) { return field.kind != WrittenValue::Kind::text && !field.says_something(); }

bool keeps_any_text(ColumnKind kind) { return kind == ColumnKind::any || kind == ColumnKind::text; }

bool is_in_quotes(std::string_view text) { return text.size() > 1 && text.starts_with('"') && text.ends_with('"'); }

/// A table with such a column is probably read by PostgreSQL's clients.
bool is_rare_in_sqlite(std::string_view type) { return type == "uuid" || type == "interval" || type.starts_with("timestamp"); }

/// Numbers have more spellings in files than COPY reads. Those that are no integers keep all their digits until their type rounds them.
ColumnKind typed_kind_of(const sql::Column& column) {
  if (sql::is_widening(column.type, "bigint")) return ColumnKind::number;
  for (const char* const widest : {"float8", "numeric", "numeric text", "money numeric"})
    if (sql::is_widening(column.type, widest)) return ColumnKind::decimal;
  return kind_of(column) == ColumnKind::date ? ColumnKind::date : ColumnKind::other;
}

/// 01/02/2024, 1.2.24
bool begins_with_day_or_month(std::string_view date) {
  const size_t digits = date.find_first_not_of("0123456789");
  return (digits == 1 || digits == 2) && date.find_first_of("/.-") == digits && date.size() > digits + 1 &&
         sql::is_digit(date[digits + 1]);
}

std::string ambiguous_number(std::string_view column, std::string_view text) {
  return fmt::format("column {}: \"{}\" may mean two numbers: say what stands before decimals, --decimal , or --decimal .",
                     column, text);
}

}  // namespace

std::string unnamed_column(size_t place) { return fmt::format("column{}", place + 1); }

std::string read_as_fraction(std::string_view column, std::string_view text) {
  return fmt::format("column {}: \"{}\" is read as a fraction: if its point separates thousands, say --decimal ,", column, text);
}

ImportColumns::ImportColumns(std::shared_ptr<const sql::Schema> schema, const sql::Table& table)
    : schema_{std::move(schema)}, table_{table.name}, converts_{sql::is_typed(table) || sql::is_translated(table)} {
  for (const sql::Column& column : table.columns) {
    const bool key = std::ranges::any_of(table.primary_key, [&](const auto& part) { return part.column == column.id; });
    columns_.push_back({.name = column.name,
                        .kind = kind_of(column),
                        .wanted = key || column.not_null,
                        .computed = column.generated != sql::Generated::no,
                        .refuses = table.strict || column.id == table.rowid_alias});
    if (converts_ || is_rare_in_sqlite(column.type)) columns_.back().convert = sql::conversion_for(table, column, schema_.get());
    if (converts_ && columns_.back().convert) columns_.back().kind = typed_kind_of(column);
  }
}

/// size() if there is none.
size_t ImportColumns::place_of(std::string_view name) const {
  const auto found = std::ranges::find_if(columns_, [&](const Column& column) { return sql::same_name(column.name, name); });
  return static_cast<size_t>(found - columns_.begin());
}

Result<void> ImportColumns::name(const std::vector<std::string>& names) {
  std::vector<Column> named;
  const auto is_given = [&](const Column& column) {
    return column.computed || std::ranges::any_of(names, [&](const auto& name) { return sql::same_name(name, column.name); });
  };
  const auto left = std::ranges::find_if_not(columns_, is_given);
  for (const auto& given : names) {
    const std::string name = given.empty() ? unnamed_column(named.size()) : given;
    const size_t place = place_of(name);
    if (given.empty() && place == size()) {
      if (left != columns_.end())
        return fail(Code::bad_data, fmt::format("field {} has no name, and may be column {}", named.size() + 1, left->name),
                    "name it in this line, or write the file without it");
      named.push_back({.name = std::to_string(named.size() + 1), .absent = true});
      continue;
    }
    if (place == size()) {
      std::vector<std::string> known;
      for (const Column& one : columns_) known.push_back(one.name);
      const std::string near = cli::nearest(name, known);
      return fail(Code::bad_data, fmt::format("table {} has no column named \"{}\"", table_, name),
                  near.empty() ? "name columns in the first record, or say that it is data" : "perhaps it is " + near);
    }
    if (std::ranges::any_of(named, [&](const Column& one) { return !one.absent && sql::same_name(one.name, name); }))
      return fail(Code::bad_data, fmt::format("column \"{}\" is named twice", name));
    named.push_back(columns_[place]);
  }
  columns_ = std::move(named);
  named_ = true;
  return {};
}

/// It says so once where the table would take the line as a row, which may have been meant.
bool ImportColumns::is_no_row(const Record& record, const ImportReading& reading) {
  const auto& fields = record.fields;
  if (fields.size() < 2 || !std::ranges::all_of(fields, is_blank)) return false;
  for (size_t i = 0; i < columns_.size(); ++i)
    if (columns_[i].wanted && (i >= fields.size() || is_nothing(fields[i]) || !keeps_any_text(columns_[i].kind))) return true;
  // TSV tells NULL from an empty text, which is all that such a table can have.
  if (reading.format == RecordFormat::tsv &&
      (std::ranges::any_of(fields, is_nothing) || std::ranges::all_of(columns_, &Column::wanted)))
    return false;
  if (!std::exchange(empty_lines_told_, true)) reading.tell(record.line, "lines without values are passed over");
  return true;
}

/// As many fields as there are columns.
void ImportColumns::fit(Record& record, const ImportReading& reading) {
  auto& fields = record.fields;
  const size_t had = fields.size();
  // Without names nobody has said whether those that are computed have a field.
  if (!std::exchange(named_, true) && had != columns_.size()) std::erase_if(columns_, std::mem_fn(&Column::computed));
  if (reading.as_shell && had != columns_.size()) {
    reading.tell(record.line, fmt::format("expected {} columns but found {} - {}", columns_.size(), had,
                                          had < columns_.size() ? "filling the rest with NULL" : "extras ignored"));
    fields.resize(columns_.size());
  }
  for (size_t i = 0; reading.as_shell && reading.format == RecordFormat::csv && i < std::min(had, columns_.size()); ++i)
    if (is_nothing(fields[i])) fields[i].kind = WrittenValue::Kind::text;
  while (fields.size() > columns_.size() && is_blank(fields.back())) fields.pop_back();
  if (fields.size() != columns_.size()) record.trouble = fmt::format("it has {} fields, not {}", had, columns_.size());
}

bool ImportColumns::read(Record& record, const ImportReading& reading) {
  const bool json = reading.format == RecordFormat::json;
  if (!json && !reading.as_shell && is_no_row(record, reading)) return false;
  if (!json) fit(record, reading);
  ++records_;
  auto fields = std::exchange(record.fields, {});
  auto names = std::exchange(record.names, {});
  record.values.reserve(fields.size());
  for (size_t i = 0; record.trouble.empty() && i < fields.size(); ++i) {
    // Members come in the same order, for the most part.
    const bool here = !json || (i < size() && sql::same_name(columns_[i].name, names[i]));
    const size_t at = here ? i : place_of(names[i]);
    if (at == size()) {
      record.trouble = fmt::format("table {} has no column named {}", table_, names[i]);
      break;
    }
    Column& column = columns_[at];
    if (std::exchange(column.record, records_) == records_) {
      record.trouble = fmt::format("it has {} twice", names[i]);
    } else if (column.absent) {
      if (fields[i].says_something() && !std::exchange(column.told, true))
        reading.tell(record.line,
                     fmt::format("field {} has no name, and no column is left for it: it is passed over", column.name));
    } else if (column.computed) {
      if (!std::exchange(column.told, true))
        reading.tell(record.line, fmt::format("column {} is computed: what the file has for it is passed over", column.name));
    } else if (converts_ && column.convert) {
      place_typed(record, column, std::move(fields[i]), reading);
    } else {
      if (reading.as_shell && !json) place_as_shell(record, column, std::move(fields[i]), reading);
      else place(record, column, std::move(fields[i]), reading);
      if (column.convert && !column.told && record.trouble.empty()) tell_of_spelling(record, column, reading);
    }
  }
  if (record.trouble.empty() && record.values.empty()) record.trouble = "it has no values";
  return true;
}

void ImportColumns::place(Record& record, Column& column, WrittenValue field, const ImportReading& reading) {
  using enum ColumnValue::Doubt;
  tell_of_quotes(record, column, field, reading);
  watch_decimal_marks(record.line, column, field, reading);
  const std::string digits = field.text.substr(0, 40);  // of a number that loses some
  ColumnValue made = value_in(column.kind, std::move(field), reading.numbers);
  const auto* const text = std::get_if<std::string>(&made.value);
  if (made.doubt == two_numbers) {
    record.trouble = ambiguous_number(column.name, *text);
    return;
  }
  if (made.doubt == no_number) tell_of_text(record, column, *text, "no number", reading);
  if (made.doubt == no_boolean) tell_of_text(record, column, *text, "neither true nor false", reading);
  if (made.doubt == no_date) tell_of_date(record, column, digits, reading);
  if (made.doubt == rounded && !std::exchange(column.digits_told, true))
    reading.tell(record.line,
                 fmt::format("column {}: {} has more digits than the column can store, and is rounded", column.name, digits));
  record.names.push_back(column.name);
  record.values.push_back(std::move(made.value));
}

/// The type reads the field's text, as in COPY. That happens here too, because a gateway of an earlier release converts nothing.
void ImportColumns::place_typed(Record& record, Column& column, WrittenValue field, const ImportReading& reading) {
  tell_of_quotes(record, column, field, reading);
  watch_decimal_marks(record.line, column, field, reading);
  if (field.kind == WrittenValue::Kind::blob) field = {WrittenValue::Kind::text, "\\x" + to_hex(field.text)};
  const bool is_number = column.kind == ColumnKind::number || column.kind == ColumnKind::decimal;
  ColumnValue made = value_in(is_number ? column.kind : ColumnKind::text, field, reading.numbers);
  if (made.doubt == ColumnValue::Doubt::two_numbers) {
    record.trouble = ambiguous_number(column.name, field.text);
    return;
  }
  // An integer takes the 7.0 that pandas writes, and refuses what it would have to round.
  if (const auto* const real = std::get_if<double>(&made.value);
      real != nullptr && (std::trunc(*real) != *real || std::abs(*real) >= 0x1p53))
    made.value = field.text;
  auto typed = column.convert(codec::to_view(made.value));
  if (!typed && !field.says_something()) typed = codec::Value{};  // a spreadsheet's empty cell
  if (!typed) {
    record.trouble = to_string(typed.error().error);
    return;
  }
  if (column.kind == ColumnKind::date && begins_with_day_or_month(field.text) && !std::exchange(column.told, true))
    reading.tell(record.line, fmt::format("column {}: \"{}\" is read with the month first: 2024-01-31 has only one meaning",
                                          column.name, field.text));
  record.names.push_back(column.name);
  record.values.push_back(*std::move(typed));
}

void ImportColumns::tell_of_quotes(const Record& record, Column& column, const WrittenValue& field,
                                   const ImportReading& reading) {
  // In a spreadsheet's TSV they are not of the text; in ours they are.
  if (reading.format == RecordFormat::tsv && is_in_quotes(field.text) && !std::exchange(column.quotes_told, true))
    reading.tell(record.line, fmt::format("column {}: {} keeps its quotes: --csv removes them", column.name, field.text));
}

/// Of the record's last value, in a table that is not typed.
void ImportColumns::tell_of_spelling(const Record& record, Column& column, const ImportReading& reading) {
  const auto typed = column.convert(codec::to_view(record.values.back()));
  if (!typed || *typed == record.values.back()) return;
  column.told = true;
  reading.tell(record.line, fmt::format("column {}: values go in as they are, and PostgreSQL's clients will not find this one: "
                                        "PRAGMA type_repair({}) converts them",
                                        column.name, sql::quote_text(table_)));
}

/// Warns of 1.200 in a file with decimal commas, whichever comes first.
void ImportColumns::watch_decimal_marks(size_t line, Column& column, const WrittenValue& field, const ImportReading& reading) {
  if (reading.numbers.decimal != '\0' || reading.numbers.semicolons || field.kind == WrittenValue::Kind::literal) return;
  bool is_news = !commas_ && field.text.contains(',') && sure_decimal_mark(field.text) == ',';
  commas_ = commas_ || is_news;
  const bool is_numeric =
      column.kind == ColumnKind::number || column.kind == ColumnKind::real || column.kind == ColumnKind::decimal;
  if (is_numeric && !column.points_settled && field.text.contains('.')) {
    const NumberLook look = look_of(field.text);
    column.points_settled = look == NumberLook::number;
    if (look == NumberLook::thousands && column.thousands.empty()) {
      column.thousands = field.text;
      column.thousands_line = line;
      is_news = true;
    }
  }
  if (!is_news || !commas_) return;
  for (Column& one : columns_)
    if (!one.thousands.empty() && !std::exchange(one.points_settled, true))
      reading.tell(one.thousands_line, read_as_fraction(one.name, one.thousands));
}

/// Text is text, of which the column's affinity alone makes numbers.
void ImportColumns::place_as_shell(Record& record, Column& column, WrittenValue field, const ImportReading& reading) {
  const bool number = column.kind == ColumnKind::number || column.kind == ColumnKind::real;
  if (number && field.says_something() && value_in(column.kind, field, {}).doubt != ColumnValue::Doubt::none)
    tell_of_text(record, column, field.text, "no number", reading);
  if (column.kind == ColumnKind::date && value_in(column.kind, field, {}).doubt != ColumnValue::Doubt::none)
    tell_of_date(record, column, field.text, reading);
  record.names.push_back(column.name);
  record.values.push_back(value_in(ColumnKind::text, std::move(field), {}).value);
}

void ImportColumns::tell_of_text(const Record& record, Column& column, std::string_view text, std::string_view wanted,
                                 const ImportReading& reading) {
  if (column.refuses || std::exchange(column.told, true)) return;
  reading.tell(record.line, fmt::format("column {}: \"{}\" is {}, and goes in as text", column.name, text, wanted));
}

void ImportColumns::tell_of_date(const Record& record, Column& column, std::string_view text, const ImportReading& reading) {
  if (std::exchange(column.told, true)) return;
  reading.tell(record.line, fmt::format("column {}: \"{}\" goes in as it is, but will not compare or compute as a date or time: "
                                        "write those as 2024-01-31 and 23:59:00",
                                        column.name, text));
}

}  // namespace ddb::shell
