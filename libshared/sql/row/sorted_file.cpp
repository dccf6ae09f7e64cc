#include "sql/row/sorted_file.hpp"

#include <algorithm>

#include "env/span.hpp"

namespace ddb::sql {

namespace {

constexpr size_t sorted_block_bytes = 4 << 10;
constexpr size_t section_blocks = 64;

size_t first_pair(const std::vector<SpillPair>& /*pairs*/) { return 0; }
size_t last_pair(const std::vector<SpillPair>& pairs) { return pairs.size() - 1; }

}  // namespace

Result<void> SortedFile::append(BytesView key, BytesView value) {
  append_pair(block_, {key, value});
  last_key_ = key;
  return block_.size() < sorted_block_bytes ? Result<void>{} : end_block();
}

Result<void> SortedFile::end_block() {
  const auto extent = file_.append(block_);
  if (!extent) return std::unexpected(extent.error());
  block_.clear();
  Bytes place;
  append_plain(place, *extent);
  append_pair(index_, {last_key_, place});
  return ++indexed_blocks_ < section_blocks ? Result<void>{} : end_section();
}

Result<void> SortedFile::end_section() {
  const auto extent = file_.append(index_);
  if (!extent) return std::unexpected(extent.error());
  sections_.push_back({last_key_, *extent});
  index_.clear();
  indexed_blocks_ = 0;
  return {};
}

Result<void> SortedFile::finish() {
  if (auto ended = block_.empty() ? Result<void>{} : end_block(); !ended) return ended;
  return index_.empty() ? Result<void>{} : end_section();
}

void SortedFile::read_blob(SpillFile::Extent extent, Bytes& value) {
  if (status_) status_ = file_.read(extent, value);
}

/// Null after an error.
std::shared_ptr<const SortedFile::Block> SortedFile::load(SpillFile::Extent extent) {
  auto found = std::ranges::find_if(recent_, [&](const auto& block) { return block && block->offset == extent.offset; });
  if (found == recent_.end()) {
    auto block = std::make_shared<Block>();
    block->offset = extent.offset;
    read_blob(extent, block->bytes);
    if (!status_) return nullptr;
    block->pairs.reserve(section_blocks);
    for (BytesView left = block->bytes; !left.empty();) block->pairs.push_back(take_pair(left));
    if (extent.size > SpillFile::buffer_bytes) return block;
    *--found = std::move(block);
  }
  std::rotate(recent_.begin(), found, found + 1);
  return recent_.front();
}

Result<env::ScanPage> SortedFile::scan(const env::ScanRequest& request) {
  if (auto finished = finish(); !finished) return std::unexpected(finished.error());
  const env::KeySpan& span = request.span;
  env::ScanPage page;
  Cursor at{*this};
  request.reverse ? at.seek_before(span.end) : at.seek(span.start);
  for (size_t bytes = 0; at.valid() && env::bounds(span).contains(at.pair().key); request.reverse ? at.previous() : at.next()) {
    const auto [key, value] = at.pair();
    if (page.rows.size() >= request.rows_max || bytes >= request.bytes_max) {
      page.rest = request.reverse ? env::KeySpan{span.start, Bytes{key} + '\0'} : env::KeySpan{Bytes{key}, span.end};
      break;
    }
    bytes += key.size() + value.size();
    page.rows.push_back({Bytes{key}, Bytes{value}});
  }
  if (!status_) return std::unexpected(status_.error());
  return page;
}

/// `choose` picks one of the pairs of a block, on both levels. The section before the first one is SIZE_MAX.
template <class Choose>
void SortedFile::Cursor::enter_section(size_t section, Choose choose) {
  section_ = section;
  index_ = section < file_->sections_.size() ? file_->load(file_->sections_[section].index) : nullptr;
  if (index_ == nullptr) data_ = nullptr;
  else enter_block(choose(index_->pairs), choose);
}

template <class Choose>
void SortedFile::Cursor::enter_block(size_t block, Choose choose) {
  block_ = block;
  BytesView place = index_->pairs[block].value;
  data_ = file_->load(take_plain<SpillFile::Extent>(place));
  if (data_ != nullptr) pair_ = choose(data_->pairs);
}

void SortedFile::Cursor::seek(BytesView key) {
  const auto& sections = file_->sections_;
  const auto section = std::ranges::lower_bound(sections, key, std::less<>{}, &Section::last_key);
  enter_section(static_cast<size_t>(section - sections.begin()), [&](const std::vector<SpillPair>& pairs) {
    return static_cast<size_t>(std::ranges::lower_bound(pairs, key, {}, &SpillPair::key) - pairs.begin());
  });
}

void SortedFile::Cursor::seek_before(BytesView end) {
  if (end.empty() || file_->last_key_ < end) return enter_section(file_->sections_.size() - 1, last_pair);
  seek(end);
  if (valid()) previous();
}

void SortedFile::Cursor::next() {
  if (pair_ + 1 < data_->pairs.size()) ++pair_;
  else if (block_ + 1 < index_->pairs.size()) enter_block(block_ + 1, first_pair);
  else enter_section(section_ + 1, first_pair);
}

void SortedFile::Cursor::previous() {
  if (pair_ > 0) --pair_;
  else if (block_ > 0) enter_block(block_ - 1, last_pair);
  else enter_section(section_ - 1, last_pair);
}

}  // namespace ddb::sql
