// Watches: who wants to hear of which keys, and what has been told so far.
//
// A watch is told of every change in order, once: first what history holds from its revision on, then each
// change as it is applied. It dies with its connection or with the leadership; the client opens it again from
// the revision after the last it was told of, so nothing is missed.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "env/clock.hpp"
#include "oracle/metadata.hpp"
#include "replica/machine.hpp"

namespace ddb::oracle {

/// A gateway watches each database that it has open, so a change costs only the watches of its database and of the cluster.
class Watches {
 public:
  using Tell = std::function<void(replica::RequestToken, const proto::WatchReply&)>;

  /// Opens a watch and tells it all of history from `from` up to `revision`; at least once, if of nothing.
  /// History from `from` on must be there. `from` may lie ahead.
  void open(replica::RequestToken token, const proto::WatchRequest& request, Revision from, Revision revision,
            env::State& state, const Tell& tell);
  void cancel(replica::RequestToken token);
  void close(replica::ConnectionId connection);

  /// Revision `revision` has just been applied, with these changes: they wait for publish().
  void changed(Revision revision, const std::vector<env::MetaEvent>& events);
  /// Tells each watch what has changed since the last call, up to `revision`. One that had nothing to hear for so
  /// long that it would resume at or below `compacted`, where history is gone, hears of the progress alone.
  void publish(Revision revision, Revision compacted, const Tell& tell);

  /// Ends all; `told` of each.
  void clear(const std::function<void(replica::RequestToken)>& told);
  size_t size() const { return watches_.size(); }

 private:
  using Key = std::pair<replica::ConnectionId, uint64_t>;
  struct Watch {
    Bytes start;
    Bytes end;
    Revision next;  // the first it has not been told of
    std::vector<env::MetaEvent> untold;
  };
  const std::vector<Revision>& revisions_of(BytesView database, env::State& state);

  std::map<Key, Watch> watches_;
  std::set<std::pair<Bytes, Key>> by_database_;  // by the prefix of its keys; empty: not within one such prefix
  std::set<Key> to_tell_;
  Revision compacted_;  // at the last publish()
  // An index of the history, which is made on demand: after an election all watches resume at once.
  std::map<Bytes, std::vector<Revision>> revisions_;  // by database, ascending
  Revision indexed_through_;
};

/// When revisions came to be, roughly, and how large they are, for compaction. The leader's memory: a new one starts afresh,
/// and so keeps history longer rather than shorter.
class History {
 public:
  History(Duration age, uint64_t bytes_max) : age_{age}, bytes_max_{bytes_max} {}
  void note(Revision revision, Instant now);
  void weigh(Revision revision, const std::vector<env::MetaEvent>& events);
  /// The newest revision known to have more than `bytes_max` of keys and values after it; zero: none.
  Revision outweighed() const { return outweighed_; }
  /// The newest revision known to be older than `age`; zero: none.
  Revision old(Instant now);
  void clear() { notes_.clear(), weights_.clear(), old_ = outweighed_ = {}; }

 private:
  const Duration age_;
  std::deque<std::pair<Instant, Revision>> notes_;  // about age / 16 apart
  Revision old_;
  const uint64_t bytes_max_;
  uint64_t bytes_ = 0;                                 // of all that was weighed
  std::deque<std::pair<uint64_t, Revision>> weights_;  // bytes_ at these revisions, about bytes_max / 16 apart
  Revision outweighed_;
};

}  // namespace ddb::oracle
