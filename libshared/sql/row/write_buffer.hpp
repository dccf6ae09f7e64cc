// What a transaction has written so far: an ordered overlay on its snapshot, with an undo log.
//
// The newest entries are in a map. When that is full, make_room() moves them to a run on disk (write_runs.hpp), with the older versions
// that a mark or a Past may need. Each version has a sequence number, so to undo what has spilled is to hide the numbers from a mark on.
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
#include "sql/row/write_runs.hpp"

namespace ddb::sql {

/// One session's transaction writes here and its reads look here first. Not thread-safe.
/// Invariant: for every key the buffer holds the one write that, applied to the snapshot, gives what
/// the transaction sees. After a failed read of a file any answer may be wrong: ask status() before one counts.
class WriteBuffer {
 public:
  using Entry = BufferedWrite;
  using KeyTest = WriteRuns::KeyTest;
  using Map = std::map<Bytes, Entry, std::less<>>;

  /// The buffer as it was when this was made. It ends before the buffer does.
  class Past {
   public:
    explicit Past(WriteBuffer& buffer) : buffer_{buffer}, sequence_{buffer.next_sequence_} { buffer.pasts_.push_back(this); }
    ~Past() { std::erase(buffer_.pasts_, this); }
    Past(const Past&) = delete;
    Past& operator=(const Past&) = delete;

    /// Whether the key has been written since.
    bool is_outdated(BytesView key) const;

    /// While it lives, the buffer answers as of `past`; nullptr: as it did before.
    class View {
     public:
      explicit View(const Past* past)
          : past_{past}, before_{past != nullptr ? std::exchange(past->buffer_.seen_, past) : nullptr} {}
      ~View() {
        if (past_ != nullptr) past_->buffer_.seen_ = before_;
      }
      View(const View&) = delete;
      View& operator=(const View&) = delete;

     private:
      const Past* const past_;
      const Past* const before_;
    };

   private:
    friend class WriteBuffer;
    WriteBuffer& buffer_;
    const uint64_t sequence_;
    std::map<Bytes, std::optional<Entry>, std::less<>> changed_;  // since then and the last spill, with what the map had
  };
  /// find() and visit() answer as of then; nullptr: as of now.
  void see(const Past* past) { seen_ = past; }
  const Past* seen() const { return seen_; }

  /// From now on, what is written was read by this one, which tells when (P13). It must outlive that.
  void read_by(const env::KvTxn* txn) { read_by_ = txn; }

  void put(BytesView key, Bytes value);
  /// The key is believed absent. Over a live entry of the buffer that is a clash: see take_clash().
  void insert(BytesView key, Bytes value);
  void erase(BytesView key);

  /// Spills if the entries in memory exceed the policy or the budget. Call it between rows. Errors: as of SpillFile, and of the
  /// policy's yield; the buffer then has the same contents as before.
  Result<void> make_room(const SpillPolicy& policy);
  /// The same, however few entries are in memory.
  Result<void> spill(const SpillPolicy& policy);
  bool has_spilled() const { return !runs_.empty(); }
  /// The error of a read of a file, if there was one.
  Result<void> status() const { return runs_.empty() ? Result<void>{} : runs_.status(); }

  /// The entry of `key`; nullptr: the snapshot decides. It is valid until the next find() or change.
  const Entry* find(BytesView key) const;
  /// Visits the entries within the bounds in key order, or its reverse.
  void visit(env::Bounds bounds, bool reverse, const WriteVisitor& visitor) const;
  /// Whether there is an entry within the bounds now, whatever is seen().
  bool has_any(env::Bounds bounds) const;
  /// At least one key of each table that has entries.
  std::vector<Bytes> table_samples() const;
  /// The entries in memory: all, unless it has_spilled().
  const Map& entries() const { return entries_; }

  bool empty() const { return entries_.empty() && runs_.empty(); }
  /// From now on, the keys that pass the test count in own_bytes() instead of bytes(). The buffer must have none of them yet.
  void count_apart(KeyTest is_own) { is_own_ = std::move(is_own); }
  /// Keys and values, what the commit will carry; the cap on a transaction's size looks at this.
  size_t bytes() const { return sizes_.shared; }
  size_t own_bytes() const { return sizes_.own; }
  /// Rises with every change, undo included: what was derived from the buffer is stale when it differs.
  uint64_t generation() const { return generation_; }
  /// The same, but writes only count if their key has this prefix. No prefix that is asked for may begin with another.
  uint64_t generation(BytesView prefix) const;
  /// The keys that were written since generation(prefix) returned `generation`. Nullopt: they are too many, or some have left the buffer.
  std::optional<std::vector<Bytes>> written_since(BytesView prefix, uint64_t generation) const;

  /// The first key that was inserted although the buffer held it; forgets it.
  std::optional<Bytes> take_clash() { return std::exchange(clash_, std::nullopt); }

  struct Sizes {
    size_t shared = 0;
    size_t own = 0;
  };
  /// A point to come back to. Marks nest: undoing to one forgets the later ones. The mark of an empty buffer costs nothing: a
  /// large statement alone in its transaction keeps no log.
  struct Mark {
    uint64_t sequence = 0;  // of the next change
    size_t logged = 0;
    Sizes sizes{};
  };
  Mark mark();
  /// It touches no file, and cannot fail.
  void undo_to(const Mark& mark);
  /// Calls of undo_to() so far.
  uint64_t undos() const { return undos_; }
  /// Some key that begins so is overwritten or erased, and not only inserted.
  bool changes_stored(BytesView prefix) const;
  /// No mark is held any more: what happened so far cannot be undone.
  void forget_marks();

  /// Changes that can be undone one by one.
  size_t logged() const { return undo_.size(); }

  /// The unchecked keys in memory among those changed since `mark`, each once: as they were changed, or in key order where they are many.
  std::vector<Bytes> unchecked_since(const Mark& mark) const;
  /// The unchecked keys in memory whose commit would not find out: erased inserts.
  std::vector<Bytes> unchecked_erased() const;
  /// Passes the spilled keys that unchecked_since() leaves out to `check`, in batches, until it fails. `erased`: only erased inserts.
  Result<void> check_spilled(const Mark& mark, bool erased, const std::function<Result<void>(std::vector<Bytes>)>& check) const;
  /// The snapshot was found to hold nothing at `key`, and the transaction's read set says so. A spilled entry stays unchecked.
  void set_checked(BytesView key);

  /// A copy of the writes in key order.
  std::vector<env::Write> writes() const;
  /// The writes that `wanted` says, in key order: they leave the buffer. No mark may be held, and none of them may have spilled.
  std::vector<env::Write> take(const KeyTest& wanted);
  /// The same whether they have spilled or not, in batches. `wanted` must treat all keys of a table alike. An error ends the transaction.
  Result<void> drain(const KeyTest& wanted, const SpillPolicy& policy,
                     const std::function<Result<void>(std::vector<env::Write>)>& sink);
  void clear();

 private:
  struct Undo {
    Map::iterator at;
    std::optional<Entry> before;  // nullopt: the map had no entry
  };
  struct Watched {
    uint64_t changes = 0;
    std::deque<Bytes> latest;  // the keys of the last changes
  };
  void invalidate_watched();
  Map::iterator place_of(BytesView key);              // its lower_bound
  bool holds(Map::iterator at, BytesView key) const;  // `at`: lower_bound of the key
  void write(env::WriteKind kind, BytesView key, Bytes&& value);
  void count_bytes(BytesView key, size_t before, size_t after);
  const Entry* visible(const Map::value_type& entry) const;
  uint64_t visible_end() const { return seen_ == nullptr ? UINT64_MAX : seen_->sequence_; }
  template <class Iterator>
  void merge(Iterator at, Iterator end, env::Bounds bounds, bool reverse, const WriteVisitor& visitor) const;
  bool precedes_memory(const Mark& mark) const { return entries_.empty() || mark.sequence <= first_in_memory_; }
  uint64_t oldest_needed() const;
  std::vector<std::pair<BytesView, const Entry*>> replaced_versions() const;
  void clear_log();
  void clear_memory();
  void count_change(BytesView key);
  void log(Map::iterator at, std::optional<Entry> before);

  Map entries_;
  std::vector<Undo> undo_;
  bool marked_ = false;    // somebody holds a mark from when the map was not empty
  bool unlogged_ = false;  // there are changes from before the log
  std::optional<Bytes> clash_;
  mutable WriteRuns runs_;  // older than entries_
  uint64_t next_sequence_ = 1;
  uint64_t first_in_memory_ = 1;       // the sequence number with which entries_ last stopped being empty
  uint64_t oldest_mark_ = UINT64_MAX;  // that may be held, of a buffer that was not empty
  Sizes sizes_;
  KeyTest is_own_;
  size_t entry_bytes_ = 0;  // of keys and values in entries_
  size_t log_bytes_ = 0;    // of values in undo_
  MemoryReservation memory_{MemoryUse::transaction};
  uint64_t generation_ = 0;
  uint64_t undos_ = 0;
  mutable std::map<Bytes, Watched, std::less<>> watched_;  // writes by prefix, since generation() was first asked for it
  const env::KvTxn* read_by_ = nullptr;
  std::vector<Past*> pasts_;
  const Past* seen_ = nullptr;
};

}  // namespace ddb::sql
