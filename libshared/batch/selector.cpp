#include "batch/selector.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "batch/chunk_selector.hpp"
#include "batch/operation.hpp"
#include "batch/selection_program.hpp"
#include "codec/archive.hpp"
#include "codec/first_rows.hpp"
#include "codec/group_key.hpp"
#include "codec/groups.hpp"

namespace ddb::batch {

namespace {

/// With more groups or first rows than this, a chunk leaves about as much to merge as it had rows.
constexpr size_t chunked_results_max = 128;

/// Runs a result of program_of() for one row, without vectors.
class RowTest {
 public:
  /// The program outlives the test.
  explicit RowTest(const Program& program) : values_(program.steps.size()) {
    nodes_.reserve(2 * values_.size() / 3);
    for (Cell* value = values_.data(); const Step& step : program.steps) {
      if (step.op == Op::constant) *value = step.cells()->front();
      else if (step.op != Op::column) nodes_.emplace_back(program, step, value);
      ++value;
    }
  }

  /// Every row passes a program without steps. nullopt: the row is damaged.
  std::optional<bool> passes(codec::SelectedRow& row) {
    if (values_.empty()) return true;
    for (Node& node : nodes_) {
      codec::ValueView value;
      if (node.column && !row.read(*node.column, value)) return std::nullopt;
      const Cell a = node.column ? Cell::of(value) : values_[node.first];
      *node.result = node.operation.test(a, node.first == node.last ? a : values_[node.last]);
    }
    return values_.back().number != 0;
  }

 private:
  struct Node {
    Node(const Program& program, const Step& step, Cell* place)
        : operation{step}, first{step.operands.front()}, last{step.operands.back()}, result{place} {
      if (program.steps[first].op == Op::column) column = static_cast<uint32_t>(program.steps[first].argument);
    }

    Operation operation;
    uint32_t first;  // of its operands
    uint32_t last;
    std::optional<uint32_t> column;  // that the first one reads
    Cell* result;
  };

  std::vector<Cell> values_;  // by step
  std::vector<Node> nodes_;
};

}  // namespace

struct Selector::State {
  State(codec::Selection&& wanted, Program&& condition) : selection{std::move(wanted)}, program{std::move(condition)} {}

  bool add_to_group() {
    for (size_t i = 0; i < group_values.size(); ++i)
      if (!row.read(selection.group_by[i], group_values[i])) return false;
    const size_t group = groups->find(group_values);
    codec::ValueView value;
    for (size_t i = 0; const codec::SelectAggregate& total : selection.totals) {
      if (total.total == codec::SelectTotal::rows) groups->count(group, i++);
      else if (row.read(total.column, value)) groups->add(group, i++, value);
      else return false;
    }
    return true;
  }

  const codec::Selection selection;
  const Program program;
  bool reads_keys = selection.first > 0 || selection.sample_level > 0;
  RowTest test{program};
  codec::SelectedRow row{selection};
  Bytes logical_key;  // of a row in a group of tables

  std::optional<codec::Groups> groups;
  std::vector<codec::ValueView> group_values;
  std::optional<codec::FirstRows> first;

  std::unique_ptr<ChunkSelector> chunk;
  bool has_declined = false;
  Bytes deferred;                              // keys and rows in turn
  std::vector<std::array<size_t, 3>> extents;  // of each in `deferred`: its start, and the sizes of key and row
};

Result<Selector> Selector::open(BytesView selection) {
  auto decoded = codec::decode<codec::Selection>(selection);
  if (!decoded) return std::unexpected(decoded.error());
  return open(*std::move(decoded));
}

Result<Selector> Selector::open(codec::Selection selection) {
  auto program = program_of(selection);
  if (!program) return fail(Code::bad_data, "a selection of rows makes no sense");
  return Selector{std::make_unique<State>(std::move(selection), *std::move(program))};
}

Selector::Selector(std::unique_ptr<State> state) : state_{std::move(state)} {
  const codec::Selection& selection = state_->selection;
  for (const codec::SelectColumn& column : selection.columns) state_->reads_keys |= column.part.has_value();
  if (!selection.totals.empty()) state_->groups.emplace(selection.totals, selection.group_by.size());
  if (selection.first > 0) state_->first.emplace(selection);
  state_->group_values.resize(selection.group_by.size());
}

Selector::Selector(Selector&&) noexcept = default;
Selector& Selector::operator=(Selector&&) noexcept = default;
Selector::~Selector() = default;

bool Selector::gathers() const { return state_->groups || state_->first; }
bool Selector::reads_keys() const { return state_->reads_keys; }

bool Selector::only_projects() const {
  return state_->selection.cells && state_->selection.condition.empty() && state_->selection.sample_level == 0 && !gathers();
}

bool Selector::wants_chunks() const {
  const codec::Selection& selection = state_->selection;
  if (selection.columns.empty() || selection.sample_level > 0 || state_->has_declined) return false;
  return gathers() ? gathered_ <= chunked_results_max : !selection.condition.empty();
}

Result<std::optional<BytesView>> Selector::take(BytesView key, BytesView row) { return take(key, row, false); }

Result<std::optional<BytesView>> Selector::take(BytesView key, BytesView row, bool has_passed) {
  State& s = *state_;
  if (s.reads_keys && codec::is_stored_in_group(key)) key = s.logical_key = codec::logical_key(key);
  if (s.selection.sample_level > 0 && !codec::is_sampled(key, s.selection.sample_level)) return std::nullopt;
  if (!s.row.open(key, row)) return codec::damaged_cells();
  if (!has_passed) {
    const auto passes = s.test.passes(s.row);
    if (!passes) return codec::damaged_cells();
    if (!*passes) return std::nullopt;
  }
  if (!gathers()) {
    if (const auto projected = s.row.project()) return projected;
  } else if (s.first ? s.first->offer(key, s.row) : s.add_to_group()) {
    measure();
    return std::nullopt;
  }
  return codec::damaged_cells();
}

void Selector::measure() {
  gathered_ = state_->first ? state_->first->size() : state_->groups->size();
  gathered_bytes_ = state_->first ? state_->first->bytes() : state_->groups->bytes();
}

void Selector::defer(BytesView key, BytesView row) {
  State& s = *state_;
  if (!s.chunk) s.chunk = std::make_unique<ChunkSelector>(s.selection, s.program);
  if (s.extents.empty()) s.extents.reserve(chunk_rows);
  s.chunk->add(key, row);
  s.extents.push_back({s.deferred.size(), key.size(), row.size()});
  s.deferred.append(key).append(row);
}

Result<void> Selector::flush(const std::function<Result<void>(BytesView, BytesView)>& give) {
  State& s = *state_;
  if (s.extents.empty()) return {};
  auto selected = s.chunk->finish();
  s.has_declined = !selected;
  const auto extents = std::exchange(s.extents, {});
  if (!selected) selected = ChunkSelector::Selected{.rows = all_rows(static_cast<uint32_t>(extents.size()))};
  for (const env::KeyValue& group : selected->groups) {
    if (auto merged = s.groups->merge(group); !merged) return merged;
    measure();
  }
  for (const uint32_t position : selected->rows) {
    const auto [start, key_size, row_size] = extents[position];
    const BytesView key{s.deferred.data() + start, key_size};
    const auto row = take(key, {s.deferred.data() + start + key_size, row_size}, !s.has_declined);
    if (!row) return std::unexpected(row.error());
    if (!*row) continue;
    if (auto given = give(key, **row); !given) return given;
  }
  s.deferred.clear();
  return {};
}

std::vector<env::KeyValue> Selector::take_gathered() {
  gathered_ = gathered_bytes_ = 0;
  if (!gathers()) return {};
  return state_->first ? state_->first->take() : state_->groups->take();
}

}  // namespace ddb::batch
