#include "top.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "cli/grid.hpp"
#include "cli/short_number.hpp"
#include "cli/text.hpp"
#include "hot.hpp"
#include "list.hpp"
#include "nodes.hpp"
#include "sql/row/key_literal.hpp"
#include "top_screen.hpp"

namespace ddb::split {

namespace {

constexpr Duration key_interval = std::chrono::milliseconds{50};  // between two looks at the keyboard

std::string percent(double share) { return fmt::format("{:.0f}%", share * 100); }

class Table {
 public:
  /// `widths`: as cli::Style has them.
  Table(std::vector<std::string> names, std::vector<int> widths)
      : grid_{{.format = cli::Format::aligned, .widths = std::move(widths)}, std::move(names)} {}

  template <class... Values>
  void row(const Values&... values) {
    const cli::Cell cells[] = {cli::cell(values)...};
    grid_.row(cells, text_);
  }
  std::string take() {
    grid_.end(text_);
    return std::move(text_);
  }

 private:
  cli::Grid grid_;
  std::string text_;
};

std::string nodes_table(const status::Measured& measured) {
  Table table{{"node", "address", "ranges", "leads", "requests/s", "cpu", "in/s", "out/s", "disk used"},
              {-1, 1, -1, -1, -1, -1, -1, -1, -1}};
  for (const auto& node : measured.nodes) {
    if (!node.said) {
      table.row(node.info.node, node.info.address, "no answer", "", "", "", "", "", "");
      continue;
    }
    const status::Rates rates = node.said->steps.empty() ? status::Rates{} : status::rates_of(node.said->steps.front());
    const double free = static_cast<double>(node.said->disk_free),
                 size = static_cast<double>(std::max<uint64_t>(node.said->disk_size, 1));
    table.row(node.info.node, node.info.address, node.said->replicas, node.said->leaders, fmt::format("{:.0f}", rates.requests),
              percent(rates.cores), cli::short_number(rates.bytes_in), cli::short_number(rates.bytes_out),
              percent(std::max(0.0, 1 - free / size)));
  }
  return table.take();
}

std::string ranges_table(const status::Measured& measured, Session& session, size_t most) {
  Table table{{"range", "table", "from", "to", "leader", "requests/s", "cpu", "in/s", "out/s", "size", "above"},
              {-1, 1, 1, 1, -1, -1, -1, -1, -1, -1, 1}};
  for (const auto& range : measured.ranges) {
    if (!session.schemas.is_selected(range.figures.descriptor.span)) continue;
    if (most-- == 0) break;
    const env::KeySpan& span = range.figures.descriptor.span;
    const auto start = session.schemas.name_of(span.start);
    const status::Rates rates = status::rates_of(range);
    const std::string above = range.excess.by.empty()     ? ""
                              : range.excess.seconds == 0 ? range.excess.by
                                                          : fmt::format("{} for {} s", range.excess.by, range.excess.seconds);
    table.row(range.figures.descriptor.id, start.table, start.literals, session.schemas.end_of(span),
              range.leader ? std::to_string(range.leader.value) : "?",
              fmt::format("{:.0f}", static_cast<double>(range.figures.requests_per_1000s) / 1000), percent(rates.cores),
              cli::short_number(rates.bytes_in), cli::short_number(rates.bytes_out),
              cli::short_number(static_cast<double>(range.figures.bytes)), above);
  }
  return table.take();
}

Result<std::string> page(Session& session, size_t lines) {
  session.schemas.forget();
  const auto limits = read_limits(session);
  if (!limits) return std::unexpected(limits.error());
  auto measured = status::measure(session.hands, *limits, false);
  if (!measured) return std::unexpected(measured.error());
  sort_by_heat(measured->ranges);
  std::string text = nodes_table(*measured);
  for (const auto& line : measured->complaints) text += cli::one_line(line) + "\n";
  text += "\n";
  const size_t taken = static_cast<size_t>(std::ranges::count(text, '\n')) + 2;  // and two of headings
  return text + ranges_table(*measured, session, lines > taken ? lines - taken : 0);
}

}  // namespace

Result<void> top(Session& session, std::chrono::microseconds every) {
  if (::isatty(STDOUT_FILENO) != 1 || session.context.out().format_chosen()) return hottest(session);
  auto text = page(session, TopScreen::Size{}.lines);
  if (!text) return std::unexpected(text.error());
  for (TopScreen screen;; text = page(session, screen.size().lines)) {
    if (!screen.show(text ? *text : cli::one_line(to_string(text.error())) + "\n")) return {};
    const Instant next = net::Loop::now() + every;
    do {
      if (screen.wants_end()) return {};
      session.pause(key_interval);
    } while (net::Loop::now() < next);
  }
}

}  // namespace ddb::split
