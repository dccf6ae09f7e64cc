#include "cli/tool.hpp"

#include <fmt/format.h>
#include <signal.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <limits>
#include <map>
#include <set>
#include <system_error>

#include "base/assert.hpp"
#include "base/cause.hpp"
#include "cli/init_process.hpp"
#include "cli/program_audit.hpp"
#include "cli/settings.hpp"
#include "cli/spelling.hpp"
#include "cli/text.hpp"
#include "cli/version_text.hpp"
#include "codec/time_text.hpp"
#include "net/keys.hpp"
#include "net/moved.hpp"
#include "net/wall_clock.hpp"

namespace ddb::cli {

struct Tool::Impl {
  std::string name;
  CLI::App app;
  std::vector<std::unique_ptr<Command>> commands;
  std::string oracle;
  std::string certs;
  Style style;
  std::set<const CLI::App*> with_databases;  // commands whose -d names the directory of a database
  std::string doubtful_directory;  // of -d: it does not exist, and may be meant as the name of a database

  Impl(std::string n, std::string purpose) : name{std::move(n)}, app{std::move(purpose), name} {}
};

namespace {

Result<Format> parse_format(const std::string& text) {
  const auto format = find_format(text);
  if (format) return *format;
  return fail(Code::usage, fmt::format("\"{}\" is not {}", text, all_formats()));
}

Result<std::chrono::microseconds> parse_duration(const std::string& text) {
  static const std::map<std::string, double> units{
      {"us", 1}, {"ms", 1e3}, {"s", 1e6}, {"", 1e6}, {"m", 60e6}, {"h", 3600e6}, {"d", 86400e6}};
  const size_t digits = text.find_first_not_of("0123456789.");
  const std::string number = text.substr(0, digits);
  const auto unit = units.find(digits == std::string::npos ? "" : text.substr(digits));
  if (const auto span = codec::parse_time_span(text); span && unit == units.end() && span->count() <= 1e12) return *span;
  double value = 0;
  if (unit == units.end() || !CLI::detail::lexical_cast(number, value) || value * unit->second > 1e15)
    return fail(Code::usage, fmt::format("\"{}\" is not a duration: write 500ms, 10s, 5m or 1h", text));
  return std::chrono::microseconds{static_cast<int64_t>(value * unit->second)};
}

/// In the largest unit up to seconds that loses nothing.
std::string duration_text(std::chrono::microseconds time) {
  if (time.count() % 1'000'000 == 0) return fmt::format("{}s", time.count() / 1'000'000);
  if (time.count() % 1'000 == 0) return fmt::format("{}ms", time.count() / 1'000);
  return fmt::format("{}us", time.count());
}

template <class T>
Result<T> parse_whole(const std::string& text) {
  using Limits = std::numeric_limits<T>;
  T value{};
  if (CLI::detail::lexical_cast(text, value)) return value;
  return fail(Code::usage, fmt::format("\"{}\" is not a number from {} to {}", text, Limits::min(), Limits::max()));
}

template <class T>
CLI::Option* add(CLI::App* app, const std::string& names, T& value, const std::string& help, const char* type, bool show_default) {
  CLI::Option* const option = app->add_option(names, value, help)->type_name(type);
  return show_default ? option->capture_default_str() : option;
}

/// An option whose text `parse` turns into a value, or refuses.
template <class T, class Parse>
CLI::Option* add_parsed(CLI::App* app, const std::string& names, T& value, const std::string& help, const char* type, Parse parse) {
  return app
      ->add_option_function<std::string>(
          names,
          [&value, names, parse](const std::string& text) {
            auto parsed = parse(text);
            if (!parsed) throw CLI::ValidationError(names, to_string(parsed.error()));
            value = *std::move(parsed);
          },
          help)
      ->type_name(type);
}

template <class T>
CLI::Option* add_whole(CLI::App* app, const std::string& names, T& value, const std::string& help) {
  return add_parsed(app, names, value, help, "N", parse_whole<T>)->default_str(std::to_string(value));
}

/// CLI11's sentences start upper case and may have several lines.
std::string sentence(std::string text) {
  if (text.size() > 1 && std::isupper(static_cast<unsigned char>(text[0])) && !std::isupper(static_cast<unsigned char>(text[1])))
    text[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(text[0])));
  while (!text.empty() && (text.back() == '\n' || text.back() == '.')) text.pop_back();
  return text;
}

int complain(const std::string& tool, const std::string& message, int status) {
  fmt::print(stderr, "{}: {}\n", tool, one_line(message));
  return status;
}

/// Help and version are output like any other.
int print(const std::string& tool, const std::string& text) {
  if (std::fputs(text.c_str(), stdout) >= 0 && std::fflush(stdout) == 0) return exit_done;
  return complain(tool, fmt::format("cannot write the output: {}", std::strerror(errno)), exit_io);
}

/// The one place where exceptions end: constructors of the shells, and Asio.
Result<void> guarded(const std::function<Result<void>()>& body) {
  try {
    return body();
  } catch (const std::system_error& error) {
    return fail(Code::io, error.what());
  } catch (const std::exception& error) {
    return fail(Code::internal, error.what());
  }
}

/// \t, \n, \r and \\ as characters.
std::string with_escapes(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const size_t known = text[i] == '\\' && i + 1 < text.size() ? std::string_view{"tnr\\"}.find(text[i + 1]) : std::string_view::npos;
    out += known == std::string_view::npos ? text[i] : "\t\n\r\\"[known];
    if (known != std::string_view::npos) ++i;
  }
  return out;
}

[[noreturn]] void raise_default(int number) {
  signal(number, SIG_DFL);
  raise(number);
  std::abort();
}

}  // namespace

Result<std::vector<net::Address>> oracle_addresses(std::string_view option) {
  if (!option.empty()) return net::parse_addresses(option);
  const auto known = setting("DDB_ORACLE");
  if (!known) return std::unexpected(Error{Code::usage, "no oracle given", "use --oracle HOST:PORT[,HOST:PORT...] or set DDB_ORACLE"}.with(Cause::no_oracle_given));
  auto addresses = net::parse_addresses(*known);
  if (!addresses) addresses.error().message = "DDB_ORACLE: " + addresses.error().message;
  return addresses;
}

Result<std::vector<net::Address>> Context::oracles() const { return oracle_addresses(oracle_); }

void Context::note(std::string_view message) const { fmt::print(stderr, "{}: {}\n", tool_name_, one_line(message)); }

void Context::die_of(int signal) {
  (void)out_->close();
  raise_default(signal);
}

Command& Command::flag(const std::string& names, bool& value, const std::string& help) {
  last_ = app_->add_flag(names, value, help);
  return *this;
}

Command& Command::option(const std::string& names, std::string& value, const std::string& help) {
  last_ = add(app_, names, value, help, "TEXT", !value.empty());
  return *this;
}

Command& Command::option(const std::string& names, std::vector<std::string>& values, const std::string& help) {
  last_ = add(app_, names, values, help, "TEXT", false);
  if (!last_->get_positional()) last_->allow_extra_args(false);  // -c a b: b is an argument
  return *this;
}

Command& Command::option(const std::string& names, uint64_t& value, const std::string& help) {
  last_ = add_whole(app_, names, value, help);
  return *this;
}

Command& Command::option(const std::string& names, uint32_t& value, const std::string& help) {
  last_ = add_whole(app_, names, value, help);
  return *this;
}

Command& Command::option(const std::string& names, uint16_t& value, const std::string& help) {
  last_ = add_whole(app_, names, value, help);
  return *this;
}

Command& Command::option(const std::string& names, int64_t& value, const std::string& help) {
  last_ = add_whole(app_, names, value, help);
  return *this;
}

Command& Command::option(const std::string& names, double& value, const std::string& help) {
  last_ = add(app_, names, value, help, "X", true);
  return *this;
}

Command& Command::option(const std::string& names, std::optional<std::string>& value, const std::string& help) {
  last_ = add(app_, names, value, help, "TEXT", false);
  return *this;
}

Command& Command::option(const std::string& names, std::optional<uint64_t>& value, const std::string& help) {
  last_ = add_parsed(app_, names, value, help, "N", parse_whole<uint64_t>);
  return *this;
}

Command& Command::option(const std::string& names, net::Address& value, const std::string& help) {
  last_ = add_parsed(app_, names, value, help, "HOST:PORT", [](const std::string& text) { return net::parse_address(text); });
  if (!value.host.empty()) last_->default_str(to_string(value));
  return *this;
}

Command& Command::option(const std::string& names, std::chrono::microseconds& value, const std::string& help) {
  last_ = add_parsed(app_, names, value, help, "TIME", parse_duration);
  last_->default_str(duration_text(value));
  return *this;
}

Command& Command::command_line(std::vector<std::string>& words, const std::string& help) {
  own_arguments_ = app_->get_options([](const CLI::Option* option) { return option->get_positional(); }).size();
  last_ = add(app_, "command", words, help, "TEXT", false);
  return *this;
}

Command& Command::required() {
  DDB_ASSERT(last_ != nullptr);
  last_->required();
  return *this;
}

Command& Command::one_of(const std::vector<std::string>& words) {
  DDB_ASSERT(last_ != nullptr);
  last_->check(CLI::IsMember(words))->type_name("");
  return *this;
}

Command& Command::between(double min, double max) {
  DDB_ASSERT(last_ != nullptr);
  last_->check([min, max](const std::string& text) {
    double value = 0;
    const bool inside = CLI::detail::lexical_cast(text, value) && value >= min && value <= max;
    return inside ? std::string{} : fmt::format("\"{}\" is not a number from {} to {}", text, min, max);
  });
  return *this;
}

Command& Command::with_oracle() {
  app_->add_option("-o,--oracle", tool_->impl_->oracle, "addresses of the cluster's oracles; default: $DDB_ORACLE")
      ->type_name("HOST:PORT[,HOST:PORT...]");
  return with_certs();
}

Command& Command::with_certs() {
  app_->add_option("--certs", tool_->impl_->certs, "directory with this program's keys, see ddb-keys(1); default: $DDB_CERTS")->type_name("DIR");
  uses_keys_ = true;
  return *this;
}

Command& Command::with_oracle_or_data(std::string& directory) {
  with_oracle();
  tool_->impl_->with_databases.insert(app_);
  app_->add_option("-d,--data", directory, "use the database in this directory instead of a cluster")
      ->type_name("DIR")
      ->excludes("--oracle")
      ->check([](const std::string& text) { return text.empty() ? "it names no directory" : ""; });  // an unset variable is no wish for the cluster
  return *this;
}

Command& Command::with_output() {
  static const std::map<std::string_view, std::string> help{{"table", "columns with borders"},
                                                            {"tsv", "tab-separated lines with a header"},
                                                            {"csv", "comma-separated records with a header"},
                                                            {"json", "one JSON object per line"},
                                                            {"quote", "SQL literals"}};
  Tool::Impl& impl = *tool_->impl_;
  add_parsed(app_, "--format", impl.style.format, "default: aligned on a terminal, tsv elsewhere; " + all_formats(), "NAME", parse_format);
  for (const auto& [name, format] : format_names()) {
    const auto told = help.find(name);
    CLI::Option* const flag = app_->add_flag_callback(fmt::format("--{}", name), [&impl, chosen = format] { impl.style.format = chosen; },
                                                      told == help.end() ? "" : told->second);
    if (told == help.end()) flag->group("");  // --format tells of them
  }
  app_->add_flag_callback("--no-header", [&impl] { impl.style.header = false; }, "omit the line of column names");
  return *this;
}

Command& Command::with_output_as_sqlite() {
  Style& style = tool_->impl_->style;
  const auto text = [&](const std::string& name, std::optional<std::string>& value) {
    app_->add_option_function<std::string>(name, [&value](const std::string& given) { value = with_escapes(given); }, "")->group("");
  };
  app_->add_flag_callback("--header", [&style] { style.header = true; }, "")->group("");
  app_->add_flag_callback("--noheader", [&style] { style.header = false; }, "")->group("");
  text("--separator", style.separator);
  text("--newline", style.row_separator);
  text("--nullvalue", style.null);
  return *this;
}

Command& Command::alias(const std::string& word, const std::string& option) {
  aliases_[word] = option;
  return *this;
}

Command& Command::without(std::vector<std::string> words, std::string whose) {
  strangers_ = std::move(words);
  whose_ = std::move(whose);
  return *this;
}

Command& Command::hidden() {
  DDB_ASSERT(last_ != nullptr);
  last_->group("");
  return *this;
}

Command& Command::group(const std::string& heading) {
  app_->option_defaults()->group(heading);
  return *this;
}

Command& Command::example(const std::string& line) {
  const std::string earlier = app_->get_footer();
  app_->footer((earlier.empty() ? "Examples:" : earlier) + "\n  $ " + line);  // without "$", completion would see a command
  return *this;
}

Command& Command::action(Action action) {
  action_ = std::move(action);
  return *this;
}

Tool::Tool(std::string name, std::string purpose)
    : Command{*this, nullptr}, impl_{std::make_unique<Impl>(std::move(name), std::move(purpose))} {
  app_ = &impl_->app;
  app_->set_version_flag("--version", [this] { return version_text(impl_->name); }, "print the version");
  app_->set_help_flag("-h,--help", "print this help");
}

Tool::~Tool() = default;

Command& Tool::command(const std::string& name, const std::string& summary) {
  CLI::App* const app = impl_->app.add_subcommand(name, summary);
  app->option_defaults()->group(app_->get_help_ptr()->get_group());  // CLI11 copies the program's heading and examples
  app->footer(std::string{});
  impl_->app.require_subcommand(1);
  impl_->commands.push_back(std::unique_ptr<Command>{new Command{*this, app}});
  return *impl_->commands.back();
}

int Tool::run(int argc, const char* const* argv, Action chosen) {
  action(std::move(chosen));
  impl_->app.require_subcommand(0, 1);
  return run(argc, argv);
}

/// One dash before a long option becomes two: else "-header" would ask for help, and "-csv" run the SQL "sv". "--" is put before another
/// program's command line, whose options are none of ours.
Result<std::vector<std::string>> Tool::words_of(int argc, const char* const* argv) const {
  std::vector<std::string> words{argv, argv + argc};
  const Command* command = this;
  size_t left = SIZE_MAX;  // arguments before another program's command line
  for (size_t at = 1; at < words.size() && words[at] != "--"; ++at) {
    if (left == 0) {
      words.insert(words.begin() + static_cast<ptrdiff_t>(at), "--");
      break;
    }
    std::string& word = words[at];
    if (!word.starts_with('-') || word == "-") {
      const auto chosen = std::ranges::find_if(impl_->commands, [&](const auto& one) { return one->app_->get_name() == word; });
      if (command != this || chosen == impl_->commands.end()) {
        left -= left == SIZE_MAX ? 0 : 1;
      } else {
        command = chosen->get();
        left = command->own_arguments_.value_or(SIZE_MAX);
      }
      continue;
    }
    const std::string next = at + 1 < words.size() ? words[at + 1] : "";
    const auto is_next = [&](const auto& one) { return one->app_->get_name() == next; };
    if (word == "-h" && !next.empty() && !next.starts_with('-') && std::ranges::none_of(impl_->commands, is_next))
      return fail(Code::usage, "-h is for help and takes no host, so nothing was run; -o names a cluster, and ddb-route -r a gateway");
    if (word == "-d" && impl_->with_databases.contains(command->app_)) {
      if (next.starts_with("postgres://") || next.starts_with("postgresql://"))
        return fail(Code::usage, "-d takes a directory, not a URL; psql connects to that");
      if (!next.empty() && !next.contains('/') && ::access(next.c_str(), F_OK) != 0) impl_->doubtful_directory = next;
    }
    const auto takes_value = command->spell_out(word);
    if (!takes_value) return std::unexpected(takes_value.error());
    if (*takes_value) ++at;
  }
  return words;
}

/// A word with a dash, as CLI11 is to see it; whether its value is the next one.
Result<bool> Command::spell_out(std::string& word) const {
  const auto takes_value = [&](const std::string& name) {
    const CLI::Option* const option = app_->get_option_no_throw(name);
    return option != nullptr && option->get_items_expected_min() > 0;
  };
  const bool long_one = word.starts_with("--");
  const size_t end = std::min(word.find('='), word.size());
  if (!long_one && end > 2) {
    const std::string name = word.substr(1, end - 1);
    const auto other = aliases_.find(name);
    if (std::ranges::find(strangers_, name) != strangers_.end())
      return fail(Code::usage, fmt::format("{} is an option of {}, and nothing here", word.substr(0, end), whose_));
    if (other != aliases_.end() || app_->get_option_no_throw("--" + name) != nullptr) {
      word = (other != aliases_.end() ? other->second : "--" + name) + word.substr(end);
      return spell_out(word);
    }
  }
  if (long_one) return end == word.size() && takes_value(word);
  // Letters in a row: flags, and perhaps one option with its value.
  for (size_t i = 1; i < word.size(); ++i) {
    const std::string letter{'-', word[i]};
    if (app_->get_option_no_throw(letter) == nullptr) break;  // CLI11 says so, unless it is a number
    if (takes_value(letter)) return i + 1 == word.size();
    if (letter == "-h" && word.size() > 2) return fail(Code::usage, fmt::format("\"{}\" is unknown", word));  // nobody has asked for help
  }
  return false;
}

/// "perhaps ddb-x list" if the first argument looks like a misspelt command, and is no file; otherwise empty.
std::string Tool::suggestion() const {
  if (!app_->get_subcommands().empty()) return {};
  std::vector<std::string> words = app_->remaining();
  for (const auto* option : app_->get_options())
    if (option->get_positional() && option->count() > 0) words = option->results();
  if (words.empty() || ::access(words.front().c_str(), F_OK) == 0) return {};
  std::vector<std::string> names;
  for (const auto& command : impl_->commands) names.push_back(command->app_->get_name());
  const std::string meant = nearest(words.front(), names);
  return meant.empty() ? meant : fmt::format("perhaps {} {}", impl_->name, meant);
}

int Tool::run(int argc, const char* const* argv) {
  const std::string& name = impl_->name;
  if (const auto forked = fork_if_init(); !forked) return complain(name, to_string(forked.error()), exit_io);
  signal(SIGPIPE, SIG_IGN);  // a lost peer is an error of one write, not of the process
  const auto words = words_of(argc, argv);
  if (!words) return complain(name, fmt::format("{}: try {} --help", words.error().message, name), exit_usage);
  try {
    std::vector<const char*> texts;
    for (const auto& word : *words) texts.push_back(word.c_str());
    impl_->app.parse(static_cast<int>(texts.size()), texts.data());
  } catch (const CLI::CallForHelp&) {
    return print(name, impl_->app.help());
  } catch (const CLI::CallForVersion&) {
    return print(name, impl_->app.version() + "\n");
  } catch (const CLI::ParseError& error) {
    // A word that nothing took is the likelier reason for whatever else is missing.
    const auto unknown = impl_->app.remaining(true);
    const std::string what = unknown.empty() ? sentence(error.what()) : fmt::format("\"{}\" is unknown", unknown.front());
    if (const std::string hint = suggestion(); !hint.empty()) return complain(name, what + ": " + hint, exit_usage);
    return complain(name, fmt::format("{}: try {} --help", what, name), exit_usage);
  }

  Output out{impl_->style};
  Context context;
  context.tool_name_ = name;
  context.oracle_ = impl_->oracle;
  context.out_ = &out;
  if (const std::string& word = impl_->doubtful_directory; !word.empty())
    context.note(fmt::format("warning: -d means --data, and there is no directory ./{0} yet; for a database of a cluster, write --database {0}", word));
  const auto done = guarded([&] { return act(context); });
  const auto closed = out.close();
  if (out.broken_pipe()) raise_default(SIGPIPE);  // as any filter ends whose reader has gone: the shell sees it, nobody reads of it
  for (const auto& result : {closed, done}) {
    if (result) continue;
    Error error = result.error();
    if (const std::string hint = suggestion(); !hint.empty()) error.hint += (error.hint.empty() ? "" : "; or ") + hint;
    return error.message.empty() ? context.status_.value_or(exit_code(error.code)) : complain(name, to_string(error), exit_code(error.code));
  }
  return context.status_.value_or(exit_done);
}

Result<void> Tool::use_keys() const {
  const auto place = impl_->certs.empty() ? setting("DDB_CERTS") : impl_->certs;
  if (!place) return {};
  auto keys = net::Keys::open(*place);
  if (!keys) return std::unexpected(keys.error());
  if (impl_->certs.empty()) (*keys)->may_be_missing();
  net::Keys::use(*std::move(keys));
  return {};
}

Result<void> Tool::act(Context& context) {
  if (const char* const text = std::getenv("DDB_MOVED"); text != nullptr && *text != 0) {
    auto moved = net::MovedAddresses::parse(text);
    if (!moved) return std::unexpected(moved.error());
    net::MovedAddresses::use(*std::move(moved));
  }
  if (const auto& clock = net::ClockSetting::of_process(); !clock) return std::unexpected(clock.error());
  const bool by_command = std::ranges::any_of(impl_->commands, [](const auto& one) { return one->app_->parsed() && one->uses_keys_; });
  if (by_command || (uses_keys_ && impl_->app.get_subcommands().empty())) {
    if (auto used = use_keys(); !used) return used;
    // Arguments may hold secrets. The line comes first, so that a command that is killed has one too.
    const auto chosen = impl_->app.get_subcommands();
    audit_program("command", "name=" + (chosen.empty() ? impl_->name : chosen.front()->get_name()));
  }
  for (const auto& command : impl_->commands) {
    if (!command->app_->parsed()) continue;
    for (const auto* option : impl_->app.get_options())
      if (option->count() > 0)
        return fail(Code::usage, fmt::format("{} does not go before {}", option->get_name(), command->app_->get_name()));
    return command->action_(context);
  }
  return action_(context);
}

}  // namespace ddb::cli
