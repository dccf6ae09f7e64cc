#include "console/data_sections.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include "base/brief.hpp"
#include "cli/short_number.hpp"
#include "status/facts.hpp"

namespace ddb::console {

namespace {

constexpr size_t tables_shown = 10;
constexpr size_t stores_shown = 6;
constexpr size_t spans_shown = 3;
constexpr size_t losses_shown = 8;

std::string qualified_name(const std::string& database, const std::string& name) {
  return database.empty() ? name : database + ":" + name;
}

Html table_sizes(const std::vector<status::TableSpace>& tables) {
  Table table{{"table", "w"},        {"", "o"},        {"rows", "n"}, {"live", "n"}, {"indexes", "n o"},
              {"old versions", "n"}, {"ranges", "n o"}};
  const auto share = [](std::string_view style, uint64_t bytes) { return Share{style, static_cast<double>(bytes)}; };
  for (size_t i = 0; i < std::min(tables.size(), tables_shown); ++i) {
    const status::TableSpace& one = tables[i];
    table.row("", (one.is_dropped ? "(dropped) " : "") + qualified_name(one.database, one.name),
              bar({share("fill", one.live_bytes), share("more", one.index_bytes), share("rest", one.old_bytes)},
                  static_cast<double>(tables.front().bytes())),
              cli::short_number(static_cast<double>(one.rows)), brief_size(one.live_bytes), brief_size(one.index_bytes),
              brief_size(one.old_bytes), one.ranges);
  }
  if (tables.size() <= tables_shown) return table.html();
  return Html{"{}{}", table.html(), note(status::counted(tables.size() - tables_shown, "smaller table"))};
}

/// Those with the least free space.
Html store_sizes(std::vector<keeper::MeasuredNode> nodes) {
  std::erase_if(nodes, [](const keeper::MeasuredNode& node) { return !node.files; });
  std::ranges::stable_sort(nodes, {}, [](const keeper::MeasuredNode& node) { return node.files->disk_free; });
  Table table{{nodes.size() > stores_shown ? "fullest nodes" : "node", "w"},
              {"files", "n"},
              {"reusable", "n"},
              {"log", "n o"},
              {"free on disk", "n"}};
  for (size_t i = 0; i < std::min(nodes.size(), stores_shown); ++i) {
    const proto::StoreSpace& files = *nodes[i].files;
    table.row("", fmt::format("node {}", nodes[i].info.node.value), brief_size(files.files()), brief_size(files.reusable),
              brief_size(files.log), brief_size(files.disk_free));
  }
  return table.html();
}

Html backup_history(const backup::HistoryRows& history, int64_t now) {
  Html out;
  for (size_t i = 0; i < std::min(history.spans.size(), spans_shown); ++i) {
    out.add("<p>any moment from <b>{}</b> to <b>{}</b></p>", moment(history.spans[i].from.millis(), now),
            moment(history.spans[i].to.millis(), now));
  }
  Table table{{"UTC"}, {"loss, and the command that undoes it", "w"}};
  for (size_t i = 0; i < std::min(history.losses.size(), losses_shown); ++i) {
    const backup::LossRow& loss = history.losses[i];
    const std::string object = loss.object == loss.database ? loss.object : qualified_name(loss.database, loss.object);
    table.row("", moment(loss.from.millis(), now), Html{"{} <b>{}</b><p>{}</p>", loss.event, object, command(loss.undo)});
  }
  out.add("{}", table.html());
  if (history.losses.size() > losses_shown)
    out.add("{}", note(fmt::format("{} more before these", history.losses.size() - losses_shown)));
  if (history.damage) out.add(R"(<p class="trouble">{}</p>)", to_string(*history.damage));
  return out;
}

}  // namespace

Html space_section(const Snapshot& snapshot) {
  const auto framed = [](const Html& body) { return section("space", "Space", "ddb-status space", body, "half"); };
  if (!snapshot.space) return framed(note(snapshot.space.error().message));
  Html body{"{}{}", table_sizes(snapshot.space->tables), store_sizes(snapshot.space->nodes)};
  for (const std::string& line : status::space_notes(*snapshot.space)) body.add("{}", note(line));
  return framed(body);
}

Html restore_section(const Snapshot& snapshot) {
  Html body;
  if (!snapshot.health.no_metadata) body.add("<p>last backup: {}</p>", status::backup_fact(snapshot.health));
  if (snapshot.backups.empty()) body.add("{}", note("to see what the backups hold: ddb-console --backups DIR"));
  else if (snapshot.history) body.add("{}", backup_history(*snapshot.history, snapshot.health.now));
  else body.add(R"(<p class="trouble">{}</p>)", to_string(snapshot.history.error()));
  if (snapshot.space)
    body.add("{}", note("without a backup, AS OF SYSTEM TIME reads the last " + brief_time(snapshot.space->collect_age)));
  return section("restore", "What can be restored", "ddb-backup history DIR", body, "half");
}

}  // namespace ddb::console
