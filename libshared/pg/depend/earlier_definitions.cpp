#include "pg/depend/earlier_definitions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "pg/depend/change_planner.hpp"
#include "pg/parse/source_editor.hpp"
#include "pg/query/tree/signatures.hpp"
#include "pg/translate/definition_heads.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/routine.hpp"
#include "pg/translate/trigger_names.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg::depend {

namespace {

/// Whether today's translation needs a function or a collation that the stored one does not.
bool computes_otherwise(const sql::ExpressionUses& stored, std::string_view translation) {
  const auto uses = sql::ExpressionUses::decode(sql::parse_statement(translation), 1);
  return !std::ranges::includes(stored.collations, uses.collations) ||
         !std::ranges::all_of(uses.functions, [&](const auto& one) { return stored.functions.contains(one.first); });
}

class EarlierBinder {
 public:
  explicit EarlierBinder(const sql::Schema& schema) : schema_{schema} {
    for (const auto& [id, view] : schema.routines) schemas_with_[sql::to_lower(view.identity.name)].insert(view.identity.schema);
  }

  EarlierDefinitions run() && {
    for (const auto& [id, view] : schema_.objects()) {
      const sql::ObjectKind kind = view.kind();
      if (kind == sql::ObjectKind::view || kind == sql::ObjectKind::materialized_query) bind_view(view);
      if (kind == sql::ObjectKind::domain) bind_domain(view);
    }
    for (const auto& [id, trigger] : schema_.triggers) bind_trigger(trigger);
    return std::move(out_);
  }

 private:
  /// A star of those releases shows the columns that are added later, which a binding would end.
  void bind_view(const sql::View& view) {
    const sql::ViewText& text = sql::query_of(view);
    if (text.is_bound() || text.query.source.empty()) return;
    const auto bound = adopted_view(text, {.text = "", .schema = schema_});
    if (!bound || !bound->is_bound()) return;
    if (computes_otherwise(descriptor_of(view).uses, bound->sql)) out_.outdated_views.push_back(view.id);
    else if (!lists_all_columns(text.query.source)) restate(view, printed_view(*bound));
  }

  void bind_domain(const sql::SchemaObject& view) {
    const std::string text = fmt::format("{}{}", domain_head, Domain::of(view)->definition);
    const std::string bound = with_bound_calls(text, {Dependent::Kind::domain, view.name, view.name});
    if (bound == text) return;
    out_.bound.push_back(
        sql::Restatement::of(sql::with_definition(view, sql::DomainDescriptor{bound.substr(domain_head.size())})));
  }

  void bind_trigger(const sql::Trigger& trigger) {
    const auto command = trigger_command(trigger);
    if (!command || command->condition.empty()) return;
    const std::string text = present_definition(*command, descriptor_of(trigger).relation, schema_);
    const std::string bound = with_bound_calls(text, {Dependent::Kind::trigger, trigger.name, trigger.table, command->name});
    if (bound == text) return;
    if (const auto read = TriggerCommand::read(bound))
      out_.bound.push_back({trigger.id, with_unused_trigger_name(schema_, read->text_in_place_of(trigger), trigger.id)});
  }

  void restate(const sql::SchemaObject& view, const std::string& text) {
    out_.bound.push_back({view.id, sql::with_object_comment(text, descriptor_of(view).comment)});
  }

  std::string with_bound_calls(const std::string& definition, const Dependent& holder) {
    const auto tree = Tree::of(definition);
    if (!tree) return definition;
    SourceEditor editor{definition};
    bind_calls(tree->root()["whenClause"], holder, editor);
    for (const Node& one : tree->root()["constraints"])
      if (one["contype"].text() == "CONSTR_CHECK") bind_calls(one, holder, editor);
    return editor.text();
  }

  /// As in a new definition, a name stays if it is both built in and a user's, because the types of its arguments decide.
  void bind_calls(const Node& node, const Dependent& holder, SourceEditor& editor) {
    for (const Node& child : node) bind_calls(child, holder, editor);
    if (!node.is("FuncCall") || node["funcname"].size() != 1) return;
    const std::string name{node["funcname"].back().text()};
    const std::set<std::string>& schemas = schemas_with_[sql::to_lower(name)];
    if (queries::signatures_of(name).empty() == schemas.empty()) return;
    if (schemas.size() <= 1) return editor.qualify(node, shown_identifier(schemas.empty() ? "pg_catalog" : *schemas.begin()));
    EarlierDefinitions::AmbiguousCall call{holder.owner, described(holder), name};
    if (std::ranges::count(out_.ambiguous_calls, call) == 0) out_.ambiguous_calls.push_back(std::move(call));
  }

  const sql::Schema& schema_;
  std::map<std::string, std::set<std::string>> schemas_with_;  // by the name of a routine, in lower case
  EarlierDefinitions out_;
};

}  // namespace

EarlierDefinitions find_earlier_definitions(const sql::Schema& schema) { return EarlierBinder{schema}.run(); }

}  // namespace ddb::pg::depend
