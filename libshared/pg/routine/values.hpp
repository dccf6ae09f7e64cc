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
  const Kind& declared(const std::string& words, std::string_view space);
  /// With its fields, if it is a row.
  Kind with_fields(Kind kind);

  /// A NULL.
  Datum none(const Kind& kind);
  /// Of a value as SQL has it, and back.
  Datum unpacked(Value value, const Kind& kind);
  Value packed(const Datum& datum);
  /// As PL/pgSQL assigns. Of rows, missing fields are NULL and further ones are dropped.
  Datum converted(Datum datum, const Kind& type);
  Value converted(Value value, const Kind& from, const Kind& type);
  /// Checks the elements of an array, or the fields of a row, against their domains. 23514, 23502.
  void check_parts(const Value& value, const Kind& type);
  /// Computes an expression in SQLite's words, with these values for its parameters.
  Value result_of(std::string_view expression, std::span<const codec::ValueView> arguments);
  /// As an array holds it, and back. `shown`: as a client sees it instead.
  std::optional<std::string> text_of(const Value& value, const Kind& kind, bool shown = false);
  Value of_text(const std::optional<std::string>& text, const Kind& kind);

 private:
  enum class Purpose : uint8_t { assign, to_element, to_shown, to_text, of_element };
  /// What a statement does, with the type, modifier and form that it takes and returns, and the domain of the result.
  using Conversion = std::tuple<Purpose, uint32_t, int32_t, bool, uint32_t, int32_t, bool, std::string, bool>;

  /// `make` returns the rewritten expression, of the parameter that it is given. It is called once for each Conversion.
  Value computed(Purpose purpose, const Kind& from, const Kind& to, Value value,
                 const std::function<queries::Value(queries::Value)>& make);

  /// Counts the leniency if the domain says NOT NULL.
  void note_admitted_null(const std::string& domain);

  Host& host_;
  const std::shared_ptr<const sql::Schema> schema_;
  std::map<std::pair<std::string, std::string>, Kind> declared_;
  std::map<uint32_t, Columns> fields_;
  std::map<std::string, sql::Strictness> of_nulls_;  // by domain: the client's, or one that counts nothing if it takes NULL
  std::map<Conversion, std::shared_ptr<Statement>> conversions_;  // nullptr: the value stays
};

}  // namespace ddb::pg::routines
