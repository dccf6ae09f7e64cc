// The highest timestamp at which each key was read, validated or closed: no commit goes at or below it.
//
// In the leader's memory alone (a new leader starts from a fresh timestamp, L2), of bounded size. Where it
// forgets, it answers higher than the truth, never lower: that costs a commit a fresh timestamp.
//
// A key may also be read as it is now (R3), without a timestamp: below any that is asked for from then on. Such a key is open
// until one of these has come; who writes it before takes a fresh one.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "env/kv.hpp"
#include "mvcc/open_spans.hpp"

namespace ddb::mvcc {

class TimestampCache {
 public:
  /// Bounds: buckets for single keys (16 bytes each, reached by doubling), steps for spans.
  static constexpr size_t buckets_max = 8192;
  static constexpr size_t steps_max = 8192;
  static constexpr Timestamp unknown = Timestamp{UINT64_MAX}.prev();  // above all that are given

  void raise_all(Timestamp ts);
  void raise(BytesView key, Timestamp ts);           // keys that share a bucket share a floor
  void raise(const env::KeySpan& span, Timestamp ts);  // gaps included; exact until steps_max
  void raise_to_now(BytesView key);
  void raise_to_now(env::KeySpan span);
  /// `fresh`: was asked for since the key can be read no more; zero: nothing was, and an open key's floor is `unknown`.
  Timestamp at(BytesView key, Timestamp fresh = {}) const;
  Timestamp of_all() const { return all_; }  // the lowest floor of any key
  void clear();
  /// Forgets the spans that were there at the last call, and keeps about one bucket for each key that was read since.
  void age();
  /// Of the heap, about. The last bucket does not count, because age() never frees it.
  size_t bytes() const { return (buckets_.size() > 1 ? buckets_.size() * sizeof(Bucket) : 0) + step_bytes_; }

  /// at() of many keys, which mostly lie on the step of the one before. The cache must not change meanwhile.
  class Lookups {
   public:
    Lookups(const TimestampCache& cache, Timestamp fresh) : cache_{cache}, fresh_{fresh} {}
    Timestamp at(BytesView key);

   private:
    struct Step {
      BytesView start;
      BytesView end;  // empty: none
      Timestamp floor;
    };
    Step step_of(BytesView key) const;

    const TimestampCache& cache_;
    Timestamp fresh_;
    std::optional<Step> step_;
  };

  /// A timestamp is being asked for: settle() takes this number, and what the answer was.
  uint64_t ask() { return ++questions_; }
  void settle(uint64_t question, Timestamp answer);
  /// Some key was read as of now, and waits for settle().
  bool any_open() const { return !open_buckets_.empty() || !open_spans_.empty(); }

 private:
  struct Bucket {
    Timestamp floor;
    uint64_t open = 0;  // the question whose answer is above what was read; zero: `floor` says all
  };
  using Steps = std::map<Bytes, Timestamp, std::less<>>;

  Bucket& bucket_of(BytesView key);
  Steps::iterator step_at(BytesView key);
  void merge_equal_steps(BytesView start, BytesView end);
  void forget_older_half();
  void forget_steps(Timestamp through);
  void double_buckets();
  void fold_buckets(size_t size);
  void list_open_buckets();

  Timestamp all_;
  std::vector<Bucket> buckets_;  // by checksum of the key; a power of two
  size_t raises_ = 0;            // of single keys, since the last age()
  uint64_t questions_ = 0;
  std::vector<uint16_t> open_buckets_;  // the places of those with Bucket::open, each once
  OpenSpans open_spans_;
  Steps steps_;                  // the floor from this key up to the next; zero before the first
  size_t step_bytes_ = 0;
  Timestamp aged_;               // the highest floor of a step at the last age()
};

}  // namespace ddb::mvcc
