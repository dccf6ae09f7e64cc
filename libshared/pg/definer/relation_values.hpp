// Has the values and DEFAULTs of regclass columns follow a rename (../query/bind/relation_columns.hpp).
#pragma once

#include "pg/definer/definer.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg {

class RelationValues : Definer {
 public:
  explicit RelationValues(const Definer& base) : Definer{base} {}

  /// False if no table has such a column.
  bool exist();
  /// Call it in the transaction of the rename. To clients the values stay the same, so no trigger fires and no foreign key acts.
  void rename(const Place& from, const Place& to);
};

}  // namespace ddb::pg
