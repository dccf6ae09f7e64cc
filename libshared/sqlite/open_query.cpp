#include "sqlite/open_query.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/execute/pausing_rows.hpp"
#include "sql/parse/sql_error.hpp"
#include "sqlite/errors.hpp"

namespace ddb::sqlite {

namespace {

Error too_many_rows() {
  return {Code::refused,
          "a recursive query gave more than 1 GB of rows before another statement could run",
          "give it a LIMIT, or reset it first",
          {}};
}

}  // namespace

/// Passes rows on, and tells the session when a batch is full.
class OpenQuery::Rows final : public sql::PausingRows {
 public:
  void begin_batch(Answer& to, Batch batch) {
    to_ = &to;
    batch_ = batch;
    count_ = 0;
  }

  Result<void> columns(std::span<const sql::ColumnInfo> columns) override { return to_->columns(columns); }
  Result<void> row(std::span<const sql::ValueView> values) override {
    if (count_++ == 0) first_at_ = net::Loop::now();
    is_cut = bytes_max != 0 && to_->bytes() > bytes_max;
    if (is_cut) return std::unexpected(too_many_rows());
    if (to_->rows() >= given.rows) return to_->row(values);
    auto skipped = to_->row(values);
    to_->drop_rows();
    count_ = 0;
    return to_->rows() == given.rows && to_->digest() != given.digest ? std::unexpected(too_many_rows()) : skipped;
  }
  bool full() override {
    if (takes_all_ || count_ == 0) return false;
    return count_ >= batch_.rows ||
           (batch_.ends_early && (to_->bytes() >= batch_bytes_max || net::Loop::now() - first_at_ >= batch_time_max));
  }
  void take_all() override { takes_all_ = true; }
  void end(const sql::SqlError* why) override {
    has_ended = true;
    if (why != nullptr) error = *why;
  }

  Given given;
  size_t bytes_max = 0;  // of a batch; zero: no limit
  bool is_cut = false;   // it has reached that
  bool has_ended = false;
  std::optional<sql::SqlError> error;

 private:
  static constexpr size_t batch_bytes_max = 1 << 20;
  static constexpr Duration batch_time_max = std::chrono::milliseconds{50};

  Answer* to_ = nullptr;
  Batch batch_;
  size_t count_ = 0;
  Instant first_at_{};
  bool takes_all_ = false;
};

sql::SqlResult<sql::StatementResult> OpenQuery::start(sql::Session& session, std::string_view sql,
                                                      std::span<const sql::Parameter> parameters, sql::StatementOptions options) {
  session_ = &session;
  error_.reset();
  is_complete_ = is_cut_ = false;
  auto rows = std::make_shared<Rows>();
  rows->given = given_;
  rows->begin_batch(answer_, batch_);
  if (prefers_all_) rows->take_all();
  if (auto started = session.start_query(sql, parameters, rows, options); !started) {
    if (answer_.rows() == 0 || is_passing(started.error()) || is_interrupt(started.error()))
      return std::unexpected(std::move(started.error()));
    rows->end(&started.error());
  }
  rows_ = std::move(rows);
  note_end();
  if (waits()) {
    sql_ = sql;
    parameters_.assign(parameters.begin(), parameters.end());
  }
  return sql::StatementResult{.kind = sql::StatementKind::select, .tag = "SELECT", .rows = answer_.rows()};
}

void OpenQuery::take_rest(bool may_be_endless) {
  rows_->take_all();
  rows_->bytes_max = may_be_endless ? rest_bytes_max_ : 0;
}

sql::SqlResult<void> OpenQuery::go_beyond_cut(const Run& run) {
  given_ = {answer_.rows(), answer_.digest()};
  rest_bytes_max_ *= 2;  // so all runs together take linear time
  const auto ran = run(std::string{sql_}, std::vector{parameters_});
  is_cut_ = false;
  if (!ran) return std::unexpected(ran.error());
  return answer_.rows() >= given_.rows || error_ ? sql::SqlResult<void>{} : std::unexpected(sql::to_sql_error(too_many_rows()));
}

void OpenQuery::fetch() {
  DDB_ASSERT(rows_ != nullptr);
  rows_->begin_batch(answer_, batch_);
  session_->go_on();
  note_end();
}

void OpenQuery::note_end() {
  if (!rows_->has_ended) return;
  error_ = std::move(rows_->error);
  is_complete_ = !error_;
  is_cut_ = rows_->is_cut;
  rows_.reset();
  leave_seat();
}

/// The session ends a query whose rows are gone.
void OpenQuery::stop() {
  if (std::exchange(rows_, nullptr) != nullptr) session_->go_on();
  leave_seat();
}

void OpenQuery::leave_seat() {
  seat_.session.reset();
  seat_ = {};
}

void OpenQuery::fail(sql::SqlError error) {
  stop();
  is_complete_ = false;
  error_ = std::move(error);
}

bool OpenQuery::move_to(Seat seat) {
  Answer again;
  const auto rows = std::make_shared<Rows>();
  const auto skip_more = [&] {
    again.drop_rows();
    rows->begin_batch(again, {.rows = std::min(answer_.rows() - again.rows(), Batch{}.rows)});
  };
  skip_more();
  if (!seat.session->start_query(sql_, parameters_, rows)) return false;
  while (!rows->has_ended && again.rows() < answer_.rows()) {
    skip_more();
    seat.session->go_on();
  }
  if (rows->has_ended || again.digest() != answer_.digest()) return false;
  stop();
  seat_ = std::move(seat);
  session_ = seat_.session.get();
  rows_ = rows;
  return true;
}

}  // namespace ddb::sqlite
