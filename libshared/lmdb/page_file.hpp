// LMDB's data file read without LMDB, which believes what it reads: a damaged page is named, and what lies beside it is read.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/fs.hpp"
#include "env/kv.hpp"
#include "lmdb/page_format.hpp"

namespace ddb::lmdb {

class PageFile {
 public:
  /// What is wrong, as "page 17 is no leaf": what hangs on that page is not read.
  using Complain = std::function<void(const std::string& what)>;
  /// False: enough. Both are valid until it returns.
  using Visit = std::function<bool(BytesView key, BytesView value)>;

  /// With `sums` (lmdb/pages.hpp), a page that is not what was written is damaged too. bad_data: there is no finding a way into it. io.
  static Result<std::unique_ptr<PageFile>> open(std::unique_ptr<env::File> file, Complain complain, Bytes sums = {});

  /// The rows of a table in [start, end), in order; an empty end means no bound. Whatever is read twice is taken for damage:
  /// each row once.
  void scan(const std::string& table, BytesView start, BytesView end, const Visit& visit);
  /// Instead of scan(), for a table whose values have pages and checksums of their own: the offset of each in the file, by its key.
  std::map<Bytes, uint64_t> locate_long_values(const std::string& table);
  /// Unverified bytes of the file; fewer at its end.
  Result<Bytes> read(uint64_t offset, size_t size) const { return file_->read(offset, size); }
  bool has(const std::string& table) const { return tables_.contains(table); }
  /// Of pages in use, those that LMDB is about to use for something else. To be asked once all tables have been scanned.
  void check_free_pages();
  /// The keys of what could not be read since the last call.
  std::vector<env::KeySpan> take_lost() { return std::exchange(lost_, {}); }

 private:
  struct Head {
    uint32_t page_bytes = 0;
    Tree free;
    Tree tables;
    uint64_t pages = 0;
    uint64_t transaction = 0;
  };
  struct Scan {
    BytesView start;
    BytesView end;
    bool ordered = true;
    const Visit& visit;
    uint64_t rows = 0;
    std::map<Bytes, uint64_t>* offsets = nullptr;  // gets those of long values, which are not read then
  };

  PageFile(std::unique_ptr<env::File> file, Complain complain, Bytes sums)
      : file_{std::move(file)}, complain_{std::move(complain)}, sums_{std::move(sums)} {}

  Result<Head> read_head(uint64_t number) const;
  Result<void> choose_head();
  Result<void> check_length();
  const std::vector<bool>& free_pages();
  void scan(const Tree& tree, Scan scan);
  bool walk(Scan& scan, uint64_t number, unsigned depth, BytesView low, BytesView high);
  bool descend(Scan& scan, const std::vector<PageNode>& nodes, unsigned depth, BytesView low, BytesView high);
  bool give(Scan& scan, uint64_t number, const std::vector<PageNode>& nodes);
  std::optional<Bytes> read_page(uint64_t number, uint16_t kind);
  uint64_t locate_long_value(uint64_t first, uint64_t size);
  std::optional<Bytes> read_long_value(uint64_t first, uint64_t size);
  std::optional<std::vector<PageNode>> nodes_of(BytesView page, bool leaf) const;
  bool claim(uint64_t first, uint64_t pages);
  bool is_as_written(uint64_t first, BytesView bytes) const;
  void complain(uint64_t page, const char* what);

  const std::unique_ptr<env::File> file_;
  const Complain complain_;
  const Bytes sums_;
  Head head_;
  std::map<std::string, Tree, std::less<>> tables_;
  std::vector<bool> used_;  // pages met so far
  std::vector<bool> free_;  // once they have been asked for
  uint64_t complaints_ = 0;
  std::vector<env::KeySpan> lost_;
};

}  // namespace ddb::lmdb
