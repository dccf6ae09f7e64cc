// ddb-move follow: applies changes until the move is finished, and shows the lag.
#include <algorithm>

#include "move/follower.hpp"
#include "move/pgoutput.hpp"
#include "move/slot.hpp"
#include "move/stamps.hpp"
#include "move/turn.hpp"

namespace ddb::move {

using namespace std::chrono_literals;

namespace {

void accept_schema(Move& move) {
  const Fingerprint now = move.fingerprint();
  expect_same_schema(stored_fingerprint(move.ddb), now, true);
  begin_fenced(move.ddb, move.state);
  write_fingerprint(move.ddb, now);
  move.ddb.run("COMMIT");
}

void print_lag(Move& move, Follower& follower, uint64_t transactions, cli::Output& out) {
  const Position position = follower.position();
  std::optional<uint64_t> bytes;
  if (!move.flows_back())
    bytes = std::max(to_number(move.postgres.value("SELECT pg_catalog.pg_current_wal_lsn() - '0/0'")), position) - position;
  out.row(bytes ? lsn_text(position) : std::to_string(position), transactions, follower.take_lag() / 1ms, bytes);
  out.flush();
}

void catch_up(Move& move, cli::Output& out) {
  Follower follower{move};
  follower.run_until(move.mark());
  expect_no_unseen_change(move, follower);
  print_lag(move, follower, follower.transactions(), out);
}

void follow_until_wanted(Move& move, Turn& turn, cli::Output& out) {
  Follower follower{move};
  uint64_t printed = 0;
  for (auto print_due = Clock::now() + move.job.every, check_due = Clock::now() + 5s; !turn.is_wanted();) {
    follower.step();
    const auto now = Clock::now();
    if (now >= check_due) {
      follower.check_schema();
      check_due = now + std::max<Clock::duration>(5s, 50 * (Clock::now() - now));  // however large the schema is
      expect_no_unseen_change(move, follower);
    }
    if (now >= print_due) {
      print_lag(move, follower, follower.transactions() - printed, out);
      printed = follower.transactions();
      print_due = now + move.job.every;
    }
  }
}

}  // namespace

void follow(const Job& job, cli::Output& out) {
  const auto watch = job.from_ddb ? std::jthread{} : watch_slot(job.postgres, job.slot_warning_mb, job.note);
  const Phase flowing = job.from_ddb ? Phase::back : Phase::following;
  Fence fence{job};
  bool accepts = job.accept_schema;
  out.columns({"position", "transactions", "lag_ms", "lag_bytes"});
  retry(job.once ? job.timeout : Clock::duration::max(), job.note, [&] {
    for (Turn turn{job.postgres, job.once, job.note};; turn.give_way()) {
      Move move{job, turn, fence};
      if (move.state.phase > flowing)
        return job.note(move.flows_back() ? "the move is finished; to follow the way back, name ddb first"
                                          : "the move is finished");
      move.expect_phase({flowing});
      if (accepts) accept_schema(move);
      accepts = false;
      if (job.once) return catch_up(move, out);
      follow_until_wanted(move, turn, out);
    }
  });
}

}  // namespace ddb::move
