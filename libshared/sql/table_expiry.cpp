#include "sql/table_expiry.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>

#include "sql/parse/sql_error.hpp"

namespace ddb::sql {

namespace {

constexpr Duration expiry_lock_timeout = std::chrono::milliseconds{250};
constexpr size_t round_bytes_max = 32 << 20;

class EachExpiryRow final : public RowSink {
 public:
  /// `take`: false ends the query, with an error.
  explicit EachExpiryRow(std::function<bool(std::span<const ValueView>)> take) : take_{std::move(take)} {}
  Result<void> columns(std::span<const ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const ValueView> values) override {
    has_enough = !take_(values);
    return has_enough ? fail(Code::failed, "enough rows") : Result<void>{};
  }

  bool has_enough = false;

 private:
  std::function<bool(std::span<const ValueView>)> take_;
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
  return error.code == Code::failed || error.code == Code::exists || error.code == Code::conflict || error.code == Code::busy ||
         error.code == Code::deadlock || error.code == Code::too_long;
}

}  // namespace

TableExpiry::TableExpiry(Session& session, const Table& table, ExpiryRule rule, int64_t now, ExpiryOptions options)
    : session_{session},
      table_id_{table.id},
      table_name_{table.name},
      rule_{std::move(rule)},
      cutoff_{now - std::chrono::microseconds{rule_.age}.count()},
      options_{std::move(options)},
      columns_{quote_name(rule_.column)} {
  for (const KeyColumn& key : table.key_columns()) columns_.push_back(key_column_name(table, key, rule_));
  if (has_index_on(table, *table.find_column(rule_.column))) order_ = 0;
}

bool TableExpiry::has_expired(const ValueView& value) const { return rule_.time_of(value).value_or(cutoff_) < cutoff_; }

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
    if (rows->empty()) return {};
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
  if (session_.in_transaction()) session_.rollback();
  if (!holds && !is_caused_by_rows(holds.error().error)) return std::unexpected(holds.error().error);
  if (options_.pace && !options_.pace(rows.size())) return false;
  if (holds) return *holds;
  if (rows.size() > 1) {
    const auto goes_on = erase_batch(rows.first(rows.size() / 2));
    return goes_on == true ? erase_batch(rows.subspan(rows.size() / 2)) : goes_on;
  }
  if (counts_.failed++ == 0) counts_.first_failure = holds.error().error;
  return true;
}

/// False: the rule is not there any more.
SqlResult<bool> TableExpiry::try_batch(std::span<const Row> rows) {
  if (const auto begun = session_.execute("BEGIN"); !begun) return std::unexpected(begun.error());
  session_.note_effect();  // a repetition might have another schema
  const auto schema = session_.schema();
  if (!schema) return std::unexpected(to_sql_error(schema.error()));
  const Table* const table = (*schema)->find_table(table_name_);
  if (table == nullptr || table->id != table_id_ || std::ranges::count(expiry_rules(*table), rule_) == 0) return false;
  // One statement has all rows if their key is one value.
  const auto has_null = [](const Row& row) { return codec::is_null(row[1]); };
  const size_t together = columns_.size() == 2 && std::ranges::none_of(rows, has_null) ? rows.size() : 1;
  int64_t deleted = 0;
  for (size_t i = 0; i < rows.size(); i += together) {
    const auto changes = erase_rows(rows.subspan(i, together));
    if (!changes) return std::unexpected(changes.error());
    deleted += *changes;
  }
  if (const auto committed = session_.execute("COMMIT"); !committed) return std::unexpected(committed.error());
  counts_.deleted += static_cast<uint64_t>(deleted);
  return true;
}

/// Each of the times has expired, so it does not matter which row has which. The plus keeps the planner to the key.
SqlResult<int64_t> TableExpiry::erase_rows(std::span<const Row> rows) {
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
  EachExpiryRow none{[](std::span<const ValueView>) { return true; }};
  const auto done = session_.execute(statement, values, none);
  if (!done) return std::unexpected(done.error());
  return done->changes;
}

}  // namespace ddb::sql
