// CREATE, ALTER and DROP of types and domains.
#pragma once

#include <string>

#include "pg/define/definition.hpp"
#include "pg/definer/definer.hpp"

namespace ddb::pg {

class TypeDefiner : public Definer {
 public:
  explicit TypeDefiner(const Definer& base) : Definer{base} {}

  std::string define_type(const TypeCommand& command, bool alone);
  void step(const std::string& type, const ChangeAttribute& change);
  std::string define_domains(const DomainCommand& command, bool alone);
  /// Before a column of the table is added or dropped. 0A000: values of its row type are stored, and cannot follow.
  void follow_row_type(const sql::Table& table, bool adds);

 private:
  void create(const std::string& name, sql::ObjectRecord::Definition definition, bool alone);
  void drop_types(const std::vector<std::string>& names, bool if_exists, bool cascades, bool alone);
  void change_labels(const TypeCommand& command);
  void relabel_rows(uint32_t type, const std::string& label, const std::string& new_label);
};

}  // namespace ddb::pg
