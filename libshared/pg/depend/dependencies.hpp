// What the objects of one version of a schema use, and what uses them.
//
// A view has its references stored. Other definitions, and the views of earlier releases, are bound when they are first asked for, and only
// if they mention the object in question (mentions.hpp). So a change among many objects costs little more than a look at each.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "pg/depend/dependent.hpp"
#include "pg/depend/table_expressions.hpp"
#include "pg/translate/binding.hpp"
#include "pg/translate/reading.hpp"
#include "pg/translate/routine.hpp"

namespace ddb::pg::depend {

/// Refers to the schemas. Not thread-safe.
class Dependencies {
 public:
  /// `reading`: without a text or a path. Its schema is `stored` with partitions as tables, and may have temporary tables.
  Dependencies(const sql::Schema& stored, Reading reading) : stored_{stored}, reading_{std::move(reading)} {}

  const sql::Schema& schema() const { return reading_.schema; }
  /// The parts of the table, view or trigger with this id, with what each uses. Valid as long as this is.
  const std::vector<Dependent>& parts_of(uint64_t id);
  /// All that use the object with this stored name, or a column or label of it. A routine and a trigger also name themselves and their table.
  /// `in_tables`: false if columns, constraints and indexes are not wanted.
  std::vector<const Dependent*> dependents(const std::string& object, bool in_tables = true);

 private:
  std::vector<Dependent> read(const sql::Table& table) const;
  std::vector<Dependent> read(const sql::SchemaObject& view) const;
  std::vector<Dependent> read(const sql::Trigger& trigger) const;
  std::vector<Dependent> read(const sql::Policy& policy) const;
  Dependent read(const TableExpression& expression, const sql::Table& table) const;
  Dependent read_query(const sql::View& view) const;
  Dependent read_routine(const sql::SchemaObject& view) const;
  Dependent read_trigger(const sql::Trigger& trigger) const;
  /// Gives `part` the text and its references, or makes it unbound. `sql`: its stored translation, if it has one.
  Dependent bound(Dependent part, const std::string& text, const WriteParts& write, std::string_view sql = {}) const;

  const sql::Schema& stored_;
  const Reading reading_;
  std::map<uint64_t, std::vector<Dependent>> parts_;
};

}  // namespace ddb::pg::depend
