// PRAGMA data_version: a number that changes when somebody else has committed. It asks the ranges for the changes since its last look (J1),
// so it sees the writers of all protocols, and costs them nothing.
#pragma once

#include <cstdint>
#include <memory>
#include <set>

#include "env/kv.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::gateway {

/// Of one connection. Used on its loop's thread.
class DataVersion {
 public:
  /// The number as of `at`, when the committed schema was `schema`. It also changes if the ranges cannot tell soon: if the last look is older
  /// than the versions they keep, or the connection has changed very many rows itself. Errors: of env::KvTxn.
  Result<int64_t> look(env::Kv& kv, Timestamp at, const std::shared_ptr<const sql::Schema>& schema);
  int64_t last() const { return number_; }

  void note_own_commit(Timestamp at);
  /// The connection has changed the schema from `before` to `after`.
  void note_own_definitions(const std::shared_ptr<const sql::Schema>& before, std::shared_ptr<const sql::Schema> after);

 private:
  static constexpr size_t own_commits_max = 1 << 16;
  Result<bool> has_changed(env::KvTxn& txn, const env::KeySpan& span) const;

  int64_t number_ = 1;
  Timestamp looked_{};  // zero: never
  std::shared_ptr<const sql::Schema> schema_;
  std::set<Timestamp> own_commits_;  // since then
};

}  // namespace ddb::gateway
