#include "codec/selector.hpp"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "codec/archive.hpp"
#include "codec/crc.hpp"
#include "codec/group_key.hpp"
#include "codec/pack.hpp"

namespace ddb::codec {

namespace {

std::unexpected<Error> bad() { return fail(Code::bad_data, "a selection of rows makes no sense"); }

bool is_comparison(SelectOp op) { return op >= SelectOp::eq && op <= SelectOp::ge; }
bool reads_column(SelectOp op) { return op >= SelectOp::eq && op <= SelectOp::is_null; }

bool holds(SelectOp op, int order) {
  switch (op) {
    case SelectOp::eq: return order == 0;
    case SelectOp::ne: return order != 0;
    case SelectOp::lt: return order < 0;
    case SelectOp::le: return order <= 0;
    case SelectOp::gt: return order > 0;
    default: return order >= 0;
  }
}

/// nullopt: it is not the part of a key that an INTEGER makes.
std::optional<int64_t> integer_of_part(const Bytes& part) {
  BytesView rest = part;
  const auto value = take_key_part(rest);
  const auto* integer = value ? std::get_if<int64_t>(&*value) : nullptr;
  if (integer == nullptr) return std::nullopt;
  Bytes again;
  append_key_part(again, *integer);
  return again == part ? std::optional{*integer} : std::nullopt;
}

}  // namespace

bool is_sampled(BytesView key, uint32_t level) {
  // A checksum alone is linear, and would pick consecutive keys in a pattern.
  uint64_t hash = (uint64_t{crc32c(key)} + 1) * 0x9e3779b97f4a7c15;
  hash = (hash ^ hash >> 32) * 0xbf58476d1ce4e5b9;
  return std::cmp_greater_equal(std::countl_zero(hash), level);
}

Result<Selector> Selector::open(BytesView bytes) {
  auto selection = decode<Selection>(bytes);
  if (!selection) return std::unexpected(selection.error());
  return open(*std::move(selection));
}

Result<Selector> Selector::open(Selection selection) {
  Selector selector{std::move(selection)};
  if (auto ready = selector.prepare(); !ready) return std::unexpected(ready.error());
  return selector;
}

Result<void> Selector::prepare() {
  const Selection& s = selection_;
  const auto known = [&](uint32_t column) { return column < s.columns.size(); };
  if (s.columns.size() > Selection::columns_max || s.condition.size() > Selection::steps_max) return bad();
  if (s.totals.size() > Selection::columns_max || s.group_by.size() > Selection::columns_max) return bad();
  if (!std::ranges::all_of(s.group_by, known) || (s.totals.empty() && !s.group_by.empty())) return bad();
  for (const auto& total : s.totals) {
    if (total.total < SelectTotal::rows || total.total > SelectTotal::max || total.collation > Collation::rtrim) return bad();
    if (total.total != SelectTotal::rows && !known(total.column)) return bad();
  }
  if (s.first > Selection::first_max || s.order.size() > Selection::columns_max ||
      (s.first > 0 && (s.order.empty() || !s.totals.empty())))
    return bad();
  for (const auto& term : s.order)
    if (!known(term.column) || term.collation > Collation::rtrim) return bad();
  if (s.cells && !std::ranges::is_sorted(*s.cells)) return bad();
  for (const auto& column : s.columns) {
    if (column.part && *column.part >= s.key.size()) return bad();
    reads_keys_ |= column.part.has_value();
    if (column.missing.empty()) {
      missing_.emplace_back();
      continue;
    }
    RowReader reader;
    if (!reader.open(column.missing)) return bad();
    const auto cell = reader.cell(0);
    if (!cell) return bad();
    missing_.push_back(to_owned(*cell));
  }
  if (auto checked = check_condition(); !checked) return checked;
  for (const auto& step : s.condition)
    integers_.push_back(is_comparison(step.op) ? integer_of_part(step.parts.front()) : std::nullopt);
  reads_keys_ |= s.first > 0 || s.sample_level > 0;
  group_values_.resize(s.group_by.size());
  return {};
}

/// Its steps find what they take, and leave one result.
Result<void> Selector::check_condition() const {
  size_t depth = 0;
  for (const auto& step : selection_.condition) {
    if (step.op < SelectOp::eq || step.op > SelectOp::negate || step.collation > Collation::rtrim) return bad();
    if (reads_column(step.op) && step.column >= selection_.columns.size()) return bad();
    if (is_comparison(step.op) && step.parts.size() != 1) return bad();
    if (step.op == SelectOp::in && !std::ranges::is_sorted(step.parts)) return bad();
    const size_t takes = step.op == SelectOp::negate ? 1 : step.op == SelectOp::both || step.op == SelectOp::either ? 2 : 0;
    if (depth < takes) return bad();
    depth = depth - takes + 1;
  }
  return depth == (selection_.condition.empty() ? 0 : 1) ? Result<void>{} : bad();
}

Result<std::optional<BytesView>> Selector::take(BytesView key, BytesView row) {
  if (reads_keys_ && is_stored_in_group(key)) key = logical_key_ = logical_key(key);
  if (selection_.sample_level > 0 && !is_sampled(key, selection_.sample_level)) return std::nullopt;
  if (auto opened = open_row(key, row); !opened) return std::unexpected(opened.error());
  if (!selection_.condition.empty()) {
    const auto wanted = condition();
    if (!wanted) return std::unexpected(wanted.error());
    if (*wanted != Truth::yes) return std::nullopt;
  }
  if (gathers()) {
    if (auto added = selection_.first > 0 ? rank(key, row) : add(); !added) return std::unexpected(added.error());
    return std::nullopt;
  }
  if (!selection_.cells) return row;
  auto projected = project();
  if (!projected) return std::unexpected(projected.error());
  return *projected;
}

Result<void> Selector::open_row(BytesView key, BytesView row) {
  key_values_.clear();
  key_ = key;
  if (selection_.columns.empty() && !selection_.cells) return {};
  return row_.open(row);
}

Result<void> Selector::read(uint32_t number, ValueView& value) {
  const SelectColumn& column = selection_.columns[number];
  if (column.cell >= row_.cells()) {
    value = to_view(missing_[number]);
    return {};
  }
  if (!row_.read(column.cell, value)) return damaged_cells();
  const auto* real = std::get_if<double>(&value);
  if (real != nullptr && std::isnan(*real)) return fail(Code::bad_data, "a stored row holds what is not a number");
  if (!is_null(value) || !column.part) return {};
  return read_key(*column.part, value);
}

Result<void> Selector::read_key(uint32_t part, ValueView& value) {
  if (key_values_.empty()) {
    uint64_t table = 0;
    uint64_t index = 0;
    if (auto taken = take_key_prefix(key_, table, index); !taken) return std::unexpected(taken.error());
  }
  key_values_.reserve(selection_.key.size());
  while (key_values_.size() <= part) {
    const SelectKeyPart& shape = selection_.key[key_values_.size()];
    auto taken = take_key_part(key_, {.collation = Collation::binary, .descending = shape.descending});
    if (!taken) return std::unexpected(taken.error());
    const auto* integer = std::get_if<int64_t>(&*taken);
    if (shape.real && integer != nullptr) taken = static_cast<double>(*integer);
    key_values_.push_back(*std::move(taken));
  }
  value = to_view(key_values_[part]);
  return {};
}

Result<Selector::Truth> Selector::condition() {
  stack_.clear();
  for (size_t number = 0; number < selection_.condition.size(); ++number) {
    const SelectStep& step = selection_.condition[number];
    if (step.op < SelectOp::both) {
      const auto truth = compare(number);
      if (!truth) return truth;
      stack_.push_back(*truth);
      continue;
    }
    Truth& first = stack_[stack_.size() - (step.op == SelectOp::negate ? 1 : 2)];
    const Truth second = stack_.back();
    if (step.op == SelectOp::negate) {
      if (first != Truth::unknown) first = first == Truth::yes ? Truth::no : Truth::yes;
      continue;
    }
    const Truth decides = step.op == SelectOp::both ? Truth::no : Truth::yes;
    if (first == decides || second == decides) {
      first = decides;
    } else if (second == Truth::unknown) {
      first = second;
    }
    stack_.pop_back();
  }
  return stack_.empty() ? Truth::yes : stack_.back();
}

/// One column with constants.
Result<Selector::Truth> Selector::compare(size_t number) {
  const SelectStep& step = selection_.condition[number];
  const auto truth = [](bool is) { return is ? Truth::yes : Truth::no; };
  if (step.op == SelectOp::unknown) return Truth::unknown;
  ValueView value;
  if (auto done = read(step.column, value); !done) return std::unexpected(done.error());
  if (step.op == SelectOp::is_null) return truth(is_null(value));
  if (step.op == SelectOp::in && step.parts.empty() && !step.unknown) return Truth::no;  // IN (), of NULL too
  if (is_null(value)) return Truth::unknown;
  const auto* integer = std::get_if<int64_t>(&value);
  if (const auto& constant = integers_[number]; constant && integer != nullptr)
    return truth(holds(step.op, *integer < *constant ? -1 : static_cast<int>(*integer > *constant)));
  part_.clear();
  append_key_part(part_, value, {.collation = step.collation, .descending = false});
  if (step.op != SelectOp::in) return truth(holds(step.op, part_.compare(step.parts.front())));
  if (std::ranges::binary_search(step.parts, part_)) return Truth::yes;
  return step.unknown ? Truth::unknown : Truth::no;
}

Result<void> Selector::rank(BytesView key, BytesView row) {
  const bool is_full = first_.size() == selection_.first;
  std::optional<int64_t> leading;
  part_.clear();
  for (const SelectOrder& term : selection_.order) {
    ValueView value;
    if (auto done = read(term.column, value); !done) return done;
    if (const auto* integer = std::get_if<int64_t>(&value); integer != nullptr && part_.empty()) {
      const bool is_known = is_full && first_.front().leading;
      if (is_known && (term.descending ? *integer < *first_.front().leading : *integer > *first_.front().leading)) return {};
      leading = *integer;
    }
    part_.push_back(is_null(value) == term.nulls_last ? '1' : '0');
    append_key_part(part_, value, {.collation = term.collation, .descending = term.descending});
    if (is_full && part_ >= first_.front().place) return {};  // later terms only make it longer
  }
  const auto wanted = selection_.cells ? project() : row;
  if (!wanted) return std::unexpected(wanted.error());
  is_full ? void(std::pop_heap(first_.begin(), first_.end())) : void(first_.emplace_back());
  Ranked& last = first_.back();
  first_bytes_ += part_.size() + key.size() + wanted->size();
  first_bytes_ -= last.place.size() + last.row.key.size() + last.row.value.size();
  last.place = part_;
  last.leading = leading;
  last.number = ranked_++;
  last.row.key = key;
  last.row.value = *wanted;
  std::push_heap(first_.begin(), first_.end());
  return {};
}

/// A row as short as can be: cells up to the last one wanted, NULL for those that are not.
Result<BytesView> Selector::project() {
  const std::vector<uint32_t>& cells = *selection_.cells;
  const auto end = std::ranges::lower_bound(cells, row_.cells());
  const uint32_t count = end == cells.begin() ? 0 : *std::prev(end) + 1;
  // Nearly all rows have the header of the row before them.
  if (projected_ != std::pair{count + 1, row_.version()}) {
    projected_ = {count + 1, row_.version()};
    scratch_.clear();
    Packer packer{scratch_};
    packer.array(projected_.first);
    packer.u64(projected_.second);
    header_bytes_ = scratch_.size();
  }
  constexpr char packed_nil = '\xc0';
  size_t size = header_bytes_;
  uint32_t next = 0;
  for (const uint32_t id : std::span{cells.begin(), end}) {
    if (id < next) continue;
    const BytesView cell = row_.encoded(id);
    if (cell.empty()) return damaged_cells();
    const size_t skipped = id - std::exchange(next, id + 1), at = std::exchange(size, size + skipped + cell.size());
    if (scratch_.size() < size) scratch_.resize(size);
    std::ranges::copy(cell, std::fill_n(scratch_.data() + at, skipped, packed_nil));
  }
  return BytesView{scratch_.data(), size};
}

Result<void> Selector::add() {
  for (size_t i = 0; i < group_values_.size(); ++i)
    if (auto done = read(selection_.group_by[i], group_values_[i]); !done) return done;
  const size_t group = groups_.find(group_values_);
  for (size_t i = 0; i < selection_.totals.size(); ++i) {
    const SelectAggregate& total = selection_.totals[i];
    if (total.total == SelectTotal::rows) {
      groups_.count(group, i);
      continue;
    }
    ValueView value;
    if (auto done = read(total.column, value); !done) return done;
    groups_.add(group, i, value);
  }
  return {};
}

std::vector<env::KeyValue> Selector::take_gathered() {
  if (selection_.first == 0) return groups_.take();
  first_bytes_ = 0;
  std::ranges::sort(first_, {}, &Ranked::number);
  std::vector<env::KeyValue> rows;
  for (Ranked& one : std::exchange(first_, {})) rows.push_back(std::move(one.row));
  return rows;
}

}  // namespace ddb::codec
