// The schema changes of a transaction in doubt: it is being committed, and this gateway does not know its outcome yet (SC12 in drafts.hpp).
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Immutable.
class InDoubtSchema {
 public:
  /// `draft`: key of the transaction's record. Its definitions are unknown, so it concerns every statement.
  explicit InDoubtSchema(Bytes draft) : draft_{std::move(draft)}, concerns_all_{true} {}
  /// `now`: the schema without the changes.
  InDoubtSchema(Bytes draft, const SchemaChanges& changes, const Schema& now);

  const Bytes& draft() const { return draft_; }
  /// Whether the result of the statement, in PostgreSQL's or SQLite's SQL, may depend on the changes: it contains the name of an object that
  /// they concern, or reads a catalog.
  bool concerns(std::string_view statement) const;

 private:
  void note(std::string_view name);
  void spread(const Schema& schema);

  Bytes draft_;
  bool concerns_all_ = false;
  std::set<std::string, std::less<>> words_;  // of names, in lower case
};

}  // namespace ddb::sql
