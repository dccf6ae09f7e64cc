#include "pg/translate/binding.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "pg/parse/respelling.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/query.hpp"
#include "pg/query/tree/built_in_routines.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/translate/command_words.hpp"
#include "pg/translate/fixed_moments.hpp"
#include "pg/type/array.hpp"
#include "pg/type/collation.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"
#include "sql/bind/sources.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::pg {

namespace {

/// Empty: a cast cannot name the type, or would cut values to one bit.
std::string cast_target(uint32_t type, const sql::Schema& schema) {
  if (const auto made = made_type(schema, type))
    return shown_place(place_of(schema, made->name), true) + (made->array ? "[]" : "");
  const uint32_t element = queries::is_array(type) ? type_of(type).element : type;
  if (type_of(type).oid != type || element == oid::record || element == oid::bit) return {};
  if (element == oid::bpchar) return element == type ? "bpchar" : "bpchar[]";  // "character" has a length of one
  return queries::words_of(type);
}

/// Makes references of what has been resolved in one tree.
class Binder {
 public:
  using Use = sql::Reference::Kind;

  Binder(std::string_view text, const Draft& draft, const queries::Context& context, std::string_view earlier)
      : editor_{text, draft}, context_{context}, found_{*context.resolutions}, earlier_{earlier} {}

  /// The source differs from the text if names had to be rewritten. The offsets are those of the text all the same.
  sql::BoundText bind(const Node& root, std::string_view sql) {
    find_anchors(sql);
    find_aliased(root, false);
    // The stars of a view are written out, and those of an expression about a row stay.
    if (std::ranges::any_of(found_.origins, [](const auto& one) { return one.second.source == nullptr; }))
      find_starred(root, false);
    visit(root, found_.sources > 1);
    add_implied();
    return {editor_.text(), std::move(references_)};
  }

 private:
  static constexpr size_t nowhere = std::string_view::npos;

  size_t offset_of(const Node& node) { return editor_.offset_of(node); }

  void find_anchors(std::string_view sql) {
    const sql::ParsedStatement s = sql::parse_statement(sql);
    for (const sql::SourceName& source : sql::sources_of(s))
      relation_anchors_.emplace(sql::to_lower(s.name(source.name)), source.name);
    for (const sql::SyntaxNode& node : s.tree().nodes()) {
      if (!node.is(sql::NodeKind::column) || node.token == node.span.first) continue;
      const auto origin = found_.origins.find({s.name(node.token - 2), s.name(node.token)});
      if (origin != found_.origins.end() && origin->second.source != nullptr && origin->second.source->is("RangeVar"))
        column_anchors_.emplace(std::pair{origin->second.relation, origin->second.column}, node.token);
    }
  }

  void add(Use kind, const std::string& object, const std::string& part, const std::string& written, size_t offset) {
    const auto [place, is_new] =
        places_.try_emplace({kind, object, part, written, kind == Use::alias ? offset : 0}, references_.size());
    if (is_new) {
      const size_t anchor = kind == Use::object ? relation_anchors_[sql::to_lower(object)] : column_anchors_[{object, part}];
      references_.push_back({kind, object, part, written, {}, anchor});
    }
    std::vector<size_t>& offsets = references_[place->second].offsets;
    if (offset != nowhere && std::ranges::count(offsets, offset) == 0) offsets.push_back(offset);
  }

  /// `spelled`: the stored name that the text would mean without a search path.
  void add_object(const std::string& object, size_t offset = nowhere, std::string_view spelled = {}) {
    const bool needs_path =
        !spelled.empty() && place_of(context_.schema, spelled).schema != place_of(context_.schema, object).schema;
    add(Use::object, object, "", needs_path ? "" : object, offset);
  }

  void add_whole_row(const std::string& object) { add(Use::column, object, "", "", nowhere); }

  /// Empty: there is no such table, view or type.
  std::string object_named(std::string_view space, std::string_view name) const {
    const std::string stored = space == "pg_catalog" ? "" : context_.stored_name(space, name);
    if (const sql::Table* const table = context_.schema.find_table(stored)) return table->name;
    const sql::SchemaObject* const view = context_.schema.find_object(stored);
    return view == nullptr ? "" : view->name;
  }

  /// The names of the columns of these relations decide more than what is named by them.
  void find_aliased(const Node& node, bool is_merged) {
    if (node.is("RangeVar") && (is_merged || node["alias"]["colnames"])) aliased_.insert(&node);
    is_merged = node.is("JoinExpr") && (is_merged || node["isNatural"] || node["usingClause"] || node["alias"]);
    for (const Node& child : node) find_aliased(child, is_merged);
  }

  /// A star in a subquery of FROM or WITH passes on the names of its sources' columns.
  void find_starred(const Node& node, bool is_derived) {
    const auto is_star = [](const Node& result) { return result["val"]["fields"].back().is("A_Star"); };
    is_derived = !node.is("SubLink") && (is_derived || node.is("RangeSubselect") || node["ctename"]);
    for (const Node& result : node["targetList"])
      if (is_derived && is_star(result))
        for (const Node& source : node["fromClause"]) find_aliased(source, true);
    for (const Node& child : node) find_starred(child, is_derived);
  }

  void visit(const Node& node, bool qualifies) {
    if (node.is("RangeVar")) relation(node);
    if (node.is("ColumnRef")) column(node, qualifies);
    if (node.is("A_Indirection")) fields(node);
    if (node.is("FuncCall")) call(node);
    if (node.is("A_Const")) constant(node);
    if (node["collname"]) collation(node, node["collname"]);
    if (node["names"] && node.member() != "arg") type(node, node["names"]);
    if (const std::string_view to = node["typeName"]["names"].back().text(); to == "regclass" || to == "regtype")
      name_in_literal(node["arg"]);
    for (const Node& key : node["groupClause"]) group_key(key, node["targetList"]);
    for (const Node& child : node)  // where a result of the same name would come first
      visit(child, qualifies || child.member() == "sortClause" || child.member() == "distinctClause");
  }

  void relation(const Node& node) {
    const auto found = found_.relations.find(&node);
    if (found == found_.relations.end()) return;
    const auto& [name, columns] = found->second;
    add_object(name, offset_of(node));
    for (size_t i = 0; aliased_.contains(&node) && i < columns.size(); ++i) {
      const Node& given = node["alias"]["colnames"].at(i);
      add(Use::alias, name, columns[i].name, given ? std::string{given.text()} : columns[i].name, offset_of(node));
    }
  }

  void column(const Node& node, bool qualifies) {
    const auto found = found_.columns.find(&node);
    const size_t offset = offset_of(node), count = node["fields"].size();
    if (found == found_.columns.end() || offset == nowhere) return;
    const auto& [id, qualifier, is_row] = found->second;
    if (count == 1 && qualifies && !is_row && !qualifier.empty()) editor_.qualify(node, shown_identifier(qualifier));
    if (count > 2) editor_.remove_qualifiers(node, count - 2);
    const auto origin = found_.origins.find(id);
    if (origin == found_.origins.end()) return;
    const auto& [source, table, name] = origin->second;
    const bool has_alias = source != nullptr && (aliased_.contains(source) || (*source)["alias"]["colnames"]);
    if (is_row) add_whole_row(table);
    else add(Use::column, table, name, name, has_alias ? nowhere : offset);
    if (source == nullptr && (count > 1 || is_row) && qualifier == place_of(context_.schema, table).name)
      add_object(table, offset);
  }

  void fields(const Node& node) {
    const std::vector<size_t> offsets = editor_.offsets_of_steps(node);
    for (size_t i = 0; i < node["indirection"].size(); ++i) {
      const Node& step = node["indirection"].at(i);
      const auto found = found_.fields.find(&step);
      const auto record = found == found_.fields.end() ? std::nullopt : made_type(context_.schema, found->second);
      if (!record) continue;
      const std::string name{step.text()};
      add(Use::column, record->name, name, name, offsets[i]);
    }
  }

  /// A new column would come before the result that it names.
  void group_key(const Node& key, const Node& targets) {
    if (key["fields"].size() != 1 || found_.columns.contains(&key)) return;
    for (size_t i = 0; i < targets.size() && !targets.at(i)["val"]["indirection"].back().is("A_Star"); ++i)
      if (targets.at(i)["name"].text() == key["fields"].at(0).text()) return editor_.replace_name(key, std::to_string(i + 1));
  }

  void spell_casts(const Node& call) {
    for (size_t i = 0; i < call["args"].size(); ++i) {
      const auto cast = found_.casts.find(&call["args"].at(i));
      const std::string type = cast == found_.casts.end() ? "" : cast_target(cast->second, context_.schema);
      if (!type.empty()) editor_.cast_argument(call, i, type);
    }
  }

  void call(const Node& node) {
    const Node& names = node["funcname"];
    if (found_.calls.contains(&node)) spell_casts(node);
    if (hides_behind_built_in(node, found_, context_.schema)) editor_.qualify(node, "public");
    if (const auto found = found_.calls.find(&node); found != found_.calls.end())
      return add_object(found->second, offset_of(node), spelled_name(names));
    if (queries::names_relation_first(names.back().text())) name_in_literal(node["args"].at(0));
    const auto made = made_type(context_.schema, object_named(names.at(names.size() - 2).text(), names.back().text()));
    if (made && is_made_range(made->type)) type(node, names);  // its constructor
  }

  void type(const Node& node, const Node& names) {
    const std::string name = object_named(names.at(names.size() - 2).text(), names.back().text());
    const bool is_built_in = names.size() == 1 && is_type(names.back().text()) && !made_type(context_.schema, name);
    if (!name.empty() && !is_built_in) add_object(name, offset_of(node), spelled_name(names));
  }

  void collation(const Node& node, const Node& names) {
    if (const auto* const found =
            find_created_collation(context_.schema, context_.path, names.at(names.size() - 2).text(), names.back().text()))
      add_object(found->name, offset_of(node), spelled_name(names));
  }

  void name_in_literal(const Node& node) {
    const std::vector<std::string> names = dotted_names(node["sval"].text());
    if (names.empty() || names.size() > 2) return;
    const std::string object = object_named(names.size() == 2 ? names.front() : "", names.back());
    if (!object.empty()) add_object(object, offset_of(node), node["sval"].text());
  }

  void constant(const Node& node) {
    for (const auto& literal : found_.literals) {
      if (literal.offset != node.offset() || literal.text != node["sval"].text()) continue;
      add_labels(literal, offset_of(node));
      if (is_moment(literal.type)) fix_moment(literal, node);
    }
  }

  void add_labels(const queries::Resolutions::Literal& literal, size_t offset) {
    const bool has_labels = is_enumeration(literal.type) || is_enumeration_array(literal.type);
    const auto type = has_labels ? made_type(context_.schema, literal.type) : std::nullopt;
    if (!type) return;
    for (const auto& label : type->array ? array_of(literal.text) : Array{literal.text})
      if (label) add(Use::label, type->name, *label, *label, offset);
  }

  /// Its zone, and the order of its day and month, may be the session's.
  void fix_moment(const queries::Resolutions::Literal& literal, const Node& constant) {
    const auto fixed = fixed_moment_text(literal.text, literal.type, context_.zone);
    if (!fixed) return;
    const auto stored = take_value(literal.text, literal.type, Format::text, context_.zone);
    const bool differs = !earlier_.empty() && !earlier_.contains(std::get<std::string>(*stored));
    if (differs && !is_moment(literal.type)) return;  // the earlier SQL may have an array or a range in parts
    if (differs) queries::stop("22007", fmt::format("'{}' was read with another TimeZone or DateStyle", literal.text));
    editor_.replace_string(constant, *fixed);
  }

  void add_implied() {
    for (const auto& id : found_.merged)
      if (const auto origin = found_.origins.find(id); origin != found_.origins.end())
        add(Use::column, origin->second.relation, origin->second.column, origin->second.column, nowhere);
    for (const std::string& object : found_.objects) add_object(object);
    for (const uint32_t type : found_.types) {
      const auto made = made_type(context_.schema, type);
      if (made) add_object(made->name);
      if (made && (is_composite(type) || is_composite_array(type))) add_whole_row(made->name);
    }
    for (const auto& literal : found_.literals) add_labels(literal, nowhere);
  }

  SourceEditor editor_;
  const queries::Context& context_;
  const queries::Resolutions& found_;
  const std::string_view earlier_;
  std::set<const Node*> aliased_;
  std::map<std::string, size_t> relation_anchors_;
  std::map<std::pair<std::string, std::string>, size_t> column_anchors_;
  std::vector<sql::Reference> references_;
  std::map<std::tuple<Use, std::string, std::string, std::string, size_t>, size_t> places_;  // in references_
};

SqlResult<sql::BoundText> bound_draft(Draft& draft, const Reading& reading, const WriteParts& write, std::string_view earlier) {
  const auto tree = draft.parsed(reading.schema);
  if (!tree) return refuse("42601", tree.error().error.message);
  sql::BoundText out;
  const auto done = reading.with_context([&](queries::Context context) {
    queries::Resolutions found;
    context.resolutions = &found;
    const std::string sql = write(tree->root(), context);
    if (!reading.spells_casts) found.casts.clear();
    out = Binder{reading.text, draft, context, earlier}.bind(tree->root(), sql);
  });
  if (!done) return std::unexpected(done.error());
  return out;
}

SqlResult<sql::BoundText> bound_once(const Reading& reading, const WriteParts& write, std::string_view earlier) {
  Draft plain{reading.text}, respelled{reading.text};
  auto bound = bound_draft(plain, reading, write, earlier);
  if (bound || !respelled.respell_tokens(reading.schema)) return bound;
  return bound_draft(respelled, reading, write, earlier);
}

}  // namespace

SqlResult<sql::BoundText> bound_text(const Reading& reading, const WriteParts& write, std::string_view earlier) {
  auto first = bound_once(reading, write, earlier);
  if (!first || first->source == reading.text) return first;
  Reading rewritten = reading;
  rewritten.text = first->source;
  auto second = bound_once(rewritten, write, {});
  if (second) second->source = first->source;
  return second;
}

queries::Source bound_row(const sql::Table& table, std::string_view name, const queries::Context& context) {
  queries::Source row = queries::source_of(table, "pg_row");
  row.name = name;
  context.resolutions->add_relation(nullptr, table.name, row);
  ++context.resolutions->sources;
  return row;
}

bool hides_behind_built_in(const Node& call, const queries::Resolutions& found, const sql::Schema& schema) {
  const auto callee = found.calls.find(&call);
  return callee != found.calls.end() && call["funcname"].size() == 1 && queries::is_built_in(call["funcname"].back().text()) &&
         place_of(schema, callee->second).schema == "public";
}

std::vector<std::string> callees_in(std::string_view sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  std::vector<std::string> out;
  for (const sql::NamingCall& call : sql::naming_calls(s))
    if (!call.names_sequence && call.name && !is_built_in_routine(s.name(*call.name))) out.push_back(s.name(*call.name));
  return out;
}

bool refers_to_routine(std::string_view object, const sql::Schema& schema) {
  if (!sql::stored_spelling(schema, object).empty()) return schema.find_routine(object) != nullptr;
  return sql::without_arguments(object) != object && !sql::find_sequence(schema, sql::quote_name(object));
}

std::vector<std::string> callees_of(const sql::BoundText& text, const sql::Schema& schema) {
  std::vector<std::string> out;
  for (const sql::Reference& one : text.references)
    if (refers_to_routine(one.object, schema)) out.push_back(one.object);
  return out;
}

}  // namespace ddb::pg
