#include "sql/table_expiry.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>

#include "sql/parse/sql_error.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

constexpr int expiry_sample_rows = 100;
constexpr size_t round_bytes_max = 32 << 20;

class EachExpiryRow final : public RowSink {
 public:
  /// `take`: false ends the query, with an error.
  explicit EachExpiryRow(std::function<bool(std::span<const ValueView>)> take) : take_{std::move(take)} {}
  Result<void> columns(std::span<const ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const ValueView> values) override {
    has_enough = !take_(values);
    return has_enough ? fail(SqlState::general_error, "enough rows") : Result<void>{};
  }

  bool has_enough = false;

 private:
  std::function<bool(std::span<const ValueView>)> take_;
};

class SessionDeleter final : public ExpiryDeleter {
 public:
  explicit SessionDeleter(Session& session) : session_{session} {}

  SqlResult<Session*> begin() override {
    const auto begun = session_.execute("BEGIN");
    return begun ? SqlResult<Session*>{&session_} : std::unexpected(begun.error());
  }
  SqlResult<uint64_t> erase(std::string_view statement, std::span<const Parameter> parameters) override {
    EachExpiryRow none{[](std::span<const ValueView>) { return true; }};
    const auto done = session_.execute(statement, parameters, none);
    return done ? SqlResult<uint64_t>{static_cast<uint64_t>(done->changes)} : std::unexpected(done.error());
  }
  SqlResult<void> commit() override {
    const auto done = session_.execute("COMMIT");
    return done ? SqlResult<void>{} : std::unexpected(done.error());
  }
  void rollback() override {
    if (session_.in_transaction()) session_.rollback();
  }

 private:
  Session& session_;
};

/// A table whose columns have all three names of the rowid is keyed by its times alone.
std::string key_column_name(const Table& table, const KeyColumn& key, const ExpiryRule& rule) {
  if (const Column* const column = table.column(key.column)) return quote_name(column->name);
  for (const char* name : {"rowid", "_rowid_", "oid"})
    if (table.find_column(name) == nullptr) return name;
  return quote_name(rule.column);
}

bool has_index_on(const Table& table, const Column& column) {
  return std::ranges::any_of(table.indexes, [&](const Index& index) {
    return index.state == IndexState::public_ && index.where.empty() && index.tokens == Tokens::none &&
           index.columns.front().column == column.id && index.columns.front().collation == column.collation;
  });
}

std::string iso_date(int64_t unix_micros) {
  using namespace std::chrono;
  const year_month_day date{floor<days>(sys_time<microseconds>{microseconds{unix_micros}})};
  return fmt::format("{:04}-{:02}-{:02}", int{date.year()}, unsigned{date.month()}, unsigned{date.day()});
}

size_t bytes_of_value(const ValueView& value) {
  const auto* const text = std::get_if<std::string_view>(&value);
  const auto* const blob = std::get_if<codec::BlobView>(&value);
  return sizeof(Value) + (text != nullptr ? text->size() : blob != nullptr ? blob->bytes.size() : 0);
}

/// Other rows may do better.
bool is_caused_by_rows(const Error& error) {
  return error.code == Code::failed || error.code == Code::exists || is_contention(error) || error.code == Code::too_long;
}

}  // namespace

bool is_contention(const Error& error) {
  return error.code == Code::conflict || error.code == Code::busy || error.code == Code::deadlock;
}

TableExpiry::TableExpiry(Session& session, const Table& table, ExpiryRule rule, int64_t now, ExpiryOptions options)
    : session_{session},
      table_id_{table.id},
      table_name_{table.name},
      rule_{std::move(rule)},
      cutoff_{now - std::chrono::microseconds{rule_.age}.count()},
      options_{std::move(options)},
      deleter_{options_.deleter ? options_.deleter : std::make_shared<SessionDeleter>(session)},
      columns_{quote_name(rule_.column)} {
  for (const KeyColumn& key : table.key_columns()) columns_.push_back(key_column_name(table, key, rule_));
  if (has_index_on(table, *table.find_column(rule_.column))) order_ = 0;
}

bool TableExpiry::has_expired(const ValueView& value) const {
  return rule_.time_of(value, options_.to_utc).value_or(cutoff_) < cutoff_;
}

Result<void> TableExpiry::count() {
  EachExpiryRow sink{[&](std::span<const ValueView> row) {
    counts_.expired += has_expired(row[0]) ? 1 : 0;
    counts_.no_time += !codec::is_null(row[0]) && !rule_.time_of(row[0]) ? 1 : 0;
    return true;
  }};
  const auto done = session_.execute(fmt::format("SELECT {} FROM main.{}", columns_[0], quote_name(table_name_)), {}, sink);
  return done ? Result<void>{} : std::unexpected(done.error().error);
}

Result<void> TableExpiry::erase() {
  session_.lock_timeout(expiry_lock_timeout);
  Value from;
  for (bool is_included = true;;) {
    const auto rows = find(from, is_included);
    if (!rows) return std::unexpected(rows.error());
    if (rows->empty()) return counts_.expired == 0 ? check_form() : Result<void>{};
    const uint64_t deleted_before = counts_.deleted;
    for (std::span left{*rows}; !left.empty();) {
      const auto batch = left.first(std::min<size_t>(left.size(), options_.batch_rows));
      left = left.subspan(batch.size());
      counts_.expired += batch.size();
      const auto goes_on = erase_batch(batch);
      if (!goes_on) return std::unexpected(goes_on.error());
      if (!*goes_on) return {};
    }
    if (!has_more_) return {};
    // More rows may have the last one's value. If none goes any more, they are passed over.
    is_included = counts_.deleted > deleted_before || from != rows->back()[order_];
    from = rows->back()[order_];
  }
}

/// A migration, or a change of the application, can leave a rule that never finds a row.
Result<void> TableExpiry::check_form() {
  bool has_other_form = false;
  EachExpiryRow sink{[&](std::span<const ValueView> row) {
    has_other_form = has_other_form || is_time_in_any_form(row[0]);
    return !rule_.time_of(row[0]);
  }};
  const auto done = session_.execute(fmt::format("SELECT {0} FROM main.{1} WHERE {0} IS NOT NULL LIMIT {2}", columns_[0],
                                                 quote_name(table_name_), expiry_sample_rows),
                                     {}, sink);
  if (sink.has_enough) return {};
  if (!done) return std::unexpected(done.error().error);
  if (!has_other_form) return {};
  return fail(SqlState::object_not_in_prerequisite_state,
              "no row expires, because column " + rule_.column + " has its times in another form than the rule says",
              "set the rule again, with the right unit after IN UNIX, or without that for dates");
}

/// The condition is only a bound for the nodes and indexes: the date of a text is less than a day from that in UTC.
Result<std::vector<TableExpiry::Row>> TableExpiry::find(const Value& from, bool is_included) {
  constexpr int64_t two_days = int64_t{2} * 86'400'000'000;
  std::vector<Parameter> bounds{{"", std::string{"0001-"}}, {"", iso_date(cutoff_ + two_days)}};
  if (rule_.ticks_per_second != 0) bounds = {{"", rule_.number_min()}, {"", cutoff_ / (1'000'000 / rule_.ticks_per_second) + 1}};
  std::string resumes = is_included ? "" : fmt::format(" AND {} IS NOT NULL", columns_[order_]);
  if (!codec::is_null(from) && order_ == 0 && is_included) {
    bounds.front().value = from;
  } else if (!codec::is_null(from)) {
    resumes = fmt::format(" AND {} {} ?", columns_[order_], is_included ? ">=" : ">");
    bounds.push_back({"", from});
  }
  std::vector<Row> rows;
  size_t bytes = 0;
  EachExpiryRow sink{[&](std::span<const ValueView> values) {
    if (!has_expired(values[0])) return true;
    Row& row = rows.emplace_back();
    for (const ValueView& value : values) row.push_back(codec::to_owned(value)), bytes += bytes_of_value(value);
    return rows.size() < options_.round_rows && bytes < round_bytes_max;
  }};
  const std::string query =
      fmt::format("SELECT {0} FROM main.{1} WHERE {2} >= ? AND {2} < ?{3} ORDER BY {4}", fmt::join(columns_, ", "),
                  quote_name(table_name_), columns_[0], resumes, columns_[order_]);
  const auto done = session_.execute(query, bounds, sink);
  if (!done && !sink.has_enough) return std::unexpected(done.error().error);
  has_more_ = sink.has_enough;
  return rows;
}

/// A batch that fails is halved, so that one row does not keep the others. False: stop.
Result<bool> TableExpiry::erase_batch(std::span<const Row> rows) {
  const auto holds = try_batch(rows);
  deleter_->rollback();
  if (!holds && !is_caused_by_rows(holds.error().error)) return std::unexpected(holds.error().error);
  if (options_.pace && !options_.pace(rows.size())) return false;
  if (holds) return *holds;
  if (rows.size() > 1) {
    const auto goes_on = erase_batch(rows.first(rows.size() / 2));
    return goes_on == true ? erase_batch(rows.subspan(rows.size() / 2)) : goes_on;
  }
  if (counts_.failed++ == 0 || is_contention(*counts_.first_failure)) counts_.first_failure = holds.error().error;
  return true;
}

/// False: the rule is not there any more.
SqlResult<bool> TableExpiry::try_batch(std::span<const Row> rows) {
  const auto session = deleter_->begin();
  if (!session) return std::unexpected(session.error());
  (*session)->note_effect();  // a repetition might have another schema
  const auto schema = (*session)->schema();
  if (!schema) return std::unexpected(to_sql_error(schema.error()));
  const Table* const table = (*schema)->find_table(table_name_);
  if (table == nullptr || table->id != table_id_ || std::ranges::count(expiry_rules(*table), rule_) == 0) return false;
  // One statement has all rows if their key is one value.
  const auto has_null = [](const Row& row) { return codec::is_null(row[1]); };
  const size_t together = columns_.size() == 2 && std::ranges::none_of(rows, has_null) ? rows.size() : 1;
  uint64_t deleted = 0;
  for (size_t i = 0; i < rows.size(); i += together) {
    const auto changes = erase_rows(rows.subspan(i, together));
    if (!changes) return std::unexpected(changes.error());
    deleted += *changes;
  }
  if (const auto committed = deleter_->commit(); !committed) return std::unexpected(committed.error());
  counts_.deleted += deleted;
  return true;
}

/// Each of the times has expired, so it does not matter which row has which. The plus keeps the planner to the key.
SqlResult<uint64_t> TableExpiry::erase_rows(std::span<const Row> rows) {
  std::string list = "?";
  for (size_t i = 1; i < rows.size(); ++i) list += ", ?";
  std::string statement = fmt::format("DELETE FROM main.{} WHERE +{} IN ({})", quote_name(table_name_), columns_[0], list);
  std::vector<Parameter> values;
  for (size_t column = 0; column < columns_.size(); ++column) {
    if (codec::is_null(rows.front()[column])) {
      statement += fmt::format(" AND {} IS NULL", columns_[column]);
      continue;
    }
    if (column > 0) statement += fmt::format(" AND {} IN ({})", columns_[column], list);
    for (const Row& row : rows) values.push_back({"", row[column]});
  }
  return deleter_->erase(statement, values);
}

}  // namespace ddb::sql
