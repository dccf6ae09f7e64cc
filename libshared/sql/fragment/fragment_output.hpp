// What the fragments of one job have returned, in bounded memory.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sql/fragment/fragment.hpp"
#include "sql/row/spill_file.hpp"

namespace ddb::sql {

/// Not thread-safe. Errors: as of SpillFile.
class FragmentOutput {
 public:
  /// Of one fragment.
  struct Part {
    std::vector<SpillFile::Extent> blocks;
    uint64_t pairs = 0;
    uint64_t bytes = 0;
    std::string gateway;  // the address of the one that has run it
    FragmentSummary summary;
  };

  /// Reads one part from its beginning. Borrows the output.
  class Reader {
   public:
    Reader(const FragmentOutput& output, size_t fragment) : file_{&output.file_}, blocks_{output.parts_[fragment].blocks} {}
    /// nullopt: that was all. A pair is valid until the next call, and while the reader is not moved.
    Result<std::optional<SpillPair>> next();

   private:
    const SpillFile* file_;
    std::span<const SpillFile::Extent> blocks_;  // unread ones
    Bytes block_;
    size_t offset_ = 0;
  };

  explicit FragmentOutput(size_t fragments) : parts_(fragments) {}

  Result<void> append(size_t fragment, std::span<const env::KeyValue> pairs);
  /// FR4: forgets what a failed attempt has returned.
  void discard(size_t fragment) { parts_[fragment] = {}; }
  std::span<Part> parts() { return parts_; }

 private:
  static constexpr size_t memory_bytes = 4 << 20;

  SpillFile file_{MemoryUse::result, memory_bytes};
  std::vector<Part> parts_;
};

}  // namespace ddb::sql
