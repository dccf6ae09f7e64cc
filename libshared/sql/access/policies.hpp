// A statement with the policies of row-level security in it (SE13).
//
//   FROM t                    FROM (SELECT * FROM main.t WHERE <USING> LIMIT -1 OFFSET 0) AS t
//   UPDATE t SET ... WHERE c  WHERE <USING> AND CASE WHEN <USING> THEN c END RETURNING CASE WHEN NOT <CHECK> THEN <error> END
//
// SE14. Nothing that can fail or has an effect is evaluated for a row that a policy hides: its error would tell of the row. SQLite orders the
//       conditions of one query as it likes, so the LIMIT and the CASE keep the statement's own apart. Plain comparisons are copied next to the
//       policies, where an index can serve them; a query that has no others needs no LIMIT. A view with security_barrier gets the same LIMIT.
//
// A mistake here must not show rows. So the examiner is shown each text with stand-ins for the tables that have got their policies, and refuses it
// if it touches a restricted table all the same.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sql/access/authorizer.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// So many conditions of policies are kept with one version of the schema. An UPDATE needs four for each policy.
constexpr size_t kept_conditions_max = 1024;

/// Policies are in PostgreSQL's words, which only its clients' sessions can read. Their connections have raise_error(message, SQLSTATE).
class PolicyReader {
 public:
  virtual ~PolicyReader() = default;

  struct Condition {
    std::string sql;    // in SQLite's words; every column has an alias before it
    std::string alias;  // of the policy's table
  };
  /// All its aliases begin with `prefix`. 0A000: it cannot be evaluated.
  virtual SqlResult<Condition> condition(const Schema& schema, const Table& table, std::string_view expression,
                                         std::string_view prefix) = 0;
  /// Whether the function only converts its argument, and is deterministic to SQLite.
  virtual bool is_cast(std::string_view function) const = 0;
  /// Before each run of a statement that has this table's policies. An error: it needs all rows.
  virtual SqlResult<void> admits(const std::string& table) const = 0;
};

/// What the examiner finds out about texts, in its database without rows.
class Examiner {
 public:
  virtual ~Examiner() = default;

  virtual Result<std::set<Touch>> touched_by(const ParsedStatement& s) = 0;
  /// 42501: a right is missing.
  virtual SqlResult<void> check_rights(const std::set<Touch>& all, const Rights& rights) = 0;
  /// 42501: row-level security applies to a table that is touched, or that a view or a trigger touches then.
  virtual SqlResult<void> check_unrestricted(const std::set<Touch>& all, const Rights& rights) = 0;
  /// The same of the triggers alone that this change fires.
  virtual SqlResult<void> check_triggers(const Touch& change, const Rights& rights) = 0;
  /// Makes an empty table with the columns of a table or view, and returns these.
  virtual Result<std::vector<std::string>> add_stand_in(const std::string& name, const std::string& object) = 0;
  /// The rights that a view's query runs with. nullopt: its owner does not exist any more.
  virtual std::optional<Rights> rights_of_view(uint64_t view) = 0;
  /// Of the relation at this token of the statement itself. nullptr: it has none that counts.
  virtual const ViewPath* path_at(const ParsedStatement& s, size_t name) = 0;
  /// The rights that it lends. nullopt: none.
  virtual std::optional<Rights> lent_rights(const ParsedStatement& s, size_t name) = 0;
};

/// Of a query or a change whose rights have been checked. 42501: it touches a restricted table where no policies can be put; 42P17: they need
/// each other; 54001: they are too many. `touched`: what the examiner has found for `s`; nullptr: it has not seen it.
SqlResult<Secured> with_policies(const ParsedStatement& s, const std::set<Touch>* touched, const Schema& schema,
                                 const Access& roles, const Access& grants, const Rights& rights, Examiner& examiner,
                                 PolicyReader& reader);

/// Puts "main." before the tables and views of a stored query, so that no temporary table and no part of a WITH around it can take their place.
void qualify_by_main(const ParsedStatement& query, Replacements& changes);

}  // namespace ddb::sql
