// Rowids for rows that bring none: blocks leased from the metadata store by compare-and-set.
//
// Unique always, dense from one gateway, gaps allowed; after an explicit id the next one is above it, as in SQLite.
// A gateway that ends gives back what is left of its newest block, so that one after the other leave no gaps.
// Gateways whose writers take turns can have their ids rise together: see begin_turn().
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>

#include "base/result.hpp"
#include "env/meta.hpp"
#include "env/random.hpp"
#include "sql/numbering/given_numbers.hpp"
#include "sql/row/counterpart.hpp"
#include "sql/row/single_flight.hpp"

namespace ddb::sql {

/// Which numbers a sequence gives: first, first + step... up to last; then none, or again from 1.
struct Course {
  uint64_t first = 1;  // when none was given yet
  uint64_t step = 1;
  uint64_t last = (uint64_t{1} << 63) - 1;
  bool cycle = false;
};

/// One gateway's sequences. Thread-safe; a call that needs a block makes one or two metadata requests. Of sequences and of AUTOINCREMENT,
/// whose numbers never return, it now and then notes how far they are given (GivenNumbers).
class RowIds {
 public:
  /// Blocks grow from block_min to block_max ids as a table asks for more.
  static constexpr uint64_t block_min = 32;
  static constexpr uint64_t block_max = 1 << 16;

  /// `park`: as in CatalogOptions.
  RowIds(env::Meta& meta, env::Kv& kv, uint64_t seed, const Park& park = {})
      : meta_{meta}, given_{kv}, leasing_{park}, noting_{park}, random_{seed} {}

  /// An id that no next() anywhere has given for this table. It may still meet a row that brought its own id on another
  /// gateway: then the write says exists, and the caller asks again. When 2^63-1 is reached: a random one in
  /// [1, 2^62], as SQLite does, or, for AUTOINCREMENT, store_full ("database or disk is full").
  Result<int64_t> next(uint64_t table, bool autoincrement);
  /// The next number on a course; nullopt: they are used up.
  Result<std::optional<int64_t>> next(uint64_t table, const Course& course);
  /// The next one is this, in [1, 2^63], be it one that was given before. Other gateways use up their blocks first.
  Result<void> set(uint64_t table, uint64_t next);
  /// A row brings its own id: later ones come after it. Cheap below the leased block's end. Ids below 1 do not count.
  Result<void> observe(uint64_t table, int64_t rowid, bool autoincrement);
  /// The calls of observe() here, with ids from 1 on, if no row of the table has ever got its id otherwise: by next(), or at another gateway.
  /// Else zero. One metadata request at most.
  Result<uint64_t> sole_observations(uint64_t table);
  /// No other gateway draws ids until this one's writer ends. Its ids are above all that others have given, at the cost of a metadata
  /// request for each table. From the first call until end_turns(), blocks have one id unless this gateway has drawn many in a row.
  void begin_turn();
  void end_turns();
  /// What this gateway has of a table's ids (SC20).
  struct Holding {
    uint64_t from = 1;       // no other gateway has leased any from here to the end of this one's block
    uint64_t drawn_end = 1;  // above all that next() has given here
  };
  Holding holding(uint64_t table);
  /// Above all ids that this gateway has given or observed. Makes no request.
  uint64_t next_here(uint64_t table);
  /// After a rollback, while no other session of this gateway can have drawn: the next id is `next` again, if that is lower, and no other
  /// gateway has leased any since Holding::from was `held_from`. Errors are gaps.
  void take_back(uint64_t table, uint64_t next, uint64_t held_from);
  /// Drops the part of the leased block that is below `floor`.
  void skip_below(uint64_t table, uint64_t floor);
  /// next() and observe(), for rows that another table's are made into; nullopt: draws one.
  Numbering numbering(uint64_t table, bool autoincrement);
  /// The gateway ends: blocks that nobody has leased beyond are shortened to what was given, so that a script of one-shot
  /// gateways numbers its rows without gaps. No next() may follow. Errors are gaps.
  void give_back();
  /// The table is gone: forgets what is leased here.
  void forget(uint64_t table);
  /// What sqlite_sequence shows: the highest id that may have been given; nullopt: none ever was.
  /// Exact, unless other gateways hold blocks.
  Result<std::optional<int64_t>> last(uint64_t table);

 private:
  struct Sequence {
    uint64_t next = 1;       // the first id not given yet
    uint64_t end = 1;        // of the leased block, exclusive; at most 2^63
    uint64_t block = block_min;
    Revision mark;           // of the shared mark when the block was leased
    uint64_t ahead = 1;      // the end of some blocks to come, and perhaps of this one
    uint64_t noted = 1;      // numbers below this are noted as given
    bool only_observed = true;  // no id was drawn here, and no other gateway had leased before `mark`
    uint64_t observed = 0;
    Holding holding = {};
    uint64_t turn = 0;     // in which the block was last known to be the newest
    uint64_t in_turn = 0;  // ids leased in that turn
    uint64_t in_row = 0;   // ids leased since another gateway has leased any
  };
  /// How many ids to lease next. The caller holds the mutex.
  uint64_t block_for(const Sequence& sequence) const;
  /// Drops the rest of the block if another gateway has leased beyond it.
  Result<void> catch_up(uint64_t table);
  Result<std::optional<int64_t>> next(uint64_t table, const Course& course, bool autoincrement);
  /// Has numbers below `end` noted.
  Result<void> note(uint64_t table, uint64_t end);
  /// Leases a block from the higher of the shared mark and `at_least`; or another thread has leased one: look again.
  /// False: the numbers are used up.
  Result<bool> lease(uint64_t table, uint64_t block, uint64_t at_least, const Course& course);
  /// The requests of note() and lease(), which one caller at a time makes for each table.
  Result<void> request_note(uint64_t table, uint64_t end);
  Result<bool> request_lease(uint64_t table, uint64_t block, uint64_t at_least, const Course& course);
  uint64_t end_of(uint64_t table);  // of the leased block

  env::Meta& meta_;
  GivenNumbers given_;
  SingleFlight leasing_, noting_;
  std::mutex mutex_;  // of what follows; never held across a request
  std::map<uint64_t, Sequence> sequences_;
  Random random_;
  uint64_t turn_ = 0;  // counts begin_turn()
  bool takes_turns_ = false;
};

}  // namespace ddb::sql
