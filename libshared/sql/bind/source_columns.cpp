#include "sql/bind/source_columns.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <span>

#include "sql/bind/resolver.hpp"
#include "sql/parse/internal_names.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql {

namespace {

constexpr int derived_depth_max = 100;  // bounds the stack
constexpr size_t results_max = 2000;    // SQLite refuses more

bool is_arm(const SyntaxNode* node) { return node->is(NodeKind::select) || node->is(NodeKind::values); }

std::vector<std::string> texts_of_column(sqlite3* db, const std::string& query, int column) {
  sqlite3_stmt* prepared = nullptr;
  sqlite3_prepare_v2(db, query.c_str(), -1, &prepared, nullptr);
  std::vector<std::string> texts;
  while (prepared != nullptr && sqlite3_step(prepared) == SQLITE_ROW)
    texts.emplace_back(reinterpret_cast<const char*>(sqlite3_column_text(prepared, column)));
  sqlite3_finalize(prepared);
  return texts;
}

void add_named(ColumnList& list, const std::string& name, ComparisonTraits traits) {
  list.columns.push_back({.name = name, .traits = std::move(traits), .position = list.columns.size(), .heading = name});
}

bool is_likelihood(const ParsedStatement& s, const SyntaxNode& node) {
  return is_call_of(s, node, {"likely", "unlikely", "likelihood"});
}

/// A view names its columns after it has resolved them. If a name then is no column, as a text in double quotes or the merged column
/// of a FULL JOIN, the column is called as it was written: "a", [a] or (a).
bool may_keep_quotes(Resolver& view, const SyntaxNode& value) {
  const ParsedStatement& s = view.statement();
  const SyntaxNode& core = without_collation(value);
  if (value.parent->token != SyntaxNode::no_token || !core.is(NodeKind::column) || core.token != core.span.first) return false;
  return s.cut(value.span) != s.name(core.token) && !view.resolve_name(core).column;
}

void make_traits_inexact(ColumnList& list) {
  for (SourceColumn& column : list.columns) column.traits.is_exact = false;
}

}  // namespace

/// An entry is empty while it is derived, which ends a recursion.
const ColumnList& SourceColumns::of(const SyntaxNode& relation) {
  static const ColumnList* const unknown = new ColumnList;  // never destroyed: programs run statements while they end
  if (relation.common_table != nullptr) return of((*relation.common_table->child(NodeKind::query)));
  if (relation.is(NodeKind::subquery)) return of(relation[0]);
  if (relation.is(NodeKind::table) || relation.is(NodeKind::target)) {
    const bool is_temporary = names_temporary(s_, relation, resolver_.relations());
    return is_temporary || names_stored(s_, relation, resolver_.relations()) ? of_name(s_.name(relation.token), is_temporary)
                                                                             : *unknown;
  }
  const auto [entry, is_new] = derived_.try_emplace(&relation);
  if (++shared_.depth <= derived_depth_max && is_new) derive(relation, entry->second);
  --shared_.depth;
  return entry->second;
}

const ColumnList& SourceColumns::of_name(const std::string& name, bool is_temporary) {
  const auto [entry, is_new] = (is_temporary ? shared_.temporary : shared_.stored).try_emplace(to_lower(name));
  ColumnList& list = entry->second;
  if (!is_new) return list;
  const Schema& schema = resolver_.relations().schema;
  if (is_temporary) {
    list = of_temporary(name);
  } else if (const Table* const table = schema.find_table(name)) {
    for (const Column& column : table->columns) add_named(list, column.name, ComparisonTraits::of(column));
    list.is_whole = list.is_declared = true;
    list.is_exact = !table->text;
    if (table->text) make_traits_inexact(list);
  } else if (const View* const view = schema.find_view(name)) {
    list = of_view(view->sql, false);
  } else if (name.ends_with(internal::unindexed_suffix)) {
    list = of_name(name.substr(0, name.size() - internal::unindexed_suffix.size()), false);
    make_traits_inexact(list);
  }
  return list;
}

/// The session gives SQLite another text of a view, in which a remedy for a bug may have changed the traits.
ColumnList SourceColumns::of_view(std::string_view create, bool is_temporary) {
  const ParsedStatement view = parse_statement(create);
  const SyntaxNode* const query = view.tree().root() != nullptr ? view.tree().root()->child(NodeKind::query) : nullptr;
  if (query == nullptr) return {};
  const VisibleRelations names = is_temporary ? resolver_.relations() : VisibleRelations{resolver_.relations().schema};
  Resolver within{view, names, this};
  ColumnList list = within.columns().of(*query);
  make_traits_inexact(list);
  const bool has_given_names = query->parent->child(NodeKind::names) != nullptr;
  for (SourceColumn& column : list.columns) {
    if (!has_given_names && column.expression != nullptr) list.has_certain_names &= !may_keep_quotes(within, *column.expression);
    column.expression = nullptr;
    list.has_certain_names &= !is_rowid_name(column.name);  // a view calls it by the name of the INTEGER PRIMARY KEY
  }
  return list;
}

ColumnList SourceColumns::of_temporary(const std::string& name) {
  sqlite3* const db = resolver_.relations().temporary;
  if (db == nullptr) return {};
  const auto text_of = [&](const std::string& type) {
    return texts_of_column(
        db, "SELECT sql FROM temp.sqlite_schema WHERE type = '" + type + "' AND name COLLATE NOCASE = " + quote_text(name), 0);
  };
  if (const auto view = text_of("view"); !view.empty()) return of_view(view.front(), true);
  if (text_of("table").empty()) return {};  // the PRAGMA would find a stored table's module, without its types
  ColumnList list{.is_whole = true, .is_declared = true};
  for (const std::string& own : texts_of_column(db, "PRAGMA temp.table_xinfo(" + quote_name(name) + ")", 1)) {
    const char *type = nullptr, *collation = nullptr;
    sqlite3_table_column_metadata(db, "temp", name.c_str(), own.c_str(), &type, &collation, nullptr, nullptr, nullptr);
    ComparisonTraits traits = ComparisonTraits::of(affinity_of_type(type != nullptr ? type : ""));
    traits.collation = to_lower(collation != nullptr ? collation : "binary");
    add_named(list, own, std::move(traits));
  }
  make_traits_inexact(list);  // ANY has no affinity in a STRICT table
  return list;
}

std::vector<std::string> SourceColumns::shown_by_function(const SyntaxNode& call) const {
  sqlite3* const db = resolver_.relations().temporary;
  if (db == nullptr || call.token != call.span.first) return {};  // the PRAGMA would prefer a temporary table of that name
  return texts_of_column(db, "PRAGMA table_info(" + quote_name(s_.name(call.token)) + ")", 1);
}

void SourceColumns::derive(const SyntaxNode& relation, ColumnList& list) {
  if (relation.is(NodeKind::select)) list = of_select(relation);
  if (relation.is(NodeKind::values)) list = of_row(relation[0]);
  if (relation.is(NodeKind::nested_join)) list = of_star(resolver_.blocks().of(relation), {}), list.is_exact = false;
  if (relation.is(NodeKind::query)) merge_arms(relation, list);
}

/// The first arm gives the names and the best guess. A recursive arm reads the list while it has only those.
void SourceColumns::merge_arms(const SyntaxNode& query, ColumnList& list) {
  const SyntaxNode& first = **std::ranges::find_if(query.children, is_arm);
  ColumnList merged = of(first);
  const bool is_defined =
      query.parent != nullptr && (query.parent->is(NodeKind::common_table) || query.parent->is(NodeKind::definition));
  give_names(is_defined ? query.parent->child(NodeKind::names) : nullptr, merged);
  list = merged;
  make_traits_inexact(list);
  const auto compare_with = [&](const ColumnList& other) {
    for (size_t i = 0; i < merged.columns.size(); ++i) {
      ComparisonTraits& traits = merged.columns[i].traits;
      const ComparisonTraits* const second =
          other.has_known_values() && i < other.columns.size() ? &other.columns[i].traits : nullptr;
      traits.is_exact &= second != nullptr && second->is_exact && second->agrees_with(traits);
    }
  };
  for (const SyntaxNode* const arm : query.children) {
    if (!is_arm(arm) || (arm == &first && arm->is(NodeKind::select))) continue;
    if (arm->is(NodeKind::select)) compare_with(of(*arm));
    for (size_t i = arm == &first ? 1 : 0; arm->is(NodeKind::values) && i < arm->children.size(); ++i)
      compare_with(of_row((*arm)[i]));
    mark_mixed_numbers(first, *arm, merged);
  }
  list = std::move(merged);
}

void SourceColumns::give_names(const SyntaxNode* given, ColumnList& list) const {
  std::set<std::string> taken{"true", "false"};  // SQLite gives these, and repeated ones, other names
  if (given != nullptr && (!list.is_whole || given->children.size() != list.columns.size())) {
    list.columns.resize(std::min(list.columns.size(), given->children.size()));
    list.is_whole = false;
  }
  list.has_certain_names |= given != nullptr;
  for (size_t i = 0; i < list.columns.size(); ++i) {
    SourceColumn& column = list.columns[i];
    column.source = nullptr;
    column.position = i;
    if (given != nullptr) column.name = column.heading = s_.name((*given)[i].token);
    if (!taken.insert(to_lower(column.name)).second) column.name.clear();
  }
}

ColumnList SourceColumns::of_row(const SyntaxNode& row) {
  ColumnList list{.is_whole = true};
  for (const SyntaxNode* const value : row.children) {
    add_named(list, "column" + std::to_string(list.columns.size() + 1), traits(*value));
    const SyntaxNode& core = without_collation(*value);
    list.has_certain_names &= !core.is(NodeKind::column) && !is_likelihood(s_, core);
  }
  return list;
}

ColumnList SourceColumns::of_select(const SyntaxNode& select) {
  ColumnList list{.is_whole = true};
  for (const SyntaxNode* const result : select[0].children) {
    if (result->is(NodeKind::star)) {
      ColumnList starred = of_star(resolver_.blocks().of(select), resolver_.label_in(*result));
      list.columns.append_range(starred.columns);
      list.is_exact &= starred.is_exact;
      list.is_whole = starred.is_whole && list.columns.size() <= results_max;
      if (!list.is_whole) break;
      continue;
    }
    const SyntaxNode& value = (*result)[0];
    const std::string name = name_of(*result);
    list.has_certain_names &= !name.empty() || !is_likelihood(s_, without_collation(value));
    list.columns.push_back({.name = name,
                            .traits = traits(value),
                            .heading = name.empty() ? std::string{s_.cut(result->span)} : name,
                            .expression = &value});
  }
  return list;
}

ColumnList SourceColumns::of_star(const Block& block, std::string_view label) {
  // Beside a right join, even t.* has the merged columns.
  ColumnList list{.is_whole = true, .is_exact = !block.merges_columns || !block.has_right_join};
  for (const Source& source : block.sources) {
    const bool is_meant = label.empty() || same_name(label, source.label);
    if (!is_meant && source.nested == nullptr) continue;
    const ColumnList own = is_meant ? of(*source.item) : of_star(*source.nested, label);
    const size_t earlier = list.columns.size();
    for (const SourceColumn& column : own.columns) {
      const auto is_namesake = [&](const SourceColumn& other) { return same_name(other.heading, column.heading); };
      const bool is_merged = label.empty() && block.merges_columns && joins_by(s_, *source.item->parent, column.heading) &&
                             std::ranges::any_of(std::span{list.columns}.first(earlier), is_namesake);
      list.is_exact &= !block.merges_columns || !column.name.empty();
      if (is_merged) continue;
      list.columns.push_back(column);
      if (source.nested == nullptr) list.columns.back().source = &source;
      list.columns.back().expression = nullptr;
    }
    list.is_exact &= own.is_exact && own.has_certain_names && source.nested == nullptr;
    list.is_whole = own.is_whole && list.columns.size() <= results_max;
    if (!list.is_whole) break;
  }
  list.is_whole &= !list.columns.empty() || !label.empty();
  if (!list.is_exact) make_traits_inexact(list);
  return list;
}

std::string SourceColumns::name_of(const SyntaxNode& result) const {
  if (result.token != SyntaxNode::no_token) return s_.name(result.token);
  const SyntaxNode& value = without_collation(result[0]);
  return value.is(NodeKind::column) ? s_.name(value.token) : "";
}

std::set<std::string> SourceColumns::explicit_collations(const SyntaxNode& expression) const {
  if (expression.is(NodeKind::collate)) return {to_lower(s_.name(expression.span.last - 1))};
  std::set<std::string> names;
  for (const SyntaxNode* const child : expression.children)
    if (child->is_expression()) names.merge(explicit_collations(*child));
  return names;
}

ComparisonTraits SourceColumns::traits(const SyntaxNode& expression) {
  const SyntaxNode& node = expression.unwrapped();
  if (node.is(NodeKind::column)) return resolver_.traits_of_name(node);
  if (node.is(NodeKind::subquery)) {
    const ColumnList& results = of(node);
    if (results.columns.empty()) return {.is_exact = false};
    const ComparisonTraits& first = results.columns.front().traits;
    return {.affinity = first.affinity, .has_affinity = first.has_affinity, .is_exact = first.is_exact};
  }
  const bool is_plus = node.is(NodeKind::unary) && s_.symbol(node.token, "+");
  if (!is_plus && !node.is(NodeKind::cast) && !node.is(NodeKind::collate)) {
    const auto names = explicit_collations(node);
    return {.collation = names.empty() ? "" : *names.begin(), .is_exact = names.size() <= 1};
  }
  const ComparisonTraits inner = traits(node[0]);
  if (is_plus) return {.collation = inner.collation, .is_exact = inner.is_exact};
  ComparisonTraits own = inner;
  own.mixes_numbers = false;
  if (node.is(NodeKind::collate)) return own.collation = to_lower(s_.name(node.span.last - 1)), own;
  const TokenSpan type{node[0].span.last + 1, node.span.last - 1};
  own.affinity = type.empty() ? Affinity::numeric : affinity_of_type(s_.cut(type));
  own.has_affinity = true;
  const bool may_be_real = inner.affinity == Affinity::real || inner.affinity == Affinity::blob || inner.mixes_numbers;
  own.mixes_numbers = own.affinity == Affinity::numeric && may_be_real;  // this CAST leaves 5.0 as it is
  return own;
}

bool SourceColumns::may_be_whole_real(const SyntaxNode& expression) {
  const SyntaxNode& value = expression.unwrapped();
  if (value.is(NodeKind::literal)) return s_.tokens[value.token].kind == TokenKind::real;
  if (value.is(NodeKind::column) || value.is(NodeKind::cast) || value.is(NodeKind::subquery)) {
    const ComparisonTraits own = traits(value);
    return own.affinity == Affinity::real || own.mixes_numbers;
  }
  if (value.is(NodeKind::call) && s_.is_any(value.token, {"count", "length"})) return false;
  if (value.is(NodeKind::call) && s_.is_any(value.token, {"avg", "total", "round"})) return true;
  return std::ranges::any_of(value.children, [&](const SyntaxNode* one) {
    if (!one->is_expression()) return false;
    const auto operand = one->is(NodeKind::column) ? resolver_.likely_column(*one) : std::nullopt;  // 2.5 * 2
    return (operand && operand->traits.affinity != Affinity::integer) || may_be_whole_real(*one);
  });
}

/// Behind a REAL column, all versions of SQLite make 5.0 of 5. Behind a CAST they do not.
void SourceColumns::mark_mixed_numbers(const SyntaxNode& first, const SyntaxNode& arm, ColumnList& list) {
  const auto value_in = [](const SyntaxNode& values, size_t place) -> const SyntaxNode* {
    if (values.child(NodeKind::star) != nullptr || place >= values.children.size()) return nullptr;
    return &(values[place].is(NodeKind::result) ? values[place][0] : values[place]).unwrapped();
  };
  const std::span rows = std::span{arm.children}.first(arm.is(NodeKind::values) ? arm.children.size() : 1);
  for (size_t place = 0; place < list.columns.size(); ++place) {
    ComparisonTraits& column = list.columns[place].traits;
    const SyntaxNode* const own = column.affinity == Affinity::real ? value_in(first[0], place) : nullptr;
    const bool is_real_cast = own != nullptr && own->is(NodeKind::cast);
    if (!is_real_cast && column.affinity != Affinity::numeric && column.affinity != Affinity::integer) continue;
    column.mixes_numbers |= std::ranges::any_of(rows, [&](const SyntaxNode* row) {
      if (const SyntaxNode* const value = value_in(*row, place))
        return is_real_cast ? traits(*value).affinity != Affinity::real : may_be_whole_real(*value);
      const std::vector<SourceColumn>& all = of(arm).columns;
      return place < all.size() &&
             (all[place].traits.mixes_numbers || (all[place].traits.affinity == Affinity::real) != is_real_cast);
    });
  }
}

}  // namespace ddb::sql
