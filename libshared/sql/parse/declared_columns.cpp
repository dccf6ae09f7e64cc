#include "sql/parse/declared_columns.hpp"

#include <sqlite3.h>

#include <algorithm>

namespace ddb::sql {

namespace {

constexpr std::string_view mixed_numbers = "FLEXNUM";  // as Column::type; SQLite has called it so since 3.41

Collation collation_called(std::string_view name) {
  if (same_name(name, "NOCASE")) return Collation::nocase;
  if (same_name(name, "RTRIM")) return Collation::rtrim;
  if (same_name(name, "decimal")) return Collation::decimal;
  return same_name(name, "BINARY") ? Collation::binary : Collation::of_program;
}

const Column* column_called(std::span<const Column> columns, std::string_view name) {
  const auto found = std::ranges::find_if(columns, [&](const Column& one) { return same_name(one.name, name); });
  return found == columns.end() ? nullptr : &*found;
}

std::vector<std::string> texts_of_column(sqlite3* db, const std::string& query, int column) {
  sqlite3_stmt* prepared = nullptr;
  sqlite3_prepare_v2(db, query.c_str(), -1, &prepared, nullptr);
  std::vector<std::string> texts;
  while (prepared != nullptr && sqlite3_step(prepared) == SQLITE_ROW)
    texts.emplace_back(reinterpret_cast<const char*>(sqlite3_column_text(prepared, column)));
  sqlite3_finalize(prepared);
  return texts;
}

}  // namespace

Affinity affinity_of_type(std::string_view type) {
  const auto has = [name = to_lower(type)](std::string_view part) { return name.contains(part); };
  if (has("int")) return Affinity::integer;
  if (has("char") || has("clob") || has("text")) return Affinity::text;
  if (type.empty() || has("blob")) return Affinity::blob;
  return has("real") || has("floa") || has("doub") ? Affinity::real : Affinity::numeric;
}

bool mixes_numbers(const Column& column) { return column.id == 0 && column.type == mixed_numbers; }

bool joins_by(const ParsedStatement& s, const SyntaxNode& source, std::string_view name) {
  const SyntaxNode* const names = source.child(NodeKind::names);
  if (names == nullptr) return join_of(source) != nullptr && s.contains(join_of(source)->span, "NATURAL");
  return std::ranges::any_of(names->children, [&](const SyntaxNode* one) { return same_name(s.name(one->token), name); });
}

/// An entry is empty while it is derived, which ends a recursion.
std::span<const Column> DeclaredColumns::of(const SyntaxNode& relation) {
  constexpr int depth_max = 100;  // bounds the stack
  if (relation.common_table != nullptr) return of(*relation.common_table);
  if (relation.is(NodeKind::table) || relation.is(NodeKind::target))
    return of_name(s_.name(relation.token),
                   !s_.symbol(relation.token - 1, ".") || !same_name(s_.name(relation.token - 2), "main"));
  const auto [entry, is_new] = derived_.try_emplace(&relation);
  if (++shared_->depth <= depth_max && is_new) entry->second = derive(relation);
  --shared_->depth;
  return entry->second;
}

const Column* DeclaredColumns::find(const SyntaxNode& relation, std::string_view name) {
  return column_called(of(relation), name);
}

std::span<const Column> DeclaredColumns::of_name(const std::string& name, bool may_be_temporary) {
  if (may_be_temporary && temporary_ != nullptr) {
    const auto [entry, is_new] = shared_->temporary.try_emplace(name);
    if (is_new) entry->second = of_temporary(name);
    if (!entry->second.empty()) return entry->second;
  }
  if (const Table* const table = schema_.find_table(name)) return table->columns;
  const View* const view = schema_.find_view(name);
  if (view == nullptr) return {};
  const auto [entry, is_new] = shared_->views.try_emplace(view->name);
  if (is_new) entry->second = of_view(view->sql, false);
  return entry->second;
}

std::vector<Column> DeclaredColumns::of_view(std::string_view create, bool is_temporary) {
  const ParsedStatement view = parse_statement(create);
  DeclaredColumns within{view, schema_, is_temporary ? temporary_ : nullptr};
  within.shared_ = shared_;
  return view.tree().root() != nullptr ? within.derive(*view.tree().root()) : std::vector<Column>{};
}

std::vector<Column> DeclaredColumns::of_temporary(const std::string& name) {
  const auto text_of = [&](const std::string& type) {
    return texts_of_column(
        temporary_,
        "SELECT sql FROM temp.sqlite_schema WHERE type = '" + type + "' AND name COLLATE NOCASE = " + quote_text(name), 0);
  };
  if (const auto view = text_of("view"); !view.empty()) return of_view(view.front(), true);
  if (text_of("table").empty()) return {};  // the PRAGMA would find a stored table's module, without its types
  std::vector<Column> all;
  for (const std::string& own : texts_of_column(temporary_, "PRAGMA temp.table_xinfo(" + quote_name(name) + ")", 1)) {
    const char *type = nullptr, *collation = nullptr;
    sqlite3_table_column_metadata(temporary_, "temp", name.c_str(), own.c_str(), &type, &collation, nullptr, nullptr, nullptr);
    Column& column = all.emplace_back();
    column.name = own;
    if (type != nullptr) column.affinity = affinity_of_type(type);
    if (collation != nullptr) column.collation = collation_called(collation);
  }
  return all;
}

std::vector<Column> DeclaredColumns::derive(const SyntaxNode& relation) {
  if (relation.is(NodeKind::select)) return of_results(relation);
  if (relation.is(NodeKind::nested_join)) return of_all_sources(relation[0]);
  std::vector<Column> all;
  if (relation.is(NodeKind::values)) {
    for (const SyntaxNode* const value : relation[0].children) {
      all.push_back(of_expression(*value));
      all.back().name = "column" + std::to_string(all.size());
    }
    return all;
  }
  const SyntaxNode* const query = relation.is(NodeKind::query) ? &relation : relation.child(NodeKind::query);
  if (query == nullptr) return all;
  const SyntaxNode& first_arm = (*query)[query->child(NodeKind::with) != nullptr ? 1 : 0];
  const std::span<const Column> first = of(first_arm);
  all.assign(first.begin(), first.end());
  for (const SyntaxNode* const arm : query->children)
    if (arm->is(NodeKind::values) || (arm->is(NodeKind::select) && arm != &first_arm)) mark_mixed_numbers(first_arm, *arm, all);
  const SyntaxNode* const names = relation.child(NodeKind::names);
  for (size_t i = 0; names != nullptr && i < std::min(all.size(), names->children.size()); ++i)
    all[i].name = s_.name((*names)[i].token);
  return all;
}

bool DeclaredColumns::may_be_whole_real(const SyntaxNode& expression) {
  const SyntaxNode& value = expression.unwrapped();
  if (value.is(NodeKind::literal)) return s_.tokens[value.token].kind == TokenKind::real;
  if (value.is(NodeKind::column) || value.is(NodeKind::cast) || value.is(NodeKind::subquery)) {
    const Column own = of_expression(value);
    return own.affinity == Affinity::real || mixes_numbers(own);
  }
  if (value.is(NodeKind::call) && s_.is_any(value.token, {"count", "length"})) return false;
  if (value.is(NodeKind::call) && s_.is_any(value.token, {"avg", "total", "round"})) return true;
  return std::ranges::any_of(value.children, [&](const SyntaxNode* one) {
    if (!one->is_expression()) return false;
    const Column* const operand = one->is(NodeKind::column) ? named_by(*one) : nullptr;  // 2.5 * 2
    return (operand != nullptr && operand->affinity != Affinity::integer) || may_be_whole_real(*one);
  });
}

/// Behind a REAL column, all versions of SQLite make 5.0 of 5. Behind a CAST they do not.
void DeclaredColumns::mark_mixed_numbers(const SyntaxNode& first, const SyntaxNode& arm, std::vector<Column>& columns) {
  const auto value_in = [](const SyntaxNode& list, size_t place) -> const SyntaxNode* {
    if (list.child(NodeKind::star) != nullptr || place >= list.children.size()) return nullptr;
    return &(list[place].is(NodeKind::result) ? list[place][0] : list[place]).unwrapped();
  };
  const std::span lists = std::span{arm.children}.first(arm.is(NodeKind::values) ? arm.children.size() : 1);
  for (size_t place = 0; place < columns.size(); ++place) {
    Column& column = columns[place];
    const SyntaxNode* const own = column.affinity == Affinity::real ? value_in(first[0], place) : nullptr;
    const bool is_real_cast = own != nullptr && own->is(NodeKind::cast);
    if (!is_real_cast && column.affinity != Affinity::numeric && column.affinity != Affinity::integer) continue;
    const auto differs = [&](const SyntaxNode* list) {
      if (const SyntaxNode* const value = value_in(*list, place))
        return is_real_cast ? of_expression(*value).affinity != Affinity::real : may_be_whole_real(*value);
      const std::span<const Column> all = of(arm);
      return place < all.size() && (mixes_numbers(all[place]) || (all[place].affinity == Affinity::real) != is_real_cast);
    };
    if (std::ranges::any_of(lists, differs)) column.id = 0, column.type = mixed_numbers;
  }
}

std::vector<Column> DeclaredColumns::of_results(const SyntaxNode& select) {
  constexpr size_t results_max = 2000;  // SQLite refuses more
  std::vector<Column> all;
  const SyntaxNode* const from = select.child(NodeKind::from);
  for (const SyntaxNode* const result : select[0].children) {
    if (result->is(NodeKind::result)) {
      const SyntaxNode* value = &(*result)[0].unwrapped();
      all.push_back(of_expression(*value));
      while (value->is(NodeKind::collate)) value = &(*value)[0].unwrapped();
      const size_t name = result->token == SyntaxNode::no_token && value->is(NodeKind::column) ? value->token : result->token;
      all.back().name = name == SyntaxNode::no_token ? std::string{s_.cut(result->span)} : s_.name(name);
      continue;
    }
    const bool is_qualified = result->span.last - result->span.first > 1;
    const SyntaxNode* const source = is_qualified ? source_named_at(s_, result->span.last - 3) : nullptr;
    const std::vector<Column> joined = is_qualified || from == nullptr ? std::vector<Column>{} : of_all_sources(*from);
    const std::span<const Column> some = source != nullptr ? of((*source)[0]) : std::span{joined};
    if (some.empty() || all.size() + some.size() > results_max) return {};
    all.insert(all.end(), some.begin(), some.end());
  }
  return all;
}

std::vector<Column> DeclaredColumns::of_all_sources(const SyntaxNode& from) {
  std::vector<Column> all;
  for (size_t i = 0; i < from.children.size(); i += 2) {
    const std::span<const Column> own = of(from[i][0]);
    if (own.empty()) return {};
    for (const Column& column : own)
      if (!joins_by(s_, from[i], column.name) || column_called(all, column.name) == nullptr) all.push_back(column);
  }
  return all;
}

const Column* DeclaredColumns::named_by(const SyntaxNode& column) {
  const std::string name = s_.name(column.token);
  if (column.token > column.span.first) {
    const SyntaxNode* const source = source_named_at(s_, column.token - 2);
    return source != nullptr ? find((*source)[0], name) : nullptr;
  }
  const SyntaxNode* select = column.parent;
  while (select != nullptr && !select->is(NodeKind::select)) select = select->parent;
  const SyntaxNode* const from = select != nullptr ? select->child(NodeKind::from) : nullptr;
  for (size_t i = 0; from != nullptr && i < from->children.size(); i += 2)
    if (const Column* const found = find((*from)[i][0], name)) return found;
  return nullptr;
}

Column DeclaredColumns::of_expression(const SyntaxNode& expression) {
  const SyntaxNode& value = expression.unwrapped();
  Column out;
  if (value.is(NodeKind::column)) {
    const Column* const named = named_by(value);
    if (named != nullptr && mixes_numbers(*named)) out.type = mixed_numbers;
    if (named != nullptr) out.affinity = named->affinity, out.collation = named->collation;
    else if (s_.is_any(value.token, {"rowid", "_rowid_", "oid"})) out.affinity = Affinity::integer;
  } else if (value.is(NodeKind::collate)) {
    out.affinity = of_expression(value[0]).affinity;
    out.collation = collation_called(s_.name(value.span.last - 1));
  } else if (value.is(NodeKind::cast) || (value.is(NodeKind::unary) && s_.symbol(value.token, "+"))) {
    const Column operand = of_expression(value[0]);
    out.collation = operand.collation;
    const TokenSpan type{value[0].span.last + 1, value.span.last - 1};
    if (value.is(NodeKind::cast)) out.affinity = type.empty() ? Affinity::numeric : affinity_of_type(s_.cut(type));
    const bool may_be_real = operand.affinity == Affinity::real || operand.affinity == Affinity::blob || mixes_numbers(operand);
    if (out.affinity == Affinity::numeric && may_be_real) out.type = mixed_numbers;  // this CAST leaves 5.0 as it is
  } else if (value.is(NodeKind::subquery) && !of(value).empty()) {
    out.affinity = of(value).front().affinity;
  }
  return out;
}

}  // namespace ddb::sql
