// What a session tells its client beside rows: errors, warnings and notices.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "pg/catalog/settings.hpp"
#include "pg/type/error.hpp"
#include "sql/parse/answer.hpp"

namespace ddb::pg {

/// What a statement that has succeeded reports, such as "INSERT 0 1".
using Tag = SqlResult<std::string>;

enum class Severity : uint8_t { debug, notice, warning, error, fatal };

struct Report {
  Severity severity = Severity::error;
  std::string sqlstate;
  std::string message;
  std::string hint;
  size_t position = 0;            // characters from 1; zero: none
  std::string_view routine = {};  // of PostgreSQL's source, where drivers go by it
  std::string detail = {};
  // Of what has refused a change.
  std::string schema = {};
  std::string table = {};
  std::string column = {};
  std::string constraint = {};

  /// With its SQLSTATE, message, hint and detail.
  SqlError error() const {
    Error out{SqlState::parse(sqlstate, {}), message, hint};
    out.detail = detail;
    return {std::move(out), sqlstate, std::nullopt};
  }
};

/// The protocol implements it.
class Notices {
 public:
  virtual ~Notices() = default;
  /// Whether client_min_messages lets it through.
  virtual bool is_heard(Severity severity) const = 0;
  /// Regardless of client_min_messages.
  virtual void tell(Report report) = 0;
  /// Sends what waits; may suspend the caller. False: the client is gone.
  virtual bool flush() = 0;
  /// take_back(mark()) forgets what was told in between and is not sent yet.
  virtual size_t mark() const = 0;
  virtual void take_back(size_t mark) = 0;
  /// As sql::AttemptWatcher::copy_messages_to().
  virtual void copy_to(sql::RowSink* sink) = 0;

  void notice(Severity severity, std::string sqlstate, std::string message) {
    if (is_heard(severity))
      tell({.severity = severity, .sqlstate = std::move(sqlstate), .message = std::move(message), .hint = {}});
  }
};

}  // namespace ddb::pg
