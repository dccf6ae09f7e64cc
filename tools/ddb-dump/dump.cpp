#include "dump.hpp"

#include <signal.h>
#include <unistd.h>

#include <utility>

#include "cli/progress.hpp"
#include "shell/dump_file.hpp"

namespace ddb {

namespace {

class Run {
 public:
  Run(cli::Context& context, const gateway::Workplace& at, const DumpArguments& arguments)
      : context_{context}, arguments_{arguments}, loop_{at.loop}, source_{at.source} {}

  Result<void> run() {
    loop_.on_signal({SIGINT, SIGTERM}, [this](int signal) { on_signal(signal); });
    auto done = source_.run(loop_, [this] { return work(); });
    progress_.clear();
    if (signal_ != 0) context_.die_of(signal_);
    return done;
  }

 private:
  Result<void> work() {
    if (auto opened = source_.open(arguments_.database); !opened) return opened;
    auto done = tell();
    source_.close();
    return done;
  }

  Result<void> tell() {
    auto session = source_.session();
    if (!session) return std::unexpected(session.error());
    session_ = std::move(*session);
    const auto now = source_.now();
    auto done = !now ? std::unexpected(now.error()) : arguments_.sqlite.empty() ? to_stdout(*now) : to_file(*now);
    session_.reset();
    return done;
  }

  shell::DumpOptions options(Timestamp now) {
    shell::DumpOptions options{.tables = arguments_.tables, .as_of = arguments_.as_of, .now = now};
    if (!arguments_.sqlite.empty() || isatty(STDOUT_FILENO) == 0) options.progress = [this](uint64_t rows) { progress_.update(rows); };
    if (!arguments_.sqlite.empty()) options.left_out = [this](const std::string& line) { context_.note(line); };
    options.unreadable = [this](const std::string& line) { context_.note(line); };
    return options;
  }

  /// A dump that is cut off has no COMMIT: whoever loads it keeps nothing of it.
  Result<void> to_stdout(Timestamp now) {
    shell::DumpText text{[this](std::string_view lines) -> Result<void> {
      if (context_.out().text(lines)) return {};
      return fail(Code::io, "cannot write the output");
    }};
    if (auto begun = text.begin(); !begun) return begun;
    if (auto done = shell::dump(*session_, options(now), text); !done) return done;
    return text.end();
  }

  Result<void> to_file(Timestamp now) {
    auto file = shell::DumpFile::create(arguments_.sqlite, shell::Replaces::files);
    if (!file) return std::unexpected(file.error());
    if (auto done = shell::dump(*session_, options(now), **file); !done) return done;
    return signal_ == 0 ? (*file)->commit() : fail(Code::failed, "interrupted");
  }

  void on_signal(int signal) {
    if (std::exchange(signal_, signal) != 0) context_.die_of(signal_);
    if (session_) session_->interrupt();
  }

  cli::Context& context_;
  const DumpArguments& arguments_;
  net::Loop& loop_;
  gateway::Source& source_;
  std::unique_ptr<sql::Session> session_;
  cli::Progress progress_{"ddb-dump", "rows"};
  int signal_ = 0;
};

}  // namespace

Result<void> dump(cli::Context& context, const gateway::Workplace& at, const DumpArguments& arguments) {
  return Run{context, at, arguments}.run();
}

}  // namespace ddb
