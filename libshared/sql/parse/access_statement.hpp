// Parses CREATE ROLE, GRANT and their like, which have PostgreSQL's syntax in every client. It looks no name up.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/access.hpp"
#include "sql/parse/head.hpp"

namespace ddb::sql {

/// What a statement is about. Roles are kept with the main database, grants with the one they are in.
enum class AccessKind : uint8_t { roles, grants, self };  // self: SET ROLE, which changes nothing but the session
struct AccessStatement {
  AccessKind kind = AccessKind::grants;
  std::string tag;  // CREATE ROLE
};
/// nullopt: it is none of these.
std::optional<AccessStatement> access_statement(const ParsedStatement& s);

/// An empty name stands for CURRENT_USER or CURRENT_CATALOG.
namespace request {

using Names = std::vector<std::string>;

struct Object {
  std::string name{};
  std::string schema{};  // empty: `name` is the stored name
};

/// CREATE ROLE, or ALTER ROLE.
struct DefineRole {
  std::string name{};
  bool creates = false;
  std::string new_name{};
  std::vector<std::pair<bool Role::*, bool>> flags{};
  std::optional<std::string> password{};  // empty: NULL
  std::optional<int64_t> valid_until{};
  std::optional<int64_t> connections_max{};
  Names groups{};
  Names members{};
  Names admins{};
  size_t options = 0;  // how many it has
};

struct DropRoles {
  Names names{};
  bool if_exists = false;
};

struct GrantRoles {
  bool gives = true;
  bool option = false;  // WITH ADMIN OPTION, or ADMIN OPTION FOR
  Names groups{};
  Names members{};
};

/// `types` also stands for domains and languages: everybody may use them.
enum class On : uint8_t { types, relations, routines, schemas, databases, all_tables, all_sequences, future_objects };

/// GRANT or REVOKE, also within ALTER DEFAULT PRIVILEGES.
struct GrantRights {
  bool gives = true;
  bool option = false;  // WITH GRANT OPTION, or GRANT OPTION FOR
  bool cascades = false;
  bool all = false;
  Rightset rights = 0;
  std::vector<std::pair<Rightset, std::string>> columns{};
  On on = On::relations;
  std::vector<Object> objects{};  // for the last three kinds: their schemas
  Names grantees{};
  std::string grantor{};                       // empty: none is named
  Names makers{};                              // of future objects
  DefaultsOn future = DefaultsOn::unrecorded;  // unrecorded: types, which everybody may use
};

struct AlterObject {
  enum class Sets : uint8_t { owner, audit, security_invoker };
  Object object{};
  bool is_schema = false;
  bool if_exists = false;
  Sets sets = Sets::owner;
  std::string owner{};
  bool value = false;
};

/// DROP OWNED, or with an heir REASSIGN OWNED.
struct OwnedBy {
  Names roles{};
  std::optional<std::string> heir{};
  bool cascades = false;
};

struct LimitSize {
  std::string database{};
  uint64_t bytes = 0;  // zero: no limit
};

struct SetRole {
  std::string name{};  // empty: the one that has logged in
};

}  // namespace request

using AccessRequest = std::variant<request::DefineRole, request::DropRoles, request::GrantRoles, request::GrantRights,
                                   request::AlterObject, request::OwnedBy, request::LimitSize, request::SetRole>;

/// Parses a statement that access_statement() has recognized. No error shows a password.
Result<AccessRequest> parse_access(const ParsedStatement& s);

/// The names in ALTER DATABASE, or in GRANT or REVOKE ... ON DATABASE.
request::Names databases_named(const AccessRequest& parsed);

/// The name that the audit log shows for a definition or a grant (SE12); empty for a malformed grant. Never a password.
std::string audited_name(const ParsedStatement& s);

}  // namespace ddb::sql
