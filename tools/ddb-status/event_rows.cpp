#include "event_rows.hpp"

#include <optional>
#include <string>

#include "cli/text.hpp"
#include "client/admin_client.hpp"
#include "status/events.hpp"
#include "status/look.hpp"

namespace ddb::status {

Result<void> print_events(cli::Context& context, const std::vector<net::Address>& oracles, Duration age) {
  const keeper::ClusterHealth health = look(oracles).health;
  if (health.no_metadata && health.no_metadata->code == Code::refused) return std::unexpected(*health.no_metadata);
  net::Loop loop;
  client::ClusterClient cluster{loop, {.oracles = oracles}};
  client::LoopScheduler scheduler{loop};
  client::AdminClient admin_client{cluster, scheduler};
  const Chronicle chronicle = read_chronicle(admin_client, health, age);

  cli::Output& out = context.out();
  const std::optional<std::string> no_text;
  const std::optional<uint64_t> no_number;
  out.columns({"time", "level", "source", "event", "done", "total", "text"});
  for (const Event& event : chronicle.events) {
    out.row(cli::utc(event.millis), event.trouble ? "warning" : "info", event.source.empty() ? no_text : event.source, event.name,
            no_number, no_number, event.text);
  }
  for (const Job& job : chronicle.jobs) out.row("now", "work", no_text, job.kind, job.done, job.total, job.text);
  out.end();
  out.flush();
  for (const std::string& line : chronicle.notes) context.note(line);
  for (const std::string& line : chronicle.unasked) context.note(line);
  if (chronicle.unasked.empty()) return {};
  return fail(Code::unavailable, "not every member could be asked", "see the lines above");
}

}  // namespace ddb::status
