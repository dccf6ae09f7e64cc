// CREATE ROLE, GRANT and what goes with them, in PostgreSQL's words: what they make of a database's Access.
#pragma once

#include <optional>
#include <string>

#include "base/result.hpp"
#include "sql/access/rights.hpp"
#include "sql/parse/answer.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// What a statement is about. Roles are kept with the main database, grants with the one they are in.
enum class AccessKind : uint8_t { roles, grants, self };  // self: SET ROLE, which changes nothing but the session
struct AccessStatement {
  AccessKind kind = AccessKind::grants;
  std::string tag;  // CREATE ROLE
};
/// nullopt: it is none of these.
std::optional<AccessStatement> access_statement(const ParsedStatement& s);

/// The names in ALTER DATABASE, or in GRANT or REVOKE ... ON DATABASE; an empty one for CURRENT_CATALOG.
/// apply() acts on the database that it is given.
std::vector<std::string> databases_named(const ParsedStatement& s);

struct AccessRoom {
  const Schema& schema;  // of the database that it is run in
  const Access& roles;   // of the main one
  const Rights& rights;  // of whoever runs it
  Bytes salt;            // 16 drawn bytes, for a password
};

/// Changes `access`, of the roles or of the grants as access_statement() says. On an error it is to be thrown away.
/// Errors have PostgreSQL's words; `sqlstate` is the one that goes with them.
Result<void> apply(const ParsedStatement& s, const AccessRoom& room, Access& access, std::string& sqlstate);

/// Of SET ROLE name, SET ROLE NONE and RESET ROLE, of a session that logged in as `self`.
Result<uint64_t> role_to_be(const ParsedStatement& s, const Access& roles, uint64_t self, std::string& sqlstate);

/// Who has made them owns these objects, and what is granted by default on such is.
void own(Access& access, const Schema& schema, const std::vector<uint64_t>& objects, uint64_t maker);
/// The grants that the object would get by default if `maker` created it now.
std::vector<Grant> default_grants(const Access& access, const Schema& schema, uint64_t object, uint64_t maker);
/// "TABLES", for the kind() of a DefaultGrant.
std::string_view to_string(DefaultsOn kind);

/// A name as PostgreSQL takes it: without quotes in lower case.
std::string folded_name(const ParsedStatement& s, size_t token);

/// "permission denied for table t", and what is missing.
Error denied(std::string_view kind, std::string_view name, Right right);
std::string_view to_string(Right right);

/// 42501. `function`: its stored name.
SqlResult<void> may_call(const Rights& rights, const Schema& schema, std::string_view function);

}  // namespace ddb::sql
