#include "pg/define/retranslation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "pg/define/column_default.hpp"
#include "pg/define/create_index.hpp"
#include "pg/define/key_orders.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/partition_parts.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/query/tree/null_keys.hpp"
#include "pg/translate/binding.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/type/list_text.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

namespace {

using define::Expression;

class Retranslator {
 public:
  /// `retyped`: nullptr if the types stay, and what is outdated is wanted.
  Retranslator(const sql::Schema& schema, const sql::Table& table, const sql::Table* retyped)
      : reading_{.text = "", .schema = schema},
        table_{table},
        retyped_{retyped},
        create_{sql::parse_statement(table.sql)},
        alter_{"ALTER TABLE " + sql::quote_name(table.name) + " "} {}

  /// Indexes and generated columns, with the present definitions of the functions that they call.
  std::vector<Retranslation> renewed(const std::optional<std::vector<std::string>>& path) {
    renews_ = true, reading_.path = path;
    std::vector<Retranslation> out = all();
    std::erase_if(out, [](const Retranslation& one) { return one.kind != "index" && one.kind != "generated"; });
    return out;
  }

  std::vector<Retranslation> all() {
    for (const sql::Column& column : table_.columns) {
      if (partition_) break;  // its columns are its parent's
      if (column.generated != sql::Generated::no) generated(column);
      else if (retyped_ == nullptr) default_of(column), key_of(column);
    }
    const auto named = sql::named_constraints(table_, {});
    for (size_t i = 0; i < named.size(); ++i)
      if (is_own_check(named[i].name)) check(named[i], descriptor_of(table_).checks[i]);
    for (const sql::Index& one : table_.indexes)
      if (!one.sql.empty() && is_own_index(one.name)) index(one);
    return std::move(out_);
  }

 private:
  using Write = std::function<std::string(const Expression&, const sql::Table&)>;

  std::string written(const std::string& words, const sql::Table& table, const Write& write,
                      const std::vector<std::string>& callees = {}) const {
    Reading reading = reading_;
    if (!callees.empty()) reading.callees = &callees;
    const define::Parsed parsed{"SELECT " + words, define::Text{reading}};
    return write(sole_expression(parsed), table);
  }

  /// A partition also has those of its parent.
  bool is_own_check(const std::string& name) const {
    const auto is_it = [&](const OwnConstraint& one) { return one.condition == partition_->condition && one.name == name; };
    return !partition_ || std::ranges::any_of(OwnConstraints{reading_.schema, parent()}.all, is_it);
  }
  bool is_own_index(const std::string& name) const {
    const auto is_it = [&](const sql::Index& one) { return one.name == name && !is_inherited(one.id); };
    return !partition_ || std::ranges::any_of(table_.indexes, is_it);
  }
  const sql::Table& parent() const { return *reading_.schema.find_table(partition_->root); }

  bool is_retyped(const sql::Column* column) const {
    const sql::Column* const now = retyped_->column(column->id);
    return now != nullptr && declaration_of(*retyped_, *now) != declaration_of(table_, *column);
  }

  /// nullopt: it stays. `own`: the column that it generates.
  std::optional<std::string> again(std::string_view sql, const Write& write, const sql::Column* own = nullptr) const {
    const auto kept = kept_words(sql, table_);
    if (sql::has_partition_condition(sql) || (kept.has_value() != renews_ && retyped_ == nullptr)) return std::nullopt;
    if (retyped_ != nullptr) {
      auto columns = named_columns(sql, table_);
      if (own != nullptr) columns.push_back(own);
      const auto is_dropped = [&](const sql::Column* one) { return retyped_->column(one->id) == nullptr; };
      if (std::ranges::any_of(columns, is_dropped) ||
          std::ranges::none_of(columns, std::bind_front(&Retranslator::is_retyped, this)))
        return std::nullopt;
    }
    std::string now;
    try {
      const std::string words = kept ? *kept : shown_expression(sql, table_);
      if (!kept && retyped_ != nullptr && !define::is_same_sql(written(words, table_, write), sql)) return std::nullopt;
      now = written(words, retyped_ != nullptr ? *retyped_ : table_, write, callees_in(renews_ ? sql : ""));
    } catch (queries::Refusal& refusal) {
      refusal.error.position.reset();
      if (kept) throw;
      return std::nullopt;  // it is in SQLite's dialect
    }
    const bool is_exact = kept || kept_words(now, table_);
    const bool gets_source = !kept && retyped_ != nullptr;  // the same SQL would be shown with another meaning
    return is_exact && (gets_source || !define::is_same_sql(now, sql)) ? std::optional{now} : std::nullopt;
  }

  void generated(const sql::Column& column) {
    const std::string_view sql = create_.cut(descriptor_of(table_).column(column.name).generation_tokens);
    const auto write = [&](const Expression& value, const sql::Table& table) {
      return stored_immutable(value, table, table.column(column.id));
    };
    if (const auto now = again(sql, write, &column))
      out_.push_back({.kind = "generated",
                      .name = column.name,
                      .words = shown_expression(sql, table_),
                      .create = fmt::format("ALTER COLUMN {} SET EXPRESSION AS ({})", sql::quote_name(column.name), *now),
                      .value = *now});
  }

  /// Only one that always has the same value: others have been PostgreSQL's from the start, or are those of sequences and clocks.
  void default_of(const sql::Column& column) {
    const std::string& sql = column.default_sql;
    const sql::ParsedStatement s = sql::parse_statement(sql);
    const sql::SyntaxNode* root = s.tree().root();
    if (root != nullptr && root->is(sql::NodeKind::unary)) root = root->children.front();
    if (root == nullptr || root->is(sql::NodeKind::literal) || root->is(sql::NodeKind::column)) return;
    if (sql::source_of_default(sql) || !define::constant_value(sql)) return;
    const std::string words = shown_expression(sql, table_);
    try {
      const std::string now =
          written(words, table_, [&](const Expression& value, const sql::Table&) { return default_value(value, column.type); });
      if (sql::source_of_default(now))
        out_.push_back({.kind = "default",
                        .name = column.name,
                        .words = words,
                        .create = fmt::format("{}ALTER COLUMN {} SET DEFAULT {}", alter_, sql::quote_name(column.name), now)});
    } catch (const queries::Refusal&) {
      return;  // it is in SQLite's dialect
    }
  }

  void key_of(const sql::Column& column) {
    if (!define::has_outdated_key(reading_.schema, table_, column)) return;
    const std::string type = with_order(column.type) + sql::collate_clause(define::key_order(reading_.schema, column));
    out_.push_back({.kind = "key",
                    .name = column.name,
                    .words = column.name,
                    .create = fmt::format("ALTER COLUMN {0} TYPE {1} USING ({0})", sql::quote_name(column.name), type)});
  }

  /// Gives the columns of an index the orders of their types. One that is not unique gives right answers in any order, so it waits for a new type.
  void reorder(const sql::Index& one, sql::IndexText& text, std::string& words) const {
    const sql::IndexDescriptor& declared = descriptor_of(one);
    const bool constrains = one.unique || declared.is_deferrable() || declared.exclusion;
    if (renews_ || one.tokens != sql::Tokens::none || (!constrains && retyped_ == nullptr)) return;
    const std::vector<sql::KeyColumn> keys = sql::declared_keys(table_, one);
    for (size_t i = 0; i < std::min(keys.size(), declared.columns.size()); ++i) {
      const sql::Column* column = table_.column(keys[i].column);
      if (column == nullptr || (retyped_ != nullptr && !is_retyped(column))) continue;
      if (retyped_ != nullptr) column = retyped_->column(column->id);
      const std::string order = define::key_order(reading_.schema, kind_of(column->type, true), declared.words,
                                                  declared.exclusion ? declared.exclusion->keys[i].place : i);
      // EXCLUDE compares ranges by a function, except with =. There the bytes suffice until a new type keeps the zeros of numerics.
      const bool excludes_ranges = declared.exclusion && is_range(checked_type(column->type));
      if (excludes_ranges && (retyped_ == nullptr || !declared.exclusion->keys[i].range.empty())) continue;
      if (order == keys[i].type_order) continue;
      const std::string key =
          one.columns[i].expression.empty() ? queries::sql_name(column->name) : print(queries::with_equal_nulls(*column));
      text.set_key(i, key + sql::collate_clause(order) + (keys[i].descending ? " DESC" : ""));
      append(words, column->name);
    }
  }

  void check(const sql::NamedConstraint& one, const sql::TableDescriptor::Check& declared) {
    const size_t open = declared.condition.first - 1;
    const std::string_view sql = create_.cut(declared.condition);
    const auto now = again(sql, define::stored_condition);
    // t_a_check1 would become t_a_check while that is gone.
    const auto numbers_it = [&](const Retranslation& other) {
      return other.kind == "check" && one.name.starts_with(other.name.substr(0, other.name.find_last_not_of("0123456789") + 1));
    };
    if (!now && (!declared.name.empty() || std::ranges::none_of(out_, numbers_it))) return;
    const std::string name = sql::quote_name(one.name);
    const std::string_view opening =
        create_.text.substr(create_.tokens[open].offset, create_.tokens[open + 1].offset - create_.tokens[open].offset);
    out_.push_back({"check", one.name, now ? shown_expression(sql, table_) : "", alter_ + "DROP CONSTRAINT " + name,
                    fmt::format("{}ADD CONSTRAINT {} CHECK {}{})", alter_, name, opening, now.value_or(std::string{sql}))});
  }

  void index(const sql::Index& one) {
    const sql::IndexDescriptor& parts = descriptor_of(one);
    sql::IndexText text{one.sql};
    std::string words;
    for (size_t i = 0; i < std::min(parts.columns.size(), one.columns.size()); ++i) {
      if (one.columns[i].expression.empty() || queries::has_equal_nulls(one)) continue;
      const auto key = [&](const Expression& value, const sql::Table& table) { return key_in_place_of(value, table, one, i); };
      if (const auto now = again(parts.columns[i], key))
        text.set_expression(i, *now), append(words, shown_expression(parts.columns[i], table_));
    }
    const auto where = [](const Expression& value, const sql::Table& table) { return stored_immutable(value, table); };
    if (const auto now = parts.where.empty() ? std::nullopt : again(parts.where, where))
      text.set_where(*now), append(words, shown_expression(parts.where, table_));
    reorder(one, text, words);
    if (text.is_changed())
      out_.push_back({"index", one.name, words,
                      (partition_ ? alter_ + "DROP CONSTRAINT " : "DROP INDEX ") + sql::quote_name(one.name), text.print()});
  }

  Reading reading_;
  bool renews_ = false;
  const sql::Table& table_;
  const sql::Table* const retyped_;
  const std::optional<Partition> partition_ = Partition::find(reading_.schema, table_.name);
  const sql::ParsedStatement create_;
  const std::string alter_;
  std::vector<Retranslation> out_;
};

}  // namespace

std::vector<Retranslation> outdated_expressions(const sql::Schema& schema, const sql::Table& table) {
  return table.text ? std::vector<Retranslation>{} : Retranslator{schema, table, nullptr}.all();
}

std::vector<Retranslation> renewed_expressions(const sql::Schema& schema, const sql::Table& table,
                                               const std::optional<std::vector<std::string>>& path) {
  return Retranslator{schema, table, nullptr}.renewed(path);
}

std::vector<Retranslation> retyped_expressions(const sql::Schema& schema, const sql::Table& table, const sql::Table& retyped) {
  return Retranslator{schema, table, &retyped}.all();
}

}  // namespace ddb::pg
