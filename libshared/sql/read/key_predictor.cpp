#include "sql/read/key_predictor.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

namespace ddb::sql {

namespace {

constexpr size_t predicting_rows_max = 16384;  // of one cursor, for one prediction
constexpr size_t enough_predicting_rows = 256;
constexpr size_t kept_results_max = 32768;
constexpr size_t kept_result_bytes_max = 128;  // of one value
constexpr size_t rewound_rows_max = 64;
constexpr int unexplained_lookups_max = 64;  // a recursive query may begin with so many rows

/// What has to be added to the value to make this part; nullopt: they are not both integers, or too far apart.
std::optional<int64_t> offset_to(BytesView part, const KeyColumn& column, const Value& value) {
  const auto* const from = std::get_if<int64_t>(&value);
  const auto asked = from != nullptr ? codec::take_key_part(part, column.order()) : Value{};
  const auto* const to = asked ? std::get_if<int64_t>(&*asked) : nullptr;
  int64_t offset = 0;
  return to == nullptr || __builtin_sub_overflow(*to, *from, &offset) ? std::nullopt : std::optional{offset};
}

/// NULL where there is no such value.
ValueView plus_offset(const std::optional<Value>& value, int64_t offset) {
  if (!value || offset == 0) return value ? to_view(*value) : ValueView{};
  const auto* const number = std::get_if<int64_t>(&*value);
  int64_t sum = 0;
  return number == nullptr || __builtin_add_overflow(*number, offset, &sum) ? ValueView{} : ValueView{sum};
}

bool is_long_result(const Value& value) {
  if (const auto* blob = std::get_if<codec::Blob>(&value)) return blob->bytes.size() > kept_result_bytes_max;
  const auto* text = std::get_if<std::string>(&value);
  return text != nullptr && text->size() > kept_result_bytes_max;
}

}  // namespace

/// Nullopt: the piece has several values in one of these parts (BI1).
std::optional<KeyPredictor::Pattern> KeyPredictor::pattern_of(const KeyPiece& piece) const {
  BytesView key = piece.start;
  uint64_t ids[2];
  if (plan_.equal.empty() || !codec::take_key_prefix(key, ids[0], ids[1])) return std::nullopt;
  Pattern pattern;
  pattern.prefix = piece.start.substr(0, piece.start.size() - key.size());
  for (size_t part = 0; part < plan_.equal.size(); ++part)
    if (pattern.parts.emplace_back(codec::skip_key_part(key, plan_.path.parts[part].descending)).empty()) return std::nullopt;
  const Bytes head = piece.start.substr(0, piece.start.size() - key.size());
  pattern.start_tail = key;
  pattern.is_point = piece.point();
  if (piece.end.starts_with(head)) pattern.end_tail = piece.end.substr(head.size());
  else if (!piece.point() && piece.end != prefix_end(head)) return std::nullopt;
  return pattern;
}

void KeyPredictor::add_results(const OuterRows& rows) {
  result_columns_ = rows.columns;
  for (size_t part = 0; part < plan_.equal.size(); ++part) std::erase(result_columns_, plan_.path.parts[part].column);
  may_recurse_ = !plan_.equal.empty() && !result_columns_.empty();
  for (size_t row = rows.position; may_recurse_ && row < rows.size && results_.size() * result_columns_.size() < kept_results_max;
       ++row) {
    for (std::optional<Value>& cell : results_.emplace_back(rows.peek(row, result_columns_)))
      if (cell && is_long_result(*cell)) cell.reset();
  }
}

/// SQLite works through the results in the order in which they came, so those before the current one are dropped.
std::optional<OuterRows> KeyPredictor::earlier_results(const Pattern& pattern) {
  BytesView last = pattern.parts.back();
  const auto value = codec::take_key_part(last, plan_.path.parts[pattern.parts.size() - 1].order());
  const auto has_value = [&](const OuterRows::Cells& row) {
    return std::ranges::any_of(row, [&](const std::optional<Value>& cell) { return value && cell && *cell == *value; });
  };
  const auto current = std::ranges::find_if(results_, has_value);
  unexplained_ = current == results_.end() ? unexplained_ + 1 : 0;
  may_recurse_ = unexplained_ < unexplained_lookups_max;
  if (current == results_.end()) return std::nullopt;
  results_.erase(results_.begin(), current);
  const auto peek = [this](size_t row, const std::vector<uint32_t>& columns) {
    OuterRows::Cells cells;
    for (const uint32_t id : columns)
      cells.push_back(results_[row][static_cast<size_t>(std::ranges::find(result_columns_, id) - result_columns_.begin())]);
    return cells;
  };
  return OuterRows{.columns = result_columns_, .size = results_.size(), .peek = peek};
}

/// A subquery that collects its rows has passed them all before the next loop takes the first. The position then goes back to
/// the row that has the key.
void KeyPredictor::rewind(OuterRows& rows, const Pattern& pattern) const {
  BytesView first = pattern.parts.front();
  if (!plan_.fixed(0)) return;
  const auto value = codec::take_key_part(first, plan_.path.parts.front().order());
  for (size_t back = 0; value && back <= std::min(rows.position - rows.first, rewound_rows_max); ++back) {
    if (!std::ranges::contains(rows.peek(rows.position - back, rows.columns), std::optional<Value>{*value})) continue;
    rows.position -= back;
    return;
  }
}

/// Those without an offset first.
std::vector<KeyPredictor::Source> KeyPredictor::sources_of(size_t part, const Bytes& value,
                                                           const std::vector<OuterRows>& outer) const {
  const KeyColumn& column = plan_.path.parts[part];
  std::vector<Source> sources;
  for (const OuterRows& rows : outer) {
    const OuterRows::Cells cells = rows.peek(rows.position, rows.columns);
    for (size_t i = 0; i < cells.size(); ++i) {
      if (!cells[i]) continue;
      Bytes encoded;
      codec::append_key_part(encoded, to_view(*cells[i]), column.order());
      if (const auto offset = encoded == value ? 0 : offset_to(value, column, *cells[i]))
        sources.push_back({rows.loop, rows.columns[i], *offset});
    }
  }
  std::ranges::stable_partition(sources, [](const Source& source) { return source.offset == 0; });
  return sources;
}

/// True if a current row has a value of the look-up, as it is or by an offset that has explained an earlier one.
bool KeyPredictor::has_current_source(const Pattern& pattern, const std::vector<OuterRows>& outer) const {
  for (size_t part = 0; part < pattern.parts.size(); ++part) {
    const auto explains = [&](const Source& source) {
      return source.offset == 0 || (part < parts_.size() && std::ranges::contains(parts_[part].sources, source));
    };
    if (plan_.fixed(part) && std::ranges::any_of(sources_of(part, pattern.parts[part], outer), explains)) return true;
  }
  return false;
}

void KeyPredictor::learn(const Pattern& pattern, const std::vector<OuterRows>& outer) {
  const Bytes bounds = pattern.start_tail + pattern.end_tail;
  bounds_vary_ = std::exchange(bounds_, bounds) != bounds && !parts_.empty();
  for (size_t i = 0; i < pattern.parts.size(); ++i) {
    if (i == parts_.size()) parts_.push_back({pattern.parts[i]});
    if (!plan_.fixed(i)) continue;
    Part& part = parts_[i];
    const bool has_changed = std::exchange(part.value, pattern.parts[i]) != pattern.parts[i];
    std::vector<Source> now = sources_of(i, part.value, outer);
    std::erase_if(part.sources, [&](const Source& source) { return std::ranges::find(now, source) == now.end(); });
    part.varies = part.varies || has_changed;
    part.is_confirmed = !part.sources.empty() && (part.is_confirmed || has_changed);
    if (part.sources.empty()) part.sources = std::move(now);
  }
}

/// Null: the part keeps its value while that loop runs. Any two integers have an offset, so one match proves nothing.
const KeyPredictor::Source* KeyPredictor::source_in(const Part& part, uint64_t loop) const {
  const auto source = std::ranges::find(part.sources, loop, &Source::loop);
  return part.varies && source != part.sources.end() && (source->offset == 0 || part.is_confirmed) ? &*source : nullptr;
}

int KeyPredictor::score(uint64_t loop) const {
  int sum = 0;
  for (const Part& part : parts_)
    if (const Source* source = source_in(part, loop)) sum += source->offset == 0 ? 3 : 2;
  return sum;
}

bool KeyPredictor::has_other_bounds(const KeyPiece& piece) const {
  const auto pattern = parts_.empty() ? std::nullopt : pattern_of(piece);
  return pattern && pattern->start_tail + pattern->end_tail != bounds_;
}

size_t KeyPredictor::predict(std::span<const KeyPiece> pieces, std::vector<OuterRows> outer, Lookahead* lookahead,
                             const Sink& sink) {
  std::vector<Pattern> patterns;
  for (const KeyPiece& piece : pieces)
    if (auto pattern = pattern_of(piece)) patterns.push_back(*std::move(pattern));
  if (patterns.empty()) return 0;
  if (!has_current_source(patterns.front(), outer))
    for (OuterRows& rows : outer) rewind(rows, patterns.front());
  if (auto results = may_recurse_ ? earlier_results(patterns.front()) : std::nullopt)
    outer.insert(outer.begin(), *std::move(results));
  learn(patterns.front(), outer);
  for (Pattern& pattern : patterns)
    if (bounds_vary_) pattern.start_tail = pattern.end_tail = Bytes{};  // they depend on the outer row
  const Lookahead::Sink give = [&](const Lookahead::Parts& parts) { return give_spans(patterns, parts, sink); };
  if (lookahead != nullptr) lookahead->add_filters(outer);
  size_t examined = lookahead != nullptr ? lookahead->predict(patterns.front().parts, outer, give) : 0;
  int best = 0;
  for (const OuterRows& rows : outer) best = std::max(best, score(rows.loop));
  has_source_ = best > 0 || examined > 0;
  if (best == 0 || examined > 0) return examined;
  // The rows of an inner loop have passed more conditions, but those of an outer loop reach further.
  for (const OuterRows& rows : std::views::reverse(outer)) {
    if (score(rows.loop) != best) continue;
    if (rows.loop != 0) may_recurse_ = false;
    if (!predict_from(rows, give, examined) || examined >= enough_predicting_rows) break;
  }
  return examined;
}

/// False: the sink has enough.
bool KeyPredictor::give_spans(const std::vector<Pattern>& patterns, const Lookahead::Parts& parts, const Sink& sink) {
  for (const Pattern& pattern : patterns) {
    Bytes head = pattern.prefix;
    for (size_t part = 0; part < parts.size(); ++part) head += parts[part].empty() ? pattern.parts[part] : parts[part];
    if (head.size() + pattern.start_tail.size() + pattern.end_tail.size() > env::user_key_bytes_max) continue;
    Bytes end = pattern.is_point ? head + '\0' : pattern.end_tail.empty() ? prefix_end(head) : head + pattern.end_tail;
    if (!sink({std::move(head.append(pattern.start_tail)), std::move(end)})) return false;
  }
  return true;
}

/// False: the sink has enough.
bool KeyPredictor::predict_from(const OuterRows& rows, const Lookahead::Sink& sink, size_t& examined) const {
  std::vector<const Source*> sources;
  std::vector<uint32_t> columns;
  for (const Part& part : parts_)
    if (const Source* source = sources.emplace_back(source_in(part, rows.loop))) columns.push_back(source->column);
  Lookahead::Parts parts(sources.size());
  for (size_t row = rows.position + 1; row < std::min(rows.size, rows.position + predicting_rows_max); ++row, ++examined) {
    if (!rows.passes(row)) continue;
    const OuterRows::Cells cells = rows.peek(row, columns);
    bool has_null = false;
    for (size_t part = 0, cell = 0; part < sources.size(); ++part) {
      if (sources[part] == nullptr) continue;
      const ValueView value = plus_offset(cells[cell++], sources[part]->offset);
      has_null = has_null || codec::is_null(value);
      parts[part].clear();
      codec::append_key_part(parts[part], value, plan_.path.parts[part].order());
    }
    if (!has_null && !sink(parts)) return false;
  }
  return true;
}

}  // namespace ddb::sql
