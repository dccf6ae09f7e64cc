#include "sql/row/sorted_file.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "sql/row/nameless_file.hpp"
#include "sql/row/temporary_files.hpp"

namespace ddb::sql {

namespace {

constexpr size_t sorted_block_bytes = 4 << 10;
constexpr size_t sorted_write_bytes = 256 << 10;

/// Precedes each pair in the file.
using KeyAndValueSize = std::array<uint32_t, 2>;

}  // namespace

Result<std::shared_ptr<SortedFile>> SortedFile::create() {
  const auto file = open_nameless();
  if (!file) return std::unexpected(file.error());
  return std::make_shared<SortedFile>(*file);
}

SortedFile::~SortedFile() { close_aside(file_, static_cast<int64_t>(size_)); }

Result<void> SortedFile::append(BytesView key, BytesView value) {
  if (blocks_.empty()) {
    blocks_.emplace_back();
  } else if (size_ - blocks_.back().offset >= sorted_block_bytes) {
    const auto common = static_cast<size_t>(std::ranges::mismatch(key, last_key_).in1 - key.begin());
    blocks_.push_back({Bytes{key.substr(0, common + 1)}, size_});
  }
  last_key_ = key;
  const KeyAndValueSize sizes{static_cast<uint32_t>(key.size()), static_cast<uint32_t>(value.size())};
  unwritten_.append(reinterpret_cast<const char*>(sizes.data()), sizeof sizes).append(key).append(value);
  size_ += sizeof sizes + key.size() + value.size();
  return unwritten_.size() < sorted_write_bytes ? Result<void>{} : flush();
}

Result<void> SortedFile::flush() {
  for (BytesView left = unwritten_; !left.empty();) {
    const ssize_t written = ::pwrite(file_, left.data(), left.size(), static_cast<off_t>(size_ - left.size()));
    if (written < 0 && errno != EINTR) return nameless_file_error();
    if (written > 0) left.remove_prefix(static_cast<size_t>(written));
  }
  unwritten_.clear();
  return {};
}

Result<void> SortedFile::load(size_t block) {
  if (block == loaded_) return {};
  if (auto flushed = flush(); !flushed) return flushed;
  loaded_ = SIZE_MAX;
  const uint64_t offset = blocks_[block].offset;
  buffer_.resize((block + 1 < blocks_.size() ? blocks_[block + 1].offset : size_) - offset);
  for (size_t done = 0; done < buffer_.size();) {
    const ssize_t got = ::pread(file_, buffer_.data() + done, buffer_.size() - done, static_cast<off_t>(offset + done));
    if (got == 0 || (got < 0 && errno != EINTR)) return nameless_file_error();
    if (got > 0) done += static_cast<size_t>(got);
  }
  pairs_.clear();
  for (BytesView left = buffer_; !left.empty();) {
    KeyAndValueSize sizes;
    std::memcpy(sizes.data(), left.data(), sizeof sizes);
    pairs_.push_back({left.substr(sizeof sizes, sizes[0]), left.substr(sizeof sizes + sizes[0], sizes[1])});
    left.remove_prefix(sizeof sizes + sizes[0] + sizes[1]);
  }
  loaded_ = block;
  return {};
}

Result<env::ScanPage> SortedFile::scan(const env::ScanRequest& request) {
  const auto& [start, end, member] = request.span;
  env::ScanPage page;
  if (blocks_.empty()) return page;
  size_t bytes = 0;
  auto low = std::ranges::upper_bound(blocks_, start, {}, &Block::separator) - 1;
  auto high = end.empty() ? blocks_.end() : std::ranges::lower_bound(blocks_, end, {}, &Block::separator);
  while (low < high) {
    const auto block = request.reverse ? --high : low++;
    if (auto loaded = load(static_cast<size_t>(block - blocks_.begin())); !loaded) return std::unexpected(loaded.error());
    auto first = std::ranges::lower_bound(pairs_, BytesView{start}, {}, &Pair::key);
    auto last = end.empty() ? pairs_.end() : std::ranges::lower_bound(pairs_, BytesView{end}, {}, &Pair::key);
    while (first < last) {
      const Pair& pair = request.reverse ? *--last : *first++;
      if (page.rows.size() >= request.rows_max || bytes >= request.bytes_max) {
        page.rest = request.reverse ? env::KeySpan{start, Bytes{pair.key} + '\0'} : env::KeySpan{Bytes{pair.key}, end};
        return page;
      }
      bytes += pair.key.size() + pair.value.size();
      page.rows.push_back({Bytes{pair.key}, Bytes{pair.value}});
    }
  }
  return page;
}

}  // namespace ddb::sql
