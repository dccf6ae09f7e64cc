#include "sql/read/route.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <ranges>

#include "codec/group_key.hpp"
#include "codec/key.hpp"
#include "env/span.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

namespace {

using codec::Value;

constexpr std::string_view estimate_mark = " rows=";

std::string column_name(const Table& table, uint32_t id) {
  const Column* column = table.column(id);
  return column == nullptr ? "rowid" : column->name;
}

const char* condition(FilterTerm::Op op) {
  switch (op) {
    case FilterTerm::Op::eq: return "=?";
    case FilterTerm::Op::ne: return "<>?";
    case FilterTerm::Op::lt: return "<?";
    case FilterTerm::Op::le: return "<=?";
    case FilterTerm::Op::gt: return ">?";
    case FilterTerm::Op::ge: return ">=?";
    case FilterTerm::Op::is: return " IS ?";
    case FilterTerm::Op::is_not: return " IS NOT ?";
    case FilterTerm::Op::is_null: return " IS NULL";
    case FilterTerm::Op::not_null: return " IS NOT NULL";
    case FilterTerm::Op::in: return " IN ?";
  }
  return "";
}

Value text_or_null(std::string text) { return text.empty() ? Value{} : Value{std::move(text)}; }
Value count(uint64_t n) { return static_cast<int64_t>(n); }

/// What a key is of.
struct Owner {
  uint64_t table = 0;
  uint64_t index = 0;
  bool operator==(const Owner&) const = default;
};

std::string name_of(const Schema& schema, const Owner& place) {
  const auto found = schema.tables.find(place.table);
  if (found == schema.tables.end()) return "(none)";
  const Index* index = place.index == 0 ? nullptr : found->second.index(place.index);
  return index == nullptr ? found->second.name : found->second.name + "." + index->name;
}

std::vector<Value> range_cells(const env::RangePlace* range) {
  if (range == nullptr) return {Value{}, Value{}};
  return {range->range ? count(range->range.value) : Value{}, text_or_null(range->address)};
}

/// What one range answered about one table or index.
struct Answers {
  Owner place;
  RangeId range;
  std::string address{};  // of the node
  std::string reason{};   // why it was that one
  uint64_t requests = 0;
  uint64_t rows = 0;
  uint64_t bytes = 0;
  uint64_t examined = 0;
};

/// A request in a group may begin before a tenant, or in a table that it skips. Then it is of the access whose span has that key.
Bytes logical_place(const Bytes& key, const RouteLog& log) {
  const Bytes logical = codec::logical_key(key);
  BytesView rest = logical;
  const auto member = codec::take_logical_prefix(rest);
  if (member && std::ranges::count(log.accesses, member->table, &RouteAccess::table) > 0) return logical;
  for (const RouteAccess& access : log.accesses)
    for (const env::KeySpan& span : access.spans)
      if (codec::is_logical(span.start) && env::bounds(codec::stored_span(span)).contains(key)) return span.start;
  return logical;
}

std::vector<Answers> answers_of(const Schema& schema, const RouteLog& log) {
  std::vector<Answers> all;
  for (const env::ReadTrace& read : log.reads) {
    const Bytes logical = logical_place(read.key, log);
    BytesView key = logical;
    Owner place;
    (void)codec::take_key_prefix(key, place.table, place.index);
    if (const auto table = schema.tables.find(place.table); table != schema.tables.end() && table->second.rows == place.index) place.index = 0;
    auto at = std::ranges::find_if(all, [&](const Answers& one) {
      return one.place == place && one.range == read.range && one.address == read.address && one.reason == read.reason;
    });
    if (at == all.end()) at = all.insert(all.end(), {.place = place, .range = read.range, .address = read.address, .reason = read.reason});
    ++at->requests;
    at->rows += read.rows;
    at->bytes += read.bytes;
    at->examined += read.examined;
  }
  for (const RouteAccess& access : log.accesses) {  // those that memory has served, or that could match nothing
    const Owner place{access.table, access.index};
    if (std::ranges::count(all, place, &Answers::place) == 0) all.push_back({.place = place, .range = {}});
  }
  return all;
}

/// All ways in which a table or an index was read, as one. Its estimate is of all loops.
RouteAccess merged_accesses(const RouteLog& log, const Owner& place) {
  RouteAccess all;
  const auto add = [](std::string& list, const std::string& item) {
    if (!list.contains(item)) list += (list.empty() ? "" : ", ") + item;
  };
  for (const RouteAccess& one : log.accesses) {
    if (Owner{one.table, one.index} != place) continue;
    add(all.path, one.path);
    add(all.pushed, one.pushed);
    all.loops += one.loops;
    if (one.estimate) all.estimate = all.estimate.value_or(0) + *one.estimate * one.loops;
  }
  if (place.index == 0 && log.loaded.contains(place.table)) add(all.path, "table loaded");
  if (all.path.empty()) all.path = "rows by key";
  return all;
}

std::vector<Value> fragment_cells(const RouteFragment& one) {
  return {one.table, fmt::format("fragment {} of {} by {}", one.number, one.count, one.column), one.pushed, Value{}, text_or_null(one.result.gateway)};
}

std::vector<Value> operator_cells(const RouteOperator& one) {
  return {Value{"batches"}, std::string(2 * one.depth, ' ') + one.name, text_or_null(one.pushed), Value{}, Value{}};
}

Value reasons_of(const RouteLog& log) {
  std::vector<std::string> reasons;
  for (const std::string& why : log.unbatched) reasons.push_back("no batches: " + why);
  if (!log.unsplit.empty()) reasons.push_back("no fragments: " + log.unsplit);
  return text_or_null(fmt::format("{}", fmt::join(reasons, "; ")));
}

}  // namespace

RouteRows added_plan_rows(const RouteLog& log) {
  RouteRows rows;
  const auto add = [&](std::string detail, uint64_t parent = 0) {
    const uint64_t id = INT32_MAX - rows.size();
    rows.push_back({count(id), count(parent), count(0), std::move(detail)});
    return id;
  };
  std::vector<uint64_t> parents;  // by depth
  for (const RouteOperator& one : log.batches) {
    parents.resize(one.depth + 1);
    if (one.depth == 0) parents.front() = add("BATCHES");
    const std::string path = one.pushed.empty() ? one.name : one.name + " (" + one.pushed + ")";
    parents.push_back(add(PathLabel{path, one.estimate}.text(), parents.back()));
  }
  for (const std::string& why : log.unbatched) add("NO BATCHES: " + why);
  for (const RouteFragment& one : log.fragments)
    if (one.number == 1) add(fmt::format("{} FRAGMENTS OF {} BY {}: {}", one.count, one.table, one.column, one.pushed));
  if (!log.unsplit.empty()) add("NO FRAGMENTS: " + log.unsplit);
  return rows;
}

std::string pushed_parts(const Table& table, const ReadPlan& plan, bool totals) {
  std::string text;
  const auto add = [&](const std::string& part) { text += (text.empty() ? "" : "; ") + part; };
  std::string terms;
  for (const FilterTerm& term : plan.filter) terms += (terms.empty() ? "where " : " AND ") + column_name(table, term.column) + condition(term.op);
  if (totals) terms = "where and totals";
  if (!terms.empty()) add(terms);
  if (totals) return text;
  std::string columns;
  if (plan.columns) {
    for (const uint32_t id : *plan.columns) columns += (columns.empty() ? " " : ", ") + column_name(table, id);
    if (plan.path.kind != KeyPath::Kind::index && !plan.point) add(columns.empty() ? "no columns" : "columns" + columns);
  }
  if (plan.limit >= 0) add("limit");
  return text;
}

void RouteLog::note(const Table& table, const ReadPlan& plan, const std::vector<KeyPiece>& pieces, bool totals) {
  RouteAccess access{.table = table.id, .index = plan.path.kind == KeyPath::Kind::index ? plan.path.index : 0, .path = plan.text,
                     .pushed = pushed_parts(table, plan, totals), .spans = {}};
  auto at = std::ranges::find_if(accesses, [&](const RouteAccess& known) {
    return known.table == access.table && known.path == access.path && known.pushed == access.pushed;
  });
  if (at == accesses.end()) at = accesses.insert(accesses.end(), std::move(access));
  for (const KeyPiece& piece : pieces) {
    if (at->spans.size() < spans_max) at->spans.push_back(piece.point() ? env::point_span(piece.start) : env::KeySpan{piece.start, piece.end});
  }
}

void RouteLog::count_loop(const Table& table, const PathLabel& label) {
  for (RouteAccess& access : accesses | std::views::reverse) {
    if (access.table != table.id || access.path != label.path) continue;
    access.estimate = label.rows;
    ++access.loops;
    return;
  }
}

std::string PathLabel::text() const { return rows ? std::string{path}.append(estimate_mark) + std::to_string(*rows) : std::string{path}; }

PathLabel PathLabel::parse(std::string_view text) {
  const size_t mark = text.rfind(estimate_mark);
  const char* const end = text.data() + text.size();
  uint64_t rows = 0;
  if (mark == text.npos || std::from_chars(text.data() + mark + estimate_mark.size(), end, rows).ptr != end) return {text, std::nullopt};
  return {text.substr(0, mark), rows};
}

std::optional<RouteStatement> find_route(const ParsedStatement& s) {
  if (s.tokens.size() < 3 || !s.is(0, "EXPLAIN") || !s.is(1, "ROUTE")) return std::nullopt;
  const bool analyze = s.is(2, "ANALYZE");
  const size_t first = analyze ? 3 : 2;
  if (first >= s.tokens.size()) return std::nullopt;
  return RouteStatement{.analyze = analyze, .sql = s.text.substr(s.tokens[first].offset)};
}

std::vector<ColumnInfo> route_columns(bool analyze) {
  std::vector<ColumnInfo> columns{{"object", "TEXT"}, {"path", "TEXT"}, {"pushed", "TEXT"}, {"range", "INTEGER"}, {"node", "TEXT"}};
  if (!analyze) return columns;
  for (const char* name : {"requests", "rows", "bytes"}) columns.push_back({name, "INTEGER"});
  columns.push_back({"ms", "REAL"});
  columns.push_back({"reason", "TEXT"});
  for (const char* name : {"estimate", "loops", "examined", "trips"}) columns.push_back({name, "INTEGER"});
  return columns;
}

Result<RouteRows> route_rows(env::Kv& kv, const Schema& schema, const RouteLog& log) {
  RouteRows rows;
  for (const RouteAccess& access : log.accesses) {
    const std::vector<Value> head{name_of(schema, {access.table, access.index}), access.path, text_or_null(access.pushed)};
    const auto add = [&](const env::RangePlace* range) {
      auto& row = rows.emplace_back(head);
      std::ranges::move(range_cells(range), std::back_inserter(row));
    };
    std::vector<RangeId> named;
    for (const env::KeySpan& span : access.spans) {
      const auto places = kv.places(span);
      if (!places) return std::unexpected(places.error());
      for (const env::RangePlace& place : *places) {
        if (std::ranges::find(named, place.range) != named.end()) continue;
        named.push_back(place.range);
        add(&place);
      }
    }
    if (named.empty()) add(nullptr);
  }
  std::ranges::transform(log.batches, std::back_inserter(rows), operator_cells);
  std::ranges::transform(log.fragments, std::back_inserter(rows), fragment_cells);
  return rows;
}

Result<RouteRows> analyzed_rows(env::Kv& kv, const Schema& schema, const RouteLog& log, double ms) {
  const auto places = kv.places({});
  if (!places) return std::unexpected(places.error());
  RouteRows rows;
  Answers total;
  std::set<std::pair<uint64_t, uint64_t>> described;
  for (const Answers& answers : answers_of(schema, log)) {
    const RouteAccess access = merged_accesses(log, answers.place);
    const bool is_first = described.emplace(answers.place.table, answers.place.index).second;
    auto& row = rows.emplace_back();
    row.emplace_back(name_of(schema, answers.place));
    row.emplace_back(access.path);
    row.emplace_back(text_or_null(access.pushed));
    const auto place = std::ranges::find(*places, answers.range, &env::RangePlace::range);
    env::RangePlace answerer{.range = answers.range, .span = {}, .node = {}, .address = answers.address};
    if (answerer.address.empty() && place != places->end()) answerer.address = place->address;
    std::ranges::move(range_cells(&answerer), std::back_inserter(row));
    const bool has_pages = answers.rows == 0 && answers.bytes > 0 && !log.batches.empty();  // the scan's operator has their rows
    row.insert(row.end(), {count(answers.requests), has_pages ? Value{} : count(answers.rows), count(answers.bytes)});
    row.emplace_back();
    row.push_back(text_or_null(answers.reason));
    row.push_back(is_first && access.estimate ? count(*access.estimate) : Value{});
    row.push_back(is_first && access.loops > 0 ? count(access.loops) : Value{});
    row.push_back(count(answers.examined));
    row.emplace_back();
    total.examined += answers.examined;
    total.requests += answers.requests;
    total.rows += answers.rows;
    total.bytes += answers.bytes;
  }
  for (const RouteFragment& one : log.fragments) {
    auto& row = rows.emplace_back(fragment_cells(one));
    row.insert(row.end(), {count(1), count(one.result.rows), count(one.result.bytes), {}, {}, {}, {}, count(one.result.examined), {}});
    ++total.requests;
    total.rows += one.result.rows;
    total.bytes += one.result.bytes;
    total.examined += one.result.examined;
  }
  for (const RouteOperator& one : log.batches) {
    auto& row = rows.emplace_back(operator_cells(one));
    row.insert(row.end(), {{}, count(one.rows), {}, {}, {}, count(one.estimate), {}, {}, {}});
    if (!one.pushed.empty()) total.rows += one.rows;
  }
  const Value reason = reasons_of(log);
  rows.push_back({Value{"total"}, Value{}, Value{}, Value{}, Value{}, count(total.requests), count(total.rows), count(total.bytes), Value{ms}, reason,
                  Value{}, Value{}, count(total.examined), count(log.round_trips)});
  return rows;
}

}  // namespace ddb::sql
