#include "client/load.hpp"

#include <algorithm>
#include <iterator>
#include <list>
#include <optional>
#include <utility>

namespace ddb::client {

namespace {

// In memory, where there are up to three of each: short rows take more there than on their way. So a piece has fewer keys than one
// request may have (txn::Options): else it would be locked first, and every row written thrice.
constexpr size_t piece_bytes = 1 << 20;
constexpr size_t pieces_max = 8;  // under way: a whole batch of short rows, so that the next one is made while ranges store it
constexpr int attempts_max = 6;   // of one piece, each as long as the cluster's timeout: a load outlives a node, or a busy disk

bool same(const env::Write& write, const std::optional<Bytes>& stored) { return stored && *stored == write.value; }

}  // namespace

/// One transaction. Nobody else writes its keys, so it may be tried again; where an attempt has ended without a word, what is stored
/// tells whether it had taken place.
struct Load::Piece {
  std::vector<env::Write> writes;
  bool inserts = true;  // all of it
  int attempts = 0;
  bool doubtful = false;
  WriteGate::Ticket ticket{};

  /// Where one of two does more than insert, their keys decide whether the order matters.
  bool may_overtake(const Piece& other) const {
    const bool apart = writes.back().key < other.writes.front().key || other.writes.back().key < writes.front().key;
    return apart || (inserts && other.inserts);
  }
};

struct Load::State : std::enable_shared_from_this<Load::State> {
  explicit State(ClusterClient& the_cluster) : cluster{the_cluster} {}

  void send(const std::shared_ptr<Piece>& piece);
  void answered(const std::shared_ptr<Piece>& piece, Result<Timestamp> done);
  void compare(const std::shared_ptr<Piece>& piece, Error refusal);
  void end(const std::shared_ptr<Piece>& piece, Result<void> done);

  ClusterClient& cluster;
  std::shared_ptr<const env::Lease> lease;
  std::list<std::shared_ptr<Piece>> under_way;
  std::optional<Error> error;  // the first one
  std::shared_ptr<Scheduler::Parking> waiting;
  /// An insert may still arrive late, where nobody could be asked: after an erase of its key it would bring the row back.
  bool may_linger = false;
};

void Load::State::send(const std::shared_ptr<Piece>& piece) {
  ++piece->attempts;
  txn::Options options;
  options.goes_on = true;  // refused, all of the load would be for nothing
  Txn{cluster, options, lease.get()}.commit(
      piece->writes, [self = shared_from_this(), piece](Result<Timestamp> done) { self->answered(piece, std::move(done)); });
}

void Load::State::answered(const std::shared_ptr<Piece>& piece, Result<Timestamp> done) {
  if (done) return end(piece, {});
  const Code code = done.error().code;
  if (code == Code::exists && piece->doubtful) return compare(piece, std::move(done.error()));
  const bool passes =
      code == Code::unknown_outcome || code == Code::unavailable || code == Code::try_again || code == Code::conflict;
  piece->doubtful = piece->doubtful || code == Code::unknown_outcome;
  may_linger = may_linger || code == Code::unknown_outcome;
  if (passes && piece->attempts < attempts_max && !(piece->doubtful && !piece->inserts)) return send(piece);
  if (!passes) return end(piece, std::unexpected(std::move(done.error())));
  end(piece, fail(Code::unavailable, "rows could not be stored: the nodes do not answer in time",
                  "nothing of the transaction is kept: run it again"));
}

void Load::State::compare(const std::shared_ptr<Piece>& piece, Error refusal) {
  std::vector<Bytes> keys;
  for (const env::Write& write : piece->writes) keys.push_back(write.key);
  const auto txn = std::make_shared<Txn>(cluster);
  txn->get(std::move(keys), [self = shared_from_this(), piece, txn, refusal](Result<std::vector<std::optional<Bytes>>> stored) {
    if (!stored) return self->end(piece, std::unexpected(std::move(stored.error())));
    const bool took_place = std::ranges::equal(piece->writes, *stored, same);
    self->end(piece, took_place ? Result<void>{} : std::unexpected(refusal));
  });
}

void Load::State::end(const std::shared_ptr<Piece>& piece, Result<void> done) {
  piece->ticket.reset();
  under_way.remove(piece);
  if (!done && !error) error = std::move(done.error());
  if (const auto woken = std::exchange(waiting, nullptr)) woken->wake();
}

Load::Load(ClusterClient& cluster, Scheduler& scheduler, WriteGate* gate)
    : scheduler_{scheduler}, gate_{gate}, state_{std::make_shared<State>(cluster)} {}
Load::~Load() = default;

void Load::commit_under(std::shared_ptr<const env::Lease> lease) { state_->lease = std::move(lease); }

Result<void> Load::wait() {
  const auto parking = std::make_shared<Scheduler::Parking>();
  state_->waiting = parking;
  if (!scheduler_.park(parking)) return fail(Code::unavailable, "the program is stopping");
  return {};
}

Result<void> Load::send(std::vector<env::Write> writes) {
  const auto piece = std::make_shared<Piece>(Piece{.writes = std::move(writes)});
  auto ticket = gate_ == nullptr ? nullptr : gate_->admit(piece->writes, nullptr);
  if (!ticket) return std::unexpected(*(state_->error = ticket.error()));  // the piece is lost, and so finish() must fail too
  piece->ticket = *std::move(ticket);
  piece->inserts =
      std::ranges::all_of(piece->writes, [](const env::Write& write) { return write.kind == env::WriteKind::insert; });
  if (!piece->inserts && state_->may_linger)
    return fail(Code::unavailable, "the nodes did not answer in time while rows were being stored",
                "nothing of the transaction is kept: run it again");
  const auto has_room = [&] {
    return state_->under_way.size() < pieces_max &&
           std::ranges::all_of(state_->under_way, [&](const auto& other) { return piece->may_overtake(*other); });
  };
  while (!state_->error && !has_room()) {
    if (auto woken = wait(); !woken) return woken;
  }
  if (state_->error) return std::unexpected(*state_->error);
  state_->under_way.push_back(piece);
  state_->send(piece);
  return {};
}

Result<void> Load::write(std::vector<env::Write> writes) {
  for (auto next = writes.begin(); next != writes.end();) {
    std::vector<env::Write> piece;
    piece.reserve(std::min(static_cast<size_t>(writes.end() - next), piece_bytes / sizeof(env::Write) + 1));
    for (size_t bytes = 0; next != writes.end() && bytes < piece_bytes; ++next) {
      bytes += sizeof(env::Write) + next->key.size() + next->value.size();
      piece.push_back(std::move(*next));
    }
    if (auto sent = send(std::move(piece)); !sent) return sent;
  }
  return {};
}

Result<void> Load::finish() {
  while (!state_->error && !state_->under_way.empty()) {
    if (auto woken = wait(); !woken) return woken;
  }
  return state_->error ? Result<void>{std::unexpected(*state_->error)} : Result<void>{};
}

}  // namespace ddb::client
