#include "lmdb/flush_image.hpp"

#include <algorithm>
#include <cstring>
#include <vector>

#include "codec/archive.hpp"
#include "codec/frame.hpp"

namespace ddb::lmdb {

namespace {

constexpr size_t piece_bytes = 1 << 20;  // of one frame, or of a row that is longer
constexpr uint32_t frame_bytes_max = 256 << 20;

std::string path_of(const std::string& directory) { return directory + "/flush"; }
std::string draft_of(const std::string& directory) { return directory + "/flush.new"; }

std::unexpected<Error> damaged(const std::string& directory) {
  return fail(Code::bad_data, path_of(directory) + " is damaged, and the state is halfway through it",
              rebuild_hint);
}

/// Appends entries to a file, a frame at a time: each a std::vector<env::StateOp>, as read_flush_image() has it.
class Writer {
 public:
  explicit Writer(env::File& file) : file_{file} {}

  Result<void> add(env::Table table, const Memtable::Entry& entry) {
    bytes_ += entry.key().size() + (entry.erased() ? 0 : entry.value().size());
    piece_.emplace_back(table, &entry);
    return bytes_ < piece_bytes ? Result<void>{} : flush();
  }
  Result<void> flush() {
    if (piece_.empty()) return {};
    frame_.assign(codec::frame_header_bytes, '\0');
    codec::Packer packer{frame_};
    packer.array(static_cast<uint32_t>(piece_.size()));
    for (const auto& [table, entry] : piece_) {
      packer.array(env::StateOp::fields().size);
      codec::pack(packer, table);
      packer.bin(entry->key());
      entry->erased() ? packer.nil() : packer.bin(entry->value());
    }
    codec::seal_frame(frame_, 0);
    piece_.clear();
    bytes_ = 0;
    auto written = file_.write(size_, frame_);
    size_ += frame_.size();
    if (written) written = file_.sync();  // lest the log's next batch wait behind all of it
    return written;
  }
  uint64_t size() const { return size_; }

 private:
  env::File& file_;
  std::vector<std::pair<env::Table, const Memtable::Entry*>> piece_;
  Bytes frame_;
  size_t bytes_ = 0;
  uint64_t size_ = 0;
};

Result<void> write_all(Writer& writer, const Memtable& memtable) {
  for (int i = 0; i < env::table_count; ++i) {
    const auto table = static_cast<env::Table>(i);
    for (const Memtable::Entry& entry : memtable.table(table)) {
      if (auto added = writer.add(table, entry); !added) return added;
    }
  }
  return writer.flush();
}

Result<uint64_t> write_durably(env::FileSystem& files, const std::string& directory, const Memtable& memtable) {
  auto file = files.create(draft_of(directory));
  if (!file) return std::unexpected(file.error());
  Writer writer{**file};
  auto done = write_all(writer, memtable);
  if (done) done = files.rename(draft_of(directory), path_of(directory));
  if (done) done = files.sync_directory(directory);
  if (!done) return std::unexpected(done.error());
  return writer.size();
}

/// In transactions that write about `pages_max` pages: each needs space for copies of these.
Result<void> replay(const std::vector<env::StateOp>& ops, const Environment& env, size_t pages_max) {
  for (auto op = ops.begin(); op != ops.end();) {
    auto txn = WriteTxn::begin(env);
    if (!txn) return std::unexpected(txn.error());
    for (; op != ops.end() && txn->pages() < pages_max; ++op) {
      auto done = op->value ? txn->put(env.table(op->table), op->key, *op->value) : txn->erase(env.table(op->table), op->key);
      if (!done) return done;
    }
    if (auto done = txn->commit(); !done) return done;
  }
  return {};
}

}  // namespace

Result<uint64_t> write_flush_image(env::FileSystem& files, const std::string& directory, const Memtable& memtable) {
  auto written = write_durably(files, directory, memtable);
  if (!written) remove_flush_image(files, directory);
  return written;
}

Result<void> replay_flush_image(env::FileSystem& files, const std::string& directory, uint64_t bytes, const Environment& env) {
  constexpr size_t pages_min = 64, share_of_disk = 8;
  const size_t pages_max = std::max(pages_min, files.free_bytes(directory).value_or(0) / share_of_disk / env.pages().page_bytes());
  return read_flush_image(files, directory, bytes, [&](const auto& ops) { return replay(ops, env, pages_max); });
}

Result<void> read_flush_image(env::FileSystem& files, const std::string& directory, uint64_t bytes,
                              const std::function<Result<void>(const std::vector<env::StateOp>&)>& piece) {
  auto file = files.open_existing(path_of(directory));
  if (!file && file.error().code == Code::not_found) return damaged(directory);
  if (!file) return std::unexpected(file.error());
  codec::FrameReader reader{frame_bytes_max};
  for (uint64_t at = 0; at < bytes;) {
    const auto room = reader.prepare();
    const auto read = (*file)->read(at, std::min<uint64_t>(room.size(), bytes - at));
    if (!read) return std::unexpected(read.error());
    if (read->empty()) return damaged(directory);
    std::memcpy(room.data(), read->data(), read->size());
    reader.commit(read->size());
    at += read->size();
    for (;;) {
      const auto payload = reader.next();
      if (!payload) return damaged(directory);
      if (!*payload) break;
      const auto ops = codec::decode<std::vector<env::StateOp>>(**payload);
      if (!ops) return damaged(directory);
      if (auto done = piece(*ops); !done) return done;
    }
  }
  return reader.buffered() == 0 ? Result<void>{} : damaged(directory);
}

void remove_flush_image(env::FileSystem& files, const std::string& directory) {
  (void)files.remove(path_of(directory));
  (void)files.remove(draft_of(directory));
}

}  // namespace ddb::lmdb
