// Rows that wait until the client asks for them.
#pragma once

#include <cstdint>
#include <cstdio>
#include <list>
#include <memory>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace ddb::pg {

/// First in, first out. The first few MB are in memory, the others in a file without a name. Not thread-safe.
class HeldRows {
 public:
  static constexpr size_t memory_bytes_max = 8 << 20;

  bool empty() const { return first_.empty() && in_file_ == 0; }
  /// Errors: as of sql::open_nameless().
  Result<void> push(Bytes row);
  /// There has to be one. Errors: as above.
  Result<Bytes> pop();

 private:
  struct Close {
    void operator()(std::FILE* file) const { (void)std::fclose(file); }
  };

  std::list<Bytes> first_;  // an empty one allocates nothing, and every portal has one
  size_t bytes_ = 0;
  std::unique_ptr<std::FILE, Close> file_;
  uint64_t in_file_ = 0;  // that were not taken out yet
  off_t written_ = 0;
  off_t read_ = 0;
  bool reads_ = false;  // the file is at read_, not at written_
};

}  // namespace ddb::pg
