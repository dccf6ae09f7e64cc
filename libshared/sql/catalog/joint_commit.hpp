// Commits a transaction that changes several databases, such as a table in one and a role in the main one.
//
// SC23. Each database gets a draft, and all are announced (SC12) before one write commits the rows and all markers. So whoever settles
//       any of the drafts (SC4) finds the same outcome, and needs to know nothing of the others. They are announced by falling number
//       of the database, or two such transactions would wait for each other.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sql/catalog/catalog.hpp"
#include "sql/catalog/draft.hpp"

namespace ddb::sql {

/// Not thread-safe. Calls may suspend the caller, and fail as Catalog's do.
class JointCommit {
 public:
  /// Commits the transaction's rows together with these markers.
  using Rows = std::function<Result<void>(std::vector<env::Write> markers)>;

  /// Borrows the session's database and the transaction's draft there.
  JointCommit(Catalog& home, Draft& draft) { parts_.push_back({&home, &draft}); }

  /// Adds a database in which only roles or rights change.
  Result<void> add(std::shared_ptr<Catalog> database, Draft::EditAccess edit);
  /// The names of the markers, which the rows' transaction has to watch first.
  std::vector<std::string> names() const;
  /// As Catalog::commit(). `rows` may be empty only if nothing was added.
  Result<void> commit(const Rows& rows, bool placed) { return commit_from(0, {}, rows, placed); }
  /// As Catalog::follow(), for all databases.
  Result<void> follow();
  /// After a failure: discards the added drafts.
  void discard();

 private:
  struct Part {
    Catalog* database = nullptr;
    Draft* draft = nullptr;
    // Of one that was added.
    std::shared_ptr<Catalog> held{};
    std::unique_ptr<Draft> owned{};
  };

  Result<void> commit_from(size_t index, const std::vector<env::Write>& markers, const Rows& rows, bool placed);

  std::vector<Part> parts_;
};

}  // namespace ddb::sql
