// A merge join, where SQLite knows only nested loops: while the keys that it looks up in an inner table keep rising, a scan reads
// along, and each lookup is answered from the page at hand.
//
// The scan goes on for as long as it pays: a page must have answered enough lookups for its size. What it costs besides is a wider read
// set, because the rows between the keys, and a few pages beyond them, count as read.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "sql/read/key_ranges.hpp"
#include "sql/read/read_page.hpp"
#include "sql/row/reader.hpp"

namespace ddb::sql {

/// Has the snapshot's keys of one path, without the transaction's own writes.
class JoinWindow {
 public:
  struct Terms {
    uint32_t rising_min = 0;       // lookups in a row before a scan begins; twice as many after each one that did not pay
    uint32_t rows_per_lookup = 0;  // of a scan, that cost as much as a lookup without it
  };
  /// Places in page().
  struct Rows {
    uint32_t begin = 0;
    uint32_t end = 0;
  };

  bool is_open() const { return page_ != nullptr; }
  const std::shared_ptr<ReadPage>& page() const { return page_; }

  /// False: the page at hand does not cover the piece.
  bool find(const Reader& reader, const KeyPiece& piece, Rows& rows);
  /// After find() has failed. True: read() is worth its request.
  bool should_read(Reader& reader, const KeyPiece& piece, const Terms& terms);
  /// One more page, up to `end` at most, with what `select` wants of its rows. Both are the same in every call.
  Result<void> read(Reader& reader, const KeyPiece& piece, Bytes end, Bytes select);
  /// Stops what is read ahead.
  void close(Reader& reader);

 private:
  uint32_t seek(uint32_t from, const Bytes& key) const;

  std::shared_ptr<ReadPage> page_;  // cursors may walk it after the next one has come
  env::KeySpan covered_;            // by the page
  std::optional<env::KeySpan> rest_;
  uint64_t era_ = 0;      // of the reader
  uint32_t rows_ = 0;     // that were asked for
  uint32_t at_ = 0;       // where the last lookup began
  uint64_t lookups_ = 0;  // that the page has answered

  Bytes last_;           // of the lookups that it could not answer
  uint32_t rising_ = 0;  // so many of them were each above the one before
  uint32_t failures_ = 0;
};

}  // namespace ddb::sql
