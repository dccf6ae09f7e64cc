#include "backup/history_rows.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <ranges>
#include <utility>

#include "backup/archive.hpp"
#include "backup/timeline.hpp"
#include "backup/times.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema_text/mark_seals.hpp"

namespace ddb::backup {

namespace {

/// One word of sh, whatever characters the name has.
std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view{"_-./"}.contains(c);
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string{text};
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string{R"('"'"')"} : std::string{c};
  return word + "'";
}

/// An option with its value, which may begin as an option does.
std::string with_value(std::string_view short_name, std::string_view long_name, std::string_view value) {
  return value.starts_with('-') ? fmt::format(" {}={}", long_name, shell_word(value))
                                : fmt::format(" {} {}", short_name, shell_word(value));
}

std::string_view event_of(Loss::Kind kind) {
  switch (kind) {
    case Loss::Kind::database: return "drop database";
    case Loss::Kind::table: return "drop table";
    case Loss::Kind::view: return "drop view";
    case Loss::Kind::replaced_table: return "replace table";
    case Loss::Kind::rows: return "truncate";
    case Loss::Kind::column: return "drop column";
    case Loss::Kind::foreign_key: return "drop foreign key";
    case Loss::Kind::index: return "drop index";
    case Loss::Kind::trigger: return "drop trigger";
    case Loss::Kind::check: return "drop check";
    case Loss::Kind::default_value: return "drop default";
    case Loss::Kind::sequence: return "drop sequence";
    case Loss::Kind::function: return "drop function";
    case Loss::Kind::type: return "drop type";
    case Loss::Kind::schema: return "drop schema";
    case Loss::Kind::extension: return "drop extension";
    case Loss::Kind::collation: return "drop collation";
    case Loss::Kind::grants: return "revoke";
  }
  return {};
}

/// The statements as a client must send them to keep their marks.
std::string sealed_line(std::string_view statements) {
  sql::StatementSplitter splitter;
  splitter.feed(statements);
  std::string sealed;
  for (std::string_view statement; splitter.next(statement);) sealed += sql::with_seals(statement);
  return sql::on_one_line(sealed + sql::with_seals(splitter.rest()));
}

using Copies = std::map<std::pair<uint64_t, std::string>, int>;

/// `copies`: counts those of each table that earlier commands make.
std::string undo_command(const Loss& loss, const std::vector<std::string>& source, Copies& copies) {
  const std::string database = loss.database.empty() ? "" : with_value("--database", "--database", loss.database);
  if (!loss.obstacle.empty() && loss.is_policy)  // nobody could adapt its stored form
    return fmt::format(
        "echo {} >&2; false",
        shell_word(fmt::format("{}, so create the policy by hand: a restore of its table with --to {} and --as shows it",
                               loss.obstacle, loss.before.value)));
  if (!loss.obstacle.empty())
    return fmt::format("echo {} >&2; false", shell_word(loss.obstacle + ", so adapt this: " + sealed_line(loss.definition)));
  if (!loss.definition.empty())
    return fmt::format("ddb-route{} -c {}",
                       loss.renamed.empty() ? database : with_value("--database", "--database", loss.renamed),
                       shell_word(sealed_line(loss.definition)));
  std::string command = "ddb-backup restore";
  for (const std::string& word : source) command += " " + shell_word(word);
  command += fmt::format(" --to {}{}", loss.before.value, database);
  if (!loss.renamed.empty()) command += with_value("--into", "--into", loss.renamed);
  for (const std::string& name : loss.restore) command += with_value("-t", "--table", name);
  if (!loss.merges) return command + " --exact";
  // What has another definition now can only come back beside it.
  if (loss.kind == Loss::Kind::database) return command + with_value("--as", "--as", loss.database + "_then");
  if (loss.kind == Loss::Kind::column || loss.kind == Loss::Kind::replaced_table) {
    const int number = ++copies[{loss.number, loss.restore.front()}];
    return command + with_value("--as", "--as", loss.restore.front() + "_then" + (number > 1 ? std::to_string(number) : ""));
  }
  return command + " --missing --exact";
}

Result<void> add_timeline(Archive& archive, const std::vector<std::string>& source, HistoryRows& rows) {
  History history;
  const auto surveyed =
      archive.survey([&](Head& head) { return history.add(head); }, [&](const Error& error) { rows.damage = error; });
  const auto losses = surveyed ? history.losses() : std::unexpected(surveyed.error());
  if (!losses) return std::unexpected(losses.error());
  rows.suspects = archive.suspects();
  rows.spans.insert(rows.spans.end(), history.spans().rbegin(), history.spans().rend());
  Copies copies;
  for (const Loss& loss : *losses | std::views::reverse) {
    const bool is_exact = loss.before == loss.after.prev();
    rows.losses.push_back({std::string{event_of(loss.kind)}, is_exact ? loss.after : loss.before,
                           is_exact ? std::nullopt : std::optional{loss.after}, loss.database,
                           loss.objects.empty() ? loss.database : fmt::format("{}", fmt::join(loss.objects, ", ")),
                           undo_command(loss, source, copies)});
  }
  return {};
}

Result<HistoryRows> survey_history(Archive& archive, const std::vector<std::string>& source) {
  const auto parts = archive.has_timelines() ? archive.list() : Parts{};
  if (!parts) return std::unexpected(parts.error());
  HistoryRows rows;
  const std::vector<Parts> timelines = timelines_of(*parts);
  const bool names_timelines = timelines.size() > 1 || archive.timeline();
  auto done = timelines.empty() ? add_timeline(archive, source, rows) : Result<void>{};
  for (const Parts& timeline : timelines | std::views::reverse) {
    std::vector<std::string> words = source;
    if (names_timelines) words.insert(words.end(), {"--timeline", name_of(timeline.back().timeline)});
    if (done) done = archive.use_timeline(timeline.back().timeline);
    if (done) done = add_timeline(archive, words, rows);
  }
  if (!done) return std::unexpected(done.error());
  return rows;
}

}  // namespace

Result<HistoryRows> read_history(const std::string& path) {
  auto archive = Archive::open(path);
  return archive ? survey_history(*archive, {path}) : std::unexpected(archive.error());
}

Result<void> print_history(cli::Context& context, Archive& archive, const std::vector<std::string>& source) {
  const auto rows = survey_history(archive, source);
  if (!rows) return std::unexpected(rows.error());
  cli::Output& out = context.out();
  const std::optional<std::string> none;
  out.columns({"event", "from", "to", "database", "object", "undo"});
  for (const RestorableSpan& span : rows->spans) out.row("restorable", shown(span.from), shown(span.to), none, none, none);
  for (const LossRow& loss : rows->losses) {
    out.row(loss.event, shown(loss.from), loss.to ? shown(*loss.to) : none, loss.database.empty() ? none : loss.database,
            loss.object, loss.undo);
  }
  for (const auto& [moment, why] : rows->suspects) context.note(to_string(why));
  return rows->damage ? std::unexpected(*rows->damage) : Result<void>{};
}

}  // namespace ddb::backup
