// The writes of a large transaction on their way to their ranges: in requests of bounded size, a few at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "env/spilled_writes.hpp"
#include "txn/ranges.hpp"

namespace ddb::txn {

/// Shared by all who send of them: a large transaction's writes are in memory once.
using Writes = std::shared_ptr<const std::vector<env::Write>>;
/// Further writes, of which only the batches that are being sent are in memory; null: there are none.
using Spilled = std::shared_ptr<const env::SpilledWrites>;

/// What one request carries, and how many are under way. In memory at the sender, about three times their product.
struct PieceBounds {
  size_t keys = 8'192;
  size_t bytes = 1 << 20;  // of keys and values; a piece has one write at least
  size_t per_range = 3;    // so that a range need not wait for the next one
  size_t in_all = 12;      // also as bytes: so many times as much as `bytes`
};

/// Which writes are next, and whether all are done. Sends nothing itself.
class Pieces {
 public:
  /// Writes [first, end) of `source`, all in one range as far as is known.
  struct Piece {
    size_t lane = 0;
    size_t first = 0;
    size_t end = 0;
    size_t bytes = 0;
    Writes source{};

    std::span<const env::Write> writes() const { return std::span{*source}.subspan(first, end - first); }
  };

  /// `writes` are in key order, and `ranges` outlives this. The first piece begins with the first of `writes`.
  Pieces(const Ranges& ranges, Writes writes, Spilled spilled, const PieceBounds& bounds);

  /// The next piece that may leave now. To be answered by done() or cut_anew().
  std::optional<Piece> next();
  void done(const Piece& piece);
  /// It does not lie in one range any more.
  void cut_anew(const Piece& piece);
  bool all_done() const { return open_.empty() && under_way_ == 0; }

  /// All that next() has given out so far, with the rest of its spilled batches, from the beginning again.
  Pieces taken() const;

  /// Why a spilled batch could not be read. No more pieces leave then, so all_done() becomes true without them.
  const std::optional<Error>& error() const { return error_; }

 private:
  /// Neighbours that go one after the other: at first those of one range.
  struct Lane {
    size_t first = 0;
    size_t next = 0;
    size_t end = 0;
    Writes source{};         // of these three
    size_t first_batch = 0;  // spilled batches, which become the source in turn
    size_t next_batch = 0;
    size_t end_batch = 0;
    size_t under_way = 0;
  };
  void add_lane(Lane lane);
  void add_lanes(const Writes& source, size_t first, size_t end);
  void add_spilled_lanes(size_t first, size_t end);
  bool read_batch(Lane& lane);
  Piece cut_piece(size_t lane) const;

  const Ranges* ranges_;
  Writes writes_;
  Spilled spilled_;
  std::optional<Error> error_;
  PieceBounds bounds_;
  std::vector<Lane> lanes_;
  std::set<size_t> open_;  // lanes of which something is yet to leave
  size_t under_way_ = 0;
  size_t bytes_under_way_ = 0;
};

/// Spans that cover those of all pieces, few of them (P9): who clears up for a lost coordinator looks there.
std::vector<env::KeySpan> spans_of(const Ranges& ranges, std::vector<env::KeySpan> pieces);

}  // namespace ddb::txn
