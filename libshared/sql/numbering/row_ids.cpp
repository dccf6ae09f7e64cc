#include "sql/numbering/row_ids.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <string>
#include <utility>

#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "sql/row/attempts.hpp"

namespace ddb::sql {

namespace {

constexpr uint64_t past_end = uint64_t{1} << 63;  // one above SQLite's largest rowid
constexpr int lease_attempts_max = 16;                  // against other gateways' leases
constexpr int ordered_attempts_max = 1000;              // the same where each number takes a lease
constexpr uint64_t noted_blocks = 8;                    // at once: gateways that draw a number and end rarely note any
// With turns, blocks grow only beyond so many ids: the rest of a block is a gap when another gateway comes next.
constexpr uint64_t single_in_turn = 16;
constexpr uint64_t single_in_row = 128;
constexpr uint64_t row_per_block = 8;
constexpr int reads_skipped_when_stale = 16;  // by read_ahead(): a stale mark costs a request more than none

Bytes mark_key(uint64_t table) { return "rowid/" + std::to_string(table); }

struct StoredMark {
  uint64_t free = 1;
  Revision revision{};  // zero: there is none
};

Result<StoredMark> read_mark(env::Meta& meta, uint64_t table) {
  const auto found = meta.range(mark_key(table), {});
  if (!found) return std::unexpected(found.error());
  if (found->entries.empty()) return StoredMark{};
  const auto free = codec::decode<uint64_t>(found->entries.front().value);
  if (!free) return std::unexpected(free.error());
  return StoredMark{*free, found->entries.front().mod_revision};
}

/// What SQLite draws from once its largest rowid is taken (OP_NewRowid).
int64_t draw(Random& random) { return static_cast<int64_t>(random.next() & (past_end - 1) >> 1) + 1; }

}  // namespace

struct RowIds::Sequence {
  uint64_t next = 1;       // the first id not given yet
  uint64_t end = 1;        // of the leased block, exclusive; at most 2^63
  uint64_t block = block_min;
  Revision mark;           // of the shared mark when the block was leased
  Revision alone_since;    // nobody else has written the mark after this; zero: never
  Revision recalled;       // nobody draws from blocks that were leased before this
  uint64_t ahead = 1;      // the end of some blocks to come, and perhaps of this one
  uint64_t noted = 1;      // numbers below this are noted as given
  const RowIds* user = nullptr;  // the thread that the next three are about
  bool only_observed = true;     // no id was drawn here, and no other gateway had leased before `mark`
  uint64_t observed = 0;
  Holding holding = {};
  uint64_t doubts = 0;     // Blocks::doubts when the block was last known not to be void
  uint64_t own_turns = 0;  // counts begin_turn() for this table
  uint64_t turn = 0;       // in which the block was last known to be the newest
  uint64_t in_turn = 0;    // ids leased in that turn
  uint64_t in_row = 0;     // ids leased since another gateway has leased any
  std::optional<StoredMark> likely{};  // the shared mark, for the next lease to try without a read
  int reads_to_skip = 0;

  /// Gives up the block, because the mark was set at this revision.
  void start_over(uint64_t first, Revision set) {
    next = end = ahead = holding.from = first;
    block = block_min;
    mark = set;
    only_observed = false;
    in_turn = in_row = 0;
    likely.reset();
  }
};

struct RowIds::Blocks {
  std::mutex mutex;  // of what follows; never held across a request
  std::map<uint64_t, Sequence> sequences;
  size_t threads = 1;   // the last one gives the blocks back
  uint64_t doubts = 0;  // counts doubt_blocks()
  uint64_t turns = 0;   // counts begin_turn() for all tables
  bool takes_turns = false;
  bool gives_back = false;  // as begin_turn()
  Demand demand;

  uint64_t turn_of(const Sequence& sequence) const { return turns + sequence.own_turns; }
  /// How many ids to lease next. Zero: no more than is needed now.
  uint64_t size_for(const Sequence& sequence, const Course& course) const {
    if (!takes_turns && !course.is_ordered) return course.last == INT16_MAX ? block_min : sequence.block;  // a smallint has none to waste
    const uint64_t in_turn = sequence.turn == turn_of(sequence) ? sequence.in_turn : 0;
    const bool is_given_back = gives_back && !course.is_ordered && in_turn > 0;
    const uint64_t for_turn = is_given_back ? std::max(in_turn, block_min) : in_turn >= single_in_turn ? in_turn : 0;
    const uint64_t for_row = sequence.in_row >= single_in_row ? sequence.in_row / row_per_block : 0;
    return std::min(std::max(for_turn, for_row), block_max);
  }
};

RowIds::RowIds(env::Meta& meta, env::Kv& kv, uint64_t seed, const Park& park, Recall recall)
    : meta_{meta}, given_{kv}, leasing_{park}, noting_{park}, recall_{std::move(recall)}, blocks_{std::make_shared<Blocks>()}, random_{seed} {}

void RowIds::share(Shared& shared, uint64_t database) {
  const std::lock_guard lock{shared.mutex_};
  std::erase_if(shared.databases_, [](const auto& one) { return one.second.expired(); });
  if (auto known = shared.databases_[database].lock()) {
    blocks_ = std::move(known);
    const std::lock_guard of_blocks{blocks_->mutex};
    ++blocks_->threads;
    ++blocks_->doubts;  // the others may have lost their leases
  }
  shared.databases_[database] = blocks_;
}

Bytes RowIds::restart_key(uint64_t table) { return "rowid_floor/" + std::to_string(table) + "/set"; }

RowIds::Sequence& RowIds::take(uint64_t table) {
  Sequence& sequence = blocks_->sequences[table];
  if (sequence.user != this && std::exchange(sequence.user, this) != nullptr) {
    sequence.holding.from = sequence.next;
    sequence.only_observed = false;
  }
  return sequence;
}

Result<int64_t> RowIds::next(uint64_t table, bool autoincrement) {
  const auto given = next(table, Course{}, autoincrement);
  if (!given) return std::unexpected(given.error());
  const std::lock_guard lock{blocks_->mutex};
  if (blocks_->gives_back && *given) ++blocks_->demand[table];
  if (*given) return **given;
  if (autoincrement) return fail(Code::store_full, "database or disk is full", "the table's AUTOINCREMENT ids are used up");
  return draw(random_);
}

Result<std::optional<int64_t>> RowIds::next(uint64_t table, const Course& course, bool autoincrement) {
  uint64_t turn = UINT64_MAX;  // in which the call began: later ones do not concern it
  for (;;) {
    std::unique_lock lock{blocks_->mutex};
    Sequence& sequence = take(table);
    sequence.only_observed = false;
    turn = std::min<uint64_t>(turn, blocks_->takes_turns || course.is_ordered ? blocks_->turn_of(sequence) : 0);
    const bool has_one = sequence.next < sequence.end && sequence.next <= course.last;
    const bool is_used_up = sequence.next >= past_end && !course.cycle;
    const bool is_doubted = sequence.doubts != blocks_->doubts && (has_one || is_used_up);
    const bool is_behind = sequence.turn < turn && (has_one || sequence.in_row >= single_in_row);
    if (has_one && !is_doubted && !is_behind && (!autoincrement || sequence.next < sequence.noted)) {
      sequence.holding.drawn_end = sequence.next + 1;
      return static_cast<int64_t>(std::exchange(sequence.next, sequence.next + course.step));
    }
    const uint64_t end = sequence.end, block = std::max<uint64_t>(blocks_->size_for(sequence, course), 1);
    lock.unlock();
    if (is_doubted || is_behind || has_one) {
      if (auto done = is_doubted || is_behind ? catch_up(table, !is_doubted) : note(table, end); !done) return std::unexpected(done.error());
      continue;
    }
    const auto leased = is_used_up ? false : lease(table, block, 0, course);
    if (!leased) return std::unexpected(leased.error());
    if (!*leased) return std::nullopt;
  }
}

void RowIds::begin_turn(Surplus surplus) {
  const std::lock_guard lock{blocks_->mutex};
  blocks_->takes_turns = true;
  blocks_->gives_back = surplus == Surplus::given_back;
  ++blocks_->turns;
}

RowIds::Demand RowIds::take_demand() {
  const std::lock_guard lock{blocks_->mutex};
  for (const auto& [table, count] : blocks_->demand) blocks_->sequences[table].likely.reset();  // others come next
  return std::exchange(blocks_->demand, {});
}

void RowIds::read_ahead(uint64_t table) {
  std::unique_lock lock{blocks_->mutex};
  Sequence& before = blocks_->sequences[table];
  before.reads_to_skip = std::max(before.reads_to_skip - 1, 0);
  if (before.reads_to_skip > 0 || before.next < before.end) return;
  lock.unlock();
  const auto mark = read_mark(meta_, table);
  lock.lock();
  if (Sequence& sequence = blocks_->sequences[table]; mark && mark->revision >= sequence.mark) sequence.likely = *mark;
}

void RowIds::lease_ahead(uint64_t table, uint64_t count) {
  const auto left = [&] {
    const std::lock_guard lock{blocks_->mutex};
    const Sequence& sequence = blocks_->sequences[table];
    return sequence.end - std::min(sequence.next, sequence.end);
  };
  if (left() > 0 && !catch_up(table, true)) return;
  const uint64_t missing = count - std::min(count, left());
  if (missing == 0) return;
  std::unique_lock lock{blocks_->mutex};
  const uint64_t block = std::clamp(missing, blocks_->size_for(blocks_->sequences[table], {}), block_max);
  lock.unlock();
  (void)lease(table, block, 0, {});
}

bool RowIds::has_surplus(uint64_t table) {
  const std::lock_guard lock{blocks_->mutex};
  const Sequence& sequence = blocks_->sequences[table];
  return sequence.next < sequence.end && sequence.in_row < single_in_row + (sequence.end - sequence.next);
}

void RowIds::give_back(uint64_t table) {
  std::unique_lock lock{blocks_->mutex};
  Sequence& sequence = blocks_->sequences[table];
  if (sequence.next >= sequence.end) return;
  const uint64_t next = sequence.next;
  sequence.in_row -= std::min(sequence.in_row, sequence.end - next);
  sequence.likely.reset();
  if (DDB_KEEPS("WL10.stop")) sequence.end = next;
  const Bytes key = mark_key(table);
  std::vector<env::MetaCompare> unchanged;
  if (DDB_KEEPS("WL10")) unchanged.push_back({key, sequence.mark});
  lock.unlock();
  const auto put = meta_.txn(std::move(unchanged), {{.key = key, .value = codec::encode(next), .end = {}, .lease = {}}});
  lock.lock();
  Sequence& lowered = blocks_->sequences[table];
  if (put && put->succeeded) lowered.mark = std::max(lowered.mark, put->revision);
}

void RowIds::begin_turn(uint64_t table) {
  const std::lock_guard lock{blocks_->mutex};
  ++blocks_->sequences[table].own_turns;
}

void RowIds::end_turns() {
  const std::lock_guard lock{blocks_->mutex};
  blocks_->takes_turns = blocks_->gives_back = false;
}

void RowIds::doubt_blocks() {
  const std::lock_guard lock{blocks_->mutex};
  ++blocks_->doubts;
}

Result<void> RowIds::catch_up(uint64_t table, bool in_turn) {
  std::unique_lock lock{blocks_->mutex};
  const uint64_t asked = in_turn ? blocks_->turn_of(blocks_->sequences[table]) : blocks_->doubts;
  lock.unlock();
  const auto found = meta_.range(in_turn ? mark_key(table) : restart_key(table), {});
  if (!found) return std::unexpected(found.error());
  const Revision written = found->entries.empty() ? Revision{} : found->entries.front().mod_revision;
  lock.lock();
  Sequence& sequence = blocks_->sequences[table];
  uint64_t& known = in_turn ? sequence.turn : sequence.doubts;
  known = std::max(known, asked);
  if (in_turn) sequence.in_turn = 0;
  if (written <= sequence.mark) return {};
  if (in_turn) {
    sequence.next = sequence.end;
    sequence.in_row = 0;
  } else {
    sequence.start_over(1, written);
    sequence.alone_since = written;
  }
  return {};
}

Result<void> RowIds::note(uint64_t table, uint64_t end) {
  if (const std::lock_guard lock{blocks_->mutex}; end <= blocks_->sequences[table].noted) return {};
  bool is_own = false;
  auto noted = noting_.run([&] { return is_own = true, request_note(table, end); }, table);
  return is_own ? noted : request_note(table, end);  // the other caller may have needed less, or had an earlier deadline
}

Result<void> RowIds::request_note(uint64_t table, uint64_t end) {
  uint64_t ahead = end;
  {
    const std::lock_guard lock{blocks_->mutex};
    const Sequence& sequence = blocks_->sequences[table];
    if (end <= sequence.noted) return {};
    ahead = std::max(end, sequence.ahead);
  }
  const auto noted = given_.note(table, end, ahead);
  if (!noted) return std::unexpected(noted.error());
  const std::lock_guard lock{blocks_->mutex};
  Sequence& sequence = blocks_->sequences[table];
  sequence.noted = std::max(sequence.noted, *noted);
  return {};
}

Result<Revision> RowIds::put_mark(uint64_t table, uint64_t next, std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) {
  if (auto noted = note(table, next); !noted) return std::unexpected(noted.error());
  const bool follows_own = !compares.empty();
  ops.push_back({.key = mark_key(table), .value = codec::encode(next), .end = {}, .lease = {}});
  const auto put = meta_.txn(std::move(compares), std::move(ops));
  if (!put) return std::unexpected(put.error());
  if (!put->succeeded) return Revision{};
  const std::lock_guard lock{blocks_->mutex};
  Sequence& sequence = take(table);
  if (put->revision >= sequence.mark) sequence.start_over(next, put->revision);
  if (!follows_own) sequence.alone_since = std::max(sequence.alone_since, put->revision);
  return put->revision;
}

Result<void> RowIds::set(uint64_t table, uint64_t next) {
  const auto put = put_mark(table, next, {}, {});
  return put ? Result<void>{} : std::unexpected(put.error());
}

/// The others are left alone if none of them can have a block, as when a dump is loaded.
Result<void> RowIds::restart(uint64_t table, uint64_t next, bool is_called) {
  std::unique_lock lock{blocks_->mutex};
  const Sequence before = blocks_->sequences[table];
  lock.unlock();
  const env::MetaOp record{.key = restart_key(table), .value = is_called ? Bytes{} : codec::encode(next), .end = {}, .lease = {}};
  // The journal tells a restart from the return of a block by this record, and then keeps the mark for restores (J17).
  const std::vector<env::MetaOp> when_alone(is_called && next >= before.next ? 0 : 1, record);
  auto put = before.alone_since <= before.recalled ? put_mark(table, next, {{mark_key(table), before.mark}}, when_alone) : Revision{};
  if (put && *put) return {};
  if (put) put = put_mark(table, next, {}, {record});
  if (!put) return std::unexpected(put.error());
  if (auto recalled = recall_ ? recall_() : Result<void>{}; !recalled) return recalled;
  lock.lock();
  blocks_->sequences[table].recalled = *put;
  return {};
}

Result<void> RowIds::advance(uint64_t table, int64_t last) {
  const env::MetaOp record{.key = restart_key(table), .value = Bytes{}, .end = {}, .lease = {}};
  for (int attempt = 0; attempt < ordered_attempts_max; ++attempt) {
    const auto mark = read_mark(meta_, table);
    if (!mark) return std::unexpected(mark.error());
    const uint64_t next = std::max(mark->free, static_cast<uint64_t>(std::max<int64_t>(last, 0)) + 1);
    const auto put = put_mark(table, next, {{mark_key(table), mark->revision}}, {record});
    if (!put) return std::unexpected(put.error());
    if (*put) return recall_ && mark->revision ? recall_() : Result<void>{};  // without a mark, nobody has a block
  }
  return fail(Code::try_again, "other gateways keep drawing from the sequence", "try again");
}

/// Whoever draws after a restart leases a block first, and so writes the mark again.
Result<std::optional<uint64_t>> RowIds::uncalled(uint64_t table) {
  const auto record = meta_.range(restart_key(table), {});
  if (!record) return std::unexpected(record.error());
  if (record->entries.empty() || record->entries.front().value.empty()) return std::nullopt;
  const auto mark = meta_.range(mark_key(table), {});
  if (!mark) return std::unexpected(mark.error());
  if (mark->entries.empty() || mark->entries.front().mod_revision != record->entries.front().mod_revision) return std::nullopt;
  const auto first = codec::decode<uint64_t>(record->entries.front().value);
  if (!first) return std::unexpected(first.error());
  return *first;
}

Result<void> RowIds::observe(uint64_t table, int64_t rowid, bool autoincrement, uint64_t ahead_max) {
  if (rowid < 1) return {};
  const auto taken = static_cast<uint64_t>(rowid);
  if (autoincrement)
    if (auto noted = note(table, taken + 1); !noted) return noted;
  for (bool first = true;; first = false) {
    std::unique_lock lock{blocks_->mutex};
    Sequence& sequence = take(table);
    sequence.observed += first ? 1 : 0;
    const bool is_leased = taken < std::max(sequence.next, sequence.end);
    if (is_leased && sequence.doubts == blocks_->doubts) {
      sequence.next = std::max(sequence.next, taken + 1);
      return {};
    }
    const uint64_t block = std::min(blocks_->size_for(sequence, {}), ahead_max);
    lock.unlock();
    if (is_leased) {
      if (auto caught_up = catch_up(table, false); !caught_up) return caught_up;
      continue;
    }
    if (auto leased = lease(table, block, taken + 1, {}); !leased) return std::unexpected(leased.error());
  }
}

Result<uint64_t> RowIds::sole_observations(uint64_t table) {
  const auto known = [&] {
    const std::lock_guard lock{blocks_->mutex};
    return take(table);
  };
  if (!known().only_observed) return 0;
  const auto mark = meta_.range(mark_key(table), {});
  if (!mark) return std::unexpected(mark.error());
  const Sequence sequence = known();
  return sequence.only_observed && !mark->entries.empty() && mark->entries.front().mod_revision == sequence.mark ? sequence.observed : 0;
}

Result<bool> RowIds::lease(uint64_t table, uint64_t block, uint64_t at_least, const Course& course) {
  const uint64_t held = end_of(table);
  Result<bool> leased = true;
  const auto job = [&] {
    if (end_of(table) == held) leased = request_lease(table, block, at_least, course);
    return leased ? Result<void>{} : std::unexpected(leased.error());
  };
  const auto done = leasing_.run(job, table);
  return done ? leased : std::unexpected(done.error());
}

Result<bool> RowIds::request_lease(uint64_t table, uint64_t block, uint64_t at_least, const Course& course) {
  const Bytes key = mark_key(table);
  const uint64_t held = end_of(table);
  return with_attempts(course.is_ordered ? ordered_attempts_max : lease_attempts_max, [&](int) -> Attempted<bool> {
    std::unique_lock lock{blocks_->mutex};
    const uint64_t doubts = blocks_->doubts, turn = blocks_->turn_of(blocks_->sequences[table]);
    const auto likely = std::exchange(blocks_->sequences[table].likely, std::nullopt);
    const bool guesses = likely && likely->free <= course.last;  // only a read can tell that the numbers are used up
    lock.unlock();
    const auto mark = guesses ? Result<StoredMark>{*likely} : read_mark(meta_, table);
    if (!mark) return std::unexpected(mark.error());
    const Revision revision = mark->revision;
    const uint64_t free = revision ? mark->free : course.first;
    // Another gateway has leased beyond: its ids come after at_least as well.
    uint64_t from = std::min(std::max(free, at_least), past_end);
    if (from > course.last && course.cycle) from = 1;
    if (from > course.last && from < past_end) return false;
    // Whole steps, so that the next block goes on in step. Where few are left others get some, too.
    const uint64_t left = (std::max(course.last, from) - from) / course.step;
    const auto after = [&](uint64_t steps) { return std::min(from + std::min(steps, left / 8 + 1) * course.step, past_end); };
    const uint64_t end = after(block);
    const auto put = meta_.txn({{key, revision}}, {{.key = key, .value = codec::encode(end), .end = {}, .lease = {}}});
    // An unknown outcome may have leased a block that nobody will use: gaps are allowed.
    if (!put && put.error().code != Code::unknown_outcome) return std::unexpected(put.error());
    lock.lock();
    if (!put || !put->succeeded) {
      if (guesses) blocks_->sequences[table].reads_to_skip = reads_skipped_when_stale;
      if (blocks_->sequences[table].end != held) return true;  // others of this gateway were faster: what they leased may do
      return TryAgain{{Code::try_again, "rowids are being leased by too many gateways at once", "try again", {}}};
    }
    Sequence& sequence = take(table);
    // Another thread may have leased a later block meanwhile: this one is a gap then, so that ids never fall back.
    if (put->revision <= sequence.mark) return true;
    const bool follows_own = revision == sequence.mark;
    const uint64_t count = std::max<uint64_t>(block, 1);
    // If that was the block before, the rest of it comes first.
    if (!follows_own || from != sequence.end || sequence.next > from) sequence.next = from;
    if (free != sequence.end) sequence.holding.from = free;
    if (!follows_own) sequence.alone_since = put->revision;
    sequence.end = end;
    sequence.block = std::clamp(block * 2, block_min, block_max);
    sequence.mark = put->revision;
    sequence.ahead = after(std::max(block, block_min) * noted_blocks);
    sequence.only_observed &= follows_own;
    sequence.doubts = doubts;
    sequence.in_turn = count + (std::exchange(sequence.turn, turn) == turn ? sequence.in_turn : 0);
    sequence.in_row = count + (follows_own ? sequence.in_row : 0);
    if (blocks_->gives_back && !course.is_ordered) {
      blocks_->demand.try_emplace(table);
      sequence.likely = StoredMark{end, put->revision};
    }
    return true;
  });
}

Result<std::optional<int64_t>> RowIds::last(uint64_t table) {
  const auto mark = read_mark(meta_, table);
  if (!mark) return std::unexpected(mark.error());
  if (!mark->revision) return std::nullopt;
  const std::lock_guard lock{blocks_->mutex};
  const Sequence& sequence = blocks_->sequences[table];
  const bool is_own = sequence.end == mark->free && sequence.mark == mark->revision;
  return static_cast<int64_t>((is_own ? sequence.next : mark->free) - 1);
}

RowIds::Holding RowIds::holding(uint64_t table) {
  const std::lock_guard lock{blocks_->mutex};
  return take(table).holding;
}

uint64_t RowIds::next_here(uint64_t table) {
  const std::lock_guard lock{blocks_->mutex};
  return blocks_->sequences[table].next;
}

/// The block is given up first, because the request may succeed without an answer.
void RowIds::take_back(uint64_t table, uint64_t next, uint64_t held_from) {
  std::unique_lock lock{blocks_->mutex};
  Sequence& sequence = blocks_->sequences[table];
  if (next >= sequence.next || sequence.holding.from > held_from) return;
  sequence.in_row -= std::min(sequence.in_row, sequence.end - next);
  sequence.next = sequence.end;
  sequence.likely.reset();
  const Revision mark = sequence.mark;
  lock.unlock();
  const Bytes key = mark_key(table);
  const auto put = meta_.txn({{key, mark}}, {{.key = key, .value = codec::encode(next), .end = {}, .lease = {}}});
  lock.lock();
  Sequence& lowered = blocks_->sequences[table];
  if (!put || !put->succeeded || put->revision <= lowered.mark) return;
  lowered.next = lowered.end = next;
  lowered.mark = put->revision;
  lowered.holding.from = std::min(lowered.holding.from, next);
}

void RowIds::skip_below(uint64_t table, uint64_t floor) {
  const std::lock_guard lock{blocks_->mutex};
  Sequence& sequence = blocks_->sequences[table];
  sequence.next = std::max(sequence.next, std::min(floor, sequence.end));
}

Numbering RowIds::numbering(uint64_t table, bool autoincrement) {
  return [this, table, autoincrement](std::optional<int64_t> brought) -> Result<int64_t> {
    if (!brought) return next(table, autoincrement);
    const auto noted = observe(table, *brought, autoincrement);
    return noted ? Result<int64_t>{*brought} : std::unexpected(noted.error());
  };
}

void RowIds::give_back() {
  std::vector<uint64_t> tables;
  {
    const std::lock_guard lock{blocks_->mutex};
    if (blocks_->threads > 1) --blocks_->threads;
    else std::ranges::copy(std::views::keys(blocks_->sequences), std::back_inserter(tables));
  }
  for (const uint64_t table : tables) give_back(table);
}

uint64_t RowIds::end_of(uint64_t table) {
  const std::lock_guard lock{blocks_->mutex};
  return blocks_->sequences[table].end;
}

void RowIds::forget(uint64_t table) {
  const std::lock_guard lock{blocks_->mutex};
  blocks_->sequences.erase(table);
}

}  // namespace ddb::sql
