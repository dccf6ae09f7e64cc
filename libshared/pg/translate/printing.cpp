#include "pg/translate/printing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "pg/parse/respelling.hpp"
#include "pg/parse/scan.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/parse/token_map.hpp"
#include "pg/query/bind/result_name.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/translate/binding.hpp"
#include "pg/type/array.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/list_text.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::pg {

namespace {

class BoundPrinter {
 public:
  using Use = sql::Reference::Kind;

  BoundPrinter(const sql::BoundText& text, const sql::Schema& schema, Spelling spelling)
      : text_{text}, schema_{schema}, spelling_{spelling}, source_{text.source}, draft_{text.source} {}

  /// `names_results`: false if the outermost result only stands for an expression.
  std::string print(bool names_results) {
    const auto tree = draft_.parsed(schema_);
    if (tree) survey(tree->root());
    for (const sql::Reference& one : text_.references)
      for (const size_t offset : one.offsets)
        if (one.kind == Use::alias || one.written != one.name()) rename(one, tokens_.index_at(offset));
    if (fixed_sources_.contains(sql::to_lower(row_name_))) row_name_.clear();  // ../depend/policy_meanings.hpp judges that
    if (tree && !row_name_.empty()) make_way(tree->root());
    if (tree) keep_names(names_results ? tree->root() : tree->root()["targetList"].at(0)["val"]);
    return map_tokens(text_.source, tokens_, [&](const Token& token, std::string_view spelling) {
      const auto found = replaced_.find(tokens_.index_at(token.offset));
      return found == replaced_.end() || spelling.empty() ? Respelled{} : found->second;
    });
  }

 private:
  size_t token_of(const Node& node) const { return tokens_.index_at(draft_.original_offset(node.offset())); }

  size_t last_of_name(size_t token) const { return source_.last_of_name(token); }

  void append_to(size_t token, const std::string& text) {
    replaced_.try_emplace(token, tokens_.text(token)).first->second += text;
  }

  void erase(size_t first, size_t end) {
    for (size_t i = first; i < end; ++i) replaced_[i] = "";
  }

  void survey(const Node& node) {
    if (node.is("ColumnRef")) columns_.insert(token_of(node));
    if (node["alias"] && !node.is("RangeVar")) fixed_sources_.insert(sql::to_lower(node["alias"]["aliasname"].text()));
    if (node.is("RangeFunction") && !node["alias"])
      fixed_sources_.insert(sql::to_lower(node["functions"].at(0).at(0)["funcname"].back().text()));
    if (node["ctename"]) common_tables_.insert(node["ctename"].text());
    if (node.is("String") || node.member().ends_with("name")) claimed_.insert(sql::to_lower(node.text()));
    if (node.is("ResTarget") && !node["name"]) claimed_.insert(sql::to_lower(queries::result_name(node["val"], &schema_)));
    for (const Node& child : node) survey(child);
  }

  void rename(const sql::Reference& one, size_t token) {
    const bool is_literal = tokens_[token].kind == sql::TokenKind::string;
    switch (one.kind) {
      case Use::alias: aliases_[token].push_back(&one); break;
      case Use::column: replaced_[last_of_name(token)] = shown_identifier(one.part); break;
      case Use::label:
        if (is_literal) replaced_[token] = sql::quote_text(relabelled(literal(text_.source, tokens_[token]), one));
        break;
      case Use::object:
        if (columns_.contains(token)) {
          replaced_[token] = shown_identifier(row_name_ = place_of(schema_, one.object).name);
          break;
        }
        erase(token, last_of_name(token));
        replaced_[last_of_name(token)] =
            is_literal ? sql::quote_text(shown_identifier(one.object)) : spelled(one.object, last_of_name(token) > token);
    }
  }

  static std::string relabelled(const std::string& value, const sql::Reference& label) {
    if (value == label.written) return label.part;
    Array labels = array_of(value);
    std::ranges::replace(labels, std::optional{label.written}, std::optional{label.part});
    return array_text(labels);
  }

  std::string spelled(std::string_view object, bool was_qualified) const {
    if (const auto* const found = schema_.find_object(object); found != nullptr && found->kind() == sql::ObjectKind::collation)
      return shown_collation(schema_, order_of_collation(*found));
    const bool is_routine = refers_to_routine(object, schema_);
    if (is_routine) object = sql::without_arguments(object);
    const Place place = place_of(schema_, object);
    if (spelling_ == Spelling::stored)
      return is_routine && was_qualified && !sql::is_twin(object) ? shown_place(place, true) : shown_identifier(object);
    const bool is_hidden = is_routine ? !queries::signatures_of(place.name).empty() : common_tables_.contains(place.name);
    return shown_place(place, place.schema != "public" || is_hidden || sql::is_twin(object));
  }

  /// The name of a source in a subquery. It must not hide the row that the expression is about.
  std::string source_name(std::string_view name) const {
    if (!sql::same_name(name, row_name_)) return shown_identifier(name);
    std::string other = row_name_ + "_1";
    for (int number = 2; claimed_.contains(sql::to_lower(other)); ++number) other = fmt::format("{}_{}", row_name_, number);
    return shown_identifier(other);
  }

  /// Gives the aliases and qualifiers that have the row's new name another. keep_relation() adds the aliases that are missing.
  void make_way(const Node& node) {
    for (const Node& child : node) make_way(child);
    if (node.is("ColumnRef") && node["fields"].size() == 2 && sql::same_name(node["fields"].at(0).text(), row_name_))
      replaced_.try_emplace(token_of(node), source_name(row_name_));
    if (!node.is("RangeVar") || !sql::same_name(node["alias"]["aliasname"].text(), row_name_)) return;
    const size_t last = last_of_name(token_of(node));
    replaced_[last + (tokens_.is(last + 1, "AS") ? 2 : 1)] = source_name(row_name_);
  }

  void keep_names(const Node& node) {
    for (const Node& child : node) keep_names(child);
    if (node.is("RangeVar")) keep_relation(node);
    if (node.is("RangeFunction") && !node["alias"] && !node["is_rowsfrom"]) keep_function(node);
    if (node.is("ResTarget") && !node["name"]) keep_result(node);
  }

  void keep_relation(const Node& node) {
    size_t last = last_of_name(token_of(node));
    const std::string list = alias_list(aliases_[token_of(node)]);
    if (!node["alias"]) {
      const std::string_view name = node["relname"].text();
      if (replaced_.contains(last) || !list.empty() || sql::same_name(name, row_name_))
        append_to(last, " AS " + source_name(name) + list);
      return;
    }
    if (aliases_[token_of(node)].empty()) return;
    last += tokens_.is(last + 1, "AS") ? 2 : 1;
    if (node["alias"]["colnames"]) erase(last + 1, tokens_.next_outside(last + 1));
    append_to(last, list);
  }

  void keep_function(const Node& node) {
    const Node& call = node["functions"].at(0).at(0);
    if (!call.is("FuncCall") || node["coldeflist"]) return;
    const size_t name = last_of_name(token_of(call));
    if (replaced_.contains(name))
      append_to(tokens_.next_outside(name + 1) + (node["ordinality"] ? 1 : -1),
                " AS " + shown_identifier(queries::result_name(call, &schema_)));
  }

  void keep_result(const Node& node) {
    if (node.offset() == std::string_view::npos) return;
    const size_t first = token_of(node);
    const size_t end = source_.last_of_result(first) + 1;
    const std::string name = queries::result_name(node["val"], &schema_);
    const auto gave_name = [&](const auto& change) {
      return sql::same_name(place_of(schema_, tokens_.name(change.first)).name, name) &&
             change.second != tokens_.text(change.first);
    };
    if (!tokens_.is(end - 1, "*") && std::any_of(replaced_.lower_bound(first), replaced_.lower_bound(end), gave_name))
      append_to(end - 1, " AS " + shown_identifier(name));
  }

  /// The names that a relation's columns have now. A view only gets further ones.
  std::vector<std::string> present_columns(const std::vector<const sql::Reference*>& known) const {
    std::vector<std::string> out;
    if (const sql::Table* const table = schema_.find_table(known.front()->object)) {
      for (const sql::Column& column : table->columns) out.push_back(column.name);
      return out;
    }
    for (const sql::Reference* const one : known) out.push_back(one->part);
    const sql::SchemaObject* const view = schema_.find_object(known.front()->object);
    const sql::ViewText text = view == nullptr ? sql::ViewText{} : as_view(*view);
    for (size_t i = out.size(); i < text.results.size(); ++i)
      out.push_back(i < text.columns.size() ? text.columns[i] : text.results[i].name);
    return out;
  }

  /// "(a, b)": the columns under the names that they had, and new ones under names that nothing has. Empty: those are their own.
  std::string alias_list(const std::vector<const sql::Reference*>& known) {
    if (known.empty()) return {};
    std::string list;
    bool differs = false;
    for (const std::string& column : present_columns(known)) {
      const auto was = std::ranges::find(known, column, &sql::Reference::part);
      std::string name = was == known.end() ? column : (*was)->written;
      for (int number = 1; was == known.end() && !claim(name); ++number) name = fmt::format("{}_{}", column, number);
      differs = differs || name != column;
      append(list, shown_identifier(name));
    }
    return differs ? "(" + list + ")" : "";
  }

  bool claim(const std::string& name) {
    return std::ranges::count(text_.references, name, &sql::Reference::written) == 0 &&
           claimed_.insert(sql::to_lower(name)).second;
  }

  const sql::BoundText& text_;
  const sql::Schema& schema_;
  const Spelling spelling_;
  const SourceText source_;
  const Tokens& tokens_ = source_.tokens();
  Draft draft_;
  std::map<size_t, std::string> replaced_;                        // by token
  std::map<size_t, std::vector<const sql::Reference*>> aliases_;  // by the first token of their relation
  std::set<size_t> columns_;                                      // tokens with which a ColumnRef begins
  std::set<std::string_view> common_tables_;
  std::set<std::string> fixed_sources_;  // in lower case: aliases of subqueries, functions and joins, which have no offset
  std::string row_name_;                 // of the row that an expression is about, if its table has a new one
  std::set<std::string> claimed_;        // in lower case: the names in the text, and those of new columns
};

}  // namespace

std::string printed_text(const sql::BoundText& text, const sql::Schema& schema, Spelling spelling) {
  const auto may_differ = [](const sql::Reference& one) {
    return one.kind == sql::Reference::Kind::alias || one.written != one.name();
  };
  return std::ranges::any_of(text.references, may_differ) ? BoundPrinter{text, schema, spelling}.print(true) : text.source;
}

std::string printed_expression(const sql::BoundText& select, const sql::Schema& schema, Spelling spelling) {
  return BoundPrinter{select, schema, spelling}.print(false);
}

std::optional<std::string> with_result_names(const std::string& query, const std::vector<std::string>& names) {
  const auto tree = Tree::of(query);
  static constexpr std::array plain_clauses{"targetList", "fromClause", "whereClause", "op", "limitOption"};
  const auto is_plain = [](const Node& clause) { return std::ranges::count(plain_clauses, clause.member()) > 0; };
  if (!tree || !std::ranges::all_of(tree->root(), is_plain)) return std::nullopt;
  const Node& results = tree->root()["targetList"];
  if (results.size() != names.size() || !tree->root()["fromClause"]) return std::nullopt;
  SourceEditor editor{query};
  for (size_t i = 0; i < names.size(); ++i)
    if (const Node& result = results.at(i); result["name"] || queries::result_name(result["val"]) != names[i])
      editor.set_alias(result, shown_identifier(names[i]));
  return editor.text();
}

}  // namespace ddb::pg
