// A cursor of a full-text table. It finds rows in the token index, and reads their documents only when SQLite asks for a column (FT4).
//
// Documents are read by a query of its own on the same connection, as in FTS5: from the table's rows, or from the table or view that has
// its content. Two queries are ddb's own, for dumps; their answers are in the column rank:
//   *rank      one row with the rank function, if one is set
//   *entries   a row for each row of the index, with NULL; then one for each entry: append_listed_token(), and the entry's value
#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sql/read/read_context.hpp"
#include "sql/read/text_plan.hpp"
#include "sql/text/bm25.hpp"
#include "sql/text/scratch_table.hpp"

namespace ddb::sql {

/// What the cursors of one full-text table share.
struct TextTable : sqlite3_vtab {
  ReadContext* context;
  Table table;
  std::vector<std::unique_ptr<const TextPlan>> plans{};  // idxNum is a place here
  std::unique_ptr<Tokenizer> tokenizer{};                // both from the first use on
  std::unique_ptr<ScratchTable> scratch{};
  const void* held_for = nullptr;  // the cursor whose present row the scratch table has
  bool reads_content = false;      // just now

  Result<void> open_helpers();
};

/// Errors of all: as of Reader and Matcher, and failed with SQLite's words.
class TextCursor : public sqlite3_vtab_cursor {
 public:
  explicit TextCursor(TextTable& table) : sqlite3_vtab_cursor{}, table_{table} {}
  ~TextCursor() { leave_row(); }
  TextCursor(const TextCursor&) = delete;
  TextCursor& operator=(const TextCursor&) = delete;

  Result<void> filter(const TextPlan& plan, std::span<sqlite3_value*> arguments);
  Result<void> next();
  bool at_end() const { return hits_.empty(); }
  int64_t rowid() const { return hits_.front().rowid; }

  /// All columns of the present row, until the cursor moves.
  Result<std::vector<ValueView>> document();
  /// NULL without a MATCH.
  Result<Value> rank();
  Result<double> bm25(std::span<const double> weights);
  /// highlight() or snippet().
  Result<Value> show(std::string_view function, std::span<const ValueView> arguments);

 private:
  struct Hit {
    int64_t rowid = 0;
    Occurrences found{};  // of a listing: its answer, in counts
  };
  /// One call of filter().
  struct Search {
    TokenIndex index;
    std::vector<TextSearch> texts{};
    std::optional<std::string> rank_function{};
    int64_t lowest = INT64_MIN;
    int64_t highest = INT64_MAX;
    std::optional<TextQuery> query{};
    SearchMemory memory{};
    std::optional<Matcher> matcher{};  // while it may find more
    std::optional<Bm25> bm25{};
    std::optional<std::vector<double>> weights{};
    bool lists = false;
    std::optional<env::KeySpan> unlisted{};
    Query scan{};  // without a query: all documents
    std::map<int64_t, std::vector<Value>> documents{};
    size_t documents_used = 0;
    bool reads_document = false;  // of the present row
  };

  const Table& table() const { return table_.table; }
  Result<void> take(const TextPlan::Argument& argument, sqlite3_value* value);
  Result<void> take_match(int column, const std::string& text);
  bool tell(const TextPlan& plan) const;
  Result<void> start_scan(const TextPlan& plan, std::span<sqlite3_value*> arguments);
  Result<void> start_listing(const std::string& special);
  Result<void> sort(const TextPlan& plan);
  Result<void> pull(size_t hits);
  Result<void> pull_matches(size_t hits);
  Result<void> pull_listed();
  Result<void> prepare_rank(std::optional<int64_t> matches);
  Result<Query> select_documents(const std::string& rest) const;
  std::string content_rowid() const;
  Result<bool> step_content(const Query& query);
  Result<void> read_documents();
  void leave_row();

  TextTable& table_;
  std::unique_ptr<Search> search_;
  std::deque<Hit> hits_;  // the present row, and those that are known to follow
};

}  // namespace ddb::sql
