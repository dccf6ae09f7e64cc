#include "shell/completion.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "cli/format.hpp"
#include "shell/commands.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

class Offers {
 public:
  explicit Offers(std::string_view begun) : begun_{begun} {}
  void offer(std::string_view word) {
    if (word.size() >= begun_.size() && sql::equal_nocase(word.substr(0, begun_.size()), begun_)) found_.emplace(word);
  }
  std::vector<std::string> take() const { return {found_.begin(), found_.end()}; }

 private:
  const std::string_view begun_;
  std::set<std::string> found_;
};

std::vector<std::string> sql_words(const sql::Schema& schema, std::string_view begun) {
  Offers offers{begun};
  for (const auto& [id, table] : schema.tables) {
    offers.offer(table.name);
    for (const auto& column : table.columns) offers.offer(column.name);
  }
  for (const auto& [id, view] : schema.objects()) offers.offer(view.name);
  const bool lower = !begun.empty() && begun.front() >= 'a' && begun.front() <= 'z';
  for (int i = 0; i < sqlite3_keyword_count(); ++i) {
    const char* word = nullptr;
    int size = 0;
    sqlite3_keyword_name(i, &word, &size);
    const std::string keyword{word, static_cast<size_t>(size)};
    offers.offer(lower ? sql::to_lower(keyword) : keyword);
  }
  return offers.take();
}

/// A directory ends in a slash.
std::vector<std::string> files(std::string_view begun) {
  const size_t name = begun.rfind('/') + 1;  // npos + 1 is zero
  const std::string directory{begun.substr(0, name)};
  std::set<std::string> found;
  std::error_code error;
  for (std::filesystem::directory_iterator at{directory.empty() ? "." : directory, error}, end; !error && at != end; at.increment(error)) {
    const std::string file = at->path().filename();
    const bool hidden = file.starts_with('.') && name == begun.size();
    if (file.starts_with(begun.substr(name)) && !hidden) found.insert(directory + file + (at->is_directory(error) ? "/" : ""));
  }
  return {found.begin(), found.end()};
}

}  // namespace

std::vector<std::string> completions(const sql::Schema& schema, std::string_view line, size_t& word) {
  const auto behind = [&](std::string_view breaks) { return line.find_last_of(breaks) + 1; };
  const std::string_view command = line.starts_with('.') ? line.substr(0, line.find(' ')) : std::string_view{};
  const bool takes_file = command == ".read" || command == ".import" || command == ".output" || command == ".once" || command == ".cd";
  const size_t quotes = static_cast<size_t>(std::ranges::count(line, '\''));
  if (command == line && !line.empty()) {
    word = 0;
    Offers offers{line};
    for (const auto name : Commands::names()) offers.offer(name);
    return offers.take();
  }
  if (takes_file || quotes % 2 == 1) {
    word = behind(quotes % 2 == 1 ? "'" : " ");
    return files(line.substr(word));
  }
  word = behind(" \t\n\"'`(),;=<>+-*/|&!%.");
  if (command != ".mode") return sql_words(schema, line.substr(word));
  Offers offers{line.substr(word)};
  for (const auto& [name, format] : cli::format_names()) offers.offer(name);
  return offers.take();
}

std::string common_beginning(const std::vector<std::string>& words) {
  std::string common = words.empty() ? "" : words.front();
  for (const auto& word : words) {
    const auto [differs, at] = std::ranges::mismatch(common, word, {}, sql::lower, sql::lower);
    common.erase(differs, common.end());
  }
  return common;
}

}  // namespace ddb::shell
