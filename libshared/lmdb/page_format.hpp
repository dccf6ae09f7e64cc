// The layout of LMDB's data format 1 (LMDB 0.9) on 64-bit machines, for code that reads pages directly.
//
// The file is an array of pages; 0 and 1 are heads, and the one of the later transaction is in force. A tree is branch pages over
// leaves; longer values have pages of their own.
//
//   page    number 8, 2 unused, flags 2, lower 2, upper 2; then offsets of its nodes, 2 each, up to `lower`; nodes from `upper` on
//   node    in a branch: number of the child 6, size of the key 2, key
//           in a leaf: size of the value 4, flags 2, size of the key 2, key, value or the number of its first page 8
//   tree    page size 4, flags 2, depth 2, numbers of its pages 3 * 8, rows 8, root 8
//   head    magic 4, format 4, address 8, map size 8, tree of free pages, tree of tables, last page 8, transaction 8
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>

#include "base/bytes.hpp"
#include "codec/crc.hpp"

namespace ddb::lmdb {

static_assert(std::endian::native == std::endian::little && sizeof(void*) == 8);

constexpr uint32_t file_magic = 0xbeefc0de;
constexpr uint32_t file_format = 1;
constexpr size_t page_header_bytes = 16;
constexpr size_t node_header_bytes = 8;
constexpr size_t tree_bytes = 48;
constexpr size_t head_bytes = 24 + 2 * tree_bytes + 16;
constexpr unsigned depth_max = 32;
constexpr uint64_t no_page = ~uint64_t{0};

// Kinds of pages, and of values.
constexpr uint16_t branch_page = 1, leaf_page = 2, overflow_page = 4, head_page = 8;
constexpr uint16_t elsewhere = 1, is_tree = 2;

/// The caller has seen to it that they are there.
template <class Int>
Int load(BytesView from, size_t offset) {
  Int value;
  std::memcpy(&value, from.data() + offset, sizeof value);
  return value;
}

/// Of a page, or of all those of a long value: see lmdb/pages.hpp. Never zero.
inline uint32_t page_sum(BytesView bytes) { return std::max(codec::crc32c(bytes), 1U); }

inline uint64_t pages_of_long_value(uint64_t size, size_t page_bytes) { return (page_header_bytes + size - 1) / page_bytes + 1; }

/// Whether `header` is that of a long value that has exactly `pages` pages from number `first` on.
inline bool is_long_header(BytesView header, uint64_t first, uint64_t pages) {
  return header.size() >= page_header_bytes && load<uint64_t>(header, 0) == first &&
         load<uint16_t>(header, 10) == overflow_page && load<uint32_t>(header, 12) == pages;
}

struct Tree {
  uint16_t depth = 0;
  uint64_t rows = 0;
  uint64_t root = no_page;
  uint64_t pages = 0;  // branches, leaves and those of long values
};

inline Tree read_tree(BytesView bytes) {
  const uint64_t pages = load<uint64_t>(bytes, 8) + load<uint64_t>(bytes, 16) + load<uint64_t>(bytes, 24);
  return {load<uint16_t>(bytes, 6), load<uint64_t>(bytes, 32), load<uint64_t>(bytes, 40), pages};
}

/// Page numbers under one transaction of the list of free pages: how many, then which.
template <class Visit>
bool each_free(BytesView value, Visit visit) {
  const uint64_t count = value.size() < 8 ? 0 : load<uint64_t>(value, 0);
  if (count == 0 || count > value.size() / 8 - 1) return false;
  for (uint64_t i = 1; i <= count; ++i) visit(load<uint64_t>(value, 8 * i));
  return true;
}

struct PageNode {
  BytesView key;
  uint64_t number = 0;  // in a branch: the child; in a leaf: the size of the value
  uint16_t flags = 0;
  BytesView value;  // of a leaf; or what says where it is
};

inline size_t node_count(BytesView page) { return (load<uint16_t>(page, 12) - page_header_bytes) / 2; }

/// Of a page that is whole.
inline PageNode node_at(BytesView page, bool leaf, size_t index) {
  const BytesView bytes = page.substr(load<uint16_t>(page, page_header_bytes + 2 * index));
  PageNode node;
  node.flags = load<uint16_t>(bytes, 4);
  node.number = load<uint32_t>(bytes, 0);
  node.key = bytes.substr(node_header_bytes, load<uint16_t>(bytes, 6));
  if (leaf) {
    node.value =
        bytes.substr(node_header_bytes + node.key.size(), (node.flags & elsewhere) != 0 ? sizeof(uint64_t) : node.number);
  } else {
    node.number |= uint64_t{node.flags} << 32;
  }
  return node;
}

/// Every node of the page lies within it. Its keys may be anything.
inline bool holds_its_nodes(BytesView page, bool leaf) {
  const size_t lower = load<uint16_t>(page, 12), upper = load<uint16_t>(page, 14);
  if (lower < page_header_bytes || lower % 2 != 0 || lower > upper || upper > page.size()) return false;
  for (size_t at = page_header_bytes; at < lower; at += 2) {
    const size_t offset = load<uint16_t>(page, at);
    if (offset < upper || offset + node_header_bytes > page.size()) return false;
    const BytesView bytes = page.substr(offset);
    const uint16_t flags = load<uint16_t>(bytes, 4);
    const size_t value_bytes = !leaf ? 0 : (flags & elsewhere) != 0 ? sizeof(uint64_t) : load<uint32_t>(bytes, 0);
    if (node_header_bytes + load<uint16_t>(bytes, 6) + value_bytes > bytes.size()) return false;
    if (leaf && (flags & ~(elsewhere | is_tree)) != 0) return false;
  }
  return true;
}

}  // namespace ddb::lmdb
