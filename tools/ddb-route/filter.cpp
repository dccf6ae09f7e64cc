#include "filter.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "cli/progress.hpp"
#include "cli/text.hpp"
#include "prompt.hpp"
#include "shell/commands.hpp"
#include "shell/completion.hpp"
#include "shell/file_input.hpp"
#include "shell/meter.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/numbering/database_numbers.hpp"

namespace ddb::route {

namespace {

using shell::FileInput;
using shell::Script;

constexpr Duration progress_after = std::chrono::seconds{1};  // of a statement that shows nothing
constexpr Duration progress_again = std::chrono::milliseconds{200};

/// One run: opens a session, feeds it all texts, closes it.
class Filter {
 public:
  Filter(cli::Context& context, const gateway::Workplace& at, const FilterOptions& options)
      : context_{context},
        options_{options},
        interactive_{options.commands.empty() && options.files.empty() && !options.no_prompt && isatty(STDIN_FILENO) == 1},
        loop_{at.loop},
        source_{at.source},
        ticker_{loop_},
        database_{at.name} {}

  Result<void> run() {
    if (auto checked = check_name(); !checked) return checked;
    loop_.on_signal({SIGINT, SIGTERM}, [this](int signal) { on_signal(signal); });
    auto done = source_.run(loop_, [this] { return work(); });
    meter_.clear();
    if (signal_ != 0) context_.die_of(signal_);
    return done;
  }

 private:
  Result<void> work() {
    if (auto opened = source_.open(options_.database); !opened) return opened;
    auto done = options_.txn_id ? run_named(*options_.txn_id) : run_session(nullptr);
    source_.close();
    return done;
  }

  Result<void> run_session(env::Kv* named) {
    auto session = named != nullptr ? source_.own()->session(*named, session_options()) : source_.session(session_options());
    if (!session) return std::unexpected(session.error());
    session_ = std::move(*session);
    session_->screen_comments();
    if (auto chosen = session_->migration(options_.migration); !chosen) return chosen;
    Script script{*session_, context_.out(), script_options()};
    shell::Outlet outlet{context_.out(), screen(), loop_, source_.fibers()};
    shell::Commands commands{{.out = context_.out(), .outlet = outlet, .script = script, .session = *session_, .unique_check = session_options().unique_check, .loop = loop_,
                                .fibers = source_.fibers(), .now = [this] { return source_.now(); },
                                .report = [this](std::string_view line) { note(line); }, .database = database_,
                                .exit_with = [this](int status) { context_.exit_with(status); }}};
    script_ = &script;
    outlet_ = &outlet;
    commands_ = &commands;
    script.settings().echo = options_.echo;
    auto done = prepare(script);
    if (done) done = interactive_ ? converse(script) : run_texts(script);
    session_.reset();
    script_ = nullptr;
    return done;
  }

  Result<void> check_name() const {
    if (!options_.txn_id) return {};
    if (options_.keep_going || options_.batch > 0)
      return fail(Code::usage, "--txn-id makes all of a run one transaction", "leave out --keep-going and --batch");
    if (interactive_) return fail(Code::usage, "--txn-id is not for a prompt", "name a file, or use -c");
    if (source_.own() == nullptr) return fail(Code::usage, "--txn-id does not go with -r", "PRAGMA transaction_id names a transaction there");
    return sql::check_txn_name(*options_.txn_id);
  }

  /// What is committed under this name already is a success as well: so a run can be repeated until it succeeds.
  Result<void> run_named(const std::string& name) {
    env::Kv& kv = source_.own()->kv();
    const uint64_t database = source_.own()->catalog().numbers().database();
    const auto before = sql::find_outcome(kv, sql::TxnName{name, database});
    if (!before) return std::unexpected(before.error());
    if (before->known) return taken(name, *before->known);
    sql::NamedKv named{kv, name, before->read_ts, database};
    auto done = run_session(&named);
    if (done) done = named.finish();
    if (done) return done;
    // Whatever failed may have failed because another run was faster, or only the answer to the commit was lost.
    const auto now = named.outcome();
    return now && now->known ? taken(name, *now->known) : done;
  }

  Result<void> taken(const std::string& name, const sql::KnownOutcome& known) {
    if (known.outcome == sql::TxnOutcome::aborted)
      return fail(Code::refused, fmt::format("transaction {} was given up by ddb-route outcome", name), "run it under another name");
    context_.note(fmt::format("transaction {} was committed, at {}: nothing more was done", name, cli::utc(known.since.millis())));
    return {};
  }

  /// A text that ends with its first error may learn of an existing key as late as COMMIT, and spares a request
  /// for every row. Who goes on after an error has to know at once.
  sql::SessionOptions session_options() const {
    sql::SessionOptions options;
    const bool load = !interactive_ && !options_.keep_going && options_.commands.empty();
    options.unique_check = load ? sql::UniqueCheck::at_commit : sql::UniqueCheck::at_statement;
    return options;
  }

  shell::ScriptOptions script_options() {
    shell::ScriptOptions options;
    options.keep_going = options_.keep_going;
    options.batch = options_.txn_id ? shell::batch_whole : options_.batch;
    options.report = [this](const shell::Complaint& complaint) {
      meter_.clear();
      context_.out().flush();  // rows before the error come before it
      if (context_.out().format() == cli::Format::json) fmt::print(stderr, "{}\n", json_line(complaint));
      else context_.note(text_line(complaint));
    };
    options.note = [this](std::string_view line) { note(line); };
    options.skip_virtual = options_.skip_virtual;
    options.read_only = options_.read_only;
    if (!interactive_) options.progress = [this] { show_progress(); };
    options.command = [this](std::string_view line) { return commands_->run(line); };
    options.before = [this] { begin_statement(); };
    options.after = [this] { return end_statement(); };
    return options;
  }

  void note(std::string_view line) {
    meter_.clear();
    context_.out().flush();
    context_.note(line);
  }

  /// Of texts that come from files; a statement for each row makes it often.
  void show_progress() {
    if (input_ != nullptr) meter_.update({static_cast<uint64_t>(session_->total_changes()), input_->bytes_read()}, {0, input_->bytes()});
  }

  std::unique_ptr<shell::Screen> screen() {
    if (isatty(STDOUT_FILENO) == 0) return nullptr;
    return std::make_unique<shell::Screen>(!options_.no_pager, [this] { clear_line(); }, loop_, source_.fibers());
  }

  /// One timer for all statements: a load has a million, each soon over.
  void begin_statement() {
    outlet_->begin();
    ++statement_;
    running_ = true;
    if (!watched_ || std::exchange(ticking_, true)) return;
    ticker_.after(progress_after, [this] { tick(); });
  }

  /// Requests are what every long statement makes; how many there will be nobody knows.
  void tick() {
    ticking_ = running_;
    if (!running_) return;
    if (std::exchange(ticked_, statement_) != statement_) {
      statement_requests_ = source_.requests();
      statement_progress_.emplace("ddb-route", "requests");
    }
    statement_progress_->update(source_.requests() - statement_requests_);
    ticker_.after(progress_again, [this] { tick(); });
  }

  void clear_line() {
    statement_progress_.reset();
    ticked_ = 0;
    meter_.clear();
  }

  void stop_ticking() {
    ticker_.cancel();
    ticking_ = running_ = false;
    clear_line();
  }

  Result<void> end_statement() {
    running_ = false;
    if (statement_progress_) clear_line();
    return outlet_->end();
  }

  Result<void> prepare(Script& script) {
    if (auto named = check_file_names(); !named) return named;
    if (options_.read_only)
      if (auto set = session_->execute("PRAGMA query_only = ON"); !set) return std::unexpected(set.error().error);
    auto done = options_.init.empty() ? Result<void>{} : run_file(script, options_.init);
    for (const auto& text : options_.before)
      if (done) done = run_command(script, text);
    return done;
  }

  /// Users of psql name a database where ddb-route takes a file, and their commands must not run in another one.
  Result<void> check_file_names() const {
    const auto may_make_files = [](const std::string& command) { return command.starts_with('.'); };
    if (options_.commands.empty() || std::ranges::any_of(options_.commands, may_make_files)) return {};
    for (const std::string& path : options_.files) {
      std::error_code error;
      const bool is_word = path != "-" && path.find_first_of("./") == std::string::npos;
      if (std::filesystem::is_directory(path, error))
        return fail(Code::failed, fmt::format("cannot open {}: Is a directory", path), "a database is named with --database, and its directory with --data");
      if (is_word && !std::filesystem::exists(path, error))
        return fail(Code::failed, fmt::format("cannot open {}: No such file or directory", path), "a database is named with --database");
    }
    return {};
  }

  Result<void> run_texts(Script& script) {
    Result<void> first{};
    const auto may_go_on = [&](Result<void> done) {
      if (!done && first) first = done;
      return done || script.settings().keep_going;
    };
    for (const auto& text : options_.commands)
      if (!may_go_on(run_command(script, text))) return first;
    std::vector<std::string> files = options_.files;
    if (files.empty() && options_.commands.empty()) files.push_back("-");
    for (const auto& path : files)
      if (!may_go_on(run_file(script, path))) return first;
    may_go_on(script.finish());
    return first;
  }

  /// The text of -c is whole: its end is a statement's end.
  Result<void> run_command(Script& script, std::string_view text) {
    std::string_view next = text;
    return script.run("-c", [&]() -> Result<std::string_view> { return std::exchange(next, {}); },
                      Script::Ending::whole);
  }

  Result<void> run_file(Script& script, const std::string& path) {
    auto input = FileInput::open(path, loop_, source_.fibers());
    if (!input) return std::unexpected(input.error());
    input_ = input->get();
    auto done = script.run(input_->name(), [this] {
      context_.out().flush();  // who reads the rows need not wait for more text
      return input_->read();
    }, Script::Ending::may_be_cut);
    input_ = nullptr;
    return done;
  }

  Result<void> converse(Script& script) {
    if (source_.own() == nullptr) (void)session_->schema();  // for completion
    Prompt prompt{loop_, source_.fibers(), [this](std::string_view line, size_t& word) { 
                    const auto schema = source_.schema() ? source_.schema() : session_->present_schema();
                    return schema ? shell::completions(*schema, line, word) : std::vector<std::string>{};
                  }};
    prompt_ = &prompt;
    loop_.on_signal({SIGTSTP, SIGWINCH}, [this](int signal) {
      if (prompt_ != nullptr) signal == SIGTSTP ? prompt_->suspend() : prompt_->resize();
    });
    (void)script.run("stdin", [&]() -> Result<std::string_view> {  // errors were shown
      context_.out().interrupted();
      return prompt.read(script.inside_statement());
    }, Script::Ending::typed);
    prompt_ = nullptr;
    session_->rollback();
    return {};
  }

  /// A prompt survives ^C; anything else ends, in order the first time, at once the second.
  void on_signal(int signal) {
    if (prompt_ != nullptr && signal == SIGINT) {
      if (!prompt_->reading()) {
        stop_ticking();
        std::fputc('\n', stderr);  // behind the ^C that the terminal shows
        return session_->interrupt();
      }
      script_->forget();
      return prompt_->drop_line();
    }
    if (std::exchange(signal_, signal) != 0) context_.die_of(signal_);
    if (script_ != nullptr) script_->stop();
    if (input_ != nullptr) input_->cancel();
    if (prompt_ != nullptr) prompt_->leave();
    if (session_) session_->interrupt();
  }

  cli::Context& context_;
  const FilterOptions& options_;
  const bool interactive_;
  net::Loop& loop_;
  gateway::Source& source_;
  std::unique_ptr<sql::Session> session_;
  const bool watched_ = isatty(STDERR_FILENO) == 1;  // by somebody who wants to see progress
  net::Timer ticker_;
  const std::string database_;
  shell::Outlet* outlet_ = nullptr;      // while there is a session, and so on
  shell::Commands* commands_ = nullptr;
  shell::Meter meter_{"ddb-route", options_.progress};
  std::optional<cli::Progress> statement_progress_;  // of one that takes long
  uint64_t statement_requests_ = 0;  // made before it
  uint64_t statement_ = 0;  // its number
  uint64_t ticked_ = 0;     // the one that ran at the last tick
  bool running_ = false;
  bool ticking_ = false;
  FileInput* input_ = nullptr;       // being read
  Prompt* prompt_ = nullptr;         // open
  Script* script_ = nullptr;
  int signal_ = 0;
};

}  // namespace

Result<void> filter(cli::Context& context, const gateway::Workplace& at, const FilterOptions& options) {
  return Filter{context, at, options}.run();
}

}  // namespace ddb::route
