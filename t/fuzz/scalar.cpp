// Regular expressions, zones, settings and the texts of scalar types. A line break separates a pattern from its text.
#include "fuzz/fuzz.hpp"
#include "pg/catalog/settings.hpp"
#include "pg/type/interval.hpp"
#include "pg/type/styled_text.hpp"
#include "pg/type/values.hpp"
#include "sql/regexp/regexp.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

void check_pattern(std::string_view pattern, std::string_view text) {
  const auto expression = sql::RegExp::compile(pattern, {.postgres = true});
  if (!expression) return;
  const auto spans = expression->find(text);
  DDB_ASSERT(expression->matches(text) != spans.empty());
  for (const auto [begin, end] : spans)
    DDB_ASSERT(end == text.npos || (spans.front().begin <= begin && begin <= end && end <= spans.front().end));
}

/// Each style is read as the same interval.
void check_interval(const std::string& text) {
  const auto interval = interval_of(text);
  DDB_ASSERT(interval.has_value());
  DDB_ASSERT(interval_of(iso_interval_text(*interval)) == interval);
  DDB_ASSERT(interval_of(standard_interval_text(*interval), -1, true) == interval);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const BytesView input = fuzz::view(data, size);
  const std::string_view first = input.substr(0, input.find('\n'));
  if (!check_utf8(input)) return 0;
  // Short, because back references take exponential time.
  if (const std::string_view text = input.substr(first.size(), 9); check_utf8(text)) check_pattern(first.substr(0, 48), text);
  Settings settings;
  for (const char* name : {"TimeZone", "DateStyle", "work_mem", "lock_timeout", "vacuum_cost_delay"})
    if (settings.set(name, first)) DDB_ASSERT(settings.set(name, *settings.get(name)).has_value());
  for (const uint32_t type : {oid::interval, oid::timestamptz, oid::timetz, oid::inet, oid::cidr, oid::macaddr, oid::float4}) {
    const auto value = take_value(input.substr(input.rfind('\n') + 1), type, Format::text, settings.zone());
    if (!value) continue;
    const std::string text = text_of_value(type, codec::to_view(*value), settings.zone());
    DDB_ASSERT(!styled_text(text, type, settings.zone()).empty());
    if (type == oid::interval) check_interval(text);
  }
  return 0;
}

std::vector<Bytes> fuzz::seeds() {
  return {"(?x) (a|b+?){0,2} (?<!c) \\1* (?=\\101) #\nabbaA",
          "AAA-3:30BBB,M3.5.0/3,J300\nJ2460000.5",
          "German, YMD\n2024-07-01 12:00 MSK",
          "1.5MB\nP1.5Y-2WT4:05:06.5",
          "90s\n@ 1-2 3 days -4:05:06.7 ago",
          "-3.5\n010.1/16"};
}
