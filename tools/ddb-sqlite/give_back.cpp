#include "give_back.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "cli/progress.hpp"
#include "locked_file.hpp"
#include "place.hpp"
#include "shell/dump.hpp"
#include "shell/dump_file.hpp"
#include "shell/same_rows.hpp"
#include "shell/sqlite_file.hpp"
#include "sql/catalog/rename_database.hpp"
#include "sqlite/enrolment.hpp"

namespace ddb::sqlite {

namespace {

/// Longer than the lease that a program leaves behind if a signal ends it, as most servers end.
constexpr Duration patience = std::chrono::seconds{13};
constexpr Duration grace = std::chrono::seconds{1};
constexpr Duration pause = std::chrono::milliseconds{100};

std::string returned_of(const std::string& file) { return file + "-returned"; }

/// JB8: one run at a time. One that hung and woke up would write its stub over the file that a later run has returned.
/// The lock is a file of its own, because the stub is replaced on the way.
class ReturnLock {
 public:
  explicit ReturnLock(const std::string& file) : path_{file + "-return-lock"} {}
  ReturnLock(const ReturnLock&) = delete;
  ReturnLock& operator=(const ReturnLock&) = delete;
  ~ReturnLock() {
    if (is_held_) ::unlink(path_.c_str());
    if (descriptor_ >= 0) ::close(descriptor_);
  }

  Result<void> take() {
    descriptor_ = ::open(path_.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    if (descriptor_ < 0) return fail(Code::cannot_create, "cannot create " + path_ + ": " + std::strerror(errno));
    struct stat about{};
    is_held_ = ::flock(descriptor_, LOCK_EX | LOCK_NB) == 0 && ::fstat(descriptor_, &about) == 0 && about.st_nlink > 0;
    if (is_held_) return {};
    return fail(Code::try_again, "another ddb-sqlite return holds " + path_, "wait for it, or end it and try again");
  }

 private:
  const std::string path_;
  int descriptor_ = -1;
  bool is_held_ = false;
};

class Return {
 public:
  Return(cli::Context& context, std::string file, Stub stub)
      : context_{context}, file_{std::move(file)}, stub_{std::move(stub)} {}

  Result<void> run(gateway::Gateway& gateway) {
    if (auto closed = close(gateway); !closed) return closed;
    // Written by a run that was killed behind step 2: nobody has changed anything since.
    if (!shell::SqliteFile::is_one(returned_of(file_))) {
      auto written = write(gateway);
      progress_.clear();
      if (!written) return reopen(gateway), written;
    }
    if (auto same = compare(gateway); !same) {
      ::unlink(returned_of(file_).c_str());
      return reopen(gateway), same;
    }
    return drop_left_database(context_, gateway, stub_.returning);
  }

  Result<void> hand_over() const {
    const std::string returned = returned_of(file_);
    if (auto marked = is_wal_ ? LockedFile::use_wal(returned) : Result<void>{}; !marked) return marked;
    take_rights(returned, file_);
    if (::rename(returned.c_str(), file_.c_str()) != 0)
      return fail(Code::io, "cannot rename to " + file_ + ": " + std::strerror(errno));
    return sync_directory(file_);
  }

 private:
  Result<void> close(gateway::Gateway& gateway) {
    if (stub_.returning.empty()) {
      ::unlink(returned_of(file_).c_str());  // an older one
      stub_.returning = stub_.database + "~returning";
      if (auto said = write_stub(file_, stub_); !said) return said;
    }
    auto renamed = rename(gateway, stub_.database, stub_.returning);
    // Whoever has found the old name just before has it open by then, and keeps it: drop() will see.
    if (renamed) return gateway.sleep(grace), renamed;
    // A run that was killed had got this far.
    if (is_there(gateway, stub_.returning) && !is_there(gateway, stub_.database)) return {};
    if (renamed.error().code == Code::not_found && shell::SqliteFile::is_one(returned_of(file_))) return {};
    stub_.returning.clear();
    (void)write_stub(file_, stub_);
    if (renamed.error().code == Code::try_again)
      renamed.error() = {
          Code::try_again, "programs have " + file_ + " open, here or on other machines", "end them, and try again", {}};
    return renamed;
  }

  void reopen(gateway::Gateway& gateway) {
    if (!rename(gateway, stub_.returning, stub_.database)) return;
    stub_.returning.clear();
    (void)write_stub(file_, stub_);
  }

  /// Clients that have just gone are waited for a little, this one included.
  static Result<void> rename(gateway::Gateway& gateway, const std::string& from, const std::string& to) {
    const Instant until = net::Loop::now() + patience;
    for (;;) {
      auto renamed = sql::rename_database(gateway.meta(), from, to);
      if (renamed || renamed.error().code != Code::try_again || net::Loop::now() >= until) return renamed;
      gateway.sleep(pause);
    }
  }

  static bool is_there(gateway::Gateway& gateway, const std::string& name) {
    const auto all = gateway.others().list();
    return all && std::ranges::count(*all, name, &sql::NamedDatabase::name) > 0;
  }

  Result<void> write(gateway::Gateway& gateway) {
    bool is_new = false;
    const auto database = gateway.others().find(stub_.returning, is_new);
    if (!database) return std::unexpected(database.error());
    const auto session = gateway.session_in(**database, {});
    if (!session) return std::unexpected(session.error());
    const auto now = gateway.kv().now();
    if (!now) return std::unexpected(now.error());
    const auto file = shell::DumpFile::create(returned_of(file_), shell::Replaces::files, file_);
    if (!file) return std::unexpected(file.error());
    const shell::DumpOptions options{.tables = {},
                                     .as_of = {},
                                     .now = *now,
                                     .progress = [this](uint64_t rows) { progress_.update(rows); },
                                     .left_out = [this](const std::string& line) { context_.note(line); }};
    const gateway::FileSettings settings = (*database)->file_settings();
    const std::string header =
        fmt::format("PRAGMA page_size = {}; PRAGMA auto_vacuum = {}; PRAGMA default_cache_size = {}; PRAGMA cache_size = -2000",
                    settings.page_size, settings.auto_vacuum, settings.default_cache_size);
    if (auto set = (*file)->statement(header); !set) return set;
    if (auto dumped = shell::dump(**session, options, **file); !dumped) return dumped;
    return (*file)->commit();
  }

  /// Nothing to do if a killed run has dropped the database: it had compared it.
  Result<void> compare(gateway::Gateway& gateway) {
    bool is_new = false;
    if (!is_there(gateway, stub_.returning)) return {};
    const auto database = gateway.others().find(stub_.returning, is_new);
    if (!database) return database.error().code == Code::not_found ? Result<void>{} : std::unexpected(database.error());
    const auto session = gateway.session_in(**database, {});
    if (!session) return std::unexpected(session.error());
    const auto schema = (*session)->schema();
    if (!schema) return std::unexpected(schema.error());
    const auto file = shell::SqliteFile::open(returned_of(file_));
    if (!file) return std::unexpected(file.error());
    is_wal_ = (*database)->file_settings().is_wal;
    for (const auto& [id, table] : (*schema)->tables)
      if (auto same = shell::check_same_rows(**session, **file, table); !same) return same;
    return {};
  }

  cli::Context& context_;
  const std::string file_;
  Stub stub_;
  bool is_wal_ = false;
  cli::Progress progress_{"ddb-sqlite", "rows"};
};

}  // namespace

Result<void> give_back(cli::Context& context, const std::string& name) {
  std::error_code none;
  const std::string file = std::filesystem::canonical(name, none).string();
  if (none) return fail(Code::not_found, "cannot open " + name + ": " + none.message());
  ReturnLock lock{file};
  const auto locked = lock.take();
  const auto stub = read_stub(file);
  if (!stub) return std::unexpected(stub.error());
  if (!*stub) return fail(Code::usage, file + " is not adopted", "ddb-sqlite status says where the databases of files are");
  if ((*stub)->database.empty())
    return fail(Code::refused, "the database of " + file + " is the cluster's main one, which cannot go",
                "ddb-dump --sqlite exports it");
  if (!locked) return std::unexpected(locked.error());
  const auto check_path = [&](gateway::Gateway& gateway) -> Result<void> {
    const auto database = open_database(gateway, (*stub)->database);
    return database ? check_enrolled((*database)->file_settings(), **stub, file) : std::unexpected(database.error());
  };
  if (auto may = (*stub)->returning.empty() ? at_cluster(context, **stub, check_path) : Result<void>{}; !may) return may;
  Return back{context, file, **stub};
  if (auto done = at_cluster(context, **stub, [&](gateway::Gateway& gateway) { return back.run(gateway); }); !done) return done;
  return back.hand_over();
}

}  // namespace ddb::sqlite
