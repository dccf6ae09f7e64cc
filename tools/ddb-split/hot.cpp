#include "hot.hpp"

#include <functional>

#include "cli/text.hpp"
#include "nodes.hpp"

namespace ddb::split {

namespace {

uint64_t wall_millis() {
  using namespace std::chrono;
  return static_cast<uint64_t>(duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count());
}

/// False: nobody reads it.
bool print(Session& session, const status::MeasuredRange& range, const std::string& time) {
  const env::KeySpan& span = range.figures.descriptor.span;
  const auto start = session.schemas.name_of(span.start);
  const status::Rates rates = status::rates_of(range);
  const auto leader = range.leader ? std::optional{range.leader} : std::nullopt;
  const auto row = [&](const auto&... before) {
    return session.context.out().row(before..., range.figures.descriptor.id, start.table, start.literals,
                                     session.schemas.end_of(span), leader, range.excess.by, range.excess.seconds, rates.requests,
                                     rates.rows, rates.cores * 100, rates.bytes_in, rates.bytes_out, range.figures.bytes,
                                     to_hex(span.start));
  };
  return time.empty() ? row() : row(time);
}

void name_columns(Session& session, bool with_time) {
  std::vector<std::string> columns{"id",         "table",  "start", "end",  "leader", "above", "seconds",
                                   "requests/s", "rows/s", "cpu",   "in/s", "out/s",  "size",  "key"};
  if (with_time) columns.insert(columns.begin(), "time");
  session.context.out().columns(std::move(columns));
}

/// `all`: by key, and also those that do little.
Result<void> look(Session& session, bool all, const std::string& time,
                  const std::function<bool(const status::MeasuredRange&)>& is_wanted) {
  const auto limits = read_limits(session);
  if (!limits) return std::unexpected(limits.error());
  auto measured = status::measure(session.hands, *limits, all);
  if (!measured) return std::unexpected(measured.error());
  if (!all) sort_by_heat(measured->ranges);
  for (const auto& range : measured->ranges) {
    if (!session.schemas.is_selected(range.figures.descriptor.span)) continue;
    if (is_wanted(range) && !print(session, range, time)) return {};
  }
  for (const auto& line : measured->complaints) session.context.note(line);
  if (measured->complete) return {};
  return fail(Code::unavailable, "not every node answered", "see the lines above");
}

}  // namespace

Result<void> hot(Session& session, const HotOptions& options) {
  const bool repeats = options.every > Duration::zero();
  name_columns(session, repeats);
  const auto is_wanted = [&](const status::MeasuredRange& range) { return options.all || !range.excess.by.empty(); };
  if (!repeats) return look(session, options.all, {}, is_wanted);
  for (Instant next = net::Loop::now(); !session.context.out().failed(); session.pause(next - net::Loop::now())) {
    session.schemas.forget();
    if (const auto looked = look(session, options.all, cli::utc(wall_millis()), is_wanted); !looked)
      session.context.note(to_string(looked.error()));
    session.context.out().flush();
    next = std::max(next + options.every, net::Loop::now());
  }
  return {};
}

Result<void> hottest(Session& session) {
  name_columns(session, false);
  return look(session, false, {}, [](const status::MeasuredRange&) { return true; });
}

}  // namespace ddb::split
