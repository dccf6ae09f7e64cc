// What the interpreter asks of the session that runs it. PostgreSQL calls this SPI.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>

#include "pg/define/refusals.hpp"
#include "pg/execute/receiver.hpp"
#include "pg/session/notices.hpp"
#include "pg/translate/reading.hpp"
#include "pg/translate/routine.hpp"

namespace ddb::pg::routines {

using define::must, queries::stop;

/// Within this room errors are thrown. The interpreter catches them by this before it returns to SQLite. They lose their position, because the
/// client has not sent that text.
auto attempt(const auto& body) { return define::unplaced(define::caught(body)); }

/// Not thread-safe. Calls may suspend the caller.
class Host {
 public:
  virtual ~Host() = default;

  /// As the next statement sees it. The pointer changes when the schema does.
  virtual std::shared_ptr<const sql::Schema> schema() = 0;
  /// The same text for as long as reading() gives the same path and zone.
  virtual const std::string& settings() = 0;
  /// Without a text.
  virtual Reading reading(const sql::Schema& schema) = 0;
  virtual SqlResult<std::shared_ptr<Statement>> read(const Reading& reading) = 0;
  /// Returns the number of rows that it has returned or changed.
  virtual SqlResult<uint64_t> run(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows) = 0;
  /// nullptr: its statements read no stored rows.
  virtual sql::Prefetcher* prefetcher() { return nullptr; }

  enum class Savepoint : uint8_t { set, release, roll_back };
  static const char* verb_of(Savepoint what) {
    return what == Savepoint::set ? "SAVEPOINT " : what == Savepoint::release ? "RELEASE " : "ROLLBACK TO ";
  }
  virtual SqlResult<void> savepoint(Savepoint what, const std::string& name) = 0;
  /// Runs `body` with the settings and the rights of this function. `id`: of the view that holds it.
  virtual SqlResult<void> within(const Routine& routine, uint64_t id, const std::function<void()>& body) = 0;
  /// Whether cursors can outlast the outermost call. If so, Cursors::clear() is due when the transaction ends.
  virtual bool keeps_cursors() { return false; }
  /// Lets other sessions run. 57014: the statement was cancelled.
  virtual SqlResult<void> yield() = 0;

  /// A notice or a warning. `always`: whatever client_min_messages says.
  virtual void tell(Report /*report*/, bool /*always*/) {}
  /// The error that stands for this report, and back.
  virtual SqlError error_of(Report report) { return report.error(); }
  virtual Report report_of(const SqlError& error) {
    return {.sqlstate = error.sqlstate,
            .message = error.error.message,
            .hint = error.error.hint,
            .detail = error.error.code == Code::failed ? error.error.detail : ""};
  }
};

}  // namespace ddb::pg::routines
