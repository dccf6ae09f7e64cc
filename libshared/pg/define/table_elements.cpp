// Columns and constraints, as CREATE TABLE and ALTER TABLE ... ADD have them.
#include "pg/define/table_elements.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "pg/define/column_default.hpp"
#include "pg/define/columns.hpp"
#include "pg/define/create_index.hpp"
#include "pg/define/create_view.hpp"
#include "pg/define/domain_rules.hpp"
#include "pg/define/identity.hpp"
#include "pg/define/key_orders.hpp"
#include "pg/define/long_names.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/sequence.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/define/strict_columns.hpp"
#include "pg/query/tree/lenient_check.hpp"
#include "pg/query/tree/null_keys.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/translate/domain.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/index_words.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg::define {

namespace {

/// TableLikeClause.options
constexpr int64_t like_constraints = 1 << 2, like_defaults = 1 << 3, like_generated = 1 << 4, like_identity = 1 << 5,
                  like_indexes = 1 << 6;

bool is_kind(const Node& constraint, std::string_view kind) {
  const std::string_view type = constraint["contype"].text();
  return type.starts_with("CONSTR_") && type.substr(std::string_view{"CONSTR_"}.size()) == kind;
}

std::string constraint_name(std::string_view name) { return name.empty() ? "" : "CONSTRAINT " + plain_name(name) + " "; }

std::string key_action(std::string_view event, std::string_view letter) {
  return letter == "a" ? "" : fmt::format(" ON {} {}", event, action_words(letter.at(0)));
}

void add_columns_of(const Node& expression, std::set<std::string_view>& names) {
  if (expression.is("ColumnRef")) names.insert(expression["fields"].back().text());
  for (const Node& child : expression) add_columns_of(child, names);
}

/// A constraint. Behind that of a column, DEFERRABLE and INITIALLY are nodes of their own.
struct Clause {
  const Text& text;
  const Node& node;
  size_t end = 0;  // in the text
  bool deferrable = bool{node["deferrable"]};
  bool deferred = bool{node["initdeferred"]};

  Expression in_parentheses() const { return {text, node["raw_expr"], text.list_at(node.offset()).at(0)}; }
};

/// A ColumnDef.
struct NewColumn {
  std::string name;
  std::string domain = {};
  std::string declared = {};
  std::string spelled = {};  // the first word of its type
  const Text* text = nullptr;
  const Node* collation = nullptr;
  std::vector<Clause> clauses = {};
  std::string rest = {};
  bool is_virtual = false;

  const Clause* clause(std::string_view kind) const {
    const auto found = std::ranges::find_if(clauses, [&](const Clause& one) { return is_kind(one.node, kind); });
    return found == clauses.end() ? nullptr : &*found;
  }
};

class ElementWriter {
 public:
  ElementWriter(const sql::Schema& schema, sql::Table& table, bool strict) : schema_{schema}, table_{table}, strict_{strict} {}

  /// An expression may name a column that comes later, so all are declared first.
  Elements write(std::span<const Element> elements) {
    for (const Element& element : elements)
      if (element.text != nullptr && element.text->reading().strictness.is_of_client())
        strictness_ = element.text->reading().strictness;
    for (const Element& element : elements)
      if (element.node != nullptr && is_kind(*element.node, "PRIMARY")) key_ = names_of((*element.node)["keys"]);
    std::vector<std::pair<size_t, NewColumn>> columns;
    for (const Element& element : elements) {
      if (element.node == nullptr) {
        (is_constraint(element.rest) ? out_.constraints : out_.columns).push_back(element.rest);
      } else if (element.node->is("TableLikeClause")) {
        like(*element.text, *element.node);
      } else if (element.node->is("ColumnDef")) {
        NewColumn column{
            .name = std::string{(*element.node)["colname"].text()}, .rest = element.rest, .is_virtual = element.is_virtual};
        declare(column, *element.text, *element.node);
        add_column(column.name, column.declared);
        if (column.clause("PRIMARY") != nullptr) key_column_ = column.name;
        if (column.clause("NOTNULL") != nullptr) not_null_.push_back(column.name);
        columns.emplace_back(out_.columns.size(), std::move(column));
        out_.columns.emplace_back();
      }
    }
    for (const auto& [place, column] : columns) out_.columns[place] = definition(column);
    for (const Element& element : elements) {
      if (element.node == nullptr || !element.node->is("Constraint")) continue;
      std::string text = constraint({*element.text, *element.node}, nullptr, !element.rest.empty());
      if (!element.rest.empty()) append(text, element.rest, " ");
      if (!text.empty()) out_.constraints.push_back(std::move(text));
    }
    for (Unique& unique : out_.uniques) {
      const std::string given = std::exchange(unique.name, index_name(unique));
      if (!given.empty() && elements.front().text != nullptr && given != unique.usual_name(table_.name))
        elements.front().text->reading().state(unique.name, {.name = given});
    }
    return std::move(out_);
  }

 private:
  bool is_long(const std::string& usual) const { return !cut_generated_name(schema_, table_.name, usual).empty(); }

  /// What PostgreSQL makes of a generated name that is too long; empty: it stays as it is.
  std::string cut_name(const std::string& usual) {
    if (!is_long(usual) || strictness_.allows(sql::Leniency::long_name)) return {};
    const auto others = sql::named_constraints(table_, sql::foreign_keys(schema_, table_));
    const auto is_taken = [&](const std::string& one) {
      return is_named(cut_names_, one) || std::ranges::count(others, one, &sql::NamedConstraint::name) > 0;
    };
    return cut_names_.emplace_back(cut_generated_name(schema_, table_.name, usual, is_taken));
  }

  /// A given name is stored without its schema, unless it means something else then.
  std::string index_name(const Unique& unique) {
    if (unique.name.empty()) return cut_name(unique.usual_name(table_.name));
    const bool is_free = sql::stored_spelling(schema_, unique.name).empty() && place_of(schema_, unique.name).name == unique.name;
    return is_free ? unique.name : beside(schema_, table_.name, unique.name);
  }

  /// Of a primary key that is given none; empty: it has the usual one.
  std::string key_name() {
    const std::string cut = cut_name(table_.name + "_pkey");
    return cut.empty() && !is_temporary() ? KeyNames{schema_}.numbered(table_.name) : cut;
  }

  /// Of a constraint that stands in the table's text; empty: it needs none.
  std::string stated_name(const Node& node, const NewColumn* column) {
    const std::string_view given = node["conname"].text();
    if (place_of(schema_, given).name != given) return beside(schema_, table_.name, given);
    if (!given.empty() || !strictness_.is_of_client()) return std::string{given};
    if (is_kind(node, "PRIMARY")) return key_name();
    if (is_kind(node, "CHECK")) return cut_name(usual_check_name(table_.name, node["raw_expr"]));
    if (!is_kind(node, "FOREIGN")) return {};
    const std::vector<std::string> columns = column != nullptr ? std::vector{column->name} : names_of(node["fk_attrs"]);
    return cut_name(fmt::format("{}_{}_fkey", table_.name, fmt::join(columns, "_")));
  }

  static bool is_constraint(std::string_view text) {
    const sql::ParsedStatement s = sql::parse_statement(text);
    return s.is(0, "CONSTRAINT") || s.is(0, "PRIMARY") || s.is(0, "UNIQUE") || s.is(0, "CHECK") || s.is(0, "FOREIGN");
  }

  void add_column(const std::string& name, const std::string& declared) {
    table_.columns.push_back({.id = table_.next_column_id++, .name = name, .type = declared, .default_sql = {}, .missing = {}});
  }

  void declare(NewColumn& column, const Text& text, const Node& node) const {
    const Node &type = node["typeName"], &collation = node["collClause"], &constraints = node["constraints"];
    (void)node["is_local"], (void)node["compression"];
    column.text = &text, column.collation = &collation;
    column.domain = domain_of(text, type).value_or(Domain{}).name;
    column.spelled = type["arrayBounds"] ? "" : text.name_at(text.token_at(type.offset()));
    column.declared = declaration(text, type, collation);
    queries::check_unless_lenient(text.reading().strictness, sql::Leniency::column_clauses,
                                  [&] { check_new_column(node, column.declared); });
    if (strict_ && (column.spelled == "integer" || column.spelled == "real")) column.declared = column.spelled;
    for (size_t i = 0; i < constraints.size(); ++i) {
      const Node& one = constraints.at(i);
      size_t end = std::min(text.item_end(one.offset()), constraints.at(i + 1).offset());
      if (collation.offset() > one.offset()) end = std::min(end, collation.offset());
      if (!one["contype"].text().starts_with("CONSTR_ATTR_")) column.clauses.push_back({text, one, end});
      if (column.clauses.empty()) continue;  // SQLite lets it stand alone
      column.clauses.back().deferred |= is_kind(one, "ATTR_DEFERRED");
      column.clauses.back().deferrable |= is_kind(one, "ATTR_DEFERRABLE");
    }
  }

  /// A serial or identity column that is the key becomes an INTEGER, which SQLite numbers. Any other draws from a sequence.
  std::string definition(const NewColumn& column) {
    const sql::Strictness& strictness = column.text->reading().strictness;
    const Clause* const identity = column.clause("IDENTITY");
    static constexpr std::array serial_types{"smallserial", "serial", "bigserial", "serial2", "serial4", "serial8"};
    const bool serial = std::ranges::count(serial_types, column.declared) > 0;
    const uint32_t type = column.declared == "serial2" ? oid::int2 : declared_type(column.declared).oid;
    const SequenceOptions options =
        identity == nullptr ? SequenceOptions{} : SequenceOptions::of(identity->text, identity->node["options"]);
    const sql::Sequence drawn = identity == nullptr ? sql::Sequence{.owned = true} : identity_sequence(options, type);
    const sql::Identity kind = identity == nullptr ? sql::Identity::none : identity_in(identity->node);
    const bool in_key = column.clause("PRIMARY") != nullptr || is_named(key_, column.name);
    if (in_key && column.clause("GENERATED") != nullptr) {
      if (alters() || !strictness.allows(sql::Leniency::generated_key))
        unsupported("a generated column in a PRIMARY KEY", "make it UNIQUE and NOT NULL");
      has_generated_key_ = true;
    }
    const bool numbers_rows = in_key && !alters() && key_.size() <= 1 && counts_as_key(drawn);
    const bool as_in_sqlite = column.spelled == "integer" && column.clause("DEFAULT") == nullptr;
    const bool is_dialect = strict_ || !column.rest.empty();  // such as AUTOINCREMENT
    const bool numbered = serial || identity != nullptr;
    // SQLite numbers a temporary table itself, and always goes on above explicit keys.
    const bool draws = is_temporary() && strictness.forbids(sql::Leniency::explicit_key);
    const bool counts =
        numbers_rows && (numbered ? !draws : as_in_sqlite && (is_dialect || strictness.allows(sql::Leniency::integer_key)));
    if (counts && numbered && is_temporary() && column.rest.empty()) keeps_numbers_ = true;
    std::string sequence = options.name;
    if (sequence.empty() && numbered && !is_temporary()) sequence = strict_sequence_name(column.name);
    if (sequence.empty()) sequence = serial && !counts ? serial_sequence_name(column.name) : identity_sequence_name(column.name);
    std::string out = plain_name(column.name) + " " + (column.domain.empty() ? "" : sql::domain_clause(column.domain));
    if (counts && numbered && !is_temporary())
      out += sql::key_sequence_clause({.name = sequence == sequence_name(table_.name, column.name) ? "" : sequence,
                                       .cache = cache_of_key(drawn),
                                       .is_strict = strictness.forbids(sql::Leniency::explicit_key)});
    if (counts) out += "INTEGER" + (type == oid::int8 ? "" : key_mark(type == oid::int2 ? oid::int2 : oid::int4));
    else
      out += serial ? (type == oid::int8   ? "BIGINT"
                       : type == oid::int2 ? "SMALLINT"
                                           : "INT")
                    : with_collation(column.declared, *column.collation);
    if (!counts && (in_key || numbered) && column.clause("NOTNULL") == nullptr) out += " NOT NULL";  // SQLite's keys take NULL
    if (numbered && !counts) add_sequence(drawn, sequence);
    if (numbered && (!counts || identity != nullptr)) out += " DEFAULT " + drawing_default(counts ? "" : sequence, kind);
    if (serial)
      out_.notices.push_back(fmt::format("CREATE TABLE will create implicit sequence \"{}\" for serial column \"{}.{}\"",
                                         sequence, table_.name, column.name));
    DomainRules rules = DomainRules::of(schema_, *table_.find_column(column.name), column.domain);
    if (numbered || column.clause("DEFAULT") != nullptr || column.clause("GENERATED") != nullptr) rules.default_words.clear();
    out += rules.clauses(*column.text, table_);
    for (const Clause& clause : column.clauses)
      if (const std::string text = constraint(clause, &column, sql::begins_with_word(column.rest, "ON")); !text.empty())
        out += " " + text;
    return column.rest.empty() ? out : out + " " + column.rest;
  }

  bool alters() const { return !table_.sql.empty(); }
  bool is_temporary() const { return place_of(schema_, table_.name).schema == temporary_schema; }

  /// A temporary one may be left of a table that ON COMMIT has dropped.
  void add_sequence(const sql::Sequence& sequence, const std::string& name) {
    if (name.starts_with(temporary_prefix)) out_.sequences.push_back("DROP TABLE IF EXISTS temp." + sql::quote_name(name));
    std::ranges::move(creation_of(sequence, name, true), std::back_inserter(out_.sequences));
  }
  std::string serial_sequence_name(const std::string& column) const {
    return free_name(sequence_name(table_.name, column), [&](const std::string& name) {
      const sql::Table* const other = is_temporary() ? schema_.find_table(name) : nullptr;
      return other != nullptr &&
             (!sql::Sequence::of(*other).value_or(sql::Sequence{}).owned || !sql::drawn_from(schema_, *other).empty());
    });
  }
  /// The name that PostgreSQL chooses; empty without ddb.strict.
  std::string strict_sequence_name(const std::string& column) const {
    const std::string usual = sequence_name(table_.name, column);
    if (is_long(usual) ? strictness_.allows(sql::Leniency::long_name) : !strictness_.forbids(sql::Leniency::taken_name))
      return {};
    const auto is_taken = [&](const std::string& name) {
      if (schema_.find_table(name) != nullptr) return true;
      const auto found = sql::find_sequence(schema_, sql::quote_name(name));
      if (!found || !found->of_key()) return found.has_value();
      return place_of(schema_, sql::key_sequence_name(schema_, *found->table)) == place_of(schema_, name);
    };
    const std::string cut = cut_generated_name(schema_, table_.name, usual, is_taken);
    return cut.empty() ? free_name(usual, is_taken) : cut;
  }
  std::string identity_sequence_name(const std::string& column) const {
    return is_temporary() ? serial_sequence_name(column) : free_sequence_name(schema_, table_.name, column);
  }

  /// `column`: nullptr for one of the table. `continues`: SQLite's ON CONFLICT follows. Empty: nothing of it stands in the table's text.
  std::string constraint(const Clause& clause, const NewColumn* column, bool continues) {
    const Node& node = clause.node;
    const std::string name = constraint_name(stated_name(node, column));
    for (const std::string_view idle : {"initially_valid", "skip_validation", "is_no_inherit", "generated_when", "indexspace"})
      (void)node[idle];  // NOT VALID is for ALTER TABLE
    if (node["indexname"]) unsupported("USING INDEX in CREATE TABLE", node.offset());
    if (is_kind(node, "EXCLUSION")) return out_.uniques.push_back(exclusion_of(clause.text, node, table_)), "";
    if (is_kind(node, "IDENTITY")) return {};
    if (is_kind(node, "NULL") || is_kind(node, "NOTNULL")) return name + (is_kind(node, "NULL") ? "NULL" : "NOT NULL");
    if (is_kind(node, "CHECK")) return name + "CHECK (" + stored_condition(clause.in_parentheses(), table_) + ")";
    if (is_kind(node, "GENERATED") && column != nullptr)
      return name + "GENERATED ALWAYS AS (" +
             stored_immutable(clause.in_parentheses(), table_, table_.find_column(column->name)) +
             (column->is_virtual ? ") VIRTUAL" : ") STORED");
    if (is_kind(node, "FOREIGN")) return name + foreign_key(clause, column);
    if (is_kind(node, "DEFAULT") && column != nullptr) {
      const Part value{clause.text.begin_of(node["raw_expr"]), clause.end};
      return name + "DEFAULT " + default_value({clause.text, node["raw_expr"], value}, column->declared);
    }
    const std::vector<std::string> columns = column != nullptr ? std::vector{column->name} : names_of(node["keys"]);
    const sql::IndexWords words{.included = names_of(node["including"]),
                                .options = storage_options(clause.text, node["options"])};
    const std::string ordered = continues && column != nullptr ? "" : ordered_key(schema_, table_, columns);
    // SQLite adds no column that is a key, and the key within a column's definition has the column's collation.
    const bool moves = column != nullptr && (!ordered.empty() || (is_kind(node, "PRIMARY") && alters()));
    const auto in_table = [&](const char* kind) {
      std::string text =
          name + kind + (column != nullptr && !moves ? "" : " (" + key_list(table_, columns) + words.encode() + ")");
      if (moves) out_.constraints.push_back(std::exchange(text, ""));
      return text;
    };
    if (is_kind(node, "PRIMARY") && has_generated_key_) {  // SQLite refuses such a key
      if (is_temporary()) return in_table("UNIQUE");
      const std::string usual = fmt::format("{}_pkey", place_of(schema_, table_.name).name);
      out_.uniques.push_back({node["conname"] ? std::string{node["conname"].text()} : usual, columns, words.included,
                              clause.deferrable, clause.deferred, ordered, words.options});
      return {};
    }
    if (is_kind(node, "PRIMARY")) {
      if (column == nullptr || !alters())
        out_.notices.push_back(
            fmt::format("CREATE TABLE / PRIMARY KEY will create implicit index \"{0}_pkey\" for table \"{0}\"", table_.name));
      if (!keeps_numbers_) return in_table("PRIMARY KEY");
      return name + (column != nullptr ? "PRIMARY KEY AUTOINCREMENT" : "PRIMARY KEY (" + name_list(columns) + " AUTOINCREMENT)");
    }
    const bool equal_nulls = bool{node["nulls_not_distinct"]};
    if (equal_nulls && (continues || clause.deferrable || clause.deferred))
      unsupported("NULLS NOT DISTINCT with DEFERRABLE or ON CONFLICT", node.offset());
    if (!equal_nulls && (continues || table_.id >= temporary_ids)) return in_table("UNIQUE");
    const bool is_plain = name.empty() && words.included.empty() && !equal_nulls && !clause.deferrable && !clause.deferred;
    if (is_plain && (columns == key_ || columns == std::vector{key_column_})) return {};  // PostgreSQL makes one index of both
    out_.uniques.push_back({std::string{node["conname"].text()}, columns, words.included, clause.deferrable, clause.deferred,
                            equal_nulls ? keys_with_equal_nulls(table_, columns) : ordered, words.options});
    return {};
  }

  std::string key_list(const sql::Table& table, const std::vector<std::string>& columns) const {
    const std::string ordered = ordered_key(schema_, table, columns);
    return ordered.empty() ? name_list(columns) : ordered;
  }

  std::string keys_with_equal_nulls(const sql::Table& table, const std::vector<std::string>& names) const {
    std::string out;
    for (const std::string& name : names) {
      if (table.find_column(name) == nullptr) stop("42703", fmt::format("column \"{}\" named in key does not exist", name));
      sql::Column column = *table.find_column(name);
      column.not_null = column.not_null || is_named(not_null_, name);
      append(out, print(queries::with_equal_nulls(column)) + sql::collate_clause(key_order(schema_, column)));
    }
    return out + sql::Uniqueness{.equal_nulls = true}.encode();
  }

  /// A foreign key compares stored values, and each type of dates and times stores the same moment as another text.
  void check_key_types(const std::vector<std::string>& own, const sql::Table& parent, const Node& node) const {
    std::vector<std::string> keys = names_of(node["pk_attrs"]);
    if (keys.empty())
      for (const sql::KeyColumn& part : parent.primary_key) keys.push_back(parent.column(part.column)->name);
    if (keys.empty() && &parent == &table_) keys = key_.empty() ? std::vector{key_column_} : key_;
    const auto is_moment = [](uint32_t type) { return is_time(type) && type != oid::interval; };
    for (size_t i = 0; i < std::min(own.size(), keys.size()); ++i) {
      const sql::Column *const child = table_.find_column(own[i]), *const key = parent.find_column(keys[i]);
      if (child == nullptr || key == nullptr) continue;
      const uint32_t from = declared_type(child->type).oid, to = declared_type(key->type).oid;
      if (from != to && is_moment(from) && is_moment(to))
        unsupported(fmt::format("a foreign key from {} to {}", queries::words_of(from), queries::words_of(to)), node.offset(),
                    "give both columns one type");
    }
  }

  std::string foreign_key(const Clause& clause, const NewColumn* column) const {
    const Node &node = clause.node, &parent = node["pktable"];
    // The table itself is not in the schema yet. It hides those of its name that are later in the search path.
    const sql::Schema& schema = clause.text.schema();
    const std::string other = clause.text.existing(parent);
    const std::vector<std::string> path = clause.text.reading().path.value_or(std::vector<std::string>{});
    const auto place = [&](const std::string& name) { return std::ranges::find(path, place_of(schema, name).schema); };
    const bool itself = place_of(schema, table_.name) == place_of(schema, other) ||
                        (!parent["schemaname"] && parent["relname"].text() == place_of(schema, table_.name).name &&
                         (is_temporary() || schema.find_table(other) == nullptr || place(table_.name) < place(other)));
    if (!itself && !is_temporary() && has_temporary(schema, other))
      stop("42P16", "constraints on permanent tables may reference only permanent tables");
    if (!itself && !has_relation(schema, other) && !strictness_.allows(sql::Leniency::missing_table))
      stop("42P01", is_missing("relation", std::string{parent["relname"].text()}));
    std::string out = node["fk_attrs"] ? "FOREIGN KEY (" + name_list(names_of(node["fk_attrs"])) + ") " : "";
    out += "REFERENCES " + plain_name(itself ? table_.name : other);
    if (node["pk_attrs"]) out += " (" + name_list(names_of(node["pk_attrs"])) + ")";
    if (node["fk_matchtype"].text() == "f") out += node["fk_attrs"].size() > 1 ? sql::full_match_clause() : " MATCH FULL";
    if (!itself && Partition::find(schema, other))
      unsupported("a foreign key that refers to a partition", parent.offset(), "refer to the partitioned table");
    const std::vector<std::string> own = names_of(node["fk_attrs"]);
    if (const sql::Table* const table = itself ? &table_ : schema.find_table(other))
      check_key_types(column != nullptr ? std::vector{column->name} : own, *table, node);
    std::vector<size_t> places;
    for (const std::string& name : names_of(node["fk_del_set_cols"])) {
      const size_t place_in_key = std::ranges::find(own, name) - own.begin();
      if (!own.empty() && place_in_key == own.size())
        stop("42P10", fmt::format("column \"{}\" referenced in ON DELETE SET action must be part of foreign key", name));
      if (std::ranges::count(places, place_in_key) == 0) places.push_back(place_in_key);
    }
    out += sql::set_on_delete_clause(places);
    out += key_action("DELETE", node["fk_del_action"].text()) + key_action("UPDATE", node["fk_upd_action"].text());
    return out + (clause.deferred ? " DEFERRABLE INITIALLY DEFERRED" : clause.deferrable ? " DEFERRABLE" : "");
  }

  /// LIKE copies what is stored, which is in SQLite's words already.
  void like(const Text& text, const Node& node) {
    const int64_t options = node["options"].number();
    const std::string source = text.existing(node["relation"]), called = bound_name(schema_, source);
    if (!has_relation(schema_, source))
      stop("42P01", fmt::format("relation \"{}\" does not exist", node["relation"]["relname"].text()), node["relation"].offset());
    const sql::Table* table = schema_.find_table(source);
    sql::Table shape;
    if (table == nullptr || schema_.temporary_views.contains(table->id)) {
      shape = shape_of(text, schema_.find_type(source) != nullptr ? "SELECT (NULL::" + called + ").*" : "TABLE " + called);
      table = &shape;
    }
    if (sql::Sequence::of(*table)) stop("42809", "relation \"" + source + "\" is invalid in LIKE clause");
    std::vector<std::string> of_domains;
    for (const sql::Column& column : table->columns) {
      if (has_no_columns(table->columns)) break;
      out_.columns.push_back(copied_column(*table, column, options, text.reading().strictness));
      DomainRules rules = DomainRules::of(schema_, *table, column);
      // One NOT NULL is copied anyway. A second one is the column's own, as is that of a key.
      rules.not_null = rules.not_null && (descriptor_of(*table).column(column.name).not_nulls.size() > 1 ||
                                          std::ranges::count(table->primary_key, column.id, &sql::KeyColumn::column) > 0);
      if ((options & (column.generated == sql::Generated::no ? like_defaults : like_generated)) != 0) rules.default_words.clear();
      out_.columns.back() += rules.clauses(text, table_);
      std::ranges::move(rules.stored_checks(text, *table), std::back_inserter(of_domains));
    }
    const auto named = sql::named_constraints(*table, {});
    for (size_t i = 0; (options & like_constraints) != 0 && i < named.size(); ++i) {
      const std::string& name = named[i].name;
      if (const auto& check = descriptor_of(*table).checks[i]; !check.serves_partitions && !is_named(of_domains, name))
        out_.constraints.push_back(constraint_name(sql::name_within(*table, name)) +
                                   (check.valid ? check.sql : sql::with_validity(check.sql, true)));
    }
    if ((options & like_indexes) != 0) copy_keys(*table);
  }

  std::string copied_column(const sql::Table& table, const sql::Column& column, int64_t options,
                            const sql::Strictness& strictness) {
    const sql::Identity identity = sql::identity_of(column);
    const bool counts = column.id == table.rowid_alias,
               defaults = (options & like_defaults) != 0 && identity == sql::Identity::none;
    const auto drawn =
        identity != sql::Identity::none && (options & like_identity) != 0 ? sequence_of(schema_, table, column) : std::nullopt;
    std::string declared{declaration_of(table, column)};
    if (sql::equal_nocase(declared, "integer")) declared = "bigint";  // else it might number the rows
    add_column(column.name, declared);
    const std::string& domain = descriptor_of(table).column(column.name).domain;
    std::string out = plain_name(column.name) + " " + (domain.empty() ? "" : sql::domain_clause(domain));
    if (counts && !defaults && (options & like_indexes) != 0 && (drawn || strictness.allows(sql::Leniency::integer_key)))
      return out + sql::key_sequence_clause({.is_strict = drawn && strictness.forbids(sql::Leniency::explicit_key)}) + "INTEGER" +
             (declared == "bigint" ? "" : key_mark(checked_type(declared))) +
             (drawn ? " DEFAULT " + drawing_default("", identity) : "");
    out += with_order(declared.empty() ? "text" : declared);
    if (column.not_null || std::ranges::count(table.primary_key, column.id, &sql::KeyColumn::column) > 0) out += " NOT NULL";
    if (drawn) {
      const std::string sequence = identity_sequence_name(column.name);
      add_sequence(counts ? identity_sequence({}, checked_type(declared)) : drawn->sequence, sequence);
      return out + " DEFAULT " + drawing_default(sequence, identity);
    }
    const std::string value = counts ? nextval_text(sql::key_sequence_name(schema_, table)) : column.default_sql;
    if (defaults && !value.empty()) out += " DEFAULT " + sql::declared_default(value);
    if (column.generated == sql::Generated::no || (options & like_generated) == 0) return out;
    return fmt::format("{} GENERATED ALWAYS AS {} STORED", out, descriptor_of(table).column(column.name).generation);
  }

  void copy_keys(const sql::Table& table) {
    const auto names = [&](const std::vector<sql::KeyColumn>& key) {
      std::vector<std::string> out;
      for (const sql::KeyColumn& part : key) out.push_back(table.column(part.column)->name);
      return out;
    };
    if (!table.primary_key.empty())
      out_.constraints.push_back(constraint_name(is_temporary() ? "" : KeyNames{schema_}.numbered(table_.name)) +
                                 "PRIMARY KEY (" + key_list(table, names(table.primary_key)) +
                                 descriptor_of(table).primary_key().words.encode() + ")");
    for (const sql::Index& index : table.indexes) {
      const sql::IndexDescriptor& declared = descriptor_of(index);
      if (declared.exclusion) out_.uniques.push_back(copied_exclusion(table, index, table_));
      const bool deferrable = declared.is_deferrable();
      const bool is_index = index.identity.kind == sql::ObjectKind::index;
      if (is_index && !index.sql.empty() && index.state == sql::IndexState::public_)
        out_.uniques.push_back(copied_index(table, index));
      if (is_index || declared.exclusion || !index.where.empty()) continue;
      const std::vector<std::string> columns = names(sql::declared_keys(table, index));
      const std::string keys =
          queries::has_equal_nulls(index) ? keys_with_equal_nulls(table, columns) : ordered_key(schema_, table, columns);
      if (!queries::has_equal_nulls(index) && table_.id >= temporary_ids)
        out_.constraints.push_back("UNIQUE (" + key_list(table, columns) + ")");
      else out_.uniques.push_back({{}, columns, declared.words.included, deferrable, declared.is_deferred(), keys});
    }
  }

  const sql::Schema& schema_;
  sql::Table& table_;
  const bool strict_;
  sql::Strictness strictness_;
  std::vector<std::string> cut_names_;
  std::vector<std::string> key_;       // the columns of a PRIMARY KEY of the table
  std::vector<std::string> not_null_;  // the new columns that say so
  std::string key_column_;             // that says PRIMARY KEY itself
  bool keeps_numbers_ = false;         // a temporary table's serial key, which would else be one above the greatest that is left
  bool has_generated_key_ = false;     // which is stored as a UNIQUE constraint
  Elements out_;
};

}  // namespace

KeyNames::KeyNames(const sql::Schema& schema) : schema_{schema} {
  for (const auto& [id, table] : schema.tables) {
    if (table.primary_key.empty()) continue;
    if (const std::string& name = descriptor_of(table).primary_key().name; !name.empty())
      tables_.emplace(beside(schema, table.name, sql::name_within(table, name)), table.name);
  }
}

std::string KeyNames::numbered(const std::string& table) const {
  const std::string usual = table + "_pkey";
  const std::string name = free_name(usual, [&](const std::string& one) {
    if (const auto key = tables_.find(one); key != tables_.end()) return key->second != table;
    const sql::Table* const indexed = schema_.find_table_of_index(one);
    return indexed != nullptr ? indexed->name != table : has_relation(schema_, one);
  });
  return name == usual ? "" : name;
}

std::string Unique::usual_name(const std::string& table) const {
  std::string out = table;
  for (const auto* const names : {&columns, &included})
    for (const std::string& column : *names) out += "_" + column;
  return out + (copy_of != nullptr ? "_idx" : exclusion.empty() ? "_key" : "_excl");
}

std::string Unique::on(const std::string& table) const {
  if (copy_of != nullptr) return fmt::format(" ON {} {}", sql::quote_name(table), behind_table(*copy_of));
  if (!exclusion.empty()) return fmt::format(" ON {} {}", sql::quote_name(table), exclusion);
  std::string list;
  for (const std::string& column : columns) append(list, queries::sql_name(column));
  using Role = sql::Uniqueness::Role;
  const sql::Uniqueness uniqueness{deferred ? Role::deferred : deferrable ? Role::deferrable : Role::constraint};
  return fmt::format(" ON {} ({}{}{})", sql::quote_name(table), written.empty() ? list : written, uniqueness.encode(),
                     sql::IndexWords{.included = included, .options = options}.encode());
}

std::string Unique::create_text(const std::string& index, const std::string& table) const {
  const bool lacks_prefix = table.starts_with(temporary_prefix) && !index.starts_with(temporary_prefix);
  const bool is_unique = copy_of != nullptr ? copy_of->unique : !deferrable && !deferred && exclusion.empty();
  return (is_unique ? "CREATE UNIQUE INDEX " : "CREATE INDEX ") + sql::quote_name(lacks_prefix ? temporary_name(index) : index) +
         on(table);
}

Elements table_elements(const sql::Schema& schema, std::span<const Element> elements, sql::Table& table, bool strict) {
  return ElementWriter{schema, table, strict}.write(elements);
}

std::string usual_check_name(const std::string& table, const Node& expression) {
  std::set<std::string_view> columns;
  add_columns_of(expression, columns);
  return fmt::format("{}_{}check", table, columns.size() == 1 ? std::string{*columns.begin()} + "_" : "");
}

std::string free_index_name(const sql::Schema& schema, const std::string& name, const std::vector<std::string>& others) {
  return free_name(name,
                   [&](const std::string& one) { return !sql::stored_spelling(schema, one).empty() || is_named(others, one); });
}

}  // namespace ddb::pg::define
