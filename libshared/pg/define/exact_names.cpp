#include "pg/define/exact_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/define/refusals.hpp"
#include "pg/define/targets.hpp"
#include "pg/parse/source_text.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/access/scopes.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

namespace {

/// The RangeVar or the list of names of what a statement creates in a schema; an absent node if there is none.
const Node& created_by(const Node& root) {
  static constexpr std::pair<std::string_view, std::string_view> members[]{
      {"CreateStmt", "relation"},         {"ViewStmt", "view"},
      {"CreateSeqStmt", "sequence"},      {"CompositeTypeStmt", "typevar"},
      {"CreateEnumStmt", "typeName"},     {"CreateRangeStmt", "typeName"},
      {"CreateDomainStmt", "domainname"}, {"CreateFunctionStmt", "funcname"},
      {"DefineStmt", "defnames"}};
  for (const auto& [type, member] : members)
    if (root.is(type)) return root.peek(member);
  return root.peek(root.is("SelectStmt") ? "intoClause" : "into").peek("rel");
}

std::string_view schema_in(const Node& name) {
  return (name.peek("relname") ? name.peek("schemaname") : name.at(name.size() - 2)).text();
}

/// The source of the INSERT by which REFRESH fills a materialized view; nullptr: it is another statement. That of a client fails by
/// its target.
const Node* refreshed_by(const Node& root, const Reading& reading) {
  const Node& target = root.peek("relation");
  if (!root.is("InsertStmt") || reading.schema.views.empty()) return nullptr;
  const std::string table = NameResolver{reading.schema, reading.path}.relation(schema_in(target), target.peek("relname").text());
  return find_query(reading.schema, table) != nullptr ? &root.peek("selectStmt").peek("fromClause").at(0) : nullptr;
}

/// Throws Refusals.
class ExactNames {
 public:
  ExactNames(const Node& root, const Reading& reading, bool is_exact)
      : root_{root},
        created_{created_by(root)},
        refreshed_{refreshed_by(root, reading)},
        reading_{reading},
        is_exact_{is_exact} {}

  void check() {
    if (created_ && created_.peek("relpersistence").text() != "t") check_creation();
    if (root_.is("CreateStmt")) own_names_.push_back(created_.peek("relname").text());  // it may refer to itself
    visit(root_);
  }

 private:
  bool allows(sql::Leniency leniency) const { return reading_.strictness.allows(leniency); }

  /// `check` throws if a name is not exact.
  void check_name(const auto& check) const {
    if (is_exact_) check();
    else queries::check_unless_lenient(reading_.strictness, sql::Leniency::inexact_name, check);
  }

  void check_creation() const {
    const auto is_system = [](const std::string& space) { return space.starts_with("pg_"); };
    if (!schema_in(created_).empty()) return require(sql::Right::create, schema_in(created_));
    if (reading_.path && std::ranges::all_of(*reading_.path, is_system) && !allows(sql::Leniency::empty_search_path))
      define::stop("3F000", "no schema has been selected to create in");
    require(sql::Right::create, reading_.path ? creation_schema(*reading_.path) : "public");
  }

  void require(sql::Right right, std::string_view space) const {
    const auto scope = !space.empty() ? sql::find_scope(reading_.schema, space) : std::nullopt;
    if (scope && !reading_.rights.holds(right, *scope) && !allows(sql::Leniency::schema_privilege))
      define::stop(sql::denied_in(reading_.schema, *scope, right));
  }

  void visit(const Node& node) {
    if (node.size() == 0 || &node == &created_ || &node == refreshed_) return;
    if (node.is("A_Const") || node.is("ColumnRef")) return;  // most of a tree, and without names of objects
    if (node.member() == "lockedRels" || node.member() == "schemaElts") return;
    if (node.peek("relname")) check_relation(node);
    check_other_names(node);
    const size_t visible = own_names_.size();
    for (const Node& part : node.peek("withClause").peek("ctes")) own_names_.push_back(part.peek("ctename").text());
    for (const Node& child : node) visit(child);
    own_names_.resize(visible);
  }

  void check_other_names(const Node& node) const {
    if (const Node& names = node.peek("names"); names && !node.peek("pct_type")) {
      require(sql::Right::usage, schema_in(names));
      if (checked_type(as_declared(names.back().text())) == oid::unknown)
        check_name([&] { define::skips_type(names, may_be_missing(), reading_); });
    }
    if (const Node& names = node.peek("funcname"); names && &names != &created_) {
      require(sql::Right::usage, schema_in(names));
      const std::string_view name = names.back().text();
      const auto is_stored_name = [&] { return place_of(reading_.schema, name).name != name; };
      if (!queries::is_built_in(name) && !is_stored_name()) check_name([&] { define::skips_routine(names, false, reading_); });
    }
    if (node.is("InsertStmt") || node.is("UpdateStmt")) check_assigned(node);
  }

  bool may_be_missing() const { return bool{root_.peek("missing_ok")}; }

  /// The usual case, which needs no other check: public is the only schema, and has a table of just this name. Otherwise nullptr.
  const sql::Table* exact_table(const Node& relation) const {
    const std::string_view name = relation.peek("relname").text();
    const sql::Table* const table = !reading_.path && schema_in(relation).empty() ? reading_.schema.find_table(name) : nullptr;
    return table != nullptr && table->name == name && table->identity.place() == Place{"public", name} ? table : nullptr;
  }

  void check_relation(const Node& relation) const {
    const std::string_view space = schema_in(relation), name = relation.peek("relname").text();
    if (space.empty() &&
        (std::ranges::count(own_names_, name) > 0 || (reading_.variables != nullptr && reading_.variables->table(name))))
      return;
    if (exact_table(relation) != nullptr) return;
    require(sql::Right::usage, space.empty() ? searched_schema(name) : space);
    const sql::SchemaObject* const hidden = define::hidden_object_named(space, name, reading_);
    const auto check = [&] { define::skips_relation(space, name, may_be_missing(), reading_); };
    if (hidden != nullptr) check();
    else check_name(check);
    // These also name composite types: ALTER TYPE, and LIKE.
    const bool takes_types = root_.is("AlterTableStmt") || root_.is("RenameStmt") || root_.is("CreateStmt");
    if (hidden != nullptr && hidden->kind() == sql::ObjectKind::composite && !takes_types)
      define::stop("42809", fmt::format("\"{}\" is a composite type", name), relation.offset());
  }

  /// The schema of the path that has the relation; empty: none. Only without ddb.strict does the path keep one that lacks USAGE.
  std::string_view searched_schema(std::string_view relation) const {
    if (!reading_.path) return {};
    const std::string stored = NameResolver{reading_.schema, reading_.path}.relation("", relation);
    const auto found = std::ranges::find(*reading_.path, place_of(reading_.schema, stored).schema);
    return found == reading_.path->end() ? std::string_view{} : *found;
  }

  void check_assigned(const Node& change) const {
    const Node& relation = change.peek("relation");
    const Node& targets = change.peek(change.is("InsertStmt") ? "cols" : "targetList");
    const sql::Table* const exact = exact_table(relation);
    const auto is_exact = [&](const Node& target) {
      return std::ranges::contains(exact->columns, target.peek("name").text(), &sql::Column::name);
    };
    if (exact != nullptr && std::ranges::all_of(targets, is_exact)) return;
    const NameResolver names{reading_.schema, reading_.path};
    const std::string stored = names.relation(schema_in(relation), relation.peek("relname").text());
    std::vector<std::string> columns;
    if (const sql::Table* const table = reading_.schema.find_table(stored))
      std::ranges::transform(table->columns, std::back_inserter(columns), &sql::Column::name);
    else if (const sql::View* const view = reading_.schema.find_view(stored)) columns = sql::query_of(*view).column_names();
    for (const Node& target : targets) {
      const std::string_view name = target.peek("name").text();
      if (is_named(columns, name) && std::ranges::count(columns, name) == 0 && !allows(sql::Leniency::column_case))
        define::stop("42703", fmt::format("column \"{}\" of relation \"{}\" does not exist", name, stored), target.offset());
    }
  }

  const Node& root_;
  const Node& created_;
  const Node* refreshed_;
  const Reading& reading_;
  bool is_exact_;
  std::vector<std::string_view> own_names_;  // that the statement defines itself, such as the parts of WITH
};

/// Appends the offsets of the names that begin with the database.
void find_database_names(const Node& node, const Reading& reading, std::vector<size_t>& offsets) {
  const auto check = [&](std::string_view database) {
    if (!reading.database.empty() && database != reading.database)
      define::stop("0A000", fmt::format("cross-database references are not implemented: {}", database), node.offset());
  };
  for (const Node& child : node) {
    const std::string_view member = child.member();
    const bool is_list = child.size() == 4 ? member == "fields"
                                           : child.size() == 3 && (member == "funcname" || member == "objname" ||
                                                                   (member == "names" && !node.peek("pct_type")));
    if (is_list || member == "catalogname") {
      check((is_list ? child.at(0) : child).text());
      if (node.offset() != std::string_view::npos) offsets.push_back(node.offset());
    } else if (child.size() > 0) {
      find_database_names(child, reading, offsets);
    }
  }
  if (!node.is("DropStmt")) return;
  const std::string_view kind = node.peek("removeType").text();
  const size_t parts = kind == "OBJECT_TRIGGER" || kind == "OBJECT_RULE" || kind == "OBJECT_POLICY" ? 4 : 3;
  for (const Node& names : node.peek("objects"))
    if (names.is("List") && names.size() == parts) check(names.at(0).text());
}

}  // namespace

SqlResult<void> check_exact_names(const Node& root, const Reading& reading) {
  const bool is_exact = reading.exact_names || root.type().ends_with("PolicyStmt");
  if (!is_exact && !reading.strictness.is_of_client() && reading.schema.objects().empty()) return {};
  return define::caught([&] { ExactNames{root, reading, is_exact}.check(); });
}

SqlResult<std::optional<std::string>> without_database_names(const Node& root, const Reading& reading) {
  if (reading.text.find('.') == reading.text.rfind('.')) return std::nullopt;
  return define::caught([&]() -> std::optional<std::string> {
    std::vector<size_t> offsets;
    find_database_names(root, reading, offsets);
    if (offsets.empty()) return std::nullopt;
    const SourceText source{reading.text};
    const Tokens& tokens = source.tokens();
    std::string text{reading.text};
    for (const size_t offset : offsets) {
      const size_t point = tokens.index_at(offset) + 1, size = tokens[point].end() - offset;
      if (tokens.is(point, ".")) text.replace(offset, size, size, ' ');
    }
    return text == reading.text ? std::nullopt : std::optional{text};
  });
}

}  // namespace ddb::pg
