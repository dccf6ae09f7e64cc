#include "pg/translate/long_list.hpp"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "pg/parse/list_parts.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg {

namespace {

/// Joins the parts of one tree.
class ListJoiner {
 public:
  explicit ListJoiner(const std::vector<LongList>& lists) : lists_{lists} {}

  /// Takes the next part. False: it differs from the first in more than the inner items of its lists.
  bool add(const queries::Select& tree) {
    const queries::Select rest = with_inner_items(tree, [&](size_t place, const LongList& list, Items items) {
      found_.insert(list.step);
      if (place == joined_.size()) joined_.emplace_back();
      items = items.subspan(list.repeated(parts_));
      if (!items.empty()) joined_[place].push_back(queries::printed_items(items));
      return Items{};
    });
    const std::string frame = print(rest).sql;
    if (parts_++ == 0) frame_ = frame;
    return frame == frame_;
  }

  /// False if a list has not become a list of as many items.
  bool has_all_lists() const { return found_.size() == lists_.size(); }

  /// Returns the tree of the first part with the items of all.
  queries::Select whole(const queries::Select& first) const {
    return with_inner_items(first, [&](size_t place, const LongList&, Items) { return Items{joined_.at(place)}; });
  }

 private:
  using Items = std::span<const queries::Value>;
  /// `place`: among the long lists of the tree, in which a rewrite may have repeated one.
  using Replace = std::function<Items(size_t place, const LongList&, Items)>;

  queries::Select with_inner_items(const queries::Select& tree, const Replace& replace) const {
    size_t place = 0;
    queries::Mapper mapper;
    mapper.value = [&](const queries::Value& value) {
      const auto list = std::ranges::find(lists_, value.operands.size() - 1, &LongList::part_size);
      if (value.op != queries::Op::in || list == lists_.end()) return mapped(value, mapper);
      const Items all = value.operands, inner = replace(place++, *list, all.subspan(2, list->step));
      std::vector operands{mapper.value(all[0]), mapper.value(all[1]), mapper.value(all.back())};
      operands.insert(operands.end() - 1, inner.begin(), inner.end());
      queries::Value out = value;
      out.operands = std::move(operands);
      return out;
    };
    mapper.select = [&](queries::Select select) {
      if (const auto list = std::ranges::find(lists_, select.rows.size(), &LongList::part_size); list != lists_.end()) {
        std::vector<queries::Value> tuples;
        for (auto& row : std::span{select.rows}.subspan(1, list->step)) tuples.push_back(queries::tuple(std::move(row)));
        select.rows.erase(select.rows.begin() + 1, select.rows.end() - 1);
        for (const queries::Value& rows : replace(place++, *list, tuples)) select.rows.emplace(select.rows.end() - 1, 1, rows);
      }
      return mapped(std::move(select), mapper);
    };
    return mapper.select(tree);
  }

  const std::vector<LongList>& lists_;
  size_t parts_ = 0;
  std::string frame_;                                // the tree without inner items, printed
  std::set<size_t> found_;                           // the steps of its lists
  std::vector<std::vector<queries::Value>> joined_;  // by place: a node of Op::items for each part
};

/// The statement's own comes first.
std::vector<std::shared_ptr<const queries::Select>*> trees_of(queries::Written& written) {
  std::vector out{&written.tree};
  for (queries::LockingQuery& query : written.locking) out.insert(out.end(), {&query.candidates, &query.check});
  return out;
}

}  // namespace

std::optional<SqlResult<queries::Written>> write_long_list(
    std::string_view statement, const std::function<SqlResult<queries::Written>(std::string_view)>& write) {
  const std::vector<LongList> lists = lists_to_cut(statement);
  if (lists.empty()) return std::nullopt;
  queries::Written out;
  std::vector<ListJoiner> joiners;  // of each tree
  for (size_t part = 0; std::ranges::any_of(lists, [&](const LongList& list) { return list.repeated(part) < list.step; });
       ++part) {
    auto written = write(text_of_part(statement, lists, part));
    if (!written) written.error().position.reset();
    if (!written || !written->tree) return written;
    const auto trees = trees_of(*written);
    if (part == 0) out = *written, joiners = std::vector(trees.size(), ListJoiner{lists});
    const auto type_of_column = [](const NamedKind& column) { return column.kind.type; };
    if (trees.size() != joiners.size() || !std::ranges::equal(written->columns, out.columns, {}, type_of_column, type_of_column))
      return std::nullopt;
    for (size_t i = 0; i < trees.size(); ++i)
      if (!joiners[i].add(**trees[i])) return std::nullopt;
    if (!joiners.front().has_all_lists()) return std::nullopt;
    out.parameters.merge(written->parameters);
    out.effects.writes |= written->effects.writes;
  }
  for (size_t i = 0; auto* const tree : trees_of(out)) *tree = shared(joiners[i++].whole(**tree));
  out.print_again();
  if (out.locking.empty()) out.tree.reset();
  return out;
}

}  // namespace ddb::pg
