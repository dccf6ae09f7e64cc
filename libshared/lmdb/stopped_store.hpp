// A store that no process uses, as its next start will find it. Nothing in its directory changes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "env/kv.hpp"
#include "env/state.hpp"
#include "lmdb/memtable.hpp"
#include "lmdb/page_file.hpp"
#include "lmdb/record.hpp"
#include "lmdb/stopped_runs.hpp"
#include "wal/recovery.hpp"

namespace ddb::lmdb {

class StoppedStore {
 public:
  /// Errors: usage (no store there), refused (in use, or of another format), bad_data (nothing of it can be read), io.
  /// `complain`: of damaged pages, which are passed over from here on.
  /// `strict`: a page that is not what was written there is passed over even if it could be read.
  static Result<std::unique_ptr<StoppedStore>> open(const std::string& directory, PageFile::Complain complain, bool strict = false);

  /// With an image: a flush was cut short. What follows has it whole (A2).
  const StoreRecord& record() const { return record_; }
  bool has_runs() const { return runs_ != nullptr; }

  /// Table `range`, which is small.
  const std::map<Bytes, Bytes, std::less<>>& range_rows() const { return range_rows_; }
  /// Another table's rows of a span, each once, as PageFile::scan. In order, but for those with long keys (lmdb/long_rows.hpp), which may come
  /// last, in order.
  void scan(env::Table table, const env::KeySpan& span, const PageFile::Visit& visit);
  /// After every table has been scanned whole.
  void check_free_pages() { pages_->check_free_pages(); }
  /// As of PageFile; what a flush that was cut short has written is not among them.
  std::vector<env::KeySpan> take_lost() { return std::exchange(lost_, {}); }
  /// As wal::walk_log.
  Result<wal::ReadLog> walk_log(const std::function<void(wal::ReadSegment)>& visit) const;

 private:
  StoppedStore() = default;
  Result<void> load(PageFile::Complain complain, bool strict);
  std::vector<env::KeySpan> scan_tree(env::Table table, const env::KeySpan& span, const PageFile::Visit& visit);
  bool scan(env::Table table, const env::KeySpan& span, bool long_keys, const std::function<void(const PageFile::Visit&)>& read,
            const PageFile::Visit& visit) const;

  std::string directory_;
  std::unique_ptr<env::DirectoryLock> lock_;
  std::unique_ptr<PageFile> pages_;
  std::unique_ptr<StoppedRuns> runs_;  // may be null
  StoreRecord record_;
  Memtable flushing_;  // of the flush that was cut short
  std::map<Bytes, Bytes, std::less<>> range_rows_;
  std::vector<env::KeySpan> lost_;
};

}  // namespace ddb::lmdb
