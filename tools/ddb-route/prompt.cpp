#include "prompt.hpp"

#include <fcntl.h>
#include <histedit.h>
#include <locale.h>
#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cwchar>
#include <deque>
#include <fstream>
#include <optional>

#include "cli/text.hpp"
#include "shell/completion.hpp"
#include "shell/descriptor.hpp"
#include "shell/psql_aliases.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::route {

namespace {

constexpr int history_lines_max = 10'000;
constexpr size_t listed_max = 100;  // completions
constexpr wchar_t paste_end[] = L"\x1b[201~";

/// Terminals mark pasted text when asked to: its tabs and newlines are text then.
void mark_pastes(bool on) {
  std::fputs(on ? "\x1b[?2004h" : "\x1b[?2004l", stdout);
  std::fflush(stdout);
}

}  // namespace

struct Prompt::Impl {
  Impl(net::Loop& the_loop, client::Fibers& the_fibers, Complete the_complete)
      : loop{the_loop}, fibers{the_fibers}, complete{std::move(the_complete)} {
    setlocale(LC_CTYPE, "C.UTF-8");  // SQL is UTF-8, whatever the user's locale
    edit = el_init("ddb", stdin, stdout, stderr);
    past = history_init();
    HistEvent event;
    history(past, &event, H_SETSIZE, history_lines_max);
    history(past, &event, H_SETUNIQUE, 1);
    el_set(edit, EL_CLIENTDATA, this);
    el_set(edit, EL_GETCFN, read_character);
    el_set(edit, EL_PROMPT, shown);
    el_set(edit, EL_HIST, history, past);
    el_set(edit, EL_EDITOR, "emacs");
    el_set(edit, EL_ADDFN, "ddb-complete", "what the word may become", on_tab);
    el_set(edit, EL_ADDFN, "ddb-paste", "text as it is", on_paste);
    const char* const bindings[][2] = {{"^I", "ddb-complete"},         {"\\e[200~", "ddb-paste"},   {"^R", "em-inc-search-prev"}, {"\\e[3~", "ed-delete-next-char"},
                                       {"\\e[1;5C", "em-next-word"}, {"\\e[1;5D", "ed-prev-word"}};
    for (const auto& [key, command] : bindings) el_set(edit, EL_BIND, key, command, nullptr);
    el_source(edit, nullptr);  // ~/.editrc
  }
  ~Impl() {
    el_end(edit);
    history_end(past);
  }

  static Impl& of(EditLine* edit) {
    void* self = nullptr;
    el_get(edit, EL_CLIENTDATA, &self);
    return *static_cast<Impl*>(self);
  }
  static char* shown(EditLine* edit) { return of(edit).prompt.data(); }

  /// 1: there is one; 0: the input has ended; -1: nobody waits for one any more.
  static int read_character(EditLine* edit, wchar_t* character) {
    Impl& self = of(edit);
    mbstate_t state{};
    for (;;) {
      char byte = 0;
      if (!self.readable->wait()) return -1;
      const ssize_t size = ::read(STDIN_FILENO, &byte, 1);
      if (size < 0 && errno == EINTR) continue;
      if (size <= 0) return static_cast<int>(size);
      const size_t used = std::mbrtowc(character, &byte, 1, &state);
      if (used == static_cast<size_t>(-1)) *character = L'\xfffd';  // no UTF-8
      if (used != static_cast<size_t>(-2)) return 1;
    }
  }

  /// The word grows as far as there is no choice, and then the choice is shown.
  static unsigned char on_tab(EditLine* edit, int) {
    const LineInfo* const typed = el_line(edit);
    const std::string_view before{typed->buffer, static_cast<size_t>(typed->cursor - typed->buffer)};
    size_t word = before.size();
    const auto found = of(edit).complete(before, word);
    if (found.empty()) return CC_REFRESH_BEEP;
    const std::string grown = shell::common_beginning(found) + (found.size() == 1 && !found[0].ends_with('/') ? " " : "");
    if (grown.size() > before.size() - word || found.size() == 1) {
      el_deletestr(edit, static_cast<int>(characters(before.substr(word))));
      return el_insertstr(edit, grown.c_str()) == 0 ? CC_REFRESH : CC_REFRESH_BEEP;
    }
    std::fputc('\n', stdout);
    for (size_t i = 0; i < found.size() && i < listed_max; ++i) std::printf("%s  ", cli::one_line(found[i]).c_str());
    std::printf(found.size() > listed_max ? "...\n" : "\n");
    return CC_REDISPLAY;
  }

  static size_t characters(std::string_view text) {
    size_t count = 0;
    for (const char c : text) count += (c & 0xc0) != 0x80;
    return count;
  }

  static unsigned char on_paste(EditLine* edit, int) {
    std::wstring text;
    wchar_t character = 0;
    while (!text.ends_with(paste_end) && el_wgetc(edit, &character) == 1) text += character == L'\r' ? L'\n' : character;
    if (text.ends_with(paste_end)) text.resize(text.size() - std::size(paste_end) + 1);
    return el_winsertstr(edit, text.c_str()) == 0 ? CC_REFRESH : CC_REFRESH_BEEP;
  }

  /// But no password (SE6).
  void remember(const char* entry) {
    if (sql::to_lower(entry).contains("password")) return;
    HistEvent event;
    history(past, &event, H_ENTER, entry);
  }

  net::Loop& loop;
  client::Fibers& fibers;
  Complete complete;
  EditLine* edit = nullptr;
  History* past = nullptr;
  std::string prompt;
  std::string line;
  std::string file;  // of the history
  std::optional<shell::Descriptor> readable;  // while it reads
  bool dropped = false;
};

Prompt::Prompt(net::Loop& loop, client::Fibers& fibers, Complete complete) : impl_{std::make_unique<Impl>(loop, fibers, std::move(complete))} {
  const char* const home = std::getenv("HOME");
  if (home == nullptr) return;
  impl_->file = std::string{home} + "/.ddb_history";
  std::ifstream past{impl_->file};
  std::deque<std::string> lines;
  for (std::string line; std::getline(past, line);) lines.push_back(std::move(line));
  for (const auto& line : lines) impl_->remember(line.c_str());
  if (lines.size() < 2 * history_lines_max) return;
  lines.erase(lines.begin(), lines.end() - history_lines_max);
  std::ofstream kept{impl_->file, std::ios::trunc};
  for (const auto& line : lines) kept << line << '\n';
}

/// The shell's prompt needs a line of its own.
Prompt::~Prompt() { std::fputc('\n', stdout); }

std::string_view Prompt::read(bool inside_statement) {
  impl_->prompt = inside_statement ? "...> " : "ddb> ";
  for (;;) {
    impl_->readable.emplace(STDIN_FILENO, shell::Descriptor::For::reading, impl_->loop, impl_->fibers);
    mark_pastes(true);
    int size = 0;
    const char* const got = el_gets(impl_->edit, &size);
    mark_pastes(false);
    impl_->readable.reset();
    if (got != nullptr && size > 0) {
      impl_->line.assign(got, static_cast<size_t>(size));
      break;
    }
    if (!std::exchange(impl_->dropped, false)) return {};
    impl_->prompt = "ddb> ";
  }
  if (impl_->line.find_first_not_of(" \t\n") == std::string::npos) return impl_->line;
  impl_->remember(impl_->line.substr(0, impl_->line.size() - 1).c_str());
  // At once: several prompts may be open, and none may end well.
  if (const int file = impl_->file.empty() ? -1 : ::open(impl_->file.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600); file >= 0) {
    (void)!::write(file, impl_->line.data(), impl_->line.size());
    ::close(file);
  }
  if (auto meant = shell::resolve_alias(impl_->line, inside_statement)) {
    std::fputs(meant->advice.c_str(), stdout);
    impl_->line = std::move(meant->line);
  }
  return impl_->line;
}

bool Prompt::reading() const { return impl_->readable.has_value(); }

void Prompt::drop_line() {
  if (!reading()) return;
  std::fputs("^C\n", stdout);
  impl_->dropped = true;
  impl_->readable->cancel();
}

void Prompt::leave() {
  if (reading()) impl_->readable->cancel();
}

void Prompt::suspend() {
  if (reading()) el_set(impl_->edit, EL_PREP_TERM, 0);
  struct sigaction stop {};
  struct sigaction own {};
  stop.sa_handler = SIG_DFL;
  sigaction(SIGTSTP, &stop, &own);
  raise(SIGTSTP);
  sigaction(SIGTSTP, &own, nullptr);
  if (!reading()) return;
  el_set(impl_->edit, EL_PREP_TERM, 1);
  el_set(impl_->edit, EL_REFRESH);
}

void Prompt::resize() {
  if (reading()) el_resize(impl_->edit);
}

}  // namespace ddb::route
