#include "space.hpp"

#include <fmt/format.h>

#include <deque>
#include <span>

#include "base/brief.hpp"
#include "cli/short_number.hpp"
#include "cli/text.hpp"
#include "client/admin_client.hpp"
#include "server/cluster.hpp"
#include "status/space.hpp"

namespace ddb::status {

namespace {

constexpr Duration space_timeout = std::chrono::seconds{5};
constexpr size_t screen_tables_max = 20;

/// Numbers are whole in a pipe, and short for people.
class SpacePrinter {
 public:
  SpacePrinter(cli::Output& out, const SpaceReport& report) : out_{out}, report_{report} {}

  void tables(size_t most) {
    out_.columns({"database", "table", "rows", "live", "old", "indexes", "ranges", "dropped"});
    for (const TableSpace& one : std::span{report_.tables}.first(std::min(most, report_.tables.size()))) {
      out_.row(one.database, one.name, count(one.rows), size(one.live_bytes), size(one.old_bytes), size(one.index_bytes),
               one.ranges, dropped(one));
    }
    out_.end();
    if (report_.tables.size() > most) out_.text(fmt::format("and {} smaller ones: --by table\n", report_.tables.size() - most));
  }

  void databases() {
    out_.columns({"database", "rows", "live", "old", "indexes", "ranges", "dropped"});
    for (const TableSpace& one : report_.databases)
      out_.row(one.database, count(one.rows), size(one.live_bytes), size(one.old_bytes), size(one.index_bytes), one.ranges,
               dropped(one));
  }

  void nodes() {
    out_.columns({"node", "address", "files", "state", "packed", "reusable", "log", "reserve", "free"});
    for (const keeper::MeasuredNode& node : report_.nodes) {
      const proto::StoreSpace files = node.files.value_or(proto::StoreSpace{});
      const auto known = [&](uint64_t bytes) { return node.files ? size(bytes) : cli::Cell{}; };
      out_.row(node.info.node, node.info.address, known(files.files()), known(files.state), known(files.packed),
               known(files.reusable), known(files.log), known(files.reserve), known(files.disk_free));
    }
  }

  void holds() {
    out_.columns({"holder", "since", "until"});
    for (const VersionHold& hold : report_.holds)
      out_.row(hold.who, cli::utc(hold.since.millis()),
               hold.until ? std::optional{cli::utc(hold.until->millis())} : std::nullopt);
  }

 private:
  bool is_for_people() const { return cli::for_people(out_.format()); }
  cli::Cell size(uint64_t bytes) { return is_for_people() ? keep(brief_size(bytes)) : cli::Cell{bytes}; }
  cli::Cell count(uint64_t rows) {
    return is_for_people() ? keep(cli::short_number(static_cast<double>(rows))) : cli::Cell{rows};
  }
  const char* dropped(const TableSpace& one) const { return one.is_dropped ? "yes" : is_for_people() ? "" : "no"; }
  cli::Cell keep(std::string text) { return cli::Digits{texts_.emplace_back(std::move(text))}; }

  cli::Output& out_;
  const SpaceReport& report_;
  std::deque<std::string> texts_;  // that cells refer to
};

Result<void> print_space_report(cli::Context& context, const SpaceReport& report, const std::string& by) {
  cli::Output& out = context.out();
  const bool is_screen = by.empty() && cli::for_people(out.format());
  SpacePrinter printer{out, report};
  if (by.empty() || by == "table") printer.tables(is_screen ? screen_tables_max : SIZE_MAX);
  if (by == "database" || (is_screen && report.databases.size() > 1)) printer.databases();
  if (by == "node" || is_screen) printer.nodes();
  if (by == "hold") printer.holds();
  out.end();
  const auto notes = space_notes(report);
  if (is_screen && !notes.empty()) out.text("\n");
  for (size_t i = 0; is_screen && i < notes.size(); ++i) out.text(cli::one_line(notes[i]) + "\n");
  out.flush();
  for (const keeper::MeasuredNode& node : report.nodes)
    if (!is_screen && !node.files) context.note(fmt::format("node {}: {}", node.info.node.value, to_string(node.files.error())));
  if (report.unmeasured_ranges == 0) return {};
  return fail(Code::unavailable, is_screen ? "" : notes.front(), "see ddb-status");
}

}  // namespace

Result<void> print_space(cli::Context& context, const SpaceOptions& options,
                         std::function<Result<std::vector<net::Address>>()> oracles) {
  auto cluster = server::Cluster::open_existing({.directory = options.data,
                                                 .oracles = std::move(oracles),
                                                 .timeout = space_timeout,
                                                 .warning = [&](const std::string& line) { context.note(line); }});
  if (!cluster) return std::unexpected(cluster.error());
  const auto gather = [&] {
    client::ClusterClient client{(*cluster)->loop(), (*cluster)->options()};
    client::LoopScheduler scheduler{(*cluster)->loop()};
    client::AdminClient admin{client, scheduler};
    return gather_space(admin);
  };
  const auto report = gather();
  return (*cluster)->close(report ? print_space_report(context, *report, options.by) : std::unexpected(report.error()));
}

}  // namespace ddb::status
