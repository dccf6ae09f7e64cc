#include "raft/raft.hpp"

#include "raft/core.hpp"

namespace ddb::raft {

Raft::Raft(const Options& options, Initial initial, Instant now)
    : impl_{std::make_unique<Impl>(options, std::move(initial), now)} {}
Raft::~Raft() = default;
Raft::Raft(Raft&&) noexcept = default;

void Raft::tick(Instant now) { impl_->tick(now); }
void Raft::forgive(Duration late, Instant now) { impl_->forgive(late, now); }
void Raft::wake(Instant now) { impl_->wake(now); }
void Raft::postpone_heartbeats(Instant due) { impl_->postpone_heartbeats(due); }
void Raft::backdate_timer(Instant since) { impl_->backdate_timer(since); }
void Raft::note_contact(ReplicaId member, Instant at, Instant now) { impl_->note_contact(member, at, now); }
void Raft::step(RaftMessage message, Instant now) { impl_->step(std::move(message), now); }
void Raft::campaign(Instant now) { impl_->campaign(now); }
void Raft::stand_back(bool yes) { impl_->stand_back(yes); }
void Raft::hesitate(bool yes) { impl_->hesitate(yes); }
void Raft::spare(std::vector<ReplicaId> members) { impl_->spare(std::move(members)); }
void Raft::initialise(const Base& base, Config config, Instant now) { impl_->initialise(base, std::move(config), now); }
Result<LogIndex> Raft::propose(Bytes data, Instant now) { return impl_->propose(EntryKind::command, std::move(data), now); }
Result<LogIndex> Raft::propose_noop(Instant now) { return impl_->propose(EntryKind::noop, {}, now); }
Result<LogIndex> Raft::propose_config(ConfigChange change, Instant now) {
  return impl_->propose_config(std::move(change), now);
}
Result<void> Raft::transfer(ReplicaId to, Instant now, Duration extra) { return impl_->transfer(to, now, extra); }
void Raft::read_index(uint64_t context, Instant now) { impl_->read_index(context, now); }
void Raft::synced(BatchNumber batch) { impl_->synced(batch); }
void Raft::applied(LogIndex index) { impl_->applied(index); }
void Raft::defer() { impl_->defer(); }
void Raft::hurry() { impl_->hurry(); }
bool Raft::defers() const { return impl_->defers(); }
void Raft::hurry_followers() { impl_->hurry_followers(); }
void Raft::presume_committed() { impl_->presume_committed(); }
void Raft::compact(LogIndex index) { impl_->compact(index); }
void Raft::restored(LogIndex base) { impl_->restored(base); }
void Raft::unreachable(ReplicaId peer) { impl_->unreachable(peer); }
void Raft::snapshot_failed(ReplicaId peer) { impl_->snapshot_failed(peer); }
void Raft::doubt() { impl_->doubt(); }

Effects Raft::take(BatchNumber batch) { return impl_->take(batch); }
bool Raft::has_effects() const { return impl_->has_effects(); }

Role Raft::role() const { return impl_->role(); }
Term Raft::term() const { return impl_->hard_state().term; }
ReplicaId Raft::leader() const { return impl_->leader(); }
void Raft::prefetch() const { impl_->prefetch(); }
ReplicaId Raft::id() const { return impl_->id(); }
const Config& Raft::config() const { return impl_->configs().latest(); }
LogIndex Raft::config_index() const { return impl_->configs().latest_index(); }
const Config& Raft::config_at(LogIndex index) const { return impl_->configs().at(index); }
HardState Raft::hard_state() const { return impl_->hard_state(); }
Base Raft::base() const { return impl_->log().base(); }
Base Raft::last() const { return impl_->log().last(); }
LogIndex Raft::commit_index() const { return impl_->hard_state().commit; }
LogIndex Raft::durable_index() const { return impl_->durable_index(); }
LogIndex Raft::applied_index() const { return impl_->applied_index(); }
LogIndex Raft::applicable() const { return impl_->applicable(); }
const Entry& Raft::entry(LogIndex index) const { return impl_->log().at(index); }
Term Raft::term_at(LogIndex index) const { return impl_->log().term_at(index); }
bool Raft::in_own_term() const { return impl_->in_own_term(); }
bool Raft::lease_valid(Instant now) const { return impl_->lease_valid(now); }
Instant Raft::next_deadline() const { return impl_->next_deadline(); }
bool Raft::at_rest(const std::vector<ReplicaId>& without) const { return impl_->at_rest(without); }
bool Raft::is_idle() const { return impl_->is_idle(); }
bool Raft::is_active(ReplicaId member) const { return impl_->is_active(member); }
bool Raft::is_in_doubt() const { return impl_->is_in_doubt(); }
bool Raft::has_lost_entries() const { return impl_->has_lost_entries(); }
bool Raft::is_fenced(ReplicaId member) const { return impl_->is_fenced(member); }
size_t Raft::log_bytes() const { return impl_->log().bytes(); }
std::vector<Raft::Progress> Raft::progress() const { return impl_->progress(); }

}  // namespace ddb::raft
