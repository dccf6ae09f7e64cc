// The fields of each kind of SchemaObject that has no record. They are read from its CREATE VIEW (kind_text.hpp), which each encode()
// returns for the object's stored name.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/expression_text.hpp"
#include "sql/schema_text/module_table.hpp"
#include "sql/schema_text/view_text.hpp"

namespace ddb::sql {

/// Some rows of a partitioned table (partition_text.hpp).
struct PartitionDescriptor {
  std::string root;       // the table that stores them
  std::string bound;      // "FOR VALUES IN ('a')", "DEFAULT"
  std::string condition;  // as partition_condition() returns it
  /// Its first columns for PostgreSQL's clients. The others follow in the root's order.
  std::vector<std::string> columns = {};
  std::map<std::string, std::string> defaults = {};  // by column, where Column::default_sql is not the root's
  bool ignores_keys = false;                         // as TableDescriptor's, for changes that name this partition
  size_t depth = 1;                                  // below the root; decoded from the condition

  std::string encode(std::string_view name) const;
  bool operator==(const PartitionDescriptor&) const = default;
};

/// A routine or a type, whose fields are in SchemaObject::record.
struct Recorded {};

/// A schema other than public. It is stored under its name and a point, which the stored names of its objects begin with.
struct NamespaceDescriptor {
  std::string name;

  std::string encode() const;
  bool operator==(const NamespaceDescriptor&) const = default;
};

/// What CREATE EXTENSION leaves for catalogs and dumps.
struct ExtensionDescriptor {
  std::string name;
  std::string version = {};

  std::string stored_name() const;
  /// With IF NOT EXISTS.
  std::string encode() const;
  bool operator==(const ExtensionDescriptor&) const = default;
};

/// Ends the name of a collation, which may also be that of a relation.
constexpr std::string_view collation_suffix = "$collation";
/// The collation that holds the locale of the database. It outlasts the schema public.
constexpr std::string_view default_collation_name = "default$collation";

struct CollationDescriptor {
  std::string order;  // a LanguageName; columns, keys and stored SQL name the collation by it
  // As the client has written them, for catalogs and dumps; empty: not given.
  std::string lc_collate = {};
  std::string lc_ctype = {};
  std::string icu_locale = {};

  /// The default one has IF NOT EXISTS, so a database keeps its locale when a dump is loaded.
  std::string encode(std::string_view name) const;
  bool operator==(const CollationDescriptor&) const = default;
};

struct ObjectDescriptor {
  /// ViewText: an ordinary view.
  std::variant<ViewText, MaterializedQuery, PartitionDescriptor, Recorded, NamespaceDescriptor, ExtensionDescriptor,
               CollationDescriptor, ModuleTable>
      object;
  ObjectKind kind = ObjectKind::view;
  std::string comment = {};  // of COMMENT ON; see comment_of()
  ExpressionUses uses = {};  // of the query that SQLite runs

  /// Of any CREATE VIEW, as `kind`, or else as the kind that it states or implies. One that does not fit is an ordinary view.
  static ObjectDescriptor decode(std::string_view name, std::string_view create, ObjectKind kind = ObjectKind::unstated);
};

/// The CREATE VIEW of an ordinary view, which states its kind if it would imply another.
std::string as_ordinary_view(std::string_view create);

/// The CREATE VIEW of an object without a record, with another comment, or with none if that is empty. No encode() writes one.
std::string with_object_comment(std::string_view create, std::string_view comment);

/// Valid until the object changes or ends, as are the results below. Of a routine or a type it tells only the kind and the comment.
const ObjectDescriptor& descriptor_of(const SchemaObject& object);
/// Returns the text of COMMENT ON, for an object of any kind; empty: it has none.
const std::string& comment_of(const SchemaObject& object);

/// nullptr: it is of another kind.
template <class Descriptor>
const Descriptor* object_as(const SchemaObject& object) {
  if constexpr (std::is_constructible_v<decltype(ObjectDescriptor::object), Descriptor>)
    return std::get_if<Descriptor>(&descriptor_of(object).object);
  else return object.record ? std::get_if<Descriptor>(&object.record->definition) : nullptr;
}
inline bool is_routine(const SchemaObject& object) { return object.kind() == ObjectKind::routine; }
/// Whether it is a routine that runs with its owner's rights.
bool runs_as_owner(const SchemaObject& object);
/// Of an ordinary or a materialized view; empty for other objects.
const ViewText& query_of(const View& view);
/// Returns an object of any kind as the view that SQLite knows.
ViewText as_view(const SchemaObject& object);

/// The locale of the database; nullptr: it has none, and sorts texts by their bytes.
const CollationDescriptor* default_collation(const Schema& schema);

/// All of one kind, in order of creation.
template <class Descriptor>
std::vector<std::pair<const SchemaObject&, const Descriptor&>> objects_of(const Schema& schema) {
  std::vector<std::pair<const SchemaObject&, const Descriptor&>> out;
  for (const auto& [id, object] : schema.objects())
    if (const auto* const one = object_as<Descriptor>(object)) out.emplace_back(object, *one);
  return out;
}

}  // namespace ddb::sql
