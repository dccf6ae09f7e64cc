// A statement whose totals its table's ranges add up (pushdown.hpp), ready to run on one connection.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/result.hpp"
#include "codec/groups.hpp"
#include "sql/read/list_table.hpp"
#include "sql/read/pushdown.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

/// What a read table's cursor is to ask its ranges for, in place of rows, and what they answer.
struct TotalsRead {
  const Table* table = nullptr;
  Bytes select;
  codec::Groups groups;  // the answers so far, added up
  bool asked = false;
  bool declined = false;  // it takes the rows themselves

  bool is_too_large() const { return groups.bytes() + groups.size() * sizeof(env::KeyValue) > (32u << 20); }
};

/// What a read table's cursor may ask its ranges for, in place of all rows: the statement wants only the first ones.
struct FirstRead {
  const Table* table = nullptr;
  codec::Selection selection;
};

struct FirstQuery {
  FirstRows rows;
  Query constants;  // rows.constants
};

class TotalsQuery {
 public:
  /// nullptr: SQLite would not take what it was taken apart to, or makes other columns of it. Borrows the connection.
  static std::unique_ptr<TotalsQuery> prepare(sqlite3* db, Totals totals, int columns);
  ~TotalsQuery();
  TotalsQuery(const TotalsQuery&) = delete;
  TotalsQuery& operator=(const TotalsQuery&) = delete;

  using Bind = std::function<void(const Query&)>;
  /// Nothing: it is not for the ranges this time. Else the read is to be made by stepping probe() to its end.
  std::optional<TotalsRead> start(const Bind& bind) const;
  const Query& probe() const { return probe_; }
  Query& probe() { return probe_; }
  /// merge() gives the statement's rows then. False: they have to be found otherwise. bad_data: an answer is damaged.
  Result<bool> take(TotalsRead read);
  const Query& merge() const { return merge_; }
  /// What was taken.
  void forget();

 private:
  TotalsQuery(sqlite3* db, Totals totals);

  sqlite3* db_;
  const Totals totals_;
  std::shared_ptr<const ListRows> rows_ = list_of({});  // the groups: what merge_ reads
  Query constants_;
  Query probe_;
  Query merge_;
};

}  // namespace ddb::sql
