#include "lmdb/pages.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "lmdb/environment.hpp"
#include "lmdb/page_cursor.hpp"
#include "lmdb/residency.hpp"
#include "wal/posix_fs.hpp"
#include "wal/private_files.hpp"

namespace ddb::lmdb {

namespace {

constexpr uint32_t sums_magic = 0x1d5db001;  // in place of the sum of page 0: they are complete
constexpr uint64_t newest_slot = 1;          // in place of the sum of page 1: the last transaction they know of, its lower half
constexpr BytesView signature_key = "sums";  // among the names of tables: the number of the last transaction that was signed
constexpr uint64_t room_step = 16 << 10;     // pages, in the file of sums
constexpr uint64_t freed_max = 4096;         // pages that wait for the sums to be synced before they are used anew
constexpr uint64_t few_pages = 4;            // of a long value: not worth asking whether they are in memory

/// How many values of `length` pages fit into one entry of the list of free pages, whose numbers descend.
uint64_t count_extents(BytesView entry, uint64_t length) {
  uint64_t extents = 0, streak = 0, last = 0;
  each_free(entry, [&](uint64_t number) {
    streak = number + 1 == last && streak < length ? streak + 1 : 1;
    extents += streak == length ? 1 : 0;
    last = number;
  });
  return extents;
}

}  // namespace

Result<std::unique_ptr<Pages>> Pages::open(MDB_env* env, const std::string& directory, uint64_t map_bytes) {
  std::unique_ptr<Pages> out{new Pages{env, directory}};
  auto done = out->map(map_bytes);
  if (done) done = out->begin();
  if (!done) return std::unexpected(done.error());
  return out;
}

Pages::~Pages() {
  if (pin_ != nullptr) mdb_txn_abort(pin_);
  if (data_ != nullptr) ::munmap(const_cast<char*>(data_), data_bytes_);
  if (sums_ != nullptr) ::munmap(sums_, sums_bytes_);
  if (sums_file_ >= 0) ::close(sums_file_);
}

Result<void> Pages::map(uint64_t map_bytes) {
  MDB_stat stat{};
  mdb_env_stat(env_, &stat);
  page_bytes_ = stat.ms_psize;
  const std::string data = directory_ + "/data.mdb", sums = directory_ + "/sums";
  const int file = ::open(data.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return wal::file_error("open", data, errno);
  void* mapped = ::mmap(nullptr, map_bytes, PROT_READ, MAP_SHARED | MAP_NORESERVE, file, 0);
  const int error = errno;
  ::close(file);
  if (mapped == MAP_FAILED) return wal::file_error("map", data, error);
  data_ = static_cast<const char*>(mapped);
  data_bytes_ = map_bytes;
  ::madvise(mapped, map_bytes, MADV_RANDOM);

  sums_file_ = wal::open_private(sums, O_RDWR | O_CREAT);
  if (sums_file_ < 0) return wal::file_error("open", sums, errno);
  const off_t size = ::lseek(sums_file_, 0, SEEK_END);
  sums_bytes_ = std::max<size_t>(map_bytes / page_bytes_ * sizeof(uint32_t), 4096);
  mapped = ::mmap(nullptr, sums_bytes_, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE, sums_file_, 0);
  if (mapped == MAP_FAILED) return wal::file_error("map", sums, errno);
  sums_ = static_cast<uint32_t*>(mapped);
  known_ = static_cast<uint64_t>(size) / sizeof(uint32_t);
  return {};
}

Result<void> Pages::begin() {
  const Head head = newest_head();
  pages_ = head.pages;
  if (auto room = make_room(head.pages); !room) return room;
  const bool complete = sum(0) == sums_magic && belong_to(head);
  if (!complete) std::fill_n(sums_, known_.load(), 0);
  if (!forget_free(head)) return fail(Code::bad_data, directory_ + "/data.mdb has a damaged list of free pages", rebuild_hint);
  if (!complete) learn_all(head);
  for (const Tree& tree : {head.free, head.tables})
    if (tree.root != no_page) note(tree.root);
  if (!complete) {
    if (::fdatasync(sums_file_) != 0) return wal::file_error("sync", directory_ + "/sums", errno);
    set_sum(0, sums_magic);
  }
  set_sum(newest_slot, static_cast<uint32_t>(head.transaction));
  if (const int rc = mdb_txn_begin(env_, nullptr, MDB_RDONLY, &pin_); rc != 0) return lmdb_error("read", rc);
  return sync();
}

/// After a loss of power the sums may know of less than was written, or of more.
bool Pages::belong_to(const Head& head) {
  if (sum(newest_slot) == static_cast<uint32_t>(head.transaction)) return true;
  const uint64_t known = known_.exchange(0);  // what they say of the signature's page is in question too
  PageCursor cursor{*this, head.tables};
  const bool is_signed = cursor.seek(signature_key) && cursor.key() == signature_key &&
                         cursor.value().size() == sizeof(uint64_t) && load<uint64_t>(cursor.value(), 0) == head.transaction;
  known_ = known;
  return is_signed;
}

/// With space on the disk behind it: a page of a map that finds none ends the process.
Result<void> Pages::make_room(uint64_t pages) {
  if (pages <= known_) return {};
  const uint64_t wanted = std::min<uint64_t>((pages / room_step + 1) * room_step, sums_bytes_ / sizeof(uint32_t));
  const int error = ::posix_fallocate(sums_file_, 0, static_cast<off_t>(wanted * sizeof(uint32_t)));
  if (error != 0) return wal::file_error("reserve space in", directory_ + "/sums", error);
  known_ = wanted;
  return {};
}

Result<void> Pages::sync() {
  if (::fdatasync(sums_file_) != 0) return wal::file_error("sync", directory_ + "/sums", errno);
  mdb_txn_reset(pin_);
  if (const int rc = mdb_txn_renew(pin_); rc != 0) return lmdb_error("read", rc);
  freed_ = 0;
  return {};
}

Head Pages::newest_head() const {
  const auto transaction = [&](uint64_t number) { return load<uint64_t>(at(number), page_header_bytes + head_bytes - 8); };
  const uint64_t newest = std::max(transaction(0), transaction(1));
  const auto found = head(newest);
  DDB_ASSERT(found);  // only who writes asks
  return *found;
}

std::optional<Head> Pages::head(uint64_t transaction) const {
  const BytesView page = at(transaction % 2);
  const auto copy = [&] {
    char bytes[head_bytes];
    std::memcpy(bytes, page.data() + page_header_bytes, head_bytes);
    std::atomic_thread_fence(std::memory_order_acquire);
    const BytesView body{bytes, head_bytes};
    return Head{.transaction = load<uint64_t>(body, head_bytes - 8),
                .pages = load<uint64_t>(body, head_bytes - 16) + 1,
                .free = read_tree(body.substr(24)),
                .tables = read_tree(body.substr(24 + tree_bytes))};
  };
  const Head found = copy();
  if (found.transaction != transaction || copy().transaction != transaction) return std::nullopt;
  return found;
}

uint32_t Pages::sum(uint64_t number) const {
  if (number >= known_.load(std::memory_order_acquire)) return 0;
  return std::atomic_ref{sums_[number]}.load(std::memory_order_relaxed);
}

void Pages::set_sum(uint64_t number, uint32_t sum) {
  if (number < known_) std::atomic_ref{sums_[number]}.store(sum, std::memory_order_relaxed);
}

void Pages::read_ahead(uint64_t first, uint64_t count) const {
  const uint64_t all = pages_.load(std::memory_order_relaxed);
  if (first < all) prefetch({at(first).data(), std::min(count, all - first) * page_bytes_});
}

bool Pages::is_in_memory(uint64_t number) const {
  return number >= pages_.load(std::memory_order_relaxed) || is_resident(at(number));
}

/// Of a long value, over all its pages: only the first has a header.
uint32_t Pages::sum_of(uint64_t number) const {
  const bool is_long = load<uint16_t>(at(number), 10) == overflow_page;
  const uint64_t pages = is_long ? std::min<uint64_t>(load<uint32_t>(at(number), 12), pages_ - number) : 1;
  if (pages > few_pages && !is_in_memory(number + pages - 1)) read_ahead(number, pages);
  return page_sum({at(number).data(), pages * page_bytes_});
}

/// LMDB shows a commit to readers before committed() knows of it: then the heads tell.
bool Pages::is_there(uint64_t number) const {
  const auto pages = [&](uint64_t head) { return load<uint64_t>(at(head), page_header_bytes + head_bytes - 16) + 1; };
  return number < pages_.load(std::memory_order_relaxed) || number < std::max(pages(0), pages(1));
}

/// As far as can be told without its sum.
bool Pages::is_whole(uint64_t number, uint16_t kind) const {
  const BytesView page = at(number);
  if (load<uint64_t>(page, 0) != number || load<uint16_t>(page, 10) != kind) return false;
  return kind == overflow_page || (holds_its_nodes(page, kind == leaf_page) && node_count(page) > 0);
}

std::optional<BytesView> Pages::read(uint64_t number, uint16_t kind) const {
  if (number < 2 || !is_there(number)) return std::nullopt;
  require_resident(at(number));
  if (number < known_.load(std::memory_order_relaxed))
    require_resident({reinterpret_cast<const char*>(sums_ + number), sizeof *sums_});
  const uint32_t expected = sum(number);
  const BytesView page = at(number);
  const bool sound = expected == 0 ? is_whole(number, kind) : expected == sum_of(number) && load<uint16_t>(page, 10) == kind;
  return sound ? std::optional{page} : std::nullopt;
}

std::optional<BytesView> Pages::read_long(uint64_t first, size_t size) const {
  if (is_there(first)) require_resident({at(first).data(), page_header_bytes + size});
  const auto page = read(first, overflow_page);
  if (!page || page_header_bytes + size > load<uint32_t>(*page, 12) * page_bytes_) return std::nullopt;
  return BytesView{page->data() + page_header_bytes, size};
}

std::optional<BytesView> Pages::find_long(uint64_t first, size_t size, bool verifies_header) const {
  const uint64_t pages = pages_of_long_value(size, page_bytes_);
  if (first < 2 || !is_there(first) || !is_there(first + pages - 1)) return std::nullopt;
  if (verifies_header && !is_long_header(at(first), first, pages)) return std::nullopt;
  return BytesView{at(first).data() + page_header_bytes, size};
}

/// LMDB writes the page with the names of tables in any case.
int Pages::sign(MDB_txn* txn) {
  MDB_dbi names = 0;
  if (const int rc = mdb_dbi_open(txn, nullptr, 0, &names); rc != 0) return rc;
  uint64_t number = mdb_txn_id(txn);
  MDB_val key{signature_key.size(), const_cast<char*>(signature_key.data())};
  MDB_val value{sizeof number, &number};
  return mdb_put(txn, names, &key, &value, 0);
}

Result<void> Pages::committed(bool lasts) {
  const Head head = newest_head();
  // Without room for sums the newest pages have none: the disk is full, and tells so elsewhere.
  if (auto room = make_room(head.pages); !room && room.error().code != Code::store_full) return room;
  pages_ = head.pages;
  freed_ += forget_freed(head);
  for (const Tree& tree : {head.free, head.tables})
    if (tree.root != no_page) note(tree.root);
  set_sum(newest_slot, static_cast<uint32_t>(head.transaction));
  amid_ = !lasts;
  return lasts || freed_ >= freed_max ? sync() : Result<void>{};
}

/// A13: LMDB reads the list from its start until it has enough neighbouring pages for a value, and adds to its end.
Result<uint64_t> Pages::check_free(WriteSize size) const {
  constexpr uint64_t piece_bytes = 256 << 10;  // the longest value of a step
  constexpr uint64_t pieces_max = 256;         // a usual step writes 16
  if (amid_) return 0;
  const uint64_t piece_pages = piece_bytes / page_bytes_;
  uint64_t listed = 0, pieces = 0;
  PageCursor cursor{*this, newest_head().free};
  bool on = cursor.first();
  for (; on && pieces < pieces_max; on = cursor.next()) {
    listed += load<uint64_t>(cursor.value(), 0);
    if (size == WriteSize::step && DDB_KEEPS("A13")) pieces += count_extents(cursor.value(), piece_pages);
  }
  if (on && cursor.check_neighbours()) cursor.last();
  if (cursor.damaged() != 0) return damaged_page(cursor.damaged());
  return listed;
}

/// What the last transaction let go is listed last, under its number.
size_t Pages::forget_freed(const Head& head) {
  PageCursor cursor{*this, head.free};
  if (!cursor.last() || cursor.key().size() != 8 || load<uint64_t>(cursor.key(), 0) != head.transaction) return 0;
  size_t freed = 0;
  each_free(cursor.value(), [&](uint64_t number) {
    set_sum(number, 0);
    ++freed;
  });
  return freed;
}

bool Pages::forget_free(const Head& head) {
  std::fill(sums_ + std::min(head.pages, known_.load()), sums_ + known_.load(), 0);
  PageCursor cursor{*this, head.free};
  for (bool on = cursor.first(); on; on = cursor.next())
    if (!each_free(cursor.value(), [&](uint64_t number) { set_sum(number, 0); })) return false;
  return !cursor.damaged();
}

/// In the order of the file, which disks like best.
void Pages::learn_all(const Head& head) {
  std::vector<bool> free(head.pages);
  PageCursor cursor{*this, head.free};
  for (bool on = cursor.first(); on; on = cursor.next()) {
    each_free(cursor.value(), [&](uint64_t number) {
      if (number < free.size()) free[number] = true;
    });
  }
  constexpr uint64_t window = 1024;
  for (uint64_t number = 2, asked = 0; number < head.pages; ++number) {
    if (number >= asked) read_ahead(number, window), asked = number + window;
    if (free[number]) continue;
    const uint16_t kind = load<uint16_t>(at(number), 10);
    if ((kind != branch_page && kind != leaf_page && kind != overflow_page) || !is_whole(number, kind)) continue;
    set_sum(number, sum_of(number));
    if (kind == overflow_page) number += load<uint32_t>(at(number), 12) - 1;
  }
}

/// The page, and all below it that has no sum: a page that has one was there before, and so was what it refers to.
void Pages::note(uint64_t number) {
  if (number < 2 || number >= std::min(pages_.load(), known_.load()) || sum(number) != 0) return;
  const uint16_t kind = load<uint16_t>(at(number), 10);
  if (!is_whole(number, kind)) return;  // who reads it finds that out
  set_sum(number, sum_of(number));
  if (kind == overflow_page) return;
  const bool leaf = kind == leaf_page;
  for (size_t i = 0; i < node_count(at(number)); ++i) {
    const PageNode node = node_at(at(number), leaf, i);
    if (!leaf) {
      note(node.number);
    } else if ((node.flags & is_tree) != 0) {
      if (const Tree tree = read_tree(node.value); tree.root != no_page) note(tree.root);
    } else if ((node.flags & elsewhere) != 0) {
      note(load<uint64_t>(node.value, 0));
    }
  }
}

}  // namespace ddb::lmdb
