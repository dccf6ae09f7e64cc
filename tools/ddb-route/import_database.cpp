#include "import_database.hpp"

#include <signal.h>

#include <utility>

#include "shell/database_import.hpp"
#include "shell/file_input.hpp"

namespace ddb::route {

namespace {

constexpr size_t tables_at_once = 4;  // while one waits for its ranges, another is computed
constexpr Duration poll = std::chrono::milliseconds{5};

class DatabaseRun {
 public:
  DatabaseRun(cli::Context& context, const gateway::Workplace& at, const ImportArguments& arguments)
      : context_{context}, arguments_{arguments}, loop_{at.loop}, source_{at.source}, meter_{"ddb-route", arguments.progress} {}

  Result<void> run(const std::optional<Error>& if_none) {
    loop_.on_signal({SIGINT, SIGTERM}, [this](int signal) { on_signal(signal); });
    auto done = source_.run(loop_, [&] { return work(if_none); });
    meter_.clear();
    if (signal_ == 0) return done;
    if (!done) context_.note(to_string(done.error()));
    context_.die_of(signal_);
  }

 private:
  using Session = std::unique_ptr<sql::Session>;

  Result<std::unique_ptr<shell::SqliteFile>> open_stream() {
    const auto input = shell::FileInput::open(arguments_.file, loop_, source_.fibers());
    if (!input) return std::unexpected(input.error());
    input_ = input->get();
    auto file = shell::SqliteFile::open_copy(input_->name(), [this] { return input_->read_contents(); });
    input_ = nullptr;
    return file;
  }

  Result<void> work(const std::optional<Error>& if_none) {
    const auto file = if_none ? open_stream() : shell::SqliteFile::open(arguments_.file);
    if (!file) return std::unexpected(file.error());
    if (*file == nullptr) return std::unexpected(*if_none);
    (*file)->substitute_collation(arguments_.collation);
    if (auto opened = source_.open(arguments_.database); !opened) return opened;
    auto done = import(**file);
    sessions_.clear();
    source_.close();
    return done;
  }

  Result<sql::Session*> session() {
    auto opened = source_.session(shell::import_session_options());
    if (!opened) return std::unexpected(opened.error());
    sessions_.push_back(*std::move(opened));
    return sessions_.back().get();
  }

  Result<void> import(shell::SqliteFile& file) {
    const auto first = session();
    if (!first) return std::unexpected(first.error());
    shell::DatabaseImport import{file,
                                 {.tables = arguments_.tables,
                                  .report = [this](std::string_view line) { tell(line); },
                                  .progress = [this](const auto& done, const auto& all) { meter_.update(done, all); },
                                  .existing = arguments_.existing == "replace" ? shell::Existing::replace
                                              : arguments_.existing == "skip"  ? shell::Existing::skip
                                                                               : shell::Existing::bad,
                                  .is_remote = source_.own() == nullptr,
                                  .resume = arguments_.resume.value_or(""),
                                  .batch = arguments_.batch,
                                  .yield = [this] { source_.sleep({}); }}};
    import_ = &import;
    const auto planned = import.plan(**first);
    auto done = planned ? fill(import, **first) : planned;
    import_ = nullptr;
    if (!planned) return planned;
    if (done) done = import.finish(**first);
    if (!done) {
      if (done.error().hint.empty()) done.error().hint = import.standing();
      else tell(import.standing());
    }
    print(import);
    return done;
  }

  /// Several tables at once; the first error lets the others end, and is the one told.
  Result<void> fill(shell::DatabaseImport& import, sql::Session& first) {
    Result<void> done;
    size_t working = 0;
    const auto work_on = [&](sql::Session& session) {
      for (;;) {
        const auto more = import.import_next(session);
        if (!more && done) done = std::unexpected(more.error());
        if (!more || !*more) return;
      }
    };
    // With checkpoints, each new table would make the batches of the others conflict.
    for (size_t i = 1; !arguments_.resume && i < std::min(tables_at_once, import.tables().size()); ++i) {
      const auto other = session();
      if (!other) break;  // the first does it alone
      ++working;
      source_.fibers().spawn([&, other = *other] {
        work_on(*other);
        --working;
      });
    }
    work_on(first);
    while (working > 0) source_.sleep(poll);
    return done;
  }

  void tell(std::string_view line) {
    meter_.clear();
    context_.note(line);
  }

  void print(const shell::DatabaseImport& import) {
    meter_.clear();
    context_.out().columns({"table", "rows"});
    for (const auto& table : import.tables())
      if (table.done) context_.out().row(table.from.name, table.rows);
  }

  void on_signal(int signal) {
    if (std::exchange(signal_, signal) != 0) context_.die_of(signal_);
    if (input_ != nullptr) input_->cancel();
    if (import_ != nullptr) import_->stop();
    for (const auto& one : sessions_) one->interrupt();
  }

  cli::Context& context_;
  const ImportArguments& arguments_;
  net::Loop& loop_;
  gateway::Source& source_;
  std::vector<Session> sessions_;
  shell::Meter meter_;
  shell::DatabaseImport* import_ = nullptr;  // while it fills tables
  shell::FileInput* input_ = nullptr;        // while it is copied
  int signal_ = 0;
};

}  // namespace

Result<void> import_database(cli::Context& context, const gateway::Workplace& at, const ImportArguments& arguments,
                             const std::optional<Error>& if_none) {
  return DatabaseRun{context, at, arguments}.run(if_none);
}

}  // namespace ddb::route
