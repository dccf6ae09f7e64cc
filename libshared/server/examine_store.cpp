#include "server/examine_store.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "base/advice.hpp"
#include "base/assert.hpp"
#include "codec/checked.hpp"
#include "lmdb/stopped_store.hpp"
#include "oracle/record.hpp"
#include "proto/oracle.hpp"
#include "replica/snapshot_format.hpp"
#include "server/founding_file.hpp"
#include "wal/posix_fs.hpp"

namespace ddb::server {

namespace {

constexpr uint64_t progress_rows = 10'000;
constexpr std::array row_tables{env::Table::data, env::Table::lock, env::Table::txn};

/// What a directory of a store has; a socket is of the process that served there.
constexpr std::array<BytesView, 10> known_names{"events", "events.old", "flush", "founding", "lock", "log", "reserve", "snapshots", "socket", "state"};

/// Snapshot files at rest: for reading alone.
class FilesAtRest final : public env::SnapshotFiles {
 public:
  explicit FilesAtRest(std::string directory) : directory_{std::move(directory)} {}

  Result<Bytes> read(uint64_t id, uint64_t offset, size_t size) override {
    auto file = wal::posix_files().open_existing(directory_ + "/" + std::to_string(id));
    if (!file) return std::unexpected(file.error());
    return (*file)->read(offset, size);
  }
  void make(uint64_t, Bytes, std::vector<env::TableSpan>) override { DDB_ASSERT(false); }
  void scan(uint64_t, std::vector<env::TableSpan>) override { DDB_ASSERT(false); }
  Result<void> reserve(uint64_t id, uint64_t) override { return write(id, 0, {}); }
  Result<void> write(uint64_t, uint64_t, BytesView) override { return fail(Code::refused, "nothing is written here"); }
  void seal(uint64_t) override { DDB_ASSERT(false); }
  void drop(uint64_t) override { DDB_ASSERT(false); }

 private:
  const std::string directory_;
};

class Examining {
 public:
  Examining(std::string directory, const Examination& examination) : directory_{std::move(directory)}, examination_{examination} {}

  Result<ExaminedStore> run() {
    is_oracle_ = exists("founding");
    auto store = lmdb::StoppedStore::open(directory_, [this](const std::string& what) {
      tell("state/data.mdb", {.range = {}, .key = {}, .what = what, .remedy = lmdb::rebuild_hint});
    });
    if (!store && store.error().code == Code::bad_data) {
      tell("state/data.mdb", store.error());
      return std::move(out_);
    }
    if (!store) return std::unexpected(store.error());
    out_.identity = (*store)->record().identity;
    if ((*store)->record().image) note("flush", "a flush was cut short: the next start completes it");
    replica::Examiner examiner{records_of(**store), is_oracle_ ? oracle::unseal : codec::unseal, !is_oracle_,
                             [this](const replica::Finding& finding) { tell(file_, finding); }};
    look_at_rows(**store, examiner);
    if (auto read = look_at_log(**store, examiner); !read) return std::unexpected(read.error());
    look_at_snapshots(examiner);
    look_at_names((*store)->record().image.has_value());
    out_.replicas = examiner.replicas();
    return std::move(out_);
  }

 private:
  void tell(const std::string& file, replica::Finding finding) {
    out_.damage += finding.damage;
    if (is_oracle_ && finding.damage) finding.remedy = damaged_member_advice;
    examination_.found(directory_ + "/" + file, finding);
  }
  void note(const std::string& file, std::string what) {
    tell(file, {.damage = false, .range = {}, .key = {}, .what = std::move(what), .remedy = {}});
  }
  /// Of damage to a file that the message begins with, or else to `file`.
  void tell(std::string file, const Error& error) {
    std::string what = error.message;
    if (what.starts_with(directory_ + "/")) {
      const size_t end = std::min(what.find(' ', directory_.size()), what.size());
      file = what.substr(directory_.size() + 1, end - directory_.size() - 1);
      what.erase(0, std::min(end + 1, what.size()));
    }
    tell(file, replica::Finding{.range = {}, .key = {}, .what = std::move(what), .remedy = error.hint});
  }

  std::vector<std::string> names_in(const std::string& folder) const {
    return wal::posix_files().list(directory_ + folder).value_or(std::vector<std::string>{});
  }
  bool exists(const std::string& name) const {
    const auto names = names_in("");
    return std::ranges::find(names, name) != names.end();
  }

  /// An oracle keeps rows of its own beside them, which are looked at as rows.
  std::map<Bytes, Bytes, std::less<>> records_of(const lmdb::StoppedStore& store) const {
    auto records = store.range_rows();
    if (is_oracle_) std::erase_if(records, [](const auto& row) { return row.first.starts_with(oracle::machine_rows); });
    return records;
  }

  void look_at_rows(lmdb::StoppedStore& store, replica::Examiner& examiner) {
    const auto look_at = [&](env::Table table, BytesView key, BytesView value) {
      examiner.row(table, key, value);
      if (++out_.rows % progress_rows == 0 && examination_.progress) examination_.progress(out_.rows);
    };
    if (is_oracle_) {
      for (const auto& [key, value] : store.range_rows()) {
        if (key.starts_with(oracle::machine_rows)) look_at(env::Table::range, key, value);
      }
    }
    for (const env::Table table : row_tables) {
      store.scan(table, {}, [&](BytesView key, BytesView value) {
        look_at(table, key, value);
        return true;
      });
    }
    examiner.rows_done();
    store.check_free_pages();
  }

  Result<void> look_at_log(const lmdb::StoppedStore& store, replica::Examiner& examiner) {
    std::vector<proto::LogBatch> batches;
    const auto log = store.walk_log([&](wal::ReadSegment segment) {
      std::ranges::move(segment.batches, std::back_inserter(batches));
    });
    file_ = "log";
    if (log) {
      for (const uint64_t number : log->rubbish) note("log/" + wal::segment_name(number), "it is not needed: the next start deletes it");
      examiner.log(std::move(batches));
      return {};
    }
    if (log.error().code == Code::io) return std::unexpected(log.error());
    tell("log", log.error());
    return {};
  }

  /// I3: what rows are being put in place from.
  void look_at_snapshots(const replica::Examiner& examiner) {
    FilesAtRest files{directory_ + "/snapshots"};
    std::set<std::string> wanted;
    for (const auto& [id, record] : examiner.records()) {
      if (!record.install) continue;
      const std::string name = std::to_string(record.install->file);
      wanted.insert(name);
      for (uint64_t at = record.install->offset; at < record.install->size;) {
        const auto piece = replica::read_snapshot_piece(files, record.install->file, at);
        if (!piece) {
          tell("snapshots/" + name, {.range = id, .key = {}, .what = piece.error().message, .remedy = lmdb::rebuild_hint});
          break;
        }
        at = piece->end;
      }
    }
    for (const std::string& name : names_in("/snapshots")) {
      if (!wanted.contains(name)) note("snapshots/" + name, "it is not needed: the next start deletes it");
    }
  }

  void look_at_names(bool flushing) {
    if (is_oracle_) {
      if (const auto founding = read_founding(directory_); !founding) tell("founding", founding.error());
    }
    for (const std::string& name : names_in("")) {
      if ((name == "flush" && !flushing) || name == "flush.new" || name == "founding.new" || name == "probe" || name == "shrink") {
        note(name, "it is not needed: the next start deletes it");
      } else if (std::ranges::find(known_names, BytesView{name}) == known_names.end()) {
        note(name, "it does not belong here");
      }
    }
  }

  const std::string directory_;
  const Examination& examination_;
  ExaminedStore out_;
  bool is_oracle_ = false;
  std::string file_ = "state/data.mdb";  // that the examiner is at
};

}  // namespace

Result<ExaminedStore> examine_store(const std::string& directory, const Examination& examination) {
  return Examining{directory, examination}.run();
}

}  // namespace ddb::server
