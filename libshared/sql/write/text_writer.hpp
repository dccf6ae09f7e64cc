// What a change of a full-text table writes: its row, its entries and the totals. And the commands of INSERT INTO t(t, ...).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "sql/row/token_entries.hpp"
#include "sql/text/scratch_table.hpp"
#include "sql/text/totals.hpp"

struct sqlite3;

namespace ddb::sql {

/// What a full-text table needs besides its stage: the command stage, and triggers that call "$text"(table, is a command, number).
/// - A command is a row of the command stage, and the number is its key there.
/// - A table without content of its own takes a rowid twice, as FTS5 does. The call takes the row of that number off the stage first.
std::vector<std::string> text_stage_sql(const Table& table);

/// Borrows the table and the connection. Not thread-safe.
class TextWriter {
 public:
  /// The transaction that is written to.
  struct Target {
    Reader& reader;
    WriteBuffer& buffer;
    std::function<Result<void>()> check_size;  // of the buffer
  };

  /// `slot`: the session's, for the totals; not zero.
  static Result<std::unique_ptr<TextWriter>> open(sqlite3* db, const Table& table, int64_t slot);

  /// As the stage's hook tells it; nullptr: there is no such row. Errors: as of Reader and TokenMaker; failed, for a row that is stored nowhere.
  Result<void> change(const Target& to, const RowView* before, const RowView* after);
  /// Runs the command that the command stage has under this number. Besides FTS5's there is 'tokens', which inserts a row whose columns
  /// are lists of tokens (append_listed_token). failed: SQLite's words. bad_data: of 'integrity-check'.
  Result<void> obey(const Target& to, int64_t number);

  /// It has made its slot since the last call.
  bool take_new_slot() { return std::exchange(new_slot_, false); }

 private:
  TextWriter(sqlite3* db, const Table& table, int64_t slot) : db_{db}, table_{table}, slot_{slot} {}

  bool owns_content() const { return table_.text->content == Content::own; }
  Bytes key_of(int64_t rowid) const;
  Result<RowTokens> tokens_of(const RowView* row, bool listed = false);
  Result<void> write(const Target& to, const RowView* before, const RowView* after, bool listed = false);
  Result<void> write_contentless(const Target& to, int64_t rowid, const RowView* after, bool listed);
  Result<RowTokens> remembered_tokens(int64_t rowid, BytesView stored) const;
  Result<void> write_row(const Target& to, const RowView* before, const RowView* after);
  Result<void> write_entries(const Target& to, const RowTokens& before, RowTokens after, int64_t more_rows);
  Result<void> obey(const Target& to, std::string_view command, const ValueView& value, const RowView& row);
  Result<void> each_document(const std::function<Result<void>(const RowView&)>& take);
  Result<void> clear(const Target& to);
  Result<void> rebuild(const Target& to);
  Result<void> check(const Target& to, bool with_documents);

  sqlite3* db_;
  const Table& table_;
  const int64_t slot_;
  std::unique_ptr<TokenMaker> maker_;
  Query command_;
  bool contentless_delete_ = false;
  bool new_slot_ = false;
};

}  // namespace ddb::sql
