// CREATE and DROP COLLATION, and the rebuilding of tables that another version of the collations has built (SV5).
#pragma once

#include <string>

#include "pg/definer/definer.hpp"

namespace ddb::pg {

class CollationDefiner : public Definer {
 public:
  explicit CollationDefiner(const Definer& base) : Definer{base} {}

  std::string define_collation(const CollationCommand& command, bool alone);
  /// Of one table, or of all for nullptr. Outside a block each has a transaction of its own.
  void rebuild_outdated(const sql::Table* only, bool alone);

 private:
  void create(const CollationCommand& command, bool alone);
  void set_locale(const sql::CollationDescriptor& locale, bool alone);
  void drop(const CollationCommand& command, bool alone);
};

}  // namespace ddb::pg
