// Rowids for rows that bring none: blocks leased from the metadata store by compare-and-set.
//
// Unique always, dense from one gateway, gaps allowed; after an explicit id the next one is above it, as in SQLite.
// A gateway that ends gives back what is left of its newest block, so that one after the other leave no gaps.
// Gateways whose writers take turns can have their ids rise together: see begin_turn().
//
//   metadata key              value
//   rowid/<table>             the mark: the first id that nobody has leased
//   rowid_floor/<table>/set   empty, or the first id of an uncalled restart. Written by those, and by all that concern other gateways
//
// WL10. An id is leased before it is given, also by the holder of the write lock. Otherwise A shows rowid 5 and loses the lock, B leases 5,
//       and one of them cannot commit. A gateway that gives the rest of a block back first stops drawing from it, and lowers the mark only
//       if nobody has written that since its lease. Otherwise A leases 1 to 32, B 33, A gives back from 2 on, and C leases 2 to 33.
//
// The threads of a server are gateways to the cluster, but draw from the same blocks, so their ids rise together.
//
// A restart, as by setval(), voids all earlier blocks. It writes both keys, and waits until every gateway has called doubt_blocks(). These
// read the second key before they next draw. So does one that takes a new lease, because nobody has waited for it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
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
  bool is_ordered = false;  // its users call RowIds::begin_turn(table), so blocks are small
};

/// One gateway's sequences. Thread-safe; a call that needs a block makes one or two metadata requests. Of sequences and of AUTOINCREMENT,
/// whose numbers never return, it now and then notes how far they are given (GivenNumbers).
class RowIds {
  struct Blocks;

 public:
  /// Blocks grow from block_min to block_max ids as a table asks for more.
  static constexpr uint64_t block_min = 32;
  static constexpr uint64_t block_max = 1 << 16;

  /// The blocks of a server's threads, by database. It outlives their RowIds.
  class Shared {
    friend class RowIds;
    std::mutex mutex_;
    std::map<uint64_t, std::weak_ptr<Blocks>> databases_;
  };
  /// What becomes of the ids that a turn has leased and not used.
  enum class Surplus : uint8_t { kept, given_back };
  /// Returns once all other gateways have called doubt_blocks(), or have lost their leases.
  using Recall = std::function<Result<void>()>;

  /// `park`: as in CatalogOptions.
  RowIds(env::Meta& meta, env::Kv& kv, uint64_t seed, const Park& park = {}, Recall recall = {});
  /// Joins the other threads. Call it before the first id is drawn.
  void share(Shared& shared, uint64_t database);
  static Bytes restart_key(uint64_t table);

  /// An id that no next() anywhere has given for this table. It may still meet a row that brought its own id on another
  /// gateway: then the write says exists, and the caller asks again. When 2^63-1 is reached: a random one in
  /// [1, 2^62], as SQLite does, or, for AUTOINCREMENT, store_full ("database or disk is full").
  Result<int64_t> next(uint64_t table, bool autoincrement);
  /// The next number on a course; nullopt: they are used up. `autoincrement`: it is noted as given.
  Result<std::optional<int64_t>> next(uint64_t table, const Course& course, bool autoincrement = true);
  /// The next one is this, in [1, 2^63], be it one that was given before. Other gateways use up their blocks first.
  Result<void> set(uint64_t table, uint64_t next);
  /// As set(), but no gateway draws from an earlier block once it has returned. Also fails as Recall.
  /// `is_called`: as setval()'s; the number before `next` counts as given.
  Result<void> restart(uint64_t table, uint64_t next, bool is_called = true);
  /// No gateway gives a number up to `last` once it has returned. Unlike restart(), it never goes back. Also fails as Recall.
  Result<void> advance(uint64_t table, int64_t last);
  /// The `next` of the last restart, if that was not called and nobody has drawn since. Two metadata requests at most.
  Result<std::optional<uint64_t>> uncalled(uint64_t table);
  /// Another gateway may have restarted any sequence. Makes no request.
  void doubt_blocks();
  /// A row brings its own id: later ones come after it. Cheap below the leased block's end. Ids below 1 do not count.
  /// It leases at most `ahead_max` further ids.
  Result<void> observe(uint64_t table, int64_t rowid, bool autoincrement, uint64_t ahead_max = block_max);
  /// The calls of observe() here, with ids from 1 on, if no row of the table has ever got its id otherwise: by next(), or at another gateway.
  /// Else zero. One metadata request at most.
  Result<uint64_t> sole_observations(uint64_t table);
  /// No other gateway draws ids until this one's writer ends. Its ids are above all that others have given, at the cost of a metadata
  /// request for each table. From the first call until end_turns(), blocks have one id unless this gateway has drawn many in a row.
  /// Surplus::given_back: the caller ends the turn with take_demand() and give_back(), so only a table's first block in it is that small.
  void begin_turn(Surplus surplus = Surplus::kept);
  void end_turns();
  /// Counts of ids, by table.
  using Demand = std::map<uint64_t, uint64_t>;
  /// Returns the rowids that turns which give back have used since the last call. It has a zero for other tables that they leased ids of.
  Demand take_demand();
  /// Reads the mark, so that the next lease takes one request if it is unchanged by then. Errors only cost that.
  void read_ahead(uint64_t table);
  /// In a turn: leases what the next `count` rowids need. next() meets any error again.
  void lease_ahead(uint64_t table, uint64_t count);
  /// True if the block has a rest that a turn is to give back: this gateway has not drawn many in a row. Makes no request.
  bool has_surplus(uint64_t table);
  /// Gives up the rest of the block, and lets others lease it, unless they have leased beyond (WL10). Safe at any time. Errors are gaps.
  void give_back(uint64_t table);
  /// The next number of an ordered Course is above all that any gateway has given by now.
  void begin_turn(uint64_t table);
  /// What this gateway has of a table's ids (SC20). Other threads count as other gateways.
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
  struct Sequence;

  /// The table's sequence, for this thread to draw from. The caller holds the mutex.
  Sequence& take(uint64_t table);
  /// Drops the rest of the block if the sequence was restarted since it was leased, or with `in_turn`, if another gateway has leased beyond it.
  Result<void> catch_up(uint64_t table, bool in_turn);
  /// Sets the mark, in one transaction with `ops`. Returns its revision, or zero if a comparison has failed.
  Result<Revision> put_mark(uint64_t table, uint64_t next, std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops);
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
  const Recall recall_;
  std::shared_ptr<Blocks> blocks_;
  Random random_;  // under the mutex of the blocks
};

}  // namespace ddb::sql
