#include "console/html.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "base/ids.hpp"
#include "cli/text.hpp"

namespace ddb::console {

namespace {

constexpr size_t statement_bytes_max = 240;

bool is_command(std::string_view clause) {
  if (clause.starts_with("ddb-")) return !clause.ends_with(')') && !clause.starts_with("ddb-backup has ");  // a page, a sentence
  return clause.starts_with("systemctl ") || clause.starts_with("journalctl ");
}

}  // namespace

void Table::add_row(std::string_view style, const std::vector<Html>& cells) {
  rows_.add(R"(<tr class="{}">)", style);
  for (size_t i = 0; i < cells.size(); ++i) rows_.add(R"(<td class="{}">{}</td>)", columns_[i].style, cells[i]);
  rows_.add("</tr>\n");
}

Html Table::html() const {
  if (rows_.markup().empty()) return {};
  Html head;
  for (const Column& column : columns_) head.add(R"(<th class="{}">{}</th>)", column.style, column.title);
  return Html{"<table><tr>{}</tr>\n{}</table>\n", head, rows_};
}

Html section(std::string_view id, std::string_view title, std::string_view command, const Html& body, std::string_view style) {
  return Html{R"(<section id="{}" class="{}"><header><h2>{}</h2><code>{}</code></header>{}</section>{})",
              id,
              style,
              title,
              command,
              body,
              Html{"\n"}};
}

Html note(std::string_view text) { return Html{R"(<p class="note">{}</p>)", advice(text)}; }

Html command(std::string_view text) { return Html{"<kbd>{}</kbd>", text}; }

Html advice(std::string_view text) {
  constexpr std::array<std::string_view, 4> joints{": ", "; ", ", or ", ", and "};
  Html out;
  while (!text.empty()) {
    std::pair<size_t, size_t> next{text.size(), 0};  // the place and the length of the first joint
    for (const std::string_view joint : joints) next = std::min(next, {text.find(joint), joint.size()});
    const std::string_view clause = text.substr(0, next.first);
    out.add("{}{}", is_command(clause) ? command(clause) : Html{"{}", clause}, text.substr(next.first, next.second));
    text.remove_prefix(next.first + next.second);
  }
  return out;
}

Html statement(std::string_view text) {
  std::string line;
  for (const char c : text) {
    const bool is_space = c == ' ' || c == '\n' || c == '\t' || c == '\r';
    if (line.size() >= statement_bytes_max && (c & 0xc0) != 0x80) return Html{"<samp>{}…</samp>", line};
    if (!is_space || !line.ends_with(' ')) line += is_space ? ' ' : c;
  }
  return Html{"<samp>{}</samp>", line};
}

Html bar(std::initializer_list<Share> shares, double whole) {
  Html parts;
  for (const Share& share : shares)
    if (share.amount > 0 && whole > 0)
      parts.add(R"(<i class="{}" style="width:{:.1f}%"></i>)", share.style, 100 * share.amount / whole);
  return Html{R"(<span class="bar">{}</span>)", parts};
}

std::string latency(Duration time) {
  const double millis = static_cast<double>(time.count()) / 1000;
  if (millis >= 999.5) return fmt::format("{:.{}f} s", millis / 1000, millis < 9950 ? 1 : 0);
  return fmt::format("{:.{}f} ms", millis, millis < 0.995 ? 2 : millis < 9.95 ? 1 : 0);
}

std::string moment(uint64_t unix_millis, int64_t now_seconds) {
  constexpr uint64_t day_seconds = 86'400;
  const std::string utc = cli::utc(std::min(unix_millis, Timestamp{UINT64_MAX}.millis()));
  const bool is_today = unix_millis / 1000 / day_seconds == static_cast<uint64_t>(now_seconds) / day_seconds;
  return (is_today ? "" : utc.substr(5, 5) + " ") + utc.substr(11, 8);
}

}  // namespace ddb::console
