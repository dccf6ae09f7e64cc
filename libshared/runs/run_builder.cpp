#include "runs/run_builder.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/below.hpp"
#include "env/separator.hpp"
#include "runs/block.hpp"
#include "runs/filter.hpp"

namespace ddb::runs {

RunBuilder::RunBuilder(uint64_t id, const Sizes& sizes) : sizes_{sizes} {
  built_.run = {.id = id, .piece_bytes = sizes.piece, .oldest = UINT64_MAX, .newest = 0};
}

void RunBuilder::add(const Entry& entry) {
  DDB_ASSERT(is_below(last_key_, entry.key));
  // A long row gets a block of its own, so that its neighbours are read without it.
  if (block_bytes_ + entry.bytes() > sizes_.block) end_block();
  if (empty()) built_.keys.start = entry.key;
  else if (block_.empty()) separator_ = env::separator(last_key_, entry.key);
  if (empty() || stem_of(entry.key) != stem_of(last_key_)) hashes_.push_back(hash_stem(stem_of(entry.key)));
  append_entry(block_, block_.empty() ? BytesView{} : last_key(), entry);
  block_bytes_ += entry.bytes();
  last_key_ = entry.key;

  Run& run = built_.run;
  const uint64_t timestamp = timestamp_of(entry.key);
  run.entries += 1;
  run.tombstones += entry.is_tombstone ? 1 : 0;
  run.raw_bytes += entry.bytes();
  run.oldest = std::min(run.oldest, timestamp);
  run.newest = std::max(run.newest, timestamp);
}

bool RunBuilder::is_full() const {
  const size_t filter_bytes_max = 2 * hashes_.size();
  const size_t bytes = built_.bytes.size() + block_.size() + index_.bytes() + filter_bytes_max;
  return bytes + sizes_.block > sizes_.run || built_.run.raw_bytes >= sizes_.raw();
}

void RunBuilder::end_block() {
  if (block_.empty()) return;
  built_.run.data_bytes += append(block_, Encoding::zstd);
  built_.run.blocks += 1;
  index_.add(separator_, built_.run.data_bytes);
  block_.clear();
  block_bytes_ = 0;
}

uint32_t RunBuilder::append(BytesView payload, Encoding encoding) {
  const size_t offset = built_.bytes.size();
  append_frame(built_.bytes, {built_.run.id, offset}, payload, encoding);
  return static_cast<uint32_t>(built_.bytes.size() - offset);
}

BuiltRun RunBuilder::finish() && {
  DDB_ASSERT(!empty());
  end_block();
  Run& run = built_.run;
  run.index_bytes = append(index_.payload(), Encoding::plain);
  for (const Bytes& part : Filter::build(hashes_)) {
    run.filter_bytes = append(part, Encoding::plain);
    run.filter_parts += 1;
  }
  built_.bytes.resize(size_t{run.pieces()} * run.piece_bytes);
  built_.keys.end = last_key_ + '\0';
  return std::move(built_);
}

}  // namespace ddb::runs
