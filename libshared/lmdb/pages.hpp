// Checksums for LMDB's pages, stored separately: LMDB 0.9 has none, and trusts the disk.
//
// DIR/state/sums has 4 bytes for each page of data.mdb by its number, zero where nothing is known. A page is read through here:
// one that is not what was written last is never believed, whether it changed, was lost on its way to the disk, or is another's.
//
// 1. A page in use never changes: LMDB writes copies, to pages that no reader needs. So only new ones need new sums.
// 2. A free page has no sum, so that the next one in its place is not taken for it.
// 3. What a synced state uses is not written over before the sums are synced anew: a reader pins it. Whatever a crash leaves, the sum
//    of a page in use is right or zero. Zero are those of the last moments; the next start trusts them once.
// 4. Sums count only if who wrote the last transaction keeps them. Earlier versions do not: after one of them all are learned anew.
#pragma once

#include <lmdb.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "base/result.hpp"
#include "lmdb/page_format.hpp"

namespace ddb::lmdb {

/// What one transaction has left.
struct Head {
  uint64_t transaction = 0;
  uint64_t pages = 0;  // of the file
  Tree free;
  Tree tables;
};

/// `step`: it writes at most one run and a few thousand other pages, and frees little.
enum class WriteSize : uint8_t { any, step };

/// Any thread reads what its own snapshot pins; committed() belongs to who writes.
class Pages {
 public:
  /// Of an open environment in `directory`. A file without sums, of an earlier version, is read once from end to end.
  /// bad_data: the list of free pages is damaged. io, store_full.
  static Result<std::unique_ptr<Pages>> open(MDB_env* env, const std::string& directory, uint64_t map_bytes);
  Pages(const Pages&) = delete;
  Pages& operator=(const Pages&) = delete;
  ~Pages();

  /// nullopt: it has been written over.
  std::optional<Head> head(uint64_t transaction) const;
  Head newest_head() const;
  size_t page_bytes() const { return page_bytes_; }

  /// nullopt: it is not what was written.
  std::optional<BytesView> read(uint64_t number, uint16_t kind) const;
  std::optional<BytesView> read_long(uint64_t first, size_t size) const;
  /// As read_long() of a value that was never overwritten, but reads and verifies at most its header.
  std::optional<BytesView> find_long(uint64_t first, size_t size, bool verifies_header) const;

  /// The kernel reads no page but the one that is touched: it would read a megabyte for each row of a store that is larger than
  /// memory. Whoever knows what comes next says so here; the disk begins to read, and this returns. Any numbers will do.
  void read_ahead(uint64_t first, uint64_t count) const;
  bool is_in_memory(uint64_t number) const;
  /// For the processor's prefetch alone: nothing is checked. Null: there is no such page.
  const char* address(uint64_t number) const {
    return number < pages_.load(std::memory_order_relaxed) ? at(number).data() : nullptr;
  }

  /// Before a transaction that writes: LMDB takes its new pages from the list of free ones. Once for those of one flush.
  /// Returns the number of free pages whose entries it has verified.
  Result<uint64_t> check_free(WriteSize size) const;
  /// The last write of each transaction: it says who wrote.
  static int sign(MDB_txn* txn);
  /// After each transaction that wrote. `lasts`: it is synced.
  Result<void> committed(bool lasts);

 private:
  Pages(MDB_env* env, std::string directory) : env_{env}, directory_{std::move(directory)} {}
  Result<void> map(uint64_t map_bytes);
  Result<void> begin();
  Result<void> make_room(uint64_t pages);
  Result<void> sync();
  bool belong_to(const Head& head);
  bool forget_free(const Head& head);
  size_t forget_freed(const Head& head);
  void learn_all(const Head& head);
  void note(uint64_t number);

  BytesView at(uint64_t number) const { return {data_ + number * page_bytes_, page_bytes_}; }
  bool is_there(uint64_t number) const;
  bool is_whole(uint64_t number, uint16_t kind) const;
  uint32_t sum_of(uint64_t number) const;
  uint32_t sum(uint64_t number) const;
  void set_sum(uint64_t number, uint32_t sum);

  MDB_env* const env_;
  const std::string directory_;
  size_t page_bytes_ = 0;
  const char* data_ = nullptr;  // data.mdb, read only
  size_t data_bytes_ = 0;       // that are mapped
  std::atomic<uint64_t> pages_ = 0;
  int sums_file_ = -1;
  uint32_t* sums_ = nullptr;
  size_t sums_bytes_ = 0;            // that are mapped
  std::atomic<uint64_t> known_ = 0;  // pages that the file of sums has room for
  MDB_txn* pin_ = nullptr;           // what the synced sums speak of
  uint64_t freed_ = 0;               // pages, since then
  bool amid_ = false;                // a flush: more transactions follow
};

}  // namespace ddb::lmdb
