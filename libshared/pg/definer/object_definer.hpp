// ALTER of objects that keep their identity and their data: other names, other schemas, and other properties.
#pragma once

#include <string>

#include "pg/define/definition.hpp"
#include "pg/definer/definer.hpp"

namespace ddb::pg {

/// Each step is a part of an open transaction, and is about the object with this stored name.
class ObjectDefiner : public Definer {
 public:
  explicit ObjectDefiner(const Definer& base) : Definer{base} {}

  void step(const std::string& object, const RenameObject& change);
  void step(const std::string& object, const RenameField& change);
  void step(const std::string& table, const RenameTrigger& change);
  void step(const std::string& table, const MoveParts& change);
  void step(const std::string& space, const RenameSchema& change);
  void step(const std::string& routine, const AlterRoutine& change);
  void step(const std::string& table, const DeferForeignKey& change);
  void step(const std::string& table, const AdoptIndex& change);
  void step(const std::string& name, const ChangeView& change);
  void step(const std::string& object, const SetComment& change);
  void step(const std::string& name, const CommentOnConstraint& change);
  void step(const std::string& name, const SetRowType& change);

 private:
  /// 42P01, 42501.
  const sql::Table& own_table(const sql::Schema& schema, const std::string& name);
};

}  // namespace ddb::pg
