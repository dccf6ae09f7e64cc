// The fields of a view, and of a materialized view's query. schema_text/view_text.hpp translates between them and a CREATE VIEW.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/field_list.hpp"
#include "sql/parse/reference.hpp"

namespace ddb::sql {

/// What WITH (...), CHECK OPTION and ALTER VIEW have set. security_invoker is a part of Access.
struct ViewOptions {
  /// Numbers are stored: never reuse.
  enum class Check : uint8_t { none = 0, local = 1, cascaded = 2 };

  std::optional<bool> barrier = {};  // security_barrier; nullopt: it was not set
  Check check = Check::none;
  std::vector<std::string> defaults = {};  // of its first columns, in PostgreSQL's dialect; an empty one: none

  bool is_barrier() const { return barrier.value_or(false); }
  /// Returns "local", "cascaded" or nothing.
  std::string_view check_word() const;
  /// Returns Check::none for any other word.
  static Check check_named(std::string_view word);
  /// Returns the DEFAULT of the column at this place, from 0; empty: it has none.
  std::string_view default_at(size_t place) const { return place < defaults.size() ? defaults[place] : std::string_view{}; }
  bool operator==(const ViewOptions&) const = default;
  static constexpr auto fields() { return FieldList<&ViewOptions::barrier, &ViewOptions::check, &ViewOptions::defaults>{}; }
};

struct ViewText {
  struct Result {
    std::string name;
    uint32_t type = 0;  // PostgreSQL's number
    int32_t modifier = -1;
    bool exact = false;  // a numeric that is a text

    bool operator==(const Result&) const = default;
    static constexpr auto fields() { return FieldList<&Result::name, &Result::type, &Result::modifier, &Result::exact>{}; }
  };
  std::string name = {};
  std::vector<std::string> columns = {};  // that are listed behind its name
  BoundText query = {};                   // without a source if none was kept
  std::vector<Result> results = {};       // of the query, when it was bound
  std::string sql = {};                   // what SQLite runs
  ViewOptions options = {};

  /// Whether it has references and results.
  bool is_bound() const { return !results.empty(); }
  /// Returns the names of the view's columns; empty if only SQLite knows them.
  std::vector<std::string> column_names() const;
  /// Returns false if a number is out of its range, as in a damaged record.
  bool is_sound() const;
  bool operator==(const ViewText&) const = default;
  static constexpr auto fields() {
    return FieldList<&ViewText::name, &ViewText::columns, &ViewText::query, &ViewText::results, &ViewText::sql,
                     &ViewText::options>{};
  }
};

/// The query of a materialized view. Its stored name is that of the table with the rows, and `materialized_query_suffix`.
struct MaterializedQuery {
  std::string table;
  ViewText text;

  bool operator==(const MaterializedQuery&) const = default;
  static constexpr auto fields() { return FieldList<&MaterializedQuery::table, &MaterializedQuery::text>{}; }
};

}  // namespace ddb::sql
