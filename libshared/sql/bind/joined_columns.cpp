#include "sql/bind/joined_columns.hpp"

#include <algorithm>
#include <map>

#include "base/assert.hpp"

namespace ddb::sql {

namespace {

using JoinSide = std::vector<const SyntaxNode*>;  // the items of its sources

void add_items(const SyntaxNode& source, JoinSide& side) {
  if (!source[0].is(NodeKind::nested_join)) return side.push_back(&source[0]);
  for (const SyntaxNode* const inner : source[0][0].children)
    if (inner->is(NodeKind::source)) add_items(*inner, side);
}

/// SQLite does not resolve a part of WITH that nothing reads. It is certainly such a part if its name is that of no relation in the statement.
bool is_in_unread_part(const ParsedStatement& s, const SyntaxNode& node) {
  for (const SyntaxNode* above = node.parent; above != nullptr; above = above->parent) {
    if (!above->is(NodeKind::common_table)) continue;
    const std::string name = s.name(above->token);
    const auto names_it = [&](const SyntaxNode& one) { return one.is_relation() && same_name(s.name(one.token), name); };
    if (std::ranges::none_of(s.tree().nodes(), names_it)) return true;
  }
  return false;
}

class JoinedColumns {
 public:
  explicit JoinedColumns(Resolver& names) : s_{names.statement()}, columns_{names.columns()} {}

  void add_joins(const SyntaxNode& from) {
    // Beside a right join, and within parentheses, a merged column may be computed from all sources that have it.
    const bool takes_first =
        !s_.tree().may_have(from.span, [](const SyntaxNode& one) { return one.keeps_right || one.is(NodeKind::nested_join); });
    JoinSide left;
    for (size_t i = 0; i < from.children.size(); i += 2) {
      JoinSide right;
      add_items(from[i], right);
      if (i > 0 && from[i - 1].is_natural) add_common(left, right), add_common(right, left);
      if (const SyntaxNode* const names = from[i].child(NodeKind::names))
        for (const SyntaxNode* const name : names->children)
          add_named(left, s_.name(name->token), takes_first), add_named(right, s_.name(name->token), false);
      left.append_range(right);
    }
  }

  std::vector<JoinedColumn> all;

 private:
  /// True unless the item certainly lacks the column. SQLite makes up names such as a:1 and column2 for some.
  bool may_have(const SyntaxNode& item, std::string_view name) {
    const ColumnList& list = columns_.of(item);
    return !list.is_known() || std::ranges::any_of(list.columns, [&](const SourceColumn& one) {
      return same_name(one.heading, name) || (one.name.empty() && may_be_generated_name(name));
    });
  }

  /// The same for a NATURAL join, which leaves hidden columns out.
  bool may_show(const SyntaxNode& item, std::string_view name) {
    if (!item.is(NodeKind::table_call)) return may_have(item, name);
    const auto [entry, is_new] = functions_.try_emplace(&item);
    if (is_new) entry->second = columns_.shown_by_function(item);
    return entry->second.empty() ||
           std::ranges::any_of(entry->second, [&](const std::string& one) { return same_name(one, name); });
  }

  /// Returns true if the item is a table that has the column. Rights do not rest on the names that a query gives its results.
  bool add(const SyntaxNode& item, std::string_view name) {
    const std::vector<SourceColumn>& list = columns_.of(item).columns;
    const auto found = std::ranges::find_if(list, [&](const SourceColumn& one) { return same_name(one.name, name); });
    const bool is_listed = found != list.end();
    if (is_stored(item) && (is_listed || may_have(item, name)))
      all.push_back({&item, is_listed ? std::optional{found->name} : std::nullopt});
    return is_listed && columns_.of(item).is_declared;
  }

  void add_named(const JoinSide& side, std::string_view name, bool takes_first) {
    for (const SyntaxNode* const item : side)
      if (add(*item, name) && takes_first) return;
  }

  /// Adds the columns of one side that the other may have too.
  void add_common(const JoinSide& side, const JoinSide& other) {
    for (const SyntaxNode* const item : side) {
      if (!is_stored(*item)) continue;
      const ColumnList& list = columns_.of(*item);
      if (!list.is_whole || !list.has_certain_names ||
          std::ranges::any_of(list.columns, &std::string::empty, &SourceColumn::name))
        all.push_back({item});
      for (const SourceColumn& column : list.columns)
        if (std::ranges::any_of(other, [&](const SyntaxNode* one) { return may_show(*one, column.name); }))
          all.push_back({item, column.name});
    }
  }

  static bool is_stored(const SyntaxNode& item) { return item.is_relation() && item.common_table == nullptr; }

  const ParsedStatement& s_;
  SourceColumns& columns_;
  std::map<const SyntaxNode*, std::vector<std::string>> functions_;  // never iterated
};

}  // namespace

std::vector<JoinedColumn> joined_columns(Resolver& names) {
  DDB_ASSERT(names.statement().tree().root() != nullptr);
  JoinedColumns found{names};
  for (const SyntaxNode& node : names.statement().tree().nodes())
    if (node.is(NodeKind::from) && !is_in_unread_part(names.statement(), node)) found.add_joins(node);
  return std::move(found.all);
}

}  // namespace ddb::sql
