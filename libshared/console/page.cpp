#include "console/page.hpp"

#include <algorithm>

#include "cli/text.hpp"
#include "console/data_sections.hpp"
#include "console/health_sections.hpp"
#include "console/html.hpp"
#include "console/load_sections.hpp"
#include "console/style.hpp"
#include "proto/version.hpp"
#include "status/facts.hpp"

namespace ddb::console {

namespace {

/// A tab in the background shows the verdict by its title and the colour of its icon.
Html page_head(const Snapshot& snapshot) {
  const bool fails = !snapshot.problems.empty() && snapshot.problems.front().severity == keeper::Severity::critical;
  const std::string icon = fmt::format(
      "data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 2 2'%3E"
      "%3Ccircle cx='1' cy='1' r='.9' fill='%23{}'/%3E%3C/svg%3E",
      fails                       ? "d32f3c"
      : snapshot.problems.empty() ? "1f9d61"
                                  : "e39a0c");
  return Html{
      R"(<meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">)"
      R"(<meta http-equiv="Content-Security-Policy" content="{}"><title>ddb: {}</title><link rel="icon" href="{}"><style>{}</style>)",
      content_policy, status::title_of(snapshot.health, snapshot.problems), icon, Html::verbatim(style_sheet)};
}

Html top_bar(const keeper::ClusterHealth& health, View view) {
  std::string time = cli::utc(static_cast<uint64_t>(health.now) * 1000).substr(0, sizeof "2026-01-31T12:00:00" - 1);
  std::ranges::replace(time, 'T', ' ');
  const Html link = view == View::live     ? Html{R"(<a href="paused">pause</a>)"}
                    : view == View::paused ? Html{R"(<a href="./">paused: resume</a>)"}
                                           : Html{};
  return Html{R"(<nav><b>ddb</b><span class="o">{}{}</span><time>{} UTC</time>{}</nav>)", proto::program_version,
              health.cluster == 0 ? "" : fmt::format(" · cluster {:016x}", health.cluster), time, link};
}

}  // namespace

std::string render_page(const Snapshot& snapshot, View view, Duration every) {
  Html head = page_head(snapshot);
  if (view == View::live)
    head.add(R"(<meta http-equiv="refresh" content="{}">)", std::chrono::ceil<std::chrono::seconds>(every).count());
  Html body;
  for (const Html& part :
       {top_bar(snapshot.health, view), verdict(snapshot), key_figures(snapshot), traffic_sections(snapshot),
        nodes_section(snapshot), sessions_section(snapshot), statements_section(snapshot), heat_section(snapshot),
        space_section(snapshot), restore_section(snapshot), events_section(snapshot, view != View::live)})
    body.add("{}\n", part);
  return Html{"<!DOCTYPE html>\n<html lang=\"en\"><head>{}</head>\n<body><main>\n{}</main></body></html>\n", head, body}.markup();
}

}  // namespace ddb::console
