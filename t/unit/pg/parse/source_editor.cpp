#include "pg/parse/source_editor.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <ranges>
#include <string>
#include <vector>

#include "env/random.hpp"
#include "pg/parse/respelling.hpp"

using namespace ddb;
using namespace ddb::pg;

namespace {

/// Writes a random query twice: in odd spellings, and plainly as it should be after edit_marked_nodes().
class EditedQuery {
 public:
  /// `in_dialect`: the grammar takes it only after respelling, which moves all its nodes.
  EditedQuery(uint64_t seed, bool in_dialect) : random_{seed}, in_dialect_{in_dialect} {
    keep({"SELECT"});
    if (in_dialect) keep({"`z`", "GLOB", "0x1f", ","});
    for (uint64_t n = random_.below(3); n > 0; --n) result(), keep({","});
    change({"*"}, "x, \"Y\"");
    keep({"FROM"});
    relation();
    keep({"WHERE"});
    expression(3);
  }

  std::string written;
  std::string expected;
  size_t comments = 0;  // outside of what is replaced

 private:
  using Words = std::initializer_list<std::string>;

  std::string any_of(Words words) { return words.begin()[random_.below(words.size())]; }
  std::string spelled(char name) { return any_of({{name}, {static_cast<char>(name - 'a' + 'A')}, {'"', name, '"'}}); }

  bool may_touch(char next) const {
    const auto is_either = [&](std::string_view bytes) { return bytes.contains(written.back()) || bytes.contains(next); };
    return is_either("(),.*") || (written.back() == '"' && std::isalpha(next) != 0) ||
           (next == '"' && std::isalpha(written.back()) != 0);
  }
  void write(const std::string& token, bool is_inner) {
    const std::string gap = is_inner ? any_of({"", "", " ", "/* . */"})
                                     : any_of({"", "", " ", "\n\t", "/* kept, a.b */", "-- kept ')\n", "/* kept /* ( */ c */"});
    if (gap.contains("kept")) ++comments;
    written += gap.empty() && !written.empty() && !may_touch(token.front()) ? " " : gap;
    written += token;
  }
  void keep(Words tokens) {
    for (const std::string& token : tokens) write(token, false), expected += " " + token;
  }
  void change(Words tokens, std::string_view result) {
    for (const std::string& token : tokens) write(token, &token != tokens.begin());
    expected.append(" ").append(result);
  }

  void result() {
    expression(2);
    if (random_.one_in(2)) expected += " AS r";
    else if (random_.one_in(2)) change({"AS", spelled('q')}, "AS r");
    else change({spelled('q')}, "AS r");
  }

  void relation() {
    const auto name = [&] { random_.one_in(2) ? change({spelled('i')}, "s.j") : change({spelled('p'), ".", "i"}, "s.j"); };
    switch (random_.below(5)) {
      case 0: name(), keep({spelled('x')}); return;
      case 1: keep({"(", "TABLE"}), name(), keep({")", "x"}); return;
      case 2: keep({"ONLY", "("}), name(), keep({")"}); break;
      case 3: name(), keep({"*"}); break;
      default: name();
    }
    expected += " AS i";
  }

  void leaf() {
    switch (random_.below(7)) {
      case 0: return change({spelled('a')}, "t.a");
      case 1: return change({spelled('s'), ".", spelled('t'), ".", spelled('b')}, "t.b");
      case 2: return change({spelled('t'), ".", spelled('c')}, "u.c");
      case 3: return change({spelled('t'), ".", any_of({"d", R"(U&"\0064")", "U&\"!0064\" UESCAPE '!'"})}, "$7");
      case 4: return change({"$1"}, "$2"), keep({".", "field"});
      case 5: return change({any_of({"'old'", "E'o\\154d'", "$x$old$x$", "'o'\n'ld'", "U&'!006fld' UESCAPE '!'"})}, "'n''ew'");
      default: return keep({any_of({"'a, b)'", "other", "\"s.t\"", "-1 "})});
    }
  }

  void type() {
    if (in_dialect_) return keep({"text"});
    if (random_.one_in(2)) change({spelled('s'), ".", spelled('m')}, "text");
    else change({"timestamp", "(", "3", ")", "with time", "zone", "[]"}, "text");
  }

  void expression(int depth) {
    switch (depth == 0 ? 0 : random_.below(7)) {
      case 0: return leaf();
      case 1: return keep({"("}), expression(depth - 1), keep({")"});
      case 2: return expression(depth - 1), keep({any_of({"AND", "OR"})}), expression(depth - 1);
      case 3: return keep({"NOT"}), expression(depth - 1);
      case 4: return keep({"CAST", "("}), expression(depth - 1), keep({"AS"}), type(), keep({")"});
      case 5: return leaf(), keep({"COLLATE"}), change({spelled('k')}, "s.k");
      default:
        change({spelled('f')}, "s.g"), keep({"("});
        if (random_.one_in(3)) keep({"DISTINCT"});
        expected += " (", expression(depth - 1), expected += ")::int8";
        keep({","}), expression(depth - 1), keep({")"});
    }
  }

  Random random_;
  bool in_dialect_;
};

void edit_marked_nodes(const Node& node, SourceEditor& editor) {
  const Node& fields = node["fields"];
  const std::string_view column = fields.back().text();
  if (column == "a") editor.qualify(node, "t");
  if (column == "b") editor.remove_qualifiers(node);
  if (column == "c") editor.replace_first_name(node, "u");
  if (column == "d") editor.replace_name(node, "$7");
  if (fields.back().is("A_Star")) editor.replace_star(node, "x, \"Y\"");
  if (node.is("ParamRef")) editor.replace_name(node, "$2");
  if (node["sval"].text() == "old") editor.replace_string(node, "n'ew");
  if (node["collname"]) editor.qualify(node, "s");
  if (node["relname"]) editor.rename_relation(node, "s.j", "i");
  if (node["names"] && node["names"].back().text() != "text") editor.replace_type(node, "text");
  if (node.is("FuncCall")) editor.replace_name(node, "s.g"), editor.cast_argument(node, 0, "int8");
  for (const Node& child : node) edit_marked_nodes(child, editor);
}

/// A tree without its places.
std::string outline_of_tree(const Node& node) {
  if (node.member().ends_with("location") || node.member().ends_with("_start") || node.member().ends_with("_end")) return {};
  std::string out = fmt::format("({} {} {}", node.member(), node.type(), node.text());
  for (const Node& child : node) out += outline_of_tree(child);
  return out + ")";
}

std::string outline_of_text(const std::string& text) {
  const auto tree = Draft{text}.parsed({});
  REQUIRE_MESSAGE(tree, text);
  return outline_of_tree(tree->root());
}

size_t kept_comments_in(std::string_view text) {
  return static_cast<size_t>(std::ranges::distance(text | std::views::split(std::string_view{"kept"}))) - 1;
}

}  // namespace

TEST_CASE("source editor: changed nodes give the expected tree, in any spelling and spacing") {
  for (uint64_t seed = 0; seed < 3000; ++seed) {
    const bool in_dialect = seed % 3 == 0;
    const EditedQuery query{seed, in_dialect};
    INFO("seed ", seed, ": ", query.written);
    Draft draft{query.written};
    const auto tree = draft.parsed({});
    REQUIRE(tree);
    REQUIRE(draft.is_edited() == in_dialect);
    SourceEditor editor = in_dialect ? SourceEditor{query.written, draft} : SourceEditor{query.written};
    REQUIRE(editor.text() == query.written);

    const auto edit = [&] {
      edit_marked_nodes(tree->root(), editor);
      const Node& results = tree->root()["targetList"];
      for (size_t i = in_dialect ? 1 : 0; i + 1 < results.size(); ++i) editor.set_alias(results.at(i), "r");
      return editor.text();
    };
    const std::string edited = edit();
    INFO(edited);
    REQUIRE(outline_of_text(edited) == outline_of_text(query.expected));
    REQUIRE(kept_comments_in(edited) == query.comments);
    REQUIRE(edit() == edited);
  }
}

TEST_CASE("source editor: it tells the names that the grammar has made up, and leaves their nodes alone") {
  const std::string text = "SELECT trim(btrim), pg_catalog . /**/ btrim(a), @b FROM (TABLE t) x";
  const Tree tree = Tree::of(text).value();
  const auto result = [&](size_t i) -> const Node& { return tree.root()["targetList"].at(i)["val"]; };
  SourceEditor editor{text};
  CHECK_FALSE(editor.spells(result(0), "pg_catalog", "btrim"));
  CHECK(editor.spells(result(1), "pg_catalog", "btrim"));
  editor.remove_qualifiers(result(1));
  editor.replace_name(result(1), "overlapping");
  editor.replace_name(result(2)["rexpr"], "c");
  const Node& star = *nodes_with(tree.root()["fromClause"], "fields").at(0);
  editor.replace_star(star, "a"), editor.replace_name(star, "a"), editor.qualify(star, "t");
  CHECK(editor.text() == "SELECT trim(btrim), btrim(a), @c FROM (TABLE t) x");
}

TEST_CASE("source editor: a node within a token of SQLite's leaves the rest of that token, and all other bytes") {
  const std::string text = "SeLect  @v::int,\ta [i + 1], a [ b [t . j]], @f('s') , a [f('s')] /* c */ FROM t";
  const Tree tree = Tree::of(text).value();
  SourceEditor editor{text};
  for (const Node* const column : nodes_with(tree.root(), "fields")) editor.replace_name(*column, "x");
  for (const Node* const call : nodes_with(tree.root(), "funcname")) editor.replace_string((*call)["args"].at(0), "new");
  CHECK(editor.text() == "SeLect  @x::int,\tx [x + 1], x [ x [x]], @f('new') , x [f('new')] /* c */ FROM t");
}

TEST_CASE("source editor: parts of commands") {
  const auto edited = [](const std::string& text, const auto& edit) {
    const Tree tree = Tree::of(text).value();
    SourceEditor editor{text};
    for (const Node* const column : nodes_with(tree.root(), "fields")) editor.qualify(*column, "t");
    edit(tree.root(), editor);
  };
  edited("CREATE POLICY p ON t USING ( (a) > f(b, 1) /* c */ )",
         [](const Node& root, SourceEditor& editor) { CHECK(editor.enclosed_text(root["qual"]) == "(t.a) > f(t.b, 1)"); });
  edited("ALTER DOMAIN d SET DEFAULT (a) + 1;",
         [](const Node& root, SourceEditor& editor) { CHECK(editor.expression_text(root["def"]) == "(t.a) + 1"); });
  edited("CREATE DOMAIN d AS character varying (3) CHECK (a)", [](const Node& root, SourceEditor& editor) {
    CHECK(editor.type_text(root["typeName"]) == "character varying (3)");
    CHECK(editor.text_from(root["typeName"]) == "character varying (3) CHECK (t.a)");
  });
  edited("ALTER MATERIALIZED /**/ VIEW s.view OWNER TO r", [](const Node&, SourceEditor& editor) {
    editor.replace_kind("TABLE"), editor.replace_object("v");
    CHECK(editor.text() == "ALTER TABLE v OWNER TO r");
  });
  edited("CREATE TRIGGER execute AFTER INSERT ON function EXECUTE FUNCTION s.f()", [](const Node&, SourceEditor& editor) {
    editor.replace_trigger_function("g");
    CHECK(editor.text() == "CREATE TRIGGER execute AFTER INSERT ON function EXECUTE FUNCTION g()");
  });
  edited("CREATE RULE r AS ON DELETE TO v WHERE a DO (SELECT b; DELETE FROM s . u RETURNING (c), d)",
         [](const Node& root, SourceEditor& editor) {
           CHECK(editor.rule_condition() == "t.a");
           CHECK(editor.rule_actions() == std::vector<std::string>{"SELECT t.b", "DELETE FROM s . u RETURNING (t.c), t.d"});
           const auto [change, returned] = editor.around_returning(root["actions"].at(1));
           CHECK(change == "DELETE FROM s . u ");
           CHECK(returned == "(t.c), t.d");
           CHECK(editor.name_text(root["actions"].at(1)["relation"]) == "s . u");
         });
}
