// Table `data` of a stopped store that has runs. Damage is named, and what lies beside it is read.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "lmdb/page_file.hpp"
#include "runs/draft.hpp"

namespace ddb::lmdb {

class StoppedRuns final : private runs::Storage {
 public:
  /// Visits the rows of the tree in the span being scanned, those with long keys last, and returns the spans that it has lost.
  using ScanTree = std::function<std::vector<env::KeySpan>(const PageFile::Visit&)>;

  /// Null: the store has no runs. `pages` outlives it.
  static std::unique_ptr<StoppedRuns> open(PageFile& pages, PageFile::Complain complain);

  /// As StoppedStore::scan(). Returns the spans that are lost; of a damaged block's span no layer shows a row (LS7).
  std::vector<env::KeySpan> scan(const env::KeySpan& span, const ScanTree& scan_tree, const PageFile::Visit& visit);

 private:
  static constexpr size_t cache_bytes = 4 << 20;

  StoppedRuns(PageFile& pages, PageFile::Complain complain) : pages_{pages}, complain_{std::move(complain)} {}

  Result<void> read(runs::PieceId piece, size_t offset, size_t size, Bytes& out) override;
  void read_ahead(runs::PieceId) override {}  // the kernel does so for a file that is read in order
  std::unique_ptr<runs::Source> tree() override;

  Result<std::vector<env::KeySpan>> cut_damage(const env::KeySpan& span, runs::Draft& draft);
  bool verify(const runs::Slice& slice, std::vector<env::KeySpan>& lost);
  Result<std::vector<env::KeySpan>> scan_sound(const env::KeySpan& span, runs::Manifest sound, const ScanTree& scan_tree,
                                               const PageFile::Visit& visit);

  PageFile& pages_;
  const PageFile::Complain complain_;
  std::optional<runs::Manifest> manifest_;  // nullopt: it is damaged
  std::map<Bytes, uint64_t> offsets_;       // of pieces in the file, by their keys
  runs::Reader reader_{*this, cache_bytes};
};

}  // namespace ddb::lmdb
