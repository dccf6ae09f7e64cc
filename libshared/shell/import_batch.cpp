#include "shell/import_batch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "shell/many_rows.hpp"
#include "shell/remedy.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::shell {

namespace {

/// The row's own fault: data (22), a constraint (23), too large (54).
bool is_of_row(const sql::SqlError& error) {
  return error.sqlstate.starts_with("22") || error.sqlstate.starts_with("23") || error.sqlstate.starts_with("54");
}

/// Nothing of it happened, and the same may succeed: another transaction came first.
bool is_conflict(const sql::SqlError& error) { return error.sqlstate == "40001"; }

size_t bytes_of(const Record& record) {
  size_t bytes = sizeof(Record);
  for (const auto& value : record.values) {
    bytes += sizeof value;
    if (const auto* text = std::get_if<std::string>(&value)) bytes += text->size();
  }
  return bytes;
}

/// All of a batch or nothing: a transaction, or a part of the one that is open.
class Whole {
 public:
  explicit Whole(sql::Session& session) : session_{session}, inside_{session.in_transaction()} {}
  ~Whole() {
    if (done_) return;
    if (inside_) {
      (void)session_.execute("ROLLBACK TO import_batch");
      (void)session_.execute("RELEASE import_batch");
    } else {
      session_.rollback();
    }
  }
  Whole(const Whole&) = delete;
  Whole& operator=(const Whole&) = delete;

  sql::SqlResult<void> begin() { return run(inside_ ? "SAVEPOINT import_batch" : "BEGIN"); }
  sql::SqlResult<void> commit(const ImportCheckpoint* checkpoint) {
    if (auto saved = checkpoint != nullptr ? checkpoint->save(session_) : sql::SqlResult<void>{}; !saved) return saved;
    auto done = run(inside_ ? "RELEASE import_batch" : "COMMIT");
    done_ = done.has_value();
    return done;
  }

 private:
  sql::SqlResult<void> run(std::string_view sql) {
    auto done = session_.execute(sql);
    return done ? sql::SqlResult<void>{} : std::unexpected(std::move(done.error()));
  }

  sql::Session& session_;
  const bool inside_;
  bool done_ = false;
};

}  // namespace

void ImportBatch::add(Record record) {
  bytes_ += bytes_of(record);
  if (!record.trouble.empty()) ++bad_;
  records_.push_back(std::move(record));
}

void ImportBatch::clear() {
  records_.clear();
  bytes_ = bad_ = 0;
}

sql::SqlResult<uint64_t> ImportBatch::insert(uint64_t bad_max, std::vector<Trouble>& troubles) {
  const bool whole = bad_ == 0;
  const bool inside = load_.in_transaction();  // which a conflict ends
  sql::SqlResult<uint64_t> done = std::unexpected(sql::SqlError{{}, "23000", {}});
  for (sql::RetryBudget budget;; budget.count_failure()) {
    if (whole) done = insert_all();
    if (!done && is_of_row(done.error())) done = insert_one_by_one(bad_max, troubles);
    if (done || inside || !is_conflict(done.error()) || !budget.allows_retry()) return done;
  }
}

sql::SqlResult<uint64_t> ImportBatch::insert_all() {
  Whole batch{load_};
  if (auto begun = batch.begin(); !begun) return std::unexpected(begun.error());
  uint64_t rows = 0;
  for (size_t first = 0; first < records_.size();) {
    const size_t most = first + rows_at_once(records_[first].values.size());
    size_t last = first + 1;
    while (last < std::min(most, records_.size()) && records_[last].names == records_[first].names) ++last;
    const auto inserted = insert_rows(load_, first, last);
    if (!inserted) return inserted;
    rows += *inserted;
    first = last;
  }
  if (auto committed = batch.commit(checkpoint_); !committed) return std::unexpected(committed.error());
  return rows;
}

sql::SqlResult<uint64_t> ImportBatch::insert_rows(sql::Session& session, size_t first, size_t last) {
  std::vector<sql::Parameter> parameters;
  for (size_t i = first; i < last; ++i)
    for (const auto& value : records_[i].values) parameters.push_back({{}, value});
  const auto& names = records_[first].names;
  std::string insert = existing_ == Existing::replace ? "INSERT OR REPLACE INTO main." : "INSERT INTO main.";
  insert += sql::quote_name(table_);
  for (size_t i = 0; i < names.size(); ++i) insert += (i == 0 ? "(" : ",") + sql::quote_name(names[i]);
  insert = with_values(insert + ")", names.size(), last - first);
  if (existing_ == Existing::skip) insert += " ON CONFLICT DO NOTHING";
  return insert_many(session, insert, parameters);
}

std::string ImportBatch::trouble_of(Error error) {
  const auto schema = careful_.schema();
  const sql::Table* const table = schema ? (*schema)->find_table(table_) : nullptr;
  if (table != nullptr) name_mismatch(error, *table);
  return to_string(error);
}

sql::SqlResult<uint64_t> ImportBatch::insert_one_by_one(uint64_t bad_max, std::vector<Trouble>& troubles) {
  troubles.clear();
  Whole batch{careful_};
  if (auto begun = batch.begin(); !begun) return std::unexpected(begun.error());
  uint64_t rows = 0;
  for (size_t i = 0; i < records_.size(); ++i) {
    std::string trouble = records_[i].trouble;
    if (trouble.empty()) {
      const auto inserted = insert_rows(careful_, i, i + 1);
      if (!inserted && !is_of_row(inserted.error())) return inserted;
      if (inserted) rows += *inserted;
      else trouble = trouble_of(inserted.error().error);
    }
    if (trouble.empty()) continue;
    troubles.push_back({records_[i].line, std::move(trouble)});
    if (troubles.size() > bad_max)
      return std::unexpected(sql::SqlError{{Code::bad_data, "too many rows are bad", {}, {}}, "22000", {}});
  }
  if (auto committed = batch.commit(checkpoint_); !committed) return std::unexpected(committed.error());
  return rows;
}

}  // namespace ddb::shell
