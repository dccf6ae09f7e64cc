// Snapshot files of a data directory: DIR/snapshots/<id>.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <stop_token>
#include <string>

#include "env/snapshot_files.hpp"
#include "lmdb/engine.hpp"
#include "net/loop.hpp"
#include "replica/row_sum.hpp"
#include "server/disk_fetcher.hpp"
#include "server/worker.hpp"

namespace ddb::server {

/// Copying and syncing happen on threads of their own; answers come on the loop.
class SnapshotFiles final : public env::SnapshotFiles {
 public:
  struct Events {
    std::function<void(uint64_t id, Result<env::SnapshotMade>)> made;
    std::function<void(uint64_t id, Result<void>)> sealed;
    std::function<void(uint64_t id, Result<replica::RowSum>)> scanned;
    std::function<void()> cached;  // is_cached() may have become true
  };

  /// How rows carry their checksum.
  using Unseal = std::optional<BytesView> (*)(BytesView key, BytesView sealed);

  /// Makes the directory. Throws std::filesystem::filesystem_error.
  SnapshotFiles(net::Loop& loop, lmdb::Engine& store, DiskFetcher& fetcher, const std::string& directory, Unseal unseal,
                Events events);
  ~SnapshotFiles() override;

  /// Removes every file but these: whatever an earlier process left behind.
  void keep_only(const std::set<uint64_t>& ids);

  /// Begins the copies and scans that a flush has held up. Call it when one ends, before the next one begins.
  void flush_ended();
  bool awaits_flush() const { return !after_flush_.empty(); }

  void make(uint64_t id, Bytes record_key, std::vector<env::TableSpan> spans) override;
  void scan(uint64_t id, std::vector<env::TableSpan> spans) override;
  bool is_cached(uint64_t id, uint64_t offset) override;
  Result<Bytes> read(uint64_t id, uint64_t offset, size_t size) override;
  Result<void> reserve(uint64_t id, uint64_t size) override;
  Result<void> write(uint64_t id, uint64_t offset, BytesView data) override;
  void seal(uint64_t id) override;
  void drop(uint64_t id) override;

 private:
  /// The part of a file that was read ahead last.
  struct Window {
    uint64_t start = 0;
    uint64_t end = 0;
    bool is_reading = false;
  };

  std::string path(uint64_t id) const;
  template <class Work, class Done>
  void run(Worker& worker, Work work, Done done);
  template <class Work, class Done>
  void read_snapshot(std::stop_token stop, Work work, Done done);

  net::Loop& loop_;
  lmdb::Engine& store_;
  DiskFetcher& fetcher_;
  const std::string directory_;
  const Unseal unseal_;
  const Events events_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::vector<std::function<void()>> after_flush_;
  std::map<uint64_t, Window> windows_;           // by file
  std::map<uint64_t, std::stop_source> copies_;  // under way, by file
  std::stop_source ending_;
  Worker worker_;  // copies and scans, which may take minutes
  Worker helper_;  // short reads, writes and syncs
};

}  // namespace ddb::server
