// What a transaction has written so far: an ordered overlay on its snapshot, with an undo log.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "env/kv.hpp"

namespace ddb::sql {

/// One session's transaction writes here and its reads look here first. Not thread-safe.
/// Invariant: for every key the buffer holds the one write that, applied to the snapshot, gives what
/// the transaction sees. Iterators stay valid while entries are added or replaced; only undo_to() and
/// take() remove some.
class WriteBuffer {
 public:
  struct Entry {
    env::WriteKind kind = env::WriteKind::put;  // insert: believed absent below, the commit finds out
    bool unchecked = false;  // nobody has looked what lies below, and somebody relies on nothing: of insert, or of its erase
    Bytes value;             // empty for erase
    Timestamp since{};       // as env::Write's
  };
  using Map = std::map<Bytes, Entry, std::less<>>;

  /// The buffer as it was when this was made. It ends before the buffer does, and before older ones.
  class Past {
   public:
    explicit Past(WriteBuffer& buffer) : buffer_{buffer} { buffer.pasts_.push_back(this); }
    ~Past() { buffer_.pasts_.pop_back(); }
    Past(const Past&) = delete;
    Past& operator=(const Past&) = delete;

   private:
    friend class WriteBuffer;
    WriteBuffer& buffer_;
    std::map<Bytes, std::optional<Entry>, std::less<>> changed_;  // since then, with what was there
  };
  /// find() and visible() answer as of then; nullptr: as of now.
  void see(const Past* past) { seen_ = past; }
  const Past* seen() const { return seen_; }
  /// Of one of entries(); nullptr: the snapshot decides.
  const Entry* visible(const Map::value_type& entry) const { return seen_ == nullptr ? &entry.second : find(entry.first); }

  /// From now on, what is written was read by this one, which tells when (P13). It must outlive that.
  void read_by(const env::KvTxn* txn) { read_by_ = txn; }

  void put(BytesView key, Bytes value);
  /// The key is believed absent. Over a live entry of the buffer that is a clash: see take_clash().
  void insert(BytesView key, Bytes value);
  void erase(BytesView key);

  /// The entry of `key`; nullptr: the snapshot decides.
  const Entry* find(BytesView key) const;
  /// Entries in [start, end) for a scan to merge; an empty end has no bound.
  Map::const_iterator lower_bound(BytesView key) const { return entries_.lower_bound(key); }
  const Map& entries() const { return entries_; }

  bool empty() const { return entries_.empty(); }
  /// Keys and values, what the commit will carry; the cap on a transaction's size looks at this.
  size_t bytes() const { return bytes_; }
  /// Rises with every change, undo included: what was derived from the buffer is stale when it differs.
  uint64_t generation() const { return generation_; }
  /// The same, but writes only count if their key has this prefix. No prefix that is asked for may begin with another.
  uint64_t generation(BytesView prefix) const;
  /// The keys that were written since generation(prefix) returned `generation`. Nullopt: they are too many, or some have left the buffer.
  std::optional<std::vector<Bytes>> written_since(BytesView prefix, uint64_t generation) const;

  /// The first key that was inserted although the buffer held it; forgets it.
  std::optional<Bytes> take_clash() { return std::exchange(clash_, std::nullopt); }

  /// A point to come back to. Marks nest: undoing to one forgets the later ones. The mark of an empty buffer costs nothing: a
  /// large statement alone in its transaction keeps no log.
  using Mark = size_t;
  Mark mark();
  void undo_to(Mark mark);
  /// Calls of undo_to() so far.
  uint64_t undos() const { return undos_; }
  /// Some key that begins so is overwritten or erased, and not only inserted.
  bool changes_stored(BytesView prefix) const;
  /// No mark is held any more: what happened so far cannot be undone.
  void forget_marks();

  /// Changes that can be undone one by one.
  size_t logged() const { return undo_.size(); }

  /// The unchecked keys among those changed since `mark`, each once: as they were changed, or in key order where they are many.
  std::vector<Bytes> unchecked_since(Mark mark) const;
  /// All unchecked keys whose commit would not find out: erased inserts.
  std::vector<Bytes> unchecked_erased() const;
  /// The snapshot was found to hold nothing at `key`, and the transaction's read set says so.
  void set_checked(BytesView key);

  /// A copy of the writes in key order.
  std::vector<env::Write> writes() const;
  /// The writes that `wanted` says, in key order: they leave the buffer. No mark may be held.
  std::vector<env::Write> take(const std::function<bool(BytesView key)>& wanted);
  void clear();

 private:
  struct Undo {
    Map::iterator at;
    std::optional<Entry> before;  // nullopt: there was no entry
  };
  struct Watched {
    uint64_t changes = 0;
    std::deque<Bytes> latest;  // the keys of the last changes
  };
  void invalidate_watched();
  Map::iterator place_of(BytesView key);              // its lower_bound
  bool holds(Map::iterator at, BytesView key) const;  // `at`: lower_bound of the key
  void put(Map::iterator at, BytesView key, Bytes value);
  void set(Map::iterator at, Entry entry);
  void add(Map::iterator next, BytesView key, Entry entry);
  void count_change(BytesView key);
  void log(Map::iterator at, std::optional<Entry> before);

  Map entries_;
  std::vector<Undo> undo_;
  bool marked_ = false;    // somebody holds the mark of a buffer that was not empty
  bool unlogged_ = false;  // there are changes from before the log
  std::optional<Bytes> clash_;
  size_t bytes_ = 0;
  uint64_t generation_ = 0;
  uint64_t undos_ = 0;
  mutable std::map<Bytes, Watched, std::less<>> watched_;  // writes by prefix, since generation() was first asked for it
  const env::KvTxn* read_by_ = nullptr;
  std::vector<Past*> pasts_;
  const Past* seen_ = nullptr;
};

}  // namespace ddb::sql
