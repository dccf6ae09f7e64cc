#include "sqlite/open_queries.hpp"

#include <utility>

#include "sql/parse/sql_error.hpp"
#include "sql/row/query.hpp"
#include "sqlite/connection.hpp"
#include "sqlite/endless_queries.hpp"

namespace ddb::sqlite {

namespace {

/// Such a name may hide a table of the cluster. A view of the cluster sees no temporary object.
bool names_temporary(sqlite3* inner, std::string_view sql) {
  if (own.sqlite3_db_filename(inner, "temp") == nullptr) return false;
  const auto query = sql::Query::prepare(inner, "SELECT 1 FROM sqlite_temp_schema WHERE instr(lower(?1), lower(name))");
  if (query) query->bind(1, sql);
  return !query || query->step() != SQLITE_DONE;
}

}  // namespace

/// The schema lacks temporary views, so these are presumed to.
bool OpenQueries::may_call_program(std::string_view sql) const {
  if (connection_.functions.names.empty()) return false;
  bool calls = false;
  (void)connection_.with_inner([&](sqlite3* inner) {
    calls = traits_of(sql, *seat_.session().present_schema(), connection_.functions.names).calls_program ||
            names_temporary(inner, sql);
  });
  return calls;
}

/// No row is computed ahead if the program would notice that, or in a recursive query, whose next row may never come.
void OpenQueries::offer(const Statement& statement, Answer& answer) const {
  if (statement.about.kind != sql::StatementKind::select || statement.instead || statement.pointers.any()) return;
  if (connection_.modules.are_at_work() || connection_.functions.running > 0) return;
  using Batch = OpenQuery::Batch;
  const Batch batch = statement.is_recursive ? Batch::exactly(1) : statement.calls_program ? Batch{.rows = 1} : Batch{};
  answer.query = std::make_shared<OpenQuery>(answer, batch);
}

sql::SqlResult<void> OpenQueries::advance(Answer& answer, size_t row) {
  if (!answer.query || row < answer.rows()) return {};
  OpenQuery& query = *answer.query;
  if (query.waits()) {
    answer.drop_rows();
    const auto fetched = connection_.with_inner([&](sqlite3*) {
      seat_.while_busy([&] {
        if (query.has_moved()) query.fetch();
        else runner_.go_on(query);
      });
      forget_ended();
    });
    if (!fetched) return std::unexpected(sql::to_sql_error(fetched.error()));
  }
  if (row >= answer.rows() && query.is_cut() && transaction_.is_open() && connection_.functions.running == 0 &&
      std::erase(cut_, answer.query) > 0) {
    const auto run = [&](const std::string& sql, const auto& parameters) { return connection_.run(sql, parameters, answer); };
    if (auto again = query.go_beyond_cut(run); !again) return again;
  }
  return row >= answer.rows() && query.error() ? std::unexpected(*query.error()) : sql::SqlResult<void>{};
}

void OpenQueries::end(Answer& answer) {
  auto query = std::exchange(answer.query, nullptr);
  std::erase(cut_, query);
  if (!query || !query->waits() || connection_.with_inner([&](sqlite3*) { stop(*query); })) return;
  (void)std::make_unique<decltype(query)>(std::move(query)).release();  // its session is that of the parent process
}

void OpenQueries::stop(OpenQuery& query) {
  query.stop();
  if (&query == seat_.waiting().get()) runner_.end_statement(Effect::queries, query.answer());
  forget_ended();
}

void OpenQueries::forget_ended() {
  if (seat_.waiting() && !seat_.waiting()->waits()) seat_.set_waiting(nullptr);
  std::erase_if(moved_, [](const auto& query) { return !query->waits(); });
}

void OpenQueries::free_session() {
  if (!transaction_.is_open()) cut_.clear();
  const auto query = seat_.take_waiting();
  if (!query) return;
  const QueryTraits traits = traits_of(query->sql(), *seat_.session().present_schema(), connection_.functions.names);
  if (!traits.may_be_endless || !traits.is_portable || !move_aside(*query)) {
    query->take_rest(traits.may_be_endless);
    runner_.go_on(*query);
    if (query->is_cut() && transaction_.is_open() && !traits.calls_program) cut_.push_back(query);
    return;
  }
  moved_.push_back(query);
  runner_.end_statement(Effect::queries, {});
}

/// Another session would neither see the changes of an open transaction, nor have its reads validated at the commit.
bool OpenQueries::move_aside(OpenQuery& query) {
  const Seat& own_seat = seat_.seat();
  if (transaction_.is_open() || !connection_.settings.limits.empty()) return false;
  if (names_temporary(connection_.inner(), query.sql())) return false;
  const auto opened = std::make_shared<sql::Session*>();
  sql::SessionOptions options;
  options.yield = [&connection = connection_, opened] {
    connection.ask_progress();
    if (connection.open_changes.is_interrupted() && *opened != nullptr) (*opened)->interrupt();
  };
  auto seat = connection_.home().open(own_seat.shared->name, std::move(options));
  if (!seat) return false;
  *opened = seat->session.get();
  const Timestamp at = own_seat.kv->snapshot();
  if (at && !seat->session->execute("BEGIN AS OF SYSTEM TIME " + std::to_string(at.value))) return false;
  return query.move_to(*std::move(seat));
}

void OpenQueries::end_all() {
  const sql::SqlError refusal = sql::to_sql_error({Code::refused, "the program is ending", {}, {}});
  if (seat_.waiting()) moved_.push_back(seat_.take_waiting());
  for (const auto& query : std::exchange(moved_, {})) query->fail(refusal);
}

}  // namespace ddb::sqlite
