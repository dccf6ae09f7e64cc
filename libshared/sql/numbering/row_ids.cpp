#include "sql/numbering/row_ids.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "codec/archive.hpp"
#include "sql/row/attempts.hpp"

namespace ddb::sql {

namespace {

constexpr uint64_t past_end = uint64_t{1} << 63;  // one above SQLite's largest rowid
constexpr int lease_attempts_max = 16;                  // against other gateways' leases
constexpr uint64_t noted_blocks = 8;                    // at once: gateways that draw a number and end rarely note any
// With turns, blocks grow only beyond so many ids: the rest of a block is a gap when another gateway comes next.
constexpr uint64_t single_in_turn = 16;
constexpr uint64_t single_in_row = 128;
constexpr uint64_t row_per_block = 8;

Bytes mark_key(uint64_t table) { return "rowid/" + std::to_string(table); }

/// What SQLite draws from once its largest rowid is taken (OP_NewRowid).
int64_t draw(Random& random) { return static_cast<int64_t>(random.next() & (past_end - 1) >> 1) + 1; }

}  // namespace

Result<int64_t> RowIds::next(uint64_t table, bool autoincrement) {
  const auto given = next(table, Course{}, autoincrement);
  if (!given) return std::unexpected(given.error());
  if (*given) return **given;
  if (autoincrement) return fail(Code::store_full, "database or disk is full", "the table's AUTOINCREMENT ids are used up");
  const std::lock_guard lock{mutex_};
  return draw(random_);
}

Result<std::optional<int64_t>> RowIds::next(uint64_t table, const Course& course) { return next(table, course, true); }

Result<std::optional<int64_t>> RowIds::next(uint64_t table, const Course& course, bool autoincrement) {
  if (auto caught_up = catch_up(table); !caught_up) return std::unexpected(caught_up.error());
  for (;;) {
    uint64_t block = 0, unnoted = 0;
    {
      const std::lock_guard lock{mutex_};
      Sequence& sequence = sequences_[table];
      sequence.only_observed = false;
      if (sequence.next < sequence.end && sequence.next <= course.last) {
        if (!autoincrement || sequence.next < sequence.noted) {
          sequence.holding.drawn_end = sequence.next + 1;
          return static_cast<int64_t>(std::exchange(sequence.next, sequence.next + course.step));
        }
        unnoted = sequence.end;
      }
      if (sequence.next >= past_end && !course.cycle) return std::nullopt;
      block = std::max<uint64_t>(block_for(sequence), 1);
    }
    if (unnoted != 0) {
      if (auto noted = note(table, unnoted); !noted) return std::unexpected(noted.error());
      continue;
    }
    const auto leased = lease(table, block, 0, course);
    if (!leased) return std::unexpected(leased.error());
    if (!*leased) return std::nullopt;
  }
}

void RowIds::begin_turn() {
  const std::lock_guard lock{mutex_};
  takes_turns_ = true;
  ++turn_;
}

void RowIds::end_turns() {
  const std::lock_guard lock{mutex_};
  takes_turns_ = false;
}

/// Zero: no more than is needed now.
uint64_t RowIds::block_for(const Sequence& sequence) const {
  if (!takes_turns_) return sequence.block;
  const uint64_t for_turn = sequence.turn == turn_ && sequence.in_turn >= single_in_turn ? sequence.in_turn : 0;
  const uint64_t for_row = sequence.in_row >= single_in_row ? sequence.in_row / row_per_block : 0;
  return std::min(std::max(for_turn, for_row), block_max);
}

Result<void> RowIds::catch_up(uint64_t table) {
  uint64_t turn = 0;
  {
    const std::lock_guard lock{mutex_};
    if (!takes_turns_) return {};
    const Sequence& sequence = sequences_[table];
    if (sequence.turn == turn_ || (sequence.next == sequence.end && sequence.in_row < single_in_row)) return {};
    turn = turn_;
  }
  const auto mark = meta_.range(mark_key(table), {});
  if (!mark) return std::unexpected(mark.error());
  const std::lock_guard lock{mutex_};
  Sequence& sequence = sequences_[table];
  sequence.turn = turn;
  sequence.in_turn = 0;
  if (mark->entries.empty() || mark->entries.front().mod_revision <= sequence.mark) return {};
  sequence.next = sequence.end;
  sequence.in_row = 0;
  return {};
}

Result<void> RowIds::note(uint64_t table, uint64_t end) {
  if (const std::lock_guard lock{mutex_}; end <= sequences_[table].noted) return {};
  bool is_own = false;
  auto noted = noting_.run([&] { return is_own = true, request_note(table, end); }, table);
  return is_own ? noted : request_note(table, end);  // the other caller may have needed less, or had an earlier deadline
}

Result<void> RowIds::request_note(uint64_t table, uint64_t end) {
  uint64_t ahead = end;
  {
    const std::lock_guard lock{mutex_};
    const Sequence& sequence = sequences_[table];
    if (end <= sequence.noted) return {};
    ahead = std::max(end, sequence.ahead);
  }
  const auto noted = given_.note(table, end, ahead);
  if (!noted) return std::unexpected(noted.error());
  const std::lock_guard lock{mutex_};
  Sequence& sequence = sequences_[table];
  sequence.noted = std::max(sequence.noted, *noted);
  return {};
}

Result<void> RowIds::set(uint64_t table, uint64_t next) {
  if (auto noted = note(table, next); !noted) return noted;
  const auto put = meta_.txn({}, {{.key = mark_key(table), .value = codec::encode(next), .end = {}, .lease = {}}});
  if (!put) return std::unexpected(put.error());
  const std::lock_guard lock{mutex_};
  Sequence& sequence = sequences_[table];
  if (put->revision > sequence.mark)
    sequence = {.next = next, .end = next, .mark = put->revision, .noted = sequence.noted, .only_observed = false,
                .holding = {next, sequence.holding.drawn_end}};
  return {};
}

Result<void> RowIds::observe(uint64_t table, int64_t rowid, bool autoincrement) {
  if (rowid < 1) return {};
  const auto taken = static_cast<uint64_t>(rowid);
  if (autoincrement)
    if (auto noted = note(table, taken + 1); !noted) return noted;
  for (bool first = true;; first = false) {
    uint64_t block = 0;
    {
      const std::lock_guard lock{mutex_};
      Sequence& sequence = sequences_[table];
      sequence.observed += first ? 1 : 0;
      if (taken < sequence.next) return {};
      if (taken < sequence.end) {
        sequence.next = taken + 1;
        return {};
      }
      block = block_for(sequence);
    }
    if (auto leased = lease(table, block, taken + 1, {}); !leased) return std::unexpected(leased.error());
  }
}

Result<uint64_t> RowIds::sole_observations(uint64_t table) {
  const auto known = [&] {
    const std::lock_guard lock{mutex_};
    return sequences_[table];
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
  return with_attempts(lease_attempts_max, [&](int) -> Attempted<bool> {
    const auto mark = meta_.range(key, {});
    if (!mark) return std::unexpected(mark.error());
    uint64_t free = course.first;
    Revision revision;
    if (!mark->entries.empty()) {
      const auto stored = codec::decode<uint64_t>(mark->entries.front().value);
      if (!stored) return std::unexpected(stored.error());
      free = *stored;
      revision = mark->entries.front().mod_revision;
    }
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
    if (!put || !put->succeeded) {
      if (end_of(table) != held) return true;  // others of this gateway were faster: what they leased may do
      return TryAgain{{Code::try_again, "rowids are being leased by too many gateways at once", "try again", {}}};
    }
    const std::lock_guard lock{mutex_};
    Sequence& sequence = sequences_[table];
    // Another thread may have leased a later block meanwhile: this one is a gap then, so that ids never fall back.
    const uint64_t count = std::max<uint64_t>(block, 1);
    if (put->revision > sequence.mark)
      sequence = {.next = from, .end = end, .block = std::clamp(block * 2, block_min, block_max), .mark = put->revision,
                  .ahead = after(std::max(block, block_min) * noted_blocks), .noted = sequence.noted,
                  .only_observed = sequence.only_observed && revision == sequence.mark, .observed = sequence.observed,
                  .holding = {free == sequence.end ? sequence.holding.from : free, sequence.holding.drawn_end},
                  .turn = turn_, .in_turn = count + (sequence.turn == turn_ ? sequence.in_turn : 0),
                  .in_row = count + (revision == sequence.mark ? sequence.in_row : 0)};
    return true;
  });
}

Result<std::optional<int64_t>> RowIds::last(uint64_t table) {
  const auto mark = meta_.range(mark_key(table), {});
  if (!mark) return std::unexpected(mark.error());
  if (mark->entries.empty()) return std::nullopt;
  const auto free = codec::decode<uint64_t>(mark->entries.front().value);
  if (!free) return std::unexpected(free.error());
  const std::lock_guard lock{mutex_};
  const Sequence& sequence = sequences_[table];
  return static_cast<int64_t>((sequence.end == *free ? sequence.next : *free) - 1);
}

RowIds::Holding RowIds::holding(uint64_t table) {
  const std::lock_guard lock{mutex_};
  return sequences_[table].holding;
}

uint64_t RowIds::next_here(uint64_t table) {
  const std::lock_guard lock{mutex_};
  return sequences_[table].next;
}

/// The block is given up first, because the request may succeed without an answer.
void RowIds::take_back(uint64_t table, uint64_t next, uint64_t held_from) {
  std::unique_lock lock{mutex_};
  Sequence& sequence = sequences_[table];
  if (next >= sequence.next || sequence.holding.from > held_from) return;
  sequence.next = sequence.end;
  const Revision mark = sequence.mark;
  lock.unlock();
  const Bytes key = mark_key(table);
  const auto put = meta_.txn({{key, mark}}, {{.key = key, .value = codec::encode(next), .end = {}, .lease = {}}});
  lock.lock();
  Sequence& lowered = sequences_[table];
  if (!put || !put->succeeded || put->revision <= lowered.mark) return;
  lowered.next = lowered.end = next;
  lowered.mark = put->revision;
  lowered.holding.from = std::min(lowered.holding.from, next);
}

void RowIds::skip_below(uint64_t table, uint64_t floor) {
  const std::lock_guard lock{mutex_};
  Sequence& sequence = sequences_[table];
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
  std::map<uint64_t, Sequence> leased;
  {
    const std::lock_guard lock{mutex_};
    leased.swap(sequences_);
  }
  for (const auto& [table, sequence] : leased) {
    if (sequence.next == sequence.end) continue;
    const Bytes key = mark_key(table);
    (void)meta_.txn({{key, sequence.mark}}, {{.key = key, .value = codec::encode(sequence.next), .end = {}, .lease = {}}});
  }
}

uint64_t RowIds::end_of(uint64_t table) {
  const std::lock_guard lock{mutex_};
  return sequences_[table].end;
}

void RowIds::forget(uint64_t table) {
  const std::lock_guard lock{mutex_};
  sequences_.erase(table);
}

}  // namespace ddb::sql
