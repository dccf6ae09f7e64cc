#include "adopt.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "gateway/writers.hpp"
#include "locked_file.hpp"
#include "place.hpp"
#include "shell/database_import.hpp"
#include "shell/meter.hpp"
#include "shell/same_rows.hpp"
#include "shell/sqlite_file.hpp"
#include "shell/text_import.hpp"
#include "sql/catalog/find_database.hpp"
#include "sql/row/program_collations.hpp"
#include "sql/statistics/table_statistics.hpp"
#include "sqlite/enrolment.hpp"
#include "wal/private_files.hpp"

namespace ddb::sqlite {

namespace {

namespace fs = std::filesystem;

constexpr size_t tables_at_once = 4;  // while one waits for its ranges, another is computed
constexpr Duration poll = std::chrono::milliseconds{5};

std::string marker_of(const std::string& file) { return file + "-adopting"; }

/// The first name that is free: an earlier copy is somebody's backup.
std::string before_of(const std::string& file) {
  std::error_code none;
  std::string name = file + "-before";
  for (int i = 2; fs::exists(name, none); ++i) name = file + "-before." + std::to_string(i);
  return name;
}

Result<void> choose_writers(gateway::Gateway& gateway, const Stub& stub, const std::string& name) {
  const auto writers = name.empty() ? gateway::Writers::turns : gateway::parse_writers(name);
  if (!writers) return std::unexpected(writers.error());
  const auto database = open_database(gateway, stub.database);
  if (!database) return std::unexpected(database.error());
  return gateway::store_writers((*database)->meta(), *writers);
}

/// The application will bring the collations that the file's tables name.
void declare_collations(const shell::SqliteFile& file) {
  const auto names = file.query("PRAGMA collation_list");
  while (names && names->next().value_or(false)) sql::declare_collation(names->text(1));
}

class Adoption {
 public:
  Adoption(cli::Context& context, const AdoptArguments& arguments, std::string file, Stub stub, bool is_wal)
      : context_{context}, arguments_{arguments}, file_{std::move(file)}, stub_{std::move(stub)}, is_wal_{is_wal} {}

  Result<void> run(gateway::Gateway& gateway) {
    if (auto made = make_database(gateway); !made) return made;
    const auto number = sql::find_database_number(gateway.meta(), stub_.database);
    if (!number) return std::unexpected(number.error());
    auto done = fill(gateway);
    // JB8: while this process hung, its database may have been dropped, and the name given to another.
    const auto now = sql::find_database_number(gateway.meta(), stub_.database);
    if (!now && now.error().code != Code::not_found) return std::unexpected(now.error());
    const bool is_own = now && *now == *number;
    if (!is_own) done = fail(Code::failed, "database " + stub_.database + " was dropped meanwhile", "adopt the file again");
    if (done) done = choose_writers(gateway, stub_, arguments_.writers);
    meter_.clear();
    if (!done) {
      if (is_own) (void)gateway.others().drop(stub_.database);
      ::unlink(marker_of(file_).c_str());
    }
    return done;
  }

  /// The last step, with the session's work all on disk.
  Result<void> hand_over() {
    stub_.file = before_of(file_);
    if (auto written = write_stub(marker_of(file_), stub_); !written) return written;
    take_rights(marker_of(file_), file_);
    if (::link(file_.c_str(), stub_.file.c_str()) != 0)
      return fail(Code::cannot_create, "cannot create " + stub_.file + ": " + std::strerror(errno));
    if (::rename(marker_of(file_).c_str(), file_.c_str()) != 0) {
      const int why = errno;
      ::unlink(stub_.file.c_str());
      return fail(Code::io, "cannot rename to " + file_ + ": " + std::strerror(why));
    }
    if (auto synced = sync_directory(file_); !synced) return synced;
    return LockedFile::close_to_all(stub_.file);
  }

  void tell() const {
    context_.out().columns({"table", "rows"});
    for (const auto& [name, rows] : tables_) context_.out().row(name, rows);
  }

 private:
  /// An interrupted run's is made anew: the file may have changed since.
  Result<void> make_database(gateway::Gateway& gateway) {
    const std::string marker = marker_of(file_);
    const auto left = read_stub(marker);
    if (!left) return std::unexpected(left.error());
    if (*left) {
      if (auto dropped = drop_left_database(context_, gateway, (*left)->database); !dropped) return dropped;
    }
    if (auto made = gateway.others().create(stub_.database); !made && !is_empty(gateway, made.error())) {
      if (made.error().code == Code::exists) made.error().hint = "name another one by --database";
      return made;
    }
    return write_stub(marker, stub_);
  }

  /// Made by hand, or by a run that was killed just then.
  bool is_empty(gateway::Gateway& gateway, const Error& error) const {
    bool is_new = false;
    if (error.code != Code::exists) return false;
    const auto there = gateway.others().find(stub_.database, is_new);
    return there && *there && (*there)->catalog().schema()->tables.empty() && (*there)->catalog().schema()->objects().empty();
  }

  Result<void> fill(gateway::Gateway& gateway) {
    bool is_new = false;
    const auto database = gateway.others().find(stub_.database, is_new);
    if (!database) return std::unexpected(database.error());
    const auto open = [&]() -> Result<std::unique_ptr<sql::Session>> {
      return gateway.session_in(**database, shell::import_session_options());
    };
    auto first = open();
    if (!first) return std::unexpected(first.error());
    auto file = shell::SqliteFile::open(file_);
    if (!file) return std::unexpected(file.error());
    stub_.user_version = static_cast<int32_t>((*file)->setting("user_version").value_or(0));
    stub_.application_id = static_cast<int32_t>((*file)->setting("application_id").value_or(0));
    if (auto kept = keep_settings(**file, **database); !kept) return kept;
    declare_collations(**file);
    size_t left_out = 0;
    shell::DatabaseImport import{**file,
                                 {.tables = {},
                                  .report = [&](std::string_view line) { ++left_out, meter_.clear(), context_.note(line); },
                                  .progress = [&](const auto& done, const auto& all) { meter_.update(done, all); },
                                  .module_tables = true}};
    if (auto planned = import.plan(**first); !planned) return planned;
    if (left_out > 0 && !arguments_.leave_out)
      return fail(Code::refused, file_ + " has objects that ddb does not take", "--leave-out goes on without them");
    auto done = fill_tables(gateway, import, **first, open);
    if (done) done = import.finish(**first);
    if (done && left_out > 0 && !arguments_.leave_out)
      done = fail(Code::refused, file_ + " has objects that ddb does not take", "--leave-out goes on without them");
    return done ? verify(import, **file, **first) : done;
  }

  Result<void> keep_settings(const shell::SqliteFile& file, gateway::OpenDatabase& database) const {
    return database.change_file_settings([&](gateway::FileSettings& settings) {
      settings = {.is_wal = is_wal_,
                  .page_size = file.setting("page_size").value_or(settings.page_size),
                  .auto_vacuum = file.setting("auto_vacuum").value_or(0),
                  .default_cache_size = std::max<int64_t>(file.setting("default_cache_size").value_or(0), 0),
                  .refuses_other_paths = arguments_.paths == "enrolled",
                  .paths = {{.path = file_}}};
    });
  }

  /// Several tables at once; the first error lets the others end, and is the one told.
  template <class Open>
  Result<void> fill_tables(gateway::Gateway& gateway, shell::DatabaseImport& import, sql::Session& first, const Open& open) {
    Result<void> done;
    size_t working = 0;
    std::vector<std::unique_ptr<sql::Session>> others;
    const auto work_on = [&](sql::Session& session) {
      for (;;) {
        const auto more = import.import_next(session);
        if (!more && done) done = std::unexpected(more.error());
        if (!more || !*more) return;
      }
    };
    for (size_t i = 1; i < std::min(tables_at_once, import.tables().size()); ++i) {
      auto other = open();
      if (!other) break;  // the first does it alone
      others.push_back(*std::move(other));
      ++working;
      gateway.fibers().spawn([&, session = others.back().get()] {
        work_on(*session);
        --working;
      });
    }
    work_on(first);
    while (working > 0) gateway.sleep(poll);  // NOLINT(bugprone-infinite-loop): fibers count it down
    return done;
  }

  Result<void> verify(const shell::DatabaseImport& import, const shell::SqliteFile& file, sql::Session& session) {
    struct Count final : sql::RowSink {
      Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
      Result<void> row(std::span<const sql::ValueView> values) override {
        return rows = static_cast<uint64_t>(std::get<int64_t>(values[0])), Result<void>{};
      }
      uint64_t rows = 0;
    };
    const auto schema = session.schema();
    if (!schema) return std::unexpected(schema.error());
    for (const auto& table : import.tables()) {
      const sql::Table* const made = (*schema)->find_table(table.from.name);
      if (made == nullptr) return fail(Code::internal, "table " + table.from.name + " has not arrived");
      Count count;
      const auto counted = session.execute(shell::count_query(*made), {}, count);
      if (!counted) return std::unexpected(counted.error().error);
      if (count.rows != table.from.rows)
        return fail(Code::internal, "of " + std::to_string(table.from.rows) + " rows of " + table.from.name + " " +
                                        std::to_string(count.rows) + " arrived");
      if (auto same = shell::check_same_rows(session, file, *made); !same) return same;
      tables_.emplace_back(table.from.name, count.rows);
      // Programs presume a table without statistics to be small. If this fails, they find out by themselves.
      if (count.rows >= sql::TableStatistics::large_rows) (void)session.execute("ANALYZE " + sql::quote_name(made->name));
    }
    return {};
  }

  cli::Context& context_;
  const AdoptArguments& arguments_;
  const std::string file_;
  Stub stub_;
  const bool is_wal_;
  std::vector<std::pair<std::string, uint64_t>> tables_;
  shell::Meter meter_{"ddb-sqlite", false};
};

/// Of a run that was killed behind its last step.
Result<void> complete(cli::Context& context, const std::string& file, const Stub& stub) {
  context.note(file + " is adopted already: its database is " + stub.database);
  std::error_code none;
  return stub.file.empty() || !shell::SqliteFile::is_one(stub.file) || !fs::exists(stub.file, none)
             ? Result<void>{}
             : LockedFile::close_to_all(stub.file);
}

std::string about_copies(const std::string& file, const AdoptArguments& arguments) {
  return "a copy of " + file + " is no backup: " +
         (arguments.paths == "enrolled" ? "it holds no data, and is refused at any path that ddb-sqlite enrol has not listed"
                                        : "it opens the same live database, unless you say --paths enrolled");
}

Result<Stub> stub_for(const cli::Context& context, const AdoptArguments& arguments, const std::string& file) {
  Stub stub;
  stub.database = arguments.database.empty() ? fs::path{file}.stem().string() : arguments.database;
  if (!arguments.directory.empty()) {
    std::error_code error = wal::make_private_directory(arguments.directory);
    if (!error) stub.data = fs::canonical(arguments.directory, error).string();
    if (error) return fail(Code::cannot_create, "cannot create " + arguments.directory + ": " + error.message());
    if (const auto warning = wal::open_directory_warning(arguments.directory)) context.note(*warning);
    return stub;
  }
  const auto oracles = context.oracles();
  if (!oracles) return std::unexpected(oracles.error());
  for (const auto& address : *oracles) stub.oracles += (stub.oracles.empty() ? "" : ",") + net::to_string(address);
  return stub;
}

}  // namespace

Result<void> adopt(cli::Context& context, const AdoptArguments& arguments) {
  std::error_code none;
  const std::string file = fs::canonical(arguments.file, none).string();
  if (none) return fail(Code::not_found, "cannot open " + arguments.file + ": " + none.message());
  const auto there = read_stub(file);
  if (!there) return std::unexpected(there.error());
  if (const auto known = arguments.writers.empty() ? gateway::Writers::turns : gateway::parse_writers(arguments.writers); !known)
    return std::unexpected(known.error());
  if (!arguments.paths.empty() && arguments.paths != "any" && arguments.paths != "enrolled")
    return fail(Code::usage, "--paths cannot be " + arguments.paths, "say any or enrolled");
  if (*there && !arguments.paths.empty()) {
    const auto choose = [&](gateway::FileSettings& settings) {
      settings.refuses_other_paths = arguments.paths == "enrolled";
      enrol(settings, **there, file);
    };
    if (auto chosen = change_settings(context, **there, choose); !chosen) return chosen;
    context.note(about_copies(file, arguments));
  }
  if (*there && !arguments.writers.empty()) {
    const auto choose = [&](gateway::Gateway& gateway) { return choose_writers(gateway, **there, arguments.writers); };
    if (auto chosen = at_cluster(context, **there, choose); !chosen) return chosen;
    context.note("the writers of " + file + " are " + arguments.writers + " from now on");
  }
  if (*there) return complete(context, file, **there);
  if (!shell::SqliteFile::is_one(file))
    return fail(Code::bad_data, file + " is no SQLite database", "it may be encrypted or damaged: see what sqlite3 says of it");
  const auto stub = stub_for(context, arguments, file);
  if (!stub) return std::unexpected(stub.error());
  if (auto fits = to_text(*stub); !fits) return std::unexpected(fits.error());
  const auto locked = LockedFile::open(file);
  if (!locked) return std::unexpected(locked.error());
  Adoption adoption{context, arguments, file, *stub, (*locked)->had_wal()};
  if (auto done = at_cluster(context, *stub, [&](gateway::Gateway& gateway) { return adoption.run(gateway); }); !done) {
    (*locked)->give_up();
    return done;
  }
  if (auto done = adoption.hand_over(); !done) return done;
  // The path is enrolled already. If this fails, only an overwritten stub goes unnoticed.
  (void)change_settings(context, *stub, [&](gateway::FileSettings& settings) { enrol(settings, *stub, file); });
  adoption.tell();
  context.note(about_copies(file, arguments));
  return {};
}

}  // namespace ddb::sqlite
