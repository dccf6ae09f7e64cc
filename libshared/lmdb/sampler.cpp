#include "lmdb/sampler.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <vector>

#include "env/random.hpp"
#include "lmdb/long_rows.hpp"
#include "lmdb/residency.hpp"
#include "lmdb/run_sampler.hpp"

namespace ddb::lmdb {

namespace {

constexpr size_t sampled_branches_min = 16;  // of one level
constexpr size_t entries_per_leaf = 16;      // of a memtable, for each leaf that is asked for

bool is_same_row(BytesView a, BytesView b) {
  return a.size() == b.size() && a.size() >= env::version_bytes && a.starts_with(b.substr(0, b.size() - env::version_bytes));
}

/// What a row takes of the file if its leaf is full. LMDB moves a value out of a leaf that would hold less than two such rows.
double packed_bytes(size_t key_bytes, size_t value_bytes, size_t page_bytes) {
  constexpr size_t pointer_bytes = 2;
  const size_t room = page_bytes - page_header_bytes, head = pointer_bytes + node_header_bytes + key_bytes;
  const bool is_elsewhere = head + value_bytes > room / 2;
  const size_t node = head + (is_elsewhere ? sizeof(uint64_t) : value_bytes);
  const size_t rows_per_leaf = room / (node + node % 2);
  const size_t own_pages = is_elsewhere ? (page_header_bytes + value_bytes - 1) / page_bytes + 1 : 0;
  return static_cast<double>(page_bytes) * (1 / static_cast<double>(rows_per_leaf) + static_cast<double>(own_pages));
}

class Sampler {
 public:
  Sampler(const ReadTxn& state, std::array<const Memtable*, 2> memtables, const SampleRequest& request,
          const std::function<void(const SampledRow&)>& visit)
      : state_{state}, pages_{state.pages()}, memtables_{memtables}, request_{request}, visit_{visit}, random_{request.seed} {}

  Result<Sampled> run(RunView* runs) {
    if (runs != nullptr) runs_.emplace(*runs, request_, [this](const SampledRow& row) { offer(row, memtables_.size()); });
    const auto in_tree = runs_ ? runs_->tree_span() : env::KeySpan{request_.span.start, request_.span.end};
    if (in_tree && !visit_tree(*in_tree)) return Sampled::later;
    if (damaged_ != 0) return damaged_page(damaged_);
    auto of_runs = runs_ ? runs_->sample() : Sampled::all;
    if (!of_runs && of_runs.error().code == Code::try_again) throw NotResident{};
    if (!of_runs) return of_runs;
    for (size_t i = 0; i < memtables_.size(); ++i)
      if (memtables_[i] != nullptr) visit_memtable(i);
    return is_thinned_ ? Sampled::some : *of_runs;
  }

 private:
  /// False: it has visited nothing, and asked the disk for leaves.
  bool visit_tree(const env::KeySpan& keys) {
    const size_t table = Environment::table(request_.span.table);
    const Tree none;
    const auto leaves = draw_leaves(state_.tree(table), keys);
    const auto long_leaves = draw_leaves(
        request_.span.table == env::Table::range ? none : state_.tree(Environment::long_table(table)), places_of(keys));
    if (!request_.waits && !fetch(leaves) && damaged_ == 0) return false;
    for (const Draw& leaf : leaves) visit_leaf(leaf, false);
    for (const Draw& leaf : long_leaves) visit_leaf(leaf, true);
    return true;
  }

  struct Draw {
    uint64_t page = 0;
    double weight = 1;
    uint64_t left = 0;  // the page before it on its level; zero: there is none
  };

  /// Empty: it is damaged.
  BytesView read(uint64_t number, uint16_t kind) {
    const auto page = pages_.read(number, kind);
    if (!page) damaged_ = number;
    return page.value_or(BytesView{});
  }

  std::vector<Draw> draw_leaves(const Tree& tree, const env::KeySpan& keys) {
    if (tree.root == no_page) return {};
    std::vector<Draw> level{{.page = tree.root}};
    for (size_t below = tree.depth; below > 1; --below) {
      if (!request_.waits) (void)fetch(level);  // all branches of the level at once
      std::vector<Draw> children;
      for (const Draw& branch : level) add_children(branch, keys, children);
      level = thin(std::move(children), below == 2 ? request_.leaves : std::max(request_.leaves / 2, sampled_branches_min));
    }
    return level;
  }

  void add_children(const Draw& branch, const env::KeySpan& keys, std::vector<Draw>& children) {
    const BytesView page = read(branch.page, branch_page);
    const BytesView uncle = branch.left == 0 ? BytesView{} : read(branch.left, branch_page);
    uint64_t left = uncle.empty() ? 0 : node_at(uncle, false, node_count(uncle) - 1).number;
    const size_t count = page.empty() ? 0 : node_count(page);
    for (size_t i = 0; i < count; ++i) {
      const PageNode node = node_at(page, false, i);
      if (i > 0 && !keys.end.empty() && node.key >= keys.end) break;
      if (i + 1 == count || node_at(page, false, i + 1).key > keys.start) children.push_back({node.number, branch.weight, left});
      left = node.number;
    }
  }

  /// One draw from each of `most` strata of equal weight. A fixed stride would resonate with rows that come in a pattern.
  std::vector<Draw> thin(std::vector<Draw> all, size_t most) {
    if (all.size() <= most) return all;
    is_thinned_ = true;
    double total = 0;
    for (const Draw& one : all) total += one.weight;
    const double stride = total / static_cast<double>(most);
    std::vector<Draw> kept;
    size_t at = 0;
    double passed = 0;
    for (size_t stratum = 0; stratum < most; ++stratum) {
      const double point = (static_cast<double>(stratum) + fraction()) * stride;
      while (at + 1 < all.size() && passed + all[at].weight <= point) passed += all[at++].weight;
      if (kept.empty() || kept.back().page != all[at].page) kept.push_back({all[at].page, 0, all[at].left});
      kept.back().weight += stride;
    }
    return kept;
  }

  double fraction() { return std::ldexp(static_cast<double>(random_.next() >> 11), -53); }

  /// False: the disk has been asked for some.
  bool fetch(const std::vector<Draw>& leaves) const {
    bool is_ready = true;
    for (const Draw& leaf : leaves) {
      for (const uint64_t page : {leaf.page, leaf.left}) {
        if (page == 0 || pages_.is_in_memory(page)) continue;
        pages_.read_ahead(page, 1);
        is_ready = false;
      }
    }
    return is_ready;
  }

  /// Values with pages of their own are not read, unless the key is in there.
  SampledRow row_at(BytesView leaf, size_t index, bool has_long_keys) {
    const PageNode node = node_at(leaf, true, index);
    const bool is_elsewhere = (node.flags & elsewhere) != 0;
    SampledRow row{.key = node.key,
                   .value = is_elsewhere ? BytesView{} : node.value,
                   .bytes = node.key.size() + node.number,
                   .packed_bytes = packed_bytes(node.key.size(), node.number, pages_.page_bytes())};
    if (!has_long_keys) return row;
    const auto stored = is_elsewhere ? pages_.read_long(load<uint64_t>(node.value, 0), node.number) : node.value;
    const auto found = stored ? read_long_row(*stored) : std::nullopt;
    if (!found) damaged_ = load<uint64_t>(leaf, 0);
    row.key = found.value_or(LongRow{}).key;
    row.value = found.value_or(LongRow{}).value;
    row.bytes = row.key.size() + row.value.size();
    return row;
  }

  void visit_leaf(const Draw& leaf, bool has_long_keys) {
    const BytesView page = read(leaf.page, leaf_page), left = leaf.left == 0 ? BytesView{} : read(leaf.left, leaf_page);
    BytesView before = left.empty() ? BytesView{} : row_at(left, node_count(left) - 1, has_long_keys).key;
    for (size_t i = 0; damaged_ == 0 && i < node_count(page); ++i) {
      SampledRow row = row_at(page, i, has_long_keys);
      row.is_newest = !is_same_row(std::exchange(before, row.key), row.key);
      row.weight = leaf.weight;
      const env::TableSpan& span = request_.span;
      if (row.key < span.start || (!span.end.empty() && row.key >= span.end)) continue;
      if (runs_) runs_->offer_of_tree(row);
      else offer(row, memtables_.size());
    }
  }

  void visit_memtable(size_t generation) {
    const env::TableSpan& span = request_.span;
    const Memtable::Entries& entries = memtables_[generation]->table(span.table);
    auto at = entries.lower_bound(Memtable::Probe{span.start});
    const auto count =
        static_cast<size_t>(std::distance(at, span.end.empty() ? entries.end() : entries.lower_bound(Memtable::Probe{span.end})));
    const size_t strata = std::min(count, request_.leaves * entries_per_leaf);
    is_thinned_ = is_thinned_ || strata < count;
    for (size_t stratum = 0, position = 0; stratum < strata; ++stratum) {
      const size_t first = stratum * count / strata, size = (stratum + 1) * count / strata - first;
      for (const size_t drawn = first + random_.below(size); position < drawn; ++position) ++at;
      if (at->erased()) continue;
      offer({.key = at->key(),
             .value = at->value(),
             .bytes = at->key().size() + at->value().size(),
             .packed_bytes = is_long(at->key()) ? packed_bytes(short_key_bytes_max / 2, at->key().size() + at->value().size(),
                                                               pages_.page_bytes())
                                                : packed_bytes(at->key().size(), at->value().size(), pages_.page_bytes()),
             .is_newest = at == entries.begin() || !is_same_row(std::prev(at)->key(), at->key()),
             .weight = static_cast<double>(size)},
            generation);
    }
  }

  /// A3: the `newer` newest memtables may hide the row, or have a later version of it.
  void offer(SampledRow row, size_t newer) {
    for (size_t i = 0; i < newer; ++i) {
      if (runs_ && memtables_[i] != nullptr && memtables_[i]->erased_spans().find(row.key) != nullptr) return;
      if (memtables_[i] == nullptr || !memtables_[i]->may_hold(request_.span.table, row.key)) continue;
      const Memtable::Entries& entries = memtables_[i]->table(request_.span.table);
      const auto at = entries.lower_bound(Memtable::Probe{row.key});
      if (at != entries.end() && at->key() == row.key) return;
      if (at != entries.begin() && is_same_row(std::prev(at)->key(), row.key)) row.is_newest = false;
    }
    visit_(row);
  }

  const ReadTxn& state_;
  const Pages& pages_;
  const std::array<const Memtable*, 2> memtables_;
  const SampleRequest& request_;
  const std::function<void(const SampledRow&)>& visit_;
  std::optional<RunSampler> runs_;
  Random random_;
  bool is_thinned_ = false;
  uint64_t damaged_ = 0;  // number of a page
};

}  // namespace

Result<Sampled> sample_rows(const ReadTxn& state, RunView* runs, std::array<const Memtable*, 2> memtables,
                            const SampleRequest& request, const std::function<void(const SampledRow&)>& visit) {
  return Sampler{state, memtables, request, visit}.run(runs);
}

}  // namespace ddb::lmdb
