// Rows of a query that is computed as they are asked for: Session::start_query().
#pragma once

#include <memory>

#include "sql/parse/answer.hpp"

namespace ddb::sql {

/// Who owns it may let it go at any time: then nobody computes what is left.
class PausingRows : public RowSink, public std::enable_shared_from_this<PausingRows> {
 public:
  /// Asked after each row. True: the others are to wait.
  virtual bool full() = 0;
  /// What is left comes now, for it to keep: full() has to say no.
  virtual void take_all() = 0;
  /// No more rows come. nullptr: there are none.
  virtual void end(const SqlError* error) = 0;
};

}  // namespace ddb::sql
