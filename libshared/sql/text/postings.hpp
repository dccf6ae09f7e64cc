// The entries of one term in the order of their rows: page by page, and skipping what is not asked for.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "sql/row/reader.hpp"
#include "sql/row/token_entries.hpp"
#include "sql/text/text_query.hpp"

namespace ddb::sql {

/// What one search may hold besides pages: the entries of prefixes, and the rows that it sorts.
class SearchMemory {
 public:
  static constexpr size_t bytes_max = 256 << 20;
  /// too_long.
  Result<void> take(size_t bytes);

 private:
  size_t bytes_ = 0;
};

/// One token index, as a transaction sees it. The reader must outlive all that is made of this.
struct TokenIndex {
  Reader& reader;
  Bytes prefix;
};

/// Borrows its arguments. Errors: as of Reader and SearchMemory, and bad_data.
class Postings {
 public:
  Postings(const TokenIndex& index, const QueryTerm& term, uint32_t page_entries_max, SearchMemory& memory);
  ~Postings();
  Postings(const Postings&) = delete;
  Postings& operator=(const Postings&) = delete;

  /// Reads for all by one request, from these key parts on. They must be of one index, and none may have been used.
  static Result<void> read_first_pages(std::span<Postings* const> all, BytesView row_parts);

  /// Goes on to the first row whose key parts are not below these. False: there is none.
  Result<bool> seek(BytesView row_parts);
  /// Valid until the next seek().
  BytesView row() const { return row_at(at_); }
  /// Of that row, ascending. Returns its length in tokens.
  Result<uint32_t> positions(std::vector<TokenPosition>& to) const;

 private:
  BytesView row_at(size_t i) const { return BytesView{page_[i].key}.substr(token_bytes_); }
  Result<void> read_page(BytesView from);
  Result<void> read_prefix();

  const TokenIndex& index_;
  SearchMemory& memory_;
  const bool is_prefix_;
  const uint32_t page_entries_max_;
  std::optional<env::KeySpan> rest_;
  const size_t token_bytes_;  // before the row's parts in the keys of page_
  std::vector<env::KeyValue> page_;
  size_t at_ = 0;
  uint32_t page_entries_;
  uint32_t stops_ = 0;  // in this page
  bool reads_ahead_ = false;
};

/// Calls `take` with each page of a span. Errors: as of Reader, and those of `take`.
Result<void> each_page(Reader& reader, env::KeySpan span, const std::function<Result<void>(std::vector<env::KeyValue>&)>& take);

}  // namespace ddb::sql
