#include "lmdb/page_file.hpp"

#include <algorithm>
#include <functional>

#include "env/span.hpp"

namespace ddb::lmdb {

namespace {

std::unexpected<Error> unreadable(const std::string& what) { return fail(Code::bad_data, what); }

}  // namespace

Result<PageFile::Head> PageFile::read_head(uint64_t number) const {
  // Heads are told apart by the page size that the first of them names.
  const uint64_t offset = number * head_.page_bytes;
  const auto page = file_->read(offset, page_header_bytes + head_bytes);
  if (!page) return std::unexpected(page.error());
  if (page->size() < page_header_bytes + head_bytes) return unreadable("was cut short");
  const BytesView body = BytesView{*page}.substr(page_header_bytes);
  const bool whole = load<uint64_t>(*page, 0) == number && load<uint16_t>(*page, 10) == head_page && load<uint32_t>(body, 0) == file_magic;
  if (!whole) return unreadable("has a damaged head, page " + std::to_string(number));
  if (load<uint32_t>(body, 4) != file_format) return unreadable("has format " + std::to_string(load<uint32_t>(body, 4)) + ", not 1");
  Head found;
  found.page_bytes = load<uint32_t>(body, 24);
  found.free = read_tree(body.substr(24));
  found.tables = read_tree(body.substr(24 + tree_bytes));
  found.pages = load<uint64_t>(body, 24 + 2 * tree_bytes) + 1;
  found.transaction = load<uint64_t>(body, 32 + 2 * tree_bytes);
  const bool sized = std::has_single_bit(found.page_bytes) && found.page_bytes >= 512 && found.page_bytes <= 65536;
  if (!sized || found.pages < 2) return unreadable("has a damaged head, page " + std::to_string(number));
  return found;
}

/// Each commit writes the head that is not in force. So the two always follow one another, and a lost one would show an
/// older state.
Result<void> PageFile::choose_head() {
  const auto first = read_head(0);
  if (!first) return std::unexpected(first.error());
  head_.page_bytes = first->page_bytes;
  const auto second = read_head(1);
  if (!second) return std::unexpected(second.error());
  const uint64_t newer = std::max(first->transaction, second->transaction);
  const uint64_t older = std::min(first->transaction, second->transaction);
  const bool in_turn = newer == 0 || (newer - older == 1 && second->transaction % 2 == 1);
  if (!in_turn || first->page_bytes != second->page_bytes) return unreadable("has two heads that do not follow one another");
  head_ = first->transaction == newer ? *first : *second;
  return {};
}

/// A page that was let go by the transaction that added it may never have been written: the file ends before it.
Result<void> PageFile::check_length() {
  const auto size = file_->size();
  if (!size) return std::unexpected(size.error());
  const uint64_t there = *size / head_.page_bytes;
  if (there >= head_.pages) return {};
  const auto& free = free_pages();
  const bool needless = std::all_of(free.begin() + static_cast<ptrdiff_t>(there), free.end(), std::identity{});
  return needless ? Result<void>{} : unreadable("was cut short");
}

Result<std::unique_ptr<PageFile>> PageFile::open(std::unique_ptr<env::File> file, Complain complain, Bytes sums) {
  std::unique_ptr<PageFile> out{new PageFile{std::move(file), std::move(complain), std::move(sums)}};
  if (auto chosen = out->choose_head(); !chosen) return std::unexpected(chosen.error());
  out->used_.resize(out->head_.pages);
  out->used_[0] = out->used_[1] = true;
  if (auto whole = out->check_length(); !whole) return std::unexpected(whole.error());
  const Visit note = [&](BytesView name, BytesView value) {
    if (value.size() == tree_bytes) out->tables_[Bytes{name}] = read_tree(value);
    return true;
  };
  out->scan(out->head_.tables, {.start = {}, .end = {}, .visit = note});
  return out;
}

void PageFile::scan(const std::string& table, BytesView start, BytesView end, const Visit& visit) {
  const auto found = tables_.find(table);
  if (found == tables_.end()) return complain_("table " + table + " is gone");
  scan(found->second, {.start = start, .end = end, .visit = visit});
}

std::map<Bytes, uint64_t> PageFile::locate_long_values(const std::string& table) {
  std::map<Bytes, uint64_t> offsets;
  const Visit pass = [](BytesView, BytesView) { return true; };
  if (const auto found = tables_.find(table); found != tables_.end()) scan(found->second, {.start = {}, .end = {}, .visit = pass, .offsets = &offsets});
  return offsets;
}

/// Behind a damaged header the value may still be sound.
uint64_t PageFile::locate_long_value(uint64_t first, uint64_t size) {
  const uint64_t pages = pages_of_long_value(size, head_.page_bytes), offset = first * head_.page_bytes;
  if (!claim(first, pages) || !is_long_header(read(offset, page_header_bytes).value_or(Bytes{}), first, pages))
    complain(first, "does not begin a long value, as it should");
  return offset + page_header_bytes;
}

void PageFile::scan(const Tree& tree, Scan scan) {
  if (tree.root == no_page) return;
  if (tree.depth == 0 || tree.depth > depth_max) return complain(tree.root, "hangs on a damaged tree");
  const uint64_t complaints = complaints_;
  const bool whole = walk(scan, tree.root, tree.depth, {}, {}) && scan.start.empty() && scan.end.empty();
  if (whole && complaints == complaints_ && scan.rows != tree.rows) complain(tree.root, "has another number of rows below it than there should be");
}

/// Its keys lie in [low, high); an empty `high` means no bound.
bool PageFile::walk(Scan& scan, uint64_t number, unsigned depth, BytesView low, BytesView high) {
  const auto page = read_page(number, depth == 1 ? leaf_page : branch_page);
  if (!page) {  // the rows beside it are to be had
    lost_.push_back({Bytes{low}, Bytes{high}});
    return true;
  }
  const auto nodes = nodes_of(*page, depth == 1);
  // The first key of a branch means nothing: its child has all that is below the second.
  const size_t first = depth == 1 ? 0 : 1;
  bool sound = nodes.has_value() && nodes->size() > first;
  for (size_t i = first; sound && scan.ordered && i < nodes->size(); ++i) {
    const BytesView key = (*nodes)[i].key;
    sound = (i == first ? key >= low : key > (*nodes)[i - 1].key) && (high.empty() || key < high);
  }
  if (!sound) {
    complain(number, "is damaged");
    lost_.push_back({Bytes{low}, Bytes{high}});
    return true;
  }
  return depth == 1 ? give(scan, number, *nodes) : descend(scan, *nodes, depth, low, high);
}

bool PageFile::descend(Scan& scan, const std::vector<PageNode>& nodes, unsigned depth, BytesView low, BytesView high) {
  for (size_t i = 0; i < nodes.size(); ++i) {
    const BytesView from = i == 0 ? low : nodes[i].key;
    const BytesView to = i + 1 < nodes.size() ? nodes[i + 1].key : high;
    if (scan.ordered && !scan.end.empty() && from >= scan.end) return true;
    if (scan.ordered && !to.empty() && to <= scan.start) continue;
    if (!walk(scan, nodes[i].number, depth - 1, from, to)) return false;
  }
  return true;
}

bool PageFile::give(Scan& scan, uint64_t number, const std::vector<PageNode>& nodes) {
  for (const PageNode& node : nodes) {
    ++scan.rows;
    if (node.key < scan.start) continue;
    if (!scan.end.empty() && node.key >= scan.end) return true;
    if ((node.flags & elsewhere) == 0) {
      if (!scan.visit(node.key, node.value)) return false;
    } else if (scan.offsets != nullptr) {
      scan.offsets->emplace(node.key, locate_long_value(load<uint64_t>(node.value, 0), node.number));
    } else if (const auto value = read_long_value(load<uint64_t>(node.value, 0), node.number)) {
      if (!scan.visit(node.key, *value)) return false;
    } else {
      complain(number, "has a row whose value is damaged");
      lost_.push_back(env::point_span(node.key));
    }
  }
  return true;
}

std::optional<Bytes> PageFile::read_page(uint64_t number, uint16_t kind) {
  if (!claim(number, 1)) {
    complain(number, "is referred to where it cannot be");
    return std::nullopt;
  }
  auto page = file_->read(number * head_.page_bytes, head_.page_bytes);
  if (page && page->size() == head_.page_bytes && load<uint64_t>(*page, 0) == number && load<uint16_t>(*page, 10) == kind) {
    if (is_as_written(number, *page)) return *std::move(page);
    complain(number, "is not what was written there");
    return std::nullopt;
  }
  complain(number, kind == leaf_page ? "is no leaf, as it should be" : "is no branch, as it should be");
  return std::nullopt;
}

/// Its pages are one behind the other, and only the first has a header. There may be more than it takes: it was longer once.
std::optional<Bytes> PageFile::read_long_value(uint64_t first, uint64_t size) {
  const auto header = file_->read(first * head_.page_bytes, page_header_bytes);
  if (!header || header->size() < page_header_bytes) return std::nullopt;
  const uint64_t pages = load<uint32_t>(*header, 12);
  const bool whole = load<uint64_t>(*header, 0) == first && load<uint16_t>(*header, 10) == overflow_page &&
                     page_header_bytes + size <= pages * head_.page_bytes;
  if (!whole || !claim(first, pages)) return std::nullopt;
  auto value = file_->read(first * head_.page_bytes, pages * head_.page_bytes);
  if (!value || value->size() < page_header_bytes + size || !is_as_written(first, *value)) return std::nullopt;
  return value->substr(page_header_bytes, size);
}

/// nullopt: one of them is not within the page.
std::optional<std::vector<PageNode>> PageFile::nodes_of(BytesView page, bool leaf) const {
  if (!holds_its_nodes(page, leaf)) return std::nullopt;
  std::vector<PageNode> nodes;
  for (size_t i = 0; i < node_count(page); ++i) nodes.push_back(node_at(page, leaf, i));
  return nodes;
}

bool PageFile::is_as_written(uint64_t first, BytesView bytes) const {
  const uint32_t sum = sums_.size() / sizeof(uint32_t) > first ? load<uint32_t>(sums_, first * sizeof(uint32_t)) : 0;
  return sum == 0 || sum == page_sum(bytes);
}

/// False: they are not there, or in use for something else.
bool PageFile::claim(uint64_t first, uint64_t pages) {
  if (first >= head_.pages || pages > head_.pages - first) return false;
  const auto from = used_.begin() + static_cast<ptrdiff_t>(first), to = from + static_cast<ptrdiff_t>(pages);
  if (std::find(from, to, true) != to) return false;
  std::fill(from, to, true);
  return true;
}

void PageFile::complain(uint64_t page, const char* what) {
  ++complaints_;
  complain_("page " + std::to_string(page) + " " + what);
}

/// Of each transaction, by its number: how many pages it has let go, and which.
const std::vector<bool>& PageFile::free_pages() {
  if (!free_.empty()) return free_;
  free_.resize(used_.size());
  const Visit note = [&](BytesView, BytesView value) {
    const uint64_t count = value.size() < 8 ? 0 : load<uint64_t>(value, 0);
    if (count == 0 || count > value.size() / 8 - 1) {
      complain_("the list of free pages is damaged");
      return false;
    }
    for (uint64_t i = 1; i <= count; ++i) {
      const uint64_t page = load<uint64_t>(value, 8 * i);
      if (page >= free_.size() || free_[page]) {
        complain(page, "is in the list of free pages where it cannot be");
      } else {
        free_[page] = true;
      }
    }
    return true;
  };
  scan(head_.free, {.start = {}, .end = {}, .ordered = false, .visit = note});
  return free_;
}

void PageFile::check_free_pages() {
  const auto& free = free_pages();
  for (uint64_t page = 0; page < free.size(); ++page)
    if (free[page] && used_[page]) complain(page, "is in use, and in the list of free pages");
}

}  // namespace ddb::lmdb
