// The schema as one transaction has changed it, which nobody else sees before it commits.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/catalog/drafts.hpp"
#include "sql/parse/restatement.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/shadow_catalog.hpp"

namespace ddb::sql {

/// Not thread-safe.
class Draft {
 public:
  /// `base`: the schema that the transaction has seen so far.
  Draft(Drafts& drafts, std::shared_ptr<const Schema> base) : drafts_{drafts}, base_{std::move(base)}, schema_{base_} {}
  ~Draft() { drafts_.shadows().keep(std::move(shadow_)); }
  Draft(const Draft&) = delete;
  Draft& operator=(const Draft&) = delete;

  /// Any row of a table, as the transaction sees it; nullopt: it has none.
  using Sample = std::function<Result<std::optional<Row>>(const Table&)>;
  /// Runs one CREATE, DROP or ALTER. On an error nothing has changed. New indexes hold no entries yet.
  Result<void> execute(std::string_view ddl, const Sample& sample, const StatedIdentities& stated = {});
  /// The same of a change that SQLite does not know.
  Result<void> alter(const AlterTable& wanted);
  /// Gives objects other definitions, and adds new records: see restated_schema().
  Result<void> restate(std::span<const Restatement> restatements, const StatedIdentities& stated = {});

  /// SC13: its changes, and its marks, become changes of this newer schema. On an error nothing has changed. conflict: as merge().
  Result<void> rebase(std::shared_ptr<const Schema> base);

  const std::shared_ptr<const Schema>& schema() const { return schema_; }
  bool changes() const { return !difference(*base_, *schema_).empty(); }
  const Schema& base() const { return *base_; }
  const std::shared_ptr<const Schema>& shared_base() const { return base_; }
  /// A table that the transaction has made: nobody else reads or writes it.
  bool owns(uint64_t table) const { return ticket_.owns(table); }

  /// A point to come back to. Marks nest. Ids of what is undone do not return.
  using Mark = size_t;
  Mark mark() const { return undo_.size(); }
  void undo_to(Mark mark);
  /// Between statements: of all marks only these will be asked for.
  void keep_marks(std::span<const Mark> marks);

  /// As Catalog's.
  Result<void> with_shadow(const std::function<Result<void>(sqlite3*)>& use);

  /// Changes roles' rights with the commit. `edit` may be called more than once; an error of it ends the transaction.
  using EditAccess = std::function<Result<void>(Draft& draft, Schema& after)>;
  Result<void> edit_access(EditAccess edit) {
    edit_access_ = std::move(edit);
    return ensure_ids(1);  // a transaction without definitions has no ticket yet
  }
  const EditAccess& access_edit() const { return edit_access_; }

  /// SC15, for the commit: when the transaction first scanned each table of others, by id.
  void set_scanned(std::map<uint64_t, Timestamp> scanned) { scanned_ = std::move(scanned); }
  const std::map<uint64_t, Timestamp>& scanned() const { return scanned_; }

  DraftTicket& ticket() { return ticket_; }
  uint64_t next_id() const { return next_id_; }
  /// Where rows or entries may be of what the transaction has made and is not there any more.
  const std::vector<env::KeySpan>& left_behind() const { return left_behind_; }

 private:
  Result<ShadowCatalog*> shadow();
  Result<void> ensure_ids(size_t count);
  void take(Schema schema);
  void leave(const Schema& from, const Schema& to);

  Drafts& drafts_;
  std::shared_ptr<const Schema> base_;
  std::shared_ptr<const Schema> schema_;
  std::vector<std::shared_ptr<const Schema>> undo_;  // what schema_ was, oldest first; nullptr: no mark is there
  size_t sifted_ = 0;                                // of them, by keep_marks()
  DraftTicket ticket_;
  std::vector<env::KeySpan> left_behind_;
  EditAccess edit_access_;
  std::map<uint64_t, Timestamp> scanned_;
  bool has_unfilled_ = false;              // indexes on tables of others: the shadow does not know their state by itself
  uint64_t next_id_ = 0;                   // the first of ticket_'s last block that was never used
  bool rebased_ = false;                   // names may clash with those of others, which only a loaded shadow notices
  std::unique_ptr<ShadowCatalog> shadow_;  // at schema_, if it is there
};

}  // namespace ddb::sql
