// Roles, and what they were granted: as the metadata have it. What it means is rights.hpp's business in sql/access.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "base/result.hpp"

namespace ddb::sql {

/// Sums of them are stored: never reuse a number.
enum class Right : uint32_t {
  select = 1,
  insert = 2,
  update = 4,
  erase = 8,
  truncate = 16,
  references = 32,
  trigger = 64,
  create = 128,  // of a database: schemas; of a schema: objects in it
  usage = 256,   // of a sequence or schema
  connect = 512,
  temporary = 1024,
  execute = 2048,     // of a routine
  restricted = 4096,  // as a grant to everybody: the right to execute, which everybody has at first, is revoked
};
using Rightset = uint32_t;
constexpr Rightset operator|(Right a, Right b) { return static_cast<Rightset>(a) | static_cast<Rightset>(b); }
constexpr Rightset operator|(Rightset a, Right b) { return a | static_cast<Rightset>(b); }
constexpr bool has(Rightset all, Right one) { return (all & static_cast<Rightset>(one)) != 0; }

// All rights that an object of each kind can have.
constexpr Rightset column_rights = Right::select | Right::insert | Right::update | Right::references;
constexpr Rightset relation_rights = column_rights | Right::erase | Right::truncate | Right::trigger;
constexpr Rightset sequence_rights = Right::select | Right::update | Right::usage;
constexpr Rightset routine_rights = static_cast<Rightset>(Right::execute);
constexpr Rightset schema_rights = Right::create | Right::usage;
constexpr Rightset database_rights = Right::create | Right::connect | Right::temporary;

constexpr uint64_t everybody = 0;     // as a role: PUBLIC; as an owner: nobody but superusers
constexpr uint64_t the_database = 0;  // as an object
constexpr uint32_t all_columns = 0;
/// As a column: the sequence of a serial key. It lives and moves with its table, but rights on the table do not cover it.
constexpr uint32_t key_sequence_column = UINT32_MAX;
/// As an object. Any other schema has the id of its record.
constexpr uint64_t public_schema = UINT64_MAX;

/// The ids of PostgreSQL's predefined roles. They are stored in memberships: never reuse.
namespace predefined {
constexpr uint64_t read_all_data = uint64_t{1} << 27;
constexpr uint64_t write_all_data = read_all_data + 1;
constexpr uint64_t monitor = read_all_data + 2;
constexpr uint64_t read_all_settings = read_all_data + 3;
constexpr uint64_t read_all_stats = read_all_data + 4;
constexpr uint64_t stat_scan_tables = read_all_data + 5;
constexpr uint64_t signal_backend = read_all_data + 6;
}  // namespace predefined

/// Ends the name of the view that holds the query of a materialized view. Both have the same owner.
constexpr std::string_view materialized_query_suffix = "$query";

struct Membership {
  uint64_t role = 0;
  bool admin = false;  // may make others members

  bool operator==(const Membership&) const = default;
  static constexpr auto fields() { return FieldList<&Membership::role, &Membership::admin>{}; }
};

struct Role {
  uint64_t id = 0;  // never returns
  std::string name;
  bool login = false;
  bool superuser = false;
  bool creates_roles = false;
  bool creates_databases = false;
  bool inherits = true;    // has the rights of the roles that it is a member of without SET ROLE
  std::string verifier{};  // SCRAM-SHA-256$..., as PostgreSQL keeps it; empty: no password lets it in
  std::vector<Membership> member_of{};
  int64_t valid_until = 0;  // the password, in seconds since 1970; zero: for ever
  int64_t connections_max = -1;
  bool bypasses_policies = false;  // of row-level security

  bool operator==(const Role&) const = default;
  static constexpr auto fields() {
    return FieldList<&Role::id, &Role::name, &Role::login, &Role::superuser, &Role::creates_roles, &Role::creates_databases,
                     &Role::inherits, &Role::verifier, &Role::member_of, &Role::valid_until, &Role::connections_max,
                     &Role::bypasses_policies>{};
  }
};

/// The roles that every cluster has without storing them.
std::span<const Role> predefined_roles();

/// The part of a grant that one role has given.
struct GrantSource {
  static constexpr uint64_t owner = 0;             // as a grantor: the object's owner, or a superuser
  static constexpr uint64_t unknown = UINT64_MAX;  // as a grantor: releases before 0.4.0 record none

  uint64_t grantor = owner;
  Rightset rights = 0;
  Rightset grantable = 0;

  bool operator==(const GrantSource&) const = default;
  static constexpr auto fields() { return FieldList<&GrantSource::grantor, &GrantSource::rights, &GrantSource::grantable>{}; }
};

struct Grant {
  uint64_t object = the_database;  // a table, view, sequence or schema, by its id
  uint32_t column = all_columns;
  uint64_t role = everybody;
  Rightset rights = 0;
  Rightset grantable = 0;              // those of them that the role may grant to others
  std::vector<GrantSource> sources{};  // add up to `rights` and `grantable`; empty: the grantor is unknown

  bool covers(uint32_t part) const { return column == part || (column == all_columns && part != key_sequence_column); }
  bool operator==(const Grant&) const = default;
  static constexpr auto fields() {
    return FieldList<&Grant::object, &Grant::column, &Grant::role, &Grant::rights, &Grant::grantable, &Grant::sources>{};
  }
};

struct Owner {
  uint64_t object = the_database;
  uint64_t role = everybody;
  Rightset revoked = 0;  // from the owner, which can still grant them, also to itself

  bool operator==(const Owner&) const = default;
  static constexpr auto fields() { return FieldList<&Owner::object, &Owner::role, &Owner::revoked>{}; }
};

/// Numbers are stored: never reuse.
enum class DefaultsOn : uint8_t { unrecorded = 0, tables = 1, sequences = 2, functions = 3, schemas = 4 };

/// What is granted on each object of one kind that a role creates from now on.
struct DefaultGrant {
  uint64_t maker = everybody;
  bool sequences = false;  // the kind, for releases before 0.4.0
  uint64_t role = everybody;
  Rightset rights = 0;
  Rightset grantable = 0;
  DefaultsOn on = DefaultsOn::unrecorded;  // those releases record no schema either, though one may have been named
  uint64_t schema = the_database;          // the_database: any
  Rightset revoked = 0;                    // if `role` is the maker: becomes Owner::revoked

  DefaultsOn kind() const { return on != DefaultsOn::unrecorded ? on : sequences ? DefaultsOn::sequences : DefaultsOn::tables; }
  bool operator==(const DefaultGrant&) const = default;
  static constexpr auto fields() {
    return FieldList<&DefaultGrant::maker, &DefaultGrant::sequences, &DefaultGrant::role, &DefaultGrant::rights,
                     &DefaultGrant::grantable, &DefaultGrant::on, &DefaultGrant::schema, &DefaultGrant::revoked>{};
  }
};

/// A REVOKE on a schema or the database. From then on the role and its members have these rights only by a grant (SE18).
struct Revocation {
  uint64_t object = the_database;
  uint64_t role = everybody;
  Rightset rights = 0;

  bool operator==(const Revocation&) const = default;
  static constexpr auto fields() { return FieldList<&Revocation::object, &Revocation::role, &Revocation::rights>{}; }
};

/// The roles that a policy is for (access/policy_roles.hpp).
struct PolicyRoles {
  uint64_t policy = 0;
  std::vector<uint64_t> roles{};  // one for each name in the policy's text; everybody: that name is not bound

  bool operator==(const PolicyRoles&) const = default;
  static constexpr auto fields() { return FieldList<&PolicyRoles::policy, &PolicyRoles::roles>{}; }
};

/// Of one database; roles are all kept with the main one.
struct Access {
  uint64_t next_role = 1;
  Bytes secret{};  // of what a log-in is answered with whose role does not exist (SE11)
  std::vector<Role> roles{};
  std::vector<Grant> grants{};
  std::vector<Owner> owners{};
  std::vector<DefaultGrant> defaults{};
  std::vector<uint64_t> audited{};  // tables and views of which it is noted who uses them (SE12)
  std::vector<Revocation> revocations{};
  std::vector<uint64_t> invoker_views{};  // with security_invoker: their queries run with the caller's rights
  uint64_t size_limit = 0;                // of the database, in bytes (DB3); zero: none
  std::vector<PolicyRoles> policies{};

  /// Finds predefined roles too. nullptr: none.
  const Role* find(std::string_view name) const;
  const Role* find(uint64_t id) const;
  uint64_t owner_of(uint64_t object) const;
  Rightset revoked_from_owner(uint64_t object) const;
  /// Whether `member` is that role, or belongs to it directly or through others.
  bool is_member(uint64_t member, uint64_t group) const;
  bool is_invoker_view(uint64_t view) const;
  /// True if a release before 0.4.0 would allow more than this does, because it ignores some fields.
  bool needs_scopes() const;
  /// The same for releases before 0.5.0: a right was revoked from an owner.
  bool restricts_owners() const;

  bool operator==(const Access&) const = default;
  static constexpr auto fields() {
    return FieldList<&Access::next_role, &Access::secret, &Access::roles, &Access::grants, &Access::owners, &Access::defaults,
                     &Access::audited, &Access::revocations, &Access::invoker_views, &Access::size_limit, &Access::policies>{};
  }
};

constexpr size_t password_bytes_max = 1000;

/// The rights in a set that statements can name.
std::vector<Right> each_right(Rightset rights);
/// "SELECT", for a result of each_right().
std::string_view to_string(Right right);
/// "TABLES", for the kind() of a DefaultGrant.
std::string_view to_string(DefaultsOn kind);

/// Code::refused, with this state.
Error access_error(SqlState state, std::string message, std::string hint = {});

}  // namespace ddb::sql
