#include "import.hpp"

#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <utility>

#include "import_database.hpp"
#include "shell/file_input.hpp"
#include "shell/import.hpp"
#include "shell/meter.hpp"
#include "shell/sqlite_file.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::route {

namespace {

using shell::RecordFormat;

Result<RecordFormat> format_of(const ImportArguments& arguments) {
  if (arguments.csv + arguments.tsv + arguments.json > 1) return fail(Code::usage, "a file has one format", "choose one of --csv, --tsv and --json");
  std::string name = sql::to_lower(arguments.file);
  for (const std::string_view end : {".gz", ".gzip", ".zst", ".zstd"})
    if (name.ends_with(end)) name.resize(name.size() - end.size());
  const auto named = [&](std::string_view end) { return name.ends_with(end); };
  if (arguments.tsv) return RecordFormat::tsv;
  if (arguments.json) return RecordFormat::json;
  if (arguments.csv || named(".csv")) return RecordFormat::csv;
  if (named(".tsv") || named(".tab")) return RecordFormat::tsv;
  if (named(".json") || named(".jsonl") || named(".ndjson")) return RecordFormat::json;
  if (std::error_code error; arguments.file != "-" && !std::filesystem::exists(arguments.file, error))
    return fail(Code::not_found, "cannot open " + arguments.file + ": No such file or directory");
  if (std::error_code error; std::filesystem::is_directory(arguments.file, error))
    return fail(Code::usage, arguments.file + " is a directory", "name a file");
  if (named(".sql") || named(".dump")) return fail(Code::usage, arguments.file + " is SQL by its name", "ddb-route " + arguments.file + " runs it");
  if (named(".db") || named(".db3") || named(".sqlite") || named(".sqlite3"))
    return fail(Code::bad_data, arguments.file + " is no SQLite database, but for its name", "it may be empty, encrypted or damaged: see what sqlite3 says of it");
  return fail(Code::usage, "the name of " + arguments.file + " does not tell its format", "say --csv, --tsv or --json");
}

/// In a pipe, or compressed: only reading tells.
bool may_be_database(const ImportArguments& arguments) {
  if (arguments.csv || arguments.tsv || arguments.json) return false;
  std::error_code error;
  return arguments.file == "-" ? isatty(STDIN_FILENO) == 0 : std::filesystem::exists(arguments.file, error) && !std::filesystem::is_directory(arguments.file, error);
}

Result<shell::ImportOptions> options_of(const ImportArguments& arguments) {
  const auto format = format_of(arguments);
  if (!format) return std::unexpected(format.error());
  if (arguments.tables.size() != 1) return fail(Code::usage, "rows go to one table", "name it after the file; only a SQLite database has several");
  if (!arguments.collation.empty()) return fail(Code::usage, "--collation is for a SQLite database", "leave it out");
  shell::ImportOptions options;
  if (arguments.separator) {
    const std::string separator = *arguments.separator == "\\t" ? "\t" : *arguments.separator;
    if (separator.size() != 1 || separator == "\"" || separator == "\n") return fail(Code::usage, "--separator takes one character, no quote and no newline");
    options.separator = separator.front();
  }
  options.table = arguments.tables.front();
  options.format = *format;
  options.decimal = arguments.decimal.empty() ? '\0' : arguments.decimal.front();
  options.header = !arguments.no_header;
  options.create = arguments.create || arguments.infer_types;
  if (arguments.existing == "skip") options.existing = shell::Existing::skip;
  if (arguments.existing == "replace") options.existing = shell::Existing::replace;
  options.from_line = arguments.from_line;
  options.resume = arguments.resume.value_or("");
  options.batch = arguments.batch;
  options.bad_max = arguments.bad_max;
  return options;
}

class Run {
 public:
  Run(cli::Context& context, const gateway::Workplace& at, const ImportArguments& arguments, shell::ImportOptions options)
      : context_{context}, arguments_{arguments}, options_{std::move(options)}, loop_{at.loop}, source_{at.source}, meter_{"ddb-route", arguments.progress} {
    options_.report = [this](std::string_view line) {
      meter_.clear();
      context_.note(line);
    };
    options_.progress = [this](uint64_t rows) { meter_.update({rows, input_->bytes_read()}, {0, input_->bytes()}); };
  }

  Result<void> run() {
    loop_.on_signal({SIGINT, SIGTERM}, [this](int signal) { on_signal(signal); });
    auto done = source_.run(loop_, [this] { return work(); });
    meter_.clear();
    tell();
    if (signal_ != 0) context_.die_of(signal_);
    return done;
  }

 private:
  Result<void> work() {
    if (auto opened = source_.open(arguments_.database); !opened) return opened;
    auto done = import();
    source_.close();
    return done;
  }

  Result<void> import() {
    auto input = shell::FileInput::open(arguments_.file, loop_, source_.fibers());
    if (!input) return std::unexpected(input.error());
    if (arguments_.infer_types) {
      if (auto kept = (*input)->keep(); !kept) return kept;
      options_.rewind = [&] { return (*input)->rewind(); };
    }
    sql::SessionOptions load;
    load.unique_check = sql::UniqueCheck::at_commit;
    auto loading = source_.session(load);
    if (!loading) return std::unexpected(loading.error());
    auto careful = source_.session();
    if (!careful) return std::unexpected(careful.error());
    shell::Import import{**loading, **careful, options_};
    input_ = input->get();
    interrupt_ = [&] {
      (*input)->cancel();
      (*loading)->interrupt();
      (*careful)->interrupt();
    };
    auto done = import.run((*input)->name(), [&] { return (*input)->read(); }, counts_);
    interrupt_ = {};
    return done;
  }

  void tell() {
    context_.out().columns({"table", "rows", "bad", "next_line"});
    context_.out().row(options_.table, counts_.rows, counts_.bad, counts_.next_line);
  }

  void on_signal(int signal) {
    if (std::exchange(signal_, signal) != 0) context_.die_of(signal_);
    if (interrupt_) interrupt_();
  }

  cli::Context& context_;
  const ImportArguments& arguments_;
  shell::ImportOptions options_;
  net::Loop& loop_;
  gateway::Source& source_;
  shell::ImportCounts counts_;
  std::function<void()> interrupt_;
  shell::FileInput* input_ = nullptr;  // while it is read
  shell::Meter meter_;
  int signal_ = 0;
};

}  // namespace

Result<void> import(cli::Context& context, const gateway::Workplace& at, const ImportArguments& arguments) {
  if (arguments.resume == "") return fail(Code::usage, "--resume takes a name", "choose one for this import, and give it each time");
  if (shell::SqliteFile::is_one(arguments.file)) return import_database(context, at, arguments);
  if (const auto format = format_of(arguments); !format && may_be_database(arguments))
    return import_database(context, at, arguments, format.error());
  auto options = options_of(arguments);
  if (!options) return std::unexpected(options.error());
  return Run{context, at, arguments, *std::move(options)}.run();
}

}  // namespace ddb::route
