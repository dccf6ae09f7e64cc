// Tells whether a change of the schema leaves each name in a policy with its meaning.
//
// A condition is a text in PostgreSQL's dialect, which is bound anew for each statement. Take a policy on doc:
//
//   EXISTS (SELECT 1 FROM team WHERE member = owner)
//
// If team gets a column owner, that captures the name, and the policy shows other rows. If team loses member, that name falls to the row
// of doc. PostgreSQL's clients plan their changes with ../../pg/depend. This serves all others, by binding the text before and after.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// What one condition means in one schema.
struct PolicyBinding {
  struct Name {
    std::string source = {};  // what tells a source from the others of the condition, or the stored name of a relation
    std::string column = {};  // empty: the whole row, or the relation itself
    bool is_hidden = false;   // no qualifier would find it
    bool operator==(const Name&) const = default;
  };
  /// In the order of the text. It includes the columns that a join compares, and those that count by their place.
  std::vector<Name> names = {};
  /// The condition, with a qualifier before each column that can have one.
  std::string qualified = {};
  /// True if `qualified` means the same or fails, whatever columns its tables have.
  bool is_settled = false;
};

/// Binds a condition on the table or partition with this id; nullopt: it has no meaning in this schema, so statements under it fail.
using PolicyBinder = std::function<std::optional<PolicyBinding>(uint64_t table, const std::string& condition)>;
using MakePolicyBinder = PolicyBinder (*)(const Schema& schema);
/// For the whole process, from now on. Without it, no condition can be bound. Any thread.
void use_policy_binders(MakePolicyBinder make);

/// Borrows two schemas, in which a table, a column or a policy that goes on has the same id.
class PolicyChange {
 public:
  PolicyChange(const Schema& before, const Schema& after);

  /// `condition`: one that `policy` has before the change. If it cannot be bound, it must not contain any name that changes.
  bool keeps_meaning(const Policy& policy, const std::string& condition) const;
  /// Returns the policy with conditions that survive the change, which are its own if possible; nullopt: there are none.
  /// `may_fail`: the change drops a relation, so it is enough if they take no other meaning when another relation gets that name.
  std::optional<Policy> surviving(Policy policy, bool may_fail) const;

 private:
  /// A name that a table or a column gets or loses.
  struct ChangedName {
    const Table* table = nullptr;  // before the change
    std::string column;            // empty: it is the name of the table
    bool is_reassigned = false;    // it passes from one to another by a rename, which binding cannot see
  };
  void add_changed_names(const Table& was);

  const Schema& before_;
  const Schema& after_;
  PolicyBinder bind_before_;
  PolicyBinder bind_after_;
  std::vector<ChangedName> changed_;
};

/// The message of a refusal.
std::string lost_meaning(const Policy& policy, const Schema& schema);

/// Errors: 0A000 if this ALTER gives or takes a column named user where a policy has that word without quotes. It holds for all clients.
Result<void> check_column_named_user(const ParsedStatement& s, const Schema& schema);

/// Returns the policies that need qualified names before this ALTER or DROP runs, with those. `schema` has the statement's object.
/// Errors: 0A000 if a policy cannot survive it; those of the statement itself.
Result<std::vector<Policy>> policies_to_qualify(const ParsedStatement& s, const Schema& schema);

}  // namespace ddb::sql
