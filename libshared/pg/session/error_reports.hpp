// Errors in PostgreSQL's words, with the fields that drivers read.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "pg/session/notices.hpp"
#include "pg/session/schema_view.hpp"

namespace ddb::pg {

/// Rewords cancellations and lock errors. Resets `late`, which says that the statement has timed out.
void reword(SqlError& error, bool& late);

/// Of one session. Not thread-safe.
class ErrorReports {
 public:
  explicit ErrorReports(SchemaView& schemas) : schemas_{schemas} {}

  /// The table that the failing statement was to change: not every violation names it.
  void blame(std::string table) { changed_ = std::move(table); }
  /// `near`: the client's text from the error's position on; empty: it is not known.
  Report report_of(const SqlError& error, std::string_view near = {});
  /// The error for which report_of() gives this report, until the next call.
  SqlError keep(Report report);

 private:
  SchemaView& schemas_;
  std::string changed_;
  Report kept_;
  std::shared_ptr<const ErrorFacts> kept_facts_;  // the copies of its error share them
};

}  // namespace ddb::pg
