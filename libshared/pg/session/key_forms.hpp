// Values of indexes and foreign keys in one form (type/canonical_text.hpp). Rows that the first release stored are brought into it before a client's
// first statement on their database: an index finds, and keeps apart, what has the same bytes. Elsewhere pg_formed() compares such values.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "pg/session/notices.hpp"
#include "pg/session/state.hpp"

namespace ddb::pg {

/// Of one session. Errors are thrown (define/refusals.hpp). Not thread-safe; calls may suspend the caller.
class KeyForms {
 public:
  KeyForms(SessionState& state, Notices& notices) : state_{state}, notices_{notices} {}

  /// Converts the keys that nobody has converted yet. Only between transactions.
  void form_keys();
  /// Converts all columns of a table; nullptr: of all tables. 23505: two values of a unique column are the same in their form.
  void form_columns(const sql::Schema& schema, const sql::Table* one);

 private:
  std::unique_ptr<sql::Session> open_former();
  void form(const sql::Schema& schema, const std::map<uint64_t, std::set<uint32_t>>& wanted);

  SessionState& state_;
  Notices& notices_;
  std::shared_ptr<const sql::Schema> formed_;  // whose keys have their values in one form
};

}  // namespace ddb::pg
