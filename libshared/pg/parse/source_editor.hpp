// Changes a text that is kept as its user wrote it, such as the source of a view, a function or a policy. Callers name nodes of its
// parse tree, and only this class finds their tokens. All other bytes stay, with their case, spaces and comments.
//
//   SELECT Price /* net */ FROM item WHERE added > '1/2/2020'
//
//   editor.qualify(price, "item");
//   editor.rename_relation(item, "\"shop.item\"", "item");
//   editor.replace_string(moment, "2020-01-02");
//   editor.text();      SELECT item.Price /* net */ FROM "shop.item" AS item WHERE added > '2020-01-02'
//
// The grammar puts some nodes into a tree twice, and makes up others. So a change is ignored if it repeats an earlier one, if it
// replaces tokens that are replaced already, or if its node has no place in the text.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/parse/source_text.hpp"
#include "pg/parse/tree.hpp"
#include "sql/parse/edits.hpp"

namespace ddb::pg {

class Draft;

/// It refers to the text and to the draft. Names, types and aliases are given as SQL, with the quotes that they need.
/// A space is added where a new word would otherwise join its neighbour.
class SourceEditor {
 public:
  /// For the nodes of a tree that was made of this text, or of another with the same offsets, as folded() gives.
  explicit SourceEditor(std::string_view text) : text_{text}, edits_{text} {}
  /// For the nodes of the tree of a draft that began as this text.
  SourceEditor(std::string_view text, const Draft& draft) : text_{text}, draft_{&draft}, edits_{text} {}

  // The name of a node is the dotted name with which a relation, column, call, type or role begins, that behind COLLATE, or a parameter.

  /// False if the grammar has made up the name of the node, as it makes pg_catalog.btrim of TRIM. `space` is the schema that the tree
  /// has for it, or empty.
  bool spells(const Node& node, std::string_view space, std::string_view name);
  /// Replaces the name of the node with all its qualifiers.
  void replace_name(const Node& node, std::string name);
  /// Replaces only `a` of a.b.c.
  void replace_first_name(const Node& node, std::string name);
  void qualify(const Node& node, std::string_view qualifier);
  /// Removes the first `count` parts of the name of the node, which must have more.
  void remove_qualifiers(const Node& node, size_t count = 1);
  /// Replaces the name of a RangeVar. It gets the alias, unless it has one or follows TABLE, where it can have none.
  void rename_relation(const Node& relation, std::string name, std::string_view alias);
  /// Gives a result of a query this alias, in place of any that it has.
  void set_alias(const Node& result, std::string alias);
  /// Replaces a ColumnRef that is * or t.* by a list of columns.
  void replace_star(const Node& star, std::string_view columns);
  /// Replaces a string in any of its forms by a plain one with this value.
  void replace_string(const Node& constant, std::string_view value);
  /// Replaces a TypeName with its modifiers and brackets. Not with a draft.
  void replace_type(const Node& type, std::string other);
  /// Makes (value)::type of an argument of a FuncCall. A call with a syntax of its own, such as EXTRACT, stays.
  void cast_argument(const Node& call, size_t index, std::string_view type);

  // These parts of a command have no node with a place.

  /// Replaces the words between the verb and the name, such as MATERIALIZED VIEW.
  void replace_kind(std::string_view kind);
  /// Replaces the name of the object that the command is about.
  void replace_object(std::string name);
  /// Replaces the name behind EXECUTE FUNCTION in CREATE TRIGGER.
  void replace_trigger_function(std::string name);

  /// The whole text with the changes so far.
  std::string text() { return edits_.apply(); }

  // Parts of the text with the changes so far. Not with a draft.

  std::string name_text(const Node& node);
  std::string type_text(const Node& type);
  /// Of an expression that follows a keyword, and ends a list's item or the statement.
  std::string expression_text(const Node& expression);
  /// Of an expression that the grammar wants in parentheses, without these.
  std::string enclosed_text(const Node& expression);
  /// From a type, or an expression that follows a keyword, to the end of the text.
  std::string text_from(const Node& node);
  /// Of CREATE RULE; empty if it has no WHERE.
  std::string rule_condition();
  std::vector<std::string> rule_actions();
  /// What stands before and behind the word RETURNING in an action of CREATE RULE that has it.
  std::pair<std::string, std::string> around_returning(const Node& action);

  // A stored sql::Reference points into the unchanged text. These give npos for what has no place.

  /// Where the name of a node begins, or else the node.
  size_t offset_of(const Node& node);
  /// The same for each step of an A_Indirection. A reference means the end of a dotted name, so `b` of (a).b.c has no place.
  std::vector<size_t> offsets_of_steps(const Node& indirection);

 private:
  /// Most texts need no change, so they are scanned only on demand.
  const SourceText& source();
  const Tokens& tokens() { return source().tokens(); }
  size_t original_offset(size_t offset) const;
  /// The token with which the name of a node begins. It is valid until the next call.
  struct Place {
    const SourceText& source;
    size_t first;
  };
  Place place_of(const Node& node);
  Extent name_of(const Node& node);
  void put(Extent part, std::string text);
  std::string text_of(Extent part);

  std::string_view text_;
  const Draft* draft_ = nullptr;
  std::optional<SourceText> source_;
  std::string opened_text_;  // see place_of()
  std::optional<SourceText> opened_;
  sql::Edits edits_;
  std::map<size_t, size_t> replaced_;  // the ends of disjoint parts, by their beginnings
  std::set<std::pair<size_t, std::string>> inserted_;
};

}  // namespace ddb::pg
