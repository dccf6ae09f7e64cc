// Turns the names of a statement about roles or rights into ids, and checks that its role may run it. It changes nothing.
#pragma once

#include <cstdint>
#include <functional>

#include "sql/access/edits.hpp"
#include "sql/access/rights.hpp"
#include "sql/parse/access_statement.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// All as the statement's transaction sees it.
struct AccessContext {
  const Schema& schema;  // of the database that it changes
  const Access& grants;  // of the same
  const Access& roles;   // of the main one
  const Rights& rights;  // of whoever runs it
  std::function<Result<uint64_t>()> new_role_id;
};

/// Binds any request but SET ROLE. Errors have PostgreSQL's words and states.
Result<AccessChange> bind_access(const AccessRequest& parsed, const AccessContext& context);

/// Returns the role that a session gets which has logged in as `self`. 22023, 42501.
Result<uint64_t> bind_role(const request::SetRole& wanted, const Access& roles, uint64_t self);

/// Gives `maker` the objects that only `after` has, with their default privileges.
AccessChange bind_new_objects(const Schema& before, const Schema& after, const Access& grants, uint64_t maker);

/// Gives a table's owner the sequences of the identities and serial columns that the table has got since it `was` so, as if that
/// role had created them. `is_new`: whether the transaction has created this object; no other may change hands.
AccessChange bind_new_sequences(const Table& was, const Schema& after, const Access& grants, uint64_t maker,
                                const std::function<bool(uint64_t)>& is_new);

}  // namespace ddb::sql
