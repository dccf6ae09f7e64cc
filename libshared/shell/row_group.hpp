// Batches consecutive INSERTs of a dump that have the same form, and keeps their text for errors.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "shell/insert_lines.hpp"
#include "shell/many_rows.hpp"

namespace ddb::shell {

class RowGroup {
 public:
  bool empty() const { return ends_.empty(); }
  size_t rows() const { return ends_.size(); }
  /// Enough to be put in.
  bool full() const;

  /// The bytes of the statement that `text` begins with, if it is one more row for the same table; or, with none yet, for any.
  size_t take(std::string_view text);

  /// Puts them in; the last one by itself, so that changes() and last_insert_rowid() say what they would. `all` false: that one stays.
  /// `inserted`: the text of those that went in, also before an error.
  sql::SqlResult<void> insert(sql::Session& session, bool all, std::string& inserted);

  /// The statements that are here, one after the other; gone from here.
  std::string give_up();

 private:
  InsertLines lines_;
  std::optional<ManyRows> values_;
  std::string text_;
  std::vector<size_t> ends_;  // of each statement in text_
};

}  // namespace ddb::shell
