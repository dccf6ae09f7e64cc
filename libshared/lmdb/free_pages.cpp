#include "lmdb/free_pages.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <string_view>
#include <vector>

namespace ddb::lmdb {

namespace {

constexpr uint64_t stat_block_bytes = 512;

/// A line of mdb_reader_list() ends with the number of the reader's transaction, or with a word if it has none.
int note_reader(const char* text, void* oldest) {
  std::string_view line{text};
  line = line.substr(0, line.find_last_not_of('\n') + 1);
  line.remove_prefix(line.rfind(' ') + 1);
  uint64_t& lowest = *static_cast<uint64_t*>(oldest);
  if (uint64_t id = 0; std::from_chars(line.data(), line.data() + line.size(), id).ec == std::errc{})
    lowest = std::min(lowest, id);
  return 0;
}

}  // namespace

Result<FreePages::Usage> FreePages::usage() const {
  const auto txn = ReadTxn::begin(env_);
  if (!txn) return std::unexpected(txn.error());
  const Head head = env_.pages().newest_head();
  const uint64_t page_bytes = env_.pages().page_bytes();
  Usage usage;
  uint64_t used = 2 + head.free.pages + head.tables.pages;  // the file begins with two heads
  for (size_t table = 0; table < table_names.size(); ++table) used += txn->tree(table).pages;
  PageCursor cursor = txn->free_pages();  // by the transaction that freed them; each value starts with their number
  if (cursor.last() && load<uint64_t>(cursor.key(), 0) == head.transaction)
    usage.newest = load<uint64_t>(cursor.value(), 0) * page_bytes;
  if (cursor.damaged() != 0) return damaged_page(cursor.damaged());
  struct stat file{};
  if (::stat(path_.c_str(), &file) != 0) return lmdb_error("examine", errno);
  MDB_envinfo info{};
  mdb_env_info(env_.handle(), &info);
  usage.used = used * page_bytes;
  const uint64_t on_disk =
      std::min(static_cast<uint64_t>(file.st_blocks) * stat_block_bytes, static_cast<uint64_t>(file.st_size));
  usage.reusable = on_disk - std::min(on_disk, usage.used);
  usage.unbacked = info.me_mapsize - std::min<uint64_t>(info.me_mapsize, usage.used + usage.reusable);
  return usage;
}

uint64_t FreePages::oldest_reader() const {
  uint64_t oldest = env_.pages().newest_head().transaction;
  mdb_reader_list(env_.handle(), note_reader, &oldest);
  return oldest;
}

/// The same pages as LMDB's next transaction may overwrite: so no reader needs them, nor the state to which a crash goes back.
Result<void> FreePages::give_back() {
  const auto only_writer = WriteTxn::begin(env_);
  if (!only_writer) return std::unexpected(only_writer.error());
  const uint64_t oldest = oldest_reader();
  const Head head = env_.pages().newest_head();
  int file = -1;
  struct stat status{};
  if (mdb_env_get_fd(env_.handle(), &file) != 0 || ::fstat(file, &status) != 0) return lmdb_error("examine", errno);
  const auto now = [&] { return std::array{head.transaction, oldest, static_cast<uint64_t>(status.st_blocks)}; };
  if (now() == given_at_) return {};

  std::vector<bool> is_free(head.pages);
  PageCursor cursor{env_.pages(), head.free};
  for (bool on = cursor.first(); on && load<uint64_t>(cursor.key(), 0) < oldest; on = cursor.next()) {
    each_free(cursor.value(), [&](uint64_t number) {
      if (number < is_free.size()) is_free[number] = true;
    });
  }
  if (cursor.damaged() != 0) return damaged_page(cursor.damaged());

  const uint64_t page_bytes = env_.pages().page_bytes();
  is_free.resize(std::max(head.pages, (static_cast<uint64_t>(status.st_size) + page_bytes - 1) / page_bytes), true);
  const auto offset = [&](auto page) { return static_cast<off_t>(page - is_free.begin()) * static_cast<off_t>(page_bytes); };
  for (auto first = std::ranges::find(is_free, true); first != is_free.end();) {
    const auto end = std::find(first, is_free.end(), false);
    // A failure changes no page that is in use.
    if (::fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset(first), offset(end) - offset(first)) != 0) break;
    first = std::find(end, is_free.end(), true);
  }
  if (::fstat(file, &status) == 0) given_at_ = now();
  return {};
}

}  // namespace ddb::lmdb
