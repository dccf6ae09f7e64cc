// Builds one run in memory.
#pragma once

#include <vector>

#include "env/kv.hpp"
#include "runs/block_index.hpp"
#include "runs/entry.hpp"
#include "runs/run.hpp"

namespace ddb::runs {

struct BuiltRun {
  Run run{};
  env::KeySpan keys{};  // from the first one to just above the last
  Bytes bytes{};        // of all pieces
};

class RunBuilder {
 public:
  RunBuilder(uint64_t id, const Sizes& sizes);

  /// The key must be above last_key().
  void add(const Entry& entry);
  bool empty() const { return built_.run.entries == 0; }
  BytesView last_key() const { return last_key_; }
  /// True when another block might not fit into the size of a run.
  bool is_full() const;
  /// It must not be empty.
  BuiltRun finish() &&;

 private:
  void end_block();
  /// Returns the size of the frame.
  uint32_t append(BytesView payload, Encoding encoding);

  const Sizes sizes_;
  BuiltRun built_;
  BlockIndex::Builder index_;
  std::vector<uint64_t> hashes_;  // of the stems
  Bytes last_key_;
  Bytes block_;             // the payload so far
  Bytes separator_;         // of that block
  size_t block_bytes_ = 0;  // of its keys and values
};

}  // namespace ddb::runs
