#include "shell/import.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text.hpp"
#include "cli/text.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::shell {

namespace {

constexpr size_t batch_bytes_max = 8 << 20;   // well below what a transaction may write
constexpr size_t beginning_bytes = 64 << 10;  // that tell the layout

/// The members that the first objects have, each once.
std::vector<std::string> members_of(std::string_view beginning) {
  RecordReader reader{{.format = RecordFormat::json}};
  reader.feed(beginning);
  FileColumns columns;
  for (auto record = reader.next(); record; record = reader.next())
    if (record->trouble.empty()) columns.see(*record, {}, true);
  return columns.members();
}

}  // namespace

Import::Import(sql::Session& load, sql::Session& careful, ImportOptions options)
    : load_{load},
      options_{std::move(options)},
      checkpoint_{options_.resume.empty() ? std::nullopt : std::optional{ImportCheckpoint{options_.resume, options_.table}}},
      batch_{load, careful, options_.table, options_.existing, checkpoint_ ? &*checkpoint_ : nullptr},
      format_{options_.format} {}

Result<void> Import::run(std::string_view name, const ReadText& read, ImportCounts& counts) {
  name_ = name;
  auto done = options_.create && options_.rewind ? infer_types(read) : Result<void>{};
  if (done && checkpoint_) done = open_checkpoint();
  if (done) done = read_all(read, [this](Record record) { return take(std::move(record)); });
  if (done) done = flush();
  if (done && checkpoint_) done = checkpoint_->check_end();
  counts = counts_;
  return done;
}

Result<void> Import::open_checkpoint() {
  const auto schema = load_.schema();
  const auto found = schema ? checkpoint_->load(load_) : std::unexpected(schema.error());
  if (!found) return std::unexpected(found.error());
  const bool has_table = (*schema)->find_table(options_.table) != nullptr;
  if (!has_table && !options_.create) return fail(Code::not_found, "there is no table " + options_.table, "create it first");
  if (!*found || !has_table) {
    const auto erased = checkpoint_->erase(load_);
    return erased ? checkpoint_->create(load_) : erased;
  }
  tell(0, fmt::format("import \"{}\" continues after {} records", options_.resume, checkpoint_->records()));
  return {};
}

/// A first reading, which changes nothing.
Result<void> Import::infer_types(const ReadText& read) {
  const auto schema = load_.schema();
  if (!schema) return std::unexpected(schema.error());
  if ((*schema)->find_table(options_.table) != nullptr) return {};
  surveying_ = true;
  const bool json = format_ == RecordFormat::json;
  bool header = options_.header && !json;
  FileColumns columns;
  auto done = read_all(read, [&](const Record& record) -> Result<void> {
    if (record.astray) return stop_at(record);
    if (record.blank || std::exchange(header, false) || !record.trouble.empty()) return {};
    columns.see(record, number_style(), json);
    return {};
  });
  surveying_ = false;
  surveyed_ = std::move(columns);
  format_ = options_.format;
  return done ? options_.rewind() : done;
}

Result<void> Import::read_all(const ReadText& read, const Take& take) {
  std::string beginning;
  std::optional<RecordReader> records;
  Result<void> done;
  for (bool more = true; more && done;) {
    auto text = read();
    if (!text) {
      text.error().message = name_ + ": " + text.error().message;
      done = stop(std::move(text.error()));
      break;
    }
    more = !text->empty();
    if (!records) {
      beginning += *text;
      if (more && beginning.size() < beginning_bytes) continue;
      if (done = settle(beginning); !done) break;
      records.emplace(RecordStyle{format_, layout_.separator, options_.row_end, layout_.padded, options_.as_shell});
      if (!beginning.empty()) records->feed(beginning);
      if (done = take_all(*records, take); !done || more) continue;
    }
    records->feed(*text);
    done = take_all(*records, take);
  }
  return done;
}

/// How to read the file, by how it begins.
Result<void> Import::settle(std::string_view beginning) {
  if (beginning.empty()) tell(0, "it is empty");
  skip_ = options_.skip;
  layout_.separator = options_.separator.value_or(layout_.separator);
  if (format_ == RecordFormat::json) {
    if (options_.create) members_ = surveyed_ ? surveyed_->members() : members_of(beginning);
    return {};
  }
  if (options_.as_shell) {
    if (format_ != RecordFormat::csv || options_.separator) return {};
    layout_.separator = find_layout(beginning, {.usual = '|', .header = false}).separator;
    if (layout_.separator == '\t') format_ = RecordFormat::tsv;  // as our own output
    return {};
  }
  const auto schema = load_.schema();
  if (!schema) return std::unexpected(schema.error());
  std::vector<std::string> known;
  if (const sql::Table* table = (*schema)->find_table(options_.table))
    for (const auto& column : table->columns) known.push_back(column.name);
  const bool csv = format_ == RecordFormat::csv;
  layout_ = find_layout(beginning, {.separator = csv ? options_.separator : '\t', .header = options_.header, .columns = known});
  const auto is_last = [&](const auto& name) { return sql::same_name(name, unnamed_column(layout_.width - 1)); };
  if (!known.empty() && std::ranges::none_of(known, is_last)) layout_.width = 1;  // a field behind the names makes its row bad
  if (options_.skip == 0) skip_ = layout_.above;
  if (!csv && options_.header && has_quoted_names(beginning)) format_ = RecordFormat::csv;
  if (options_.skip == 0 && skip_ > 0 && options_.header) tell(1, "what stands above the names of the columns is passed over");
  return {};
}

/// A spreadsheet's: ddb-route puts nothing in quotes.
bool Import::has_quoted_names(std::string_view beginning) const {
  RecordReader reader{{.format = RecordFormat::tsv}};
  reader.feed(beginning);
  auto record = reader.next();
  for (uint64_t i = 0; record && i < skip_; ++i) record = reader.next();
  const auto quoted = [](const WrittenValue& field) {
    return field.text.size() > 1 && field.text.front() == '"' && field.text.back() == '"';
  };
  return record && std::ranges::any_of(record->fields, quoted);
}

Result<void> Import::take_all(RecordReader& records, const Take& take) {
  for (auto record = records.next(); record; record = records.next()) {
    numbers_ = records.numbers();
    if (skip_ > 0) --skip_;
    else if (auto taken = take(*std::move(record)); !taken) return taken;
  }
  numbers_ = records.numbers();
  return refuse_oversized(records);
}

/// A record that will end the import does so at once: the rest of it may be endless.
Result<void> Import::refuse_oversized(const RecordReader& records) {
  auto record = records.oversized();
  if (!record || skip_ > 0) return {};
  const bool may_be_bad = record->line < options_.from_line || counts_.bad + batch_.bad() < options_.bad_max;
  if (may_be_bad && !record->astray) return {};
  if (surveying_) return stop_at(*record);
  auto taken = take(*std::move(record));
  return taken ? flush() : taken;
}

std::unexpected<Error> Import::stop_at(const Record& record) const {
  const char* const hint = !record.astray                  ? "correct it, or allow bad rows with --bad-max"
                           : format_ == RecordFormat::json ? "the file is cut off or damaged there"
                                                           : "correct its quotes: they make the rows after it part of a text";
  return stop({Code::bad_data, fmt::format("{}:{}: {}", name_, record.line, record.trouble), hint, {}});
}

NumberStyle Import::number_style() const { return {.decimal = options_.decimal, .semicolons = layout_.separator == ';'}; }

Result<void> Import::take(Record record) {
  const bool json = format_ == RecordFormat::json;
  if (record.blank && !options_.as_shell && (json || !columns_ || columns_->size() > 1)) return {};
  if (options_.header && !json && !columns_) return take_header(record);
  if (record.astray) {
    if (auto done = flush(); !done) return done;
    return stop_at(record);
  }
  Result<bool> skips = record.line < options_.from_line;
  if (!*skips && checkpoint_) skips = checkpoint_->skips(record);
  if (!skips) return std::unexpected(skips.error());
  if (*skips) {
    counts_.next_line = record.line + 1;
    return {};
  }
  if (!columns_ && (record.trouble.empty() || !options_.create)) {
    const auto names = !json ? std::vector<std::string>(record.fields.size()) : members_.empty() ? record.names : members_;
    if (auto created = create_table(names); !created) return created;
    if (auto found = find_columns({}); !found) return found;
  }
  if (record.trouble.empty() && !columns_->read(record, reading_)) return {};
  batch_.add(std::move(record));
  return batch_.size() < options_.batch && batch_.bytes() < batch_bytes_max ? Result<void>{} : flush();
}

Result<void> Import::take_header(const Record& record) {
  if (!record.trouble.empty())
    return stop({Code::bad_data,
                 fmt::format("{}:{}: {}", name_, record.line, record.trouble),
                 "its first record must name the columns",
                 {}});
  std::vector<std::string> names;
  for (const auto& field : record.fields) names.emplace_back(trimmed(field.text, space_or_tab));
  while (!options_.as_shell && names.size() > layout_.width && names.back().empty())
    names.pop_back();  // a separator at the end of each line
  if (options_.as_shell) std::ranges::replace(names, "", "?");
  if (auto created = create_table(names); !created) return created;
  auto found = find_columns(names);
  if (!found && found.error().code == Code::bad_data)
    found.error().message = fmt::format("{}:{}: {}", name_, record.line, found.error().message);
  if (found) counts_.next_line = record.line + 1;
  return found;
}

/// `names`: of those in the file; empty: the table's.
Result<void> Import::find_columns(const std::vector<std::string>& names) {
  const auto schema = load_.schema();
  if (!schema) return std::unexpected(schema.error());
  const sql::Table* table = (*schema)->find_table(options_.table);
  if (table == nullptr) return stop({Code::not_found, "there is no table " + options_.table, "create it first", {}});
  reading_ = {.format = format_,
              .numbers = number_style(),
              .as_shell = options_.as_shell,
              .tell = [this](size_t line, std::string_view what) { tell(line, what); }};
  columns_.emplace(*schema, *table);
  return names.empty() ? Result<void>{} : columns_->name(names);
}

Result<void> Import::create_table(const std::vector<std::string>& names) {
  if (!options_.create) return {};
  std::string ddl = "CREATE TABLE IF NOT EXISTS " + sql::quote_name(options_.table) + "(";
  for (size_t i = 0; i < names.size(); ++i) {
    const std::string name = names[i].empty() && format_ != RecordFormat::json ? unnamed_column(i) : names[i];
    const ColumnType type = surveyed_ ? surveyed_->type(i) : ColumnType{};
    ddl += fmt::format("{}{} {}", i == 0 ? "\n" : ", ", sql::quote_name(name), type.declaration());
    if (const auto first = type.exception(); first.line > 0)
      tell(first.line, fmt::format("column {} is TEXT, to keep \"{}\" as it is{}", name, first.text,
                                   first.ambiguous ? ": --decimal , or --decimal . reads it as a number" : ""));
    if (const auto first = type.doubt(); first.line > 0) tell(first.line, read_as_fraction(name, first.text));
  }
  const auto made = load_.execute(ddl + ")");
  return made ? Result<void>{} : stop(made.error().error);
}

/// Whole batches at full speed. One that has a bad row is done again, a row at a time, to know which.
Result<void> Import::flush() {
  if (batch_.empty()) return {};
  std::vector<ImportBatch::Trouble> troubles;
  auto done = batch_.insert(options_.bad_max - std::min(options_.bad_max, counts_.bad), troubles);
  for (const auto& trouble : troubles) tell(trouble.line, trouble.what);
  if (!done) {
    Error& error = done.error().error;
    if (error.code == Code::unknown_outcome)
      error.message += fmt::format("; rows of {} {} to {} may be in", places(), batch_.first_line(), batch_.last_line());
    if (counts_.bad + troubles.size() > options_.bad_max)
      error = {Code::bad_data,
               options_.bad_max == 0 ? "a row is bad" : fmt::format("more than {} rows are bad", options_.bad_max),
               "correct them, or allow more with --bad-max",
               {}};
    return stop(std::move(error));
  }
  if (checkpoint_) checkpoint_->committed();
  counts_.rows += *done;
  counts_.bad += troubles.size();
  counts_.next_line = batch_.last_line() + 1;
  batch_.clear();
  if (options_.progress) options_.progress(counts_.rows);
  return {};
}

/// `line` zero: of the whole file.
void Import::tell(size_t line, std::string_view what) const {
  if (options_.report && !surveying_)
    options_.report(line == 0 ? fmt::format("{}: {}", name_, what) : fmt::format("{}:{}: {}", name_, line, cli::one_line(what)));
}

/// What records are counted by.
std::string_view Import::places() const { return numbers_ ? "objects" : "lines"; }

/// What is in stays in: how to go on.
std::unexpected<Error> Import::stop(Error error) const {
  if (checkpoint_ && checkpoint_->records() > 0)
    error.hint = fmt::format("the {} before {} are in: the same command goes on from there", places(), counts_.next_line);
  else if (counts_.rows > 0 || counts_.bad > 0)
    error.hint = fmt::format("{} rows are in, of the {} before {}: go on with --from {}", counts_.rows, places(),
                             counts_.next_line, counts_.next_line);
  return std::unexpected(std::move(error));
}

}  // namespace ddb::shell
