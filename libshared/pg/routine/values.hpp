// The values of variables, and their conversions. SQL does the converting, so a value means what it does in a query (TY1).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "pg/routine/host.hpp"

namespace ddb::pg::routines {

using codec::Value;
using queries::Declared;
using Columns = std::shared_ptr<const std::vector<NamedKind>>;

/// A value with its type. A row is taken apart: `value` is NULL or 1 then, and `fields` has a value for each of `kind.fields`.
struct Datum {
  Kind kind = {};
  Value value = {};
  std::vector<Value> fields = {};

  bool is_row() const { return queries::is_record(kind.type); }
  bool is_null() const { return codec::is_null(value); }
  static Datum row(Columns columns, std::vector<Value> values) {
    return {{.type = oid::record, .fields = std::move(columns)}, int64_t{1}, std::move(values)};
  }
};

/// What a statement has returned.
struct Rows {
  Columns columns;
  std::vector<std::vector<Value>> rows = {};
  uint64_t count = 0;  // that it has returned or changed
};

/// Statements can take values of both for the same.
bool is_same_kind(const Kind& a, const Kind& b);
/// `columns`: nullptr if only SQLite knows them. `kept`: the most rows that are wanted.
Rows rows_of(Host& host, Statement& statement, std::span<const sql::Parameter> parameters, Columns columns,
             size_t kept = SIZE_MAX);

/// For one version of the schema and of the settings. It throws Refusals.
class Values {
 public:
  Values(Host& host, std::shared_ptr<const sql::Schema> schema) : host_{host}, schema_{std::move(schema)} {}

  const sql::Schema& schema() const { return *schema_; }
  /// `space`: the schema of the function, which is searched last.
  Reading reading(std::string_view space) const;
  const Declared& declared(const std::string& words, std::string_view space);
  /// With its fields, if it is a row.
  Kind with_fields(Kind kind);

  /// A NULL.
  Datum none(const Kind& kind);
  /// Of a value as SQL has it, and back.
  Datum unpacked(Value value, const Kind& kind);
  Value packed(const Datum& datum);
  /// As PL/pgSQL assigns. Of rows, missing fields are NULL and further ones are dropped.
  Datum converted(Datum datum, const Declared& type);
  Value converted(Value value, const Kind& from, const Declared& type);
  /// As an array holds it, and back. `shown`: as a client sees it instead.
  std::optional<std::string> text_of(const Value& value, const Kind& kind, bool shown = false);
  Value of_text(const std::optional<std::string>& text, const Kind& kind);

 private:
  /// `sql`: an expression of ?1.
  Value computed(const std::string& sql, Value value);

  Host& host_;
  const std::shared_ptr<const sql::Schema> schema_;
  std::map<std::pair<std::string, std::string>, Declared> declared_;
  std::map<uint32_t, Columns> fields_;
  std::map<std::tuple<uint32_t, int32_t, bool, uint32_t, int32_t, bool, std::string>, std::string> assignments_;
  std::map<std::string, std::shared_ptr<Statement>> expressions_;
};

}  // namespace ddb::pg::routines
