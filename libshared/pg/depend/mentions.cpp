#include "pg/depend/mentions.hpp"

#include <algorithm>
#include <set>

#include "pg/depend/dependent.hpp"
#include "pg/depend/unbound.hpp"
#include "pg/parse/tree.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/bind/scopes.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg::depend {

namespace {

bool is_stored_relation(const sql::SyntaxNode& node) {
  return (node.is_relation() && node.common_table == nullptr) || node.is(sql::NodeKind::target);
}

/// False if the qualifier is an alias, a part of a WITH or the row of a trigger.
bool qualifies_by_relation(const sql::ParsedStatement& s, size_t qualifier) {
  const sql::SyntaxNode* const source = sql::source_named_at(s, qualifier);
  if (source != nullptr) return source->token == sql::SyntaxNode::no_token && is_stored_relation((*source)[0]);
  const sql::SyntaxNode* change = s.tree().at(qualifier);
  while (change != nullptr && !change->is(sql::NodeKind::change)) change = change->parent;
  return change != nullptr && s.tree().may_have(change->span, [&](const sql::SyntaxNode& node) {
    if (!is_stored_relation(node) || !sql::same_name(s.name(node.token), s.name(qualifier))) return false;
    return node.parent == change || (node.parent->token == sql::SyntaxNode::no_token && node.parent->parent->parent == change);
  });
}

/// What SyntaxNode::token mentions.
std::optional<Mention::Kind> kind_of_mention(const sql::ParsedStatement& s, const sql::SyntaxNode& node) {
  using sql::NodeKind;
  if (is_stored_relation(node)) return Mention::Kind::relation;
  if (node.is(NodeKind::column) || node.is(NodeKind::name)) return Mention::Kind::column;
  if (node.is(NodeKind::call)) return Mention::Kind::symbol;
  if (!node.is(NodeKind::literal)) return std::nullopt;
  if (s.tokens[node.token].kind == sql::TokenKind::string) return Mention::Kind::text;
  return node.parent != nullptr && node.parent->is(NodeKind::call) ? std::optional{Mention::Kind::symbol} : std::nullopt;
}

void add_mentions(const Node& node, std::vector<Mention>& out) {
  const auto add = [&](Mention::Kind kind, const Node& name) {
    if (name) out.push_back({kind, std::string{name.text()}, node.offset(), std::string{node["schemaname"].text()}});
  };
  add(Mention::Kind::relation, node["relname"]);
  add(Mention::Kind::column, node["fields"].back());
  add(Mention::Kind::text, node["sval"]);
  add(Mention::Kind::symbol, node["funcname"].back());
  for (const Node& part : node["names"]) add(Mention::Kind::symbol, part);  // item.price%TYPE uses a table
  for (const Node& child : node) add_mentions(child, out);
}

/// All overloads of a routine have the same key, and so have a type and its arrays.
std::string mention_key(std::string_view name) { return sql::to_lower(name.substr(0, name.find_first_of("(["))); }

/// Collects the keys of all objects that one definition mentions, itself included.
class MentionKeys {
 public:
  explicit MentionKeys(const sql::Table& table) {
    const sql::TableDescriptor& declared = descriptor_of(table);
    add_name(table.name), add_sql(table.sql), add_sources(declared.uses);
    for (const sql::Column& column : table.columns) add_written(column.type), add_name(made_name(column.type));
    for (const auto& column : declared.columns) add_name(column.domain);
    for (const auto& key : declared.foreign_keys) add_name(key.parent);
  }

  explicit MentionKeys(const sql::Index& index) {
    const sql::IndexDescriptor& declared = descriptor_of(index);
    add_sql(declared.where), add_sources(declared.uses);
    for (const std::string& key : declared.columns) add_sql(key);
  }

  explicit MentionKeys(const sql::SchemaObject& object) {
    add_name(object.name);
    const sql::ViewText& view = sql::query_of(object);
    for (const sql::Reference& use : view.query.references) add_name(use.object);
    if (!view.is_bound()) add_sql(view.sql), add_source("", view.query.source);
    else  // the sequence of a key is not among its references
      for (const SequenceLiteral& literal : sequence_literals(view.sql)) add_written(literal.text);
    if (const auto* const routine = sql::object_as<sql::RoutineDescriptor>(object)) add_source("", routine->source);
    if (const auto* const domain = sql::object_as<sql::DomainDescriptor>(object)) add_source(domain_head, domain->source);
    if (const auto* const partition = sql::object_as<sql::PartitionDescriptor>(object))
      for (const auto& [column, value] : partition->defaults)
        add_sql(value), add_sources(sql::ExpressionUses::decode(sql::parse_statement("(" + value + ")"), 0));
    if (const auto* const type = sql::object_as<sql::CompositeDescriptor>(object))
      for (const auto& attribute : type->attributes) add_source(type_head, attribute.type);
  }

  explicit MentionKeys(const sql::Trigger& trigger) {
    add_sql(trigger.sql);
    if (const auto& function = descriptor_of(trigger).function) add_source("", function->source);
    if (const auto& rule = descriptor_of(trigger).rule) {
      add_source(expression_head, rule->condition);
      for (const std::string& action : rule->actions) add_source("", action);
    }
  }

  explicit MentionKeys(const sql::Policy& policy) {
    add_source(expression_head, policy.visible);
    add_source(expression_head, policy.check);
  }

  /// nullopt: a part has no tree.
  std::optional<std::set<std::string>> take() && { return is_complete_ ? std::optional{std::move(keys_)} : std::nullopt; }

 private:
  void add_name(std::string_view name) { keys_.insert(mention_key(name)); }
  void add_written(std::string_view text) { add_name(text), add_name(sql::WrittenName::of(text).name); }

  void add(const std::optional<std::vector<Mention>>& all) {
    is_complete_ = is_complete_ && all;
    if (!all) return;
    for (const Mention& one : *all) {
      if (one.kind == Mention::Kind::text) add_written(one.name);
      else if (one.kind != Mention::Kind::column) add_name(one.name);
    }
  }
  void add_sql(std::string_view sql) {
    if (!sql.empty()) add(mentions_in_sql(sql::parse_statement(sql)));
  }
  void add_source(std::string_view head, std::string_view source) {
    if (!source.empty()) add(mentions_in_source(std::string{head}.append(source)));
  }
  void add_sources(const sql::ExpressionUses& uses) {
    for (const std::string& source : uses.sources) add_source(expression_head, source);
  }

  std::set<std::string> keys_;
  bool is_complete_ = true;
};

}  // namespace

std::optional<std::vector<Mention>> mentions_in_sql(const sql::ParsedStatement& s) {
  if (s.tree().root() == nullptr) return std::nullopt;
  std::vector<Mention> out;
  const auto add = [&](Mention::Kind kind, size_t token) { out.push_back({kind, s.name(token), s.tokens[token].offset}); };
  for (const sql::SyntaxNode& node : s.tree().nodes()) {
    if (const auto kind = kind_of_mention(s, node)) add(*kind, node.token);
    if (node.is(sql::NodeKind::collate)) add(Mention::Kind::symbol, node.token + 1);
    if (node.is(sql::NodeKind::assignment) && node.children.size() == 1) add(Mention::Kind::column, node.span.first);
    if (const size_t qualifier = qualifier_of(node);
        qualifier != sql::SyntaxNode::no_token && qualifies_by_relation(s, qualifier))
      add(Mention::Kind::relation, qualifier);
  }
  if (s.head.on_table.empty()) return out;
  add(Mention::Kind::relation, s.head.on_table.last - 1);
  for (const sql::TriggerHead trigger = sql::parse_trigger(s); const std::string& column : trigger.columns)
    out.push_back({Mention::Kind::column, column});
  return out;
}

std::optional<std::vector<Mention>> mentions_in_source(std::string_view statement) {
  const auto tree = Tree::of(statement);
  if (!tree) return std::nullopt;
  std::vector<Mention> out;
  add_mentions(tree->root(), out);
  return out;
}

Candidates::Candidates(const sql::Schema& schema, std::string_view object)
    : stored_key_{mention_key(object)}, own_key_{mention_key(place_of(schema, object).name)} {}

template <class Definition>
bool Candidates::is_mentioned_by(const Definition& definition) const {
  return is_among(descriptor_of(definition).uses.mentions.of({}, [&] { return MentionKeys{definition}.take(); }));
}

bool Candidates::is_among(const std::optional<std::set<std::string>>& keys) const {
  // Columns and keys name a collation only by its order, so any definition may use one.
  return !keys || own_key_.ends_with(sql::collation_suffix) || keys->contains(stored_key_) || keys->contains(own_key_);
}

bool Candidates::include(const sql::Table& table) const {
  return is_mentioned_by(table) || std::ranges::any_of(table.indexes, [&](const sql::Index& index) {
           return index.has_expressions() && is_mentioned_by(index);
         });
}

bool Candidates::include(const sql::SchemaObject& object) const { return is_mentioned_by(object); }
bool Candidates::include(const sql::Trigger& trigger) const { return is_mentioned_by(trigger); }

bool Candidates::include(const sql::Policy& policy, std::string_view table) const {
  if (policy.is_switch()) return false;
  const std::string key = mention_key(table);
  return key == stored_key_ || key == own_key_ ||
         is_among(policy.mentions.of(policy.visible + '\0' + policy.check, [&] { return MentionKeys{policy}.take(); }));
}

}  // namespace ddb::pg::depend
