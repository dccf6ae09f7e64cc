#include "oracle/watch.hpp"

#include <algorithm>

#include "proto/meta_list.hpp"

namespace ddb::oracle {

namespace {

/// What one reply of a replay may hold before it is sent: well below a frame.
constexpr size_t replay_bytes_max = 1 << 20;
/// A replay of fewer revisions does not pay for an index of the history.
constexpr uint64_t unindexed_revisions_max = 16;

/// Empty for the keys of the cluster and of the main database.
BytesView database_prefix_in(BytesView key) { return key.substr(0, key.size() - proto::key_in_database(key).size()); }

/// Empty unless all keys of the span have the same.
Bytes database_prefix_in(BytesView start, BytesView end) {
  const BytesView prefix = database_prefix_in(start);
  return Bytes{end.empty() || end.starts_with(prefix) ? prefix : BytesView{}};
}

}  // namespace

void Watches::open(replica::RequestToken token, const proto::WatchRequest& request, Revision from, Revision revision,
                   env::State& state, const Tell& tell) {
  proto::WatchReply reply{revision, {}};
  size_t bytes = 0;
  const auto cursor = state.cursor(env::Table::txn);
  const auto replay = [&] {
    for (auto& event : open_row<Events>(cursor->key(), cursor->value()).list) {
      if (!covers(request.key, request.end, event.entry.key)) continue;
      bytes += event.entry.key.size() + event.entry.value.size();
      reply.events.push_back(std::move(event));
    }
    if (bytes < replay_bytes_max) return;
    reply.revision = Revision{row_id(cursor->key())};
    tell(token, std::exchange(reply, {revision, {}}));
    bytes = 0;
  };
  Bytes database = database_prefix_in(request.key, request.end);
  if (database.empty() || from.value + unindexed_revisions_max > revision.value) {
    for (bool on = cursor->seek(history_key(from)); on; on = cursor->next()) replay();
  } else {
    for (const Revision changed_at : revisions_of(database, state))
      if (changed_at >= from && cursor->seek(history_key(changed_at))) replay();
  }
  tell(token, reply);
  cancel(token);
  by_database_.emplace(std::move(database), Key{token.connection, token.request});
  watches_.insert_or_assign(Key{token.connection, token.request},
                            Watch{request.key, request.end, std::max(from, revision.next()), {}});
}

const std::vector<Revision>& Watches::revisions_of(BytesView database, env::State& state) {
  const auto cursor = state.cursor(env::Table::txn);
  for (bool on = cursor->seek(history_key(indexed_through_.next())); on; on = cursor->next()) {
    indexed_through_ = Revision{row_id(cursor->key())};
    for (const auto& event : open_row<Events>(cursor->key(), cursor->value()).list) {
      std::vector<Revision>& own = revisions_[Bytes{database_prefix_in(event.entry.key)}];
      if (own.empty() || own.back() != indexed_through_) own.push_back(indexed_through_);
    }
  }
  return revisions_[Bytes{database}];
}

void Watches::cancel(replica::RequestToken token) {
  const auto gone = watches_.extract({token.connection, token.request});
  if (gone.empty()) return;
  by_database_.erase({database_prefix_in(gone.mapped().start, gone.mapped().end), gone.key()});
  to_tell_.erase(gone.key());
}

void Watches::close(replica::ConnectionId connection) {
  for (auto at = watches_.lower_bound({connection, 0}); at != watches_.end() && at->first.first == connection;)
    cancel({connection, (at++)->first.second});
}

void Watches::changed(Revision revision, const std::vector<env::MetaEvent>& events) {
  const auto offer = [&](const env::MetaEvent& event, BytesView database) {
    for (auto at = by_database_.lower_bound({Bytes{database}, {}}); at != by_database_.end() && at->first == database; ++at) {
      Watch& watch = watches_.at(at->second);
      if (revision < watch.next || !covers(watch.start, watch.end, event.entry.key)) continue;
      watch.untold.push_back(event);
      to_tell_.insert(at->second);
    }
  };
  for (const auto& event : events) {
    offer(event, {});
    if (const BytesView database = database_prefix_in(event.entry.key); !database.empty()) offer(event, database);
  }
}

void Watches::publish(Revision revision, Revision compacted, const Tell& tell) {
  if (std::exchange(compacted_, compacted) != compacted) {
    for (const auto& [key, watch] : watches_)
      if (watch.next <= compacted) to_tell_.insert(key);
    for (auto& [database, own] : revisions_) own.erase(own.begin(), std::ranges::upper_bound(own, compacted));
    std::erase_if(revisions_, [](const auto& one) { return one.second.empty(); });
  }
  for (const Key& key : std::exchange(to_tell_, {})) {
    Watch& watch = watches_.at(key);
    watch.next = revision.next();
    tell({key.first, key.second}, {revision, std::exchange(watch.untold, {})});
  }
}

void Watches::clear(const std::function<void(replica::RequestToken)>& told) {
  for (const auto& [key, watch] : std::exchange(*this, {}).watches_) told({key.first, key.second});
}

void History::note(Revision revision, Instant now) {
  if (notes_.empty() || now - notes_.back().first >= age_ / 16) notes_.emplace_back(now, revision);
}

void History::weigh(Revision revision, const std::vector<env::MetaEvent>& events) {
  for (const env::MetaEvent& event : events) bytes_ += event.entry.key.size() + event.entry.value.size();
  if (weights_.empty() || bytes_ - weights_.back().first >= bytes_max_ / 16) weights_.emplace_back(bytes_, revision);
  for (; bytes_ - weights_.front().first > bytes_max_; weights_.pop_front()) outweighed_ = weights_.front().second;
}

Revision History::old(Instant now) {
  while (!notes_.empty() && now - notes_.front().first >= age_) {
    old_ = notes_.front().second;
    notes_.pop_front();
  }
  return old_;
}

}  // namespace ddb::oracle
