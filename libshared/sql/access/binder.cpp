#include "sql/access/binder.hpp"

#include <fmt/format.h>
#include <openssl/rand.h>

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "sql/access/grants.hpp"
#include "sql/access/hidden_objects.hpp"
#include "sql/access/password.hpp"
#include "sql/access/scopes.hpp"
#include "sql/access/scram.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/tsearch/missing_library.hpp"

namespace ddb::sql {

namespace {

using namespace access_edit;

/// What rights can be granted on.
struct GrantTarget {
  uint64_t id = 0;
  std::string_view noun;
  std::string name;
  Rightset possible = 0;
  uint32_t whole = all_columns;  // or key_sequence_column

  bool is_scope() const { return possible == schema_rights || possible == database_rights; }
};

GrantTarget grant_target(const Table& table) {
  if (table.identity.kind == ObjectKind::sequence) return {table.id, "sequence", table.name, sequence_rights};
  return {table.id, "table", table.name, relation_rights};
}

/// To SQLite's clients, and in dumps, all objects without rows are views.
GrantTarget grant_target(const SchemaObject& object) { return {object.id, "view", object.name, relation_rights}; }

GrantTarget key_sequence_target(const Schema& schema, const Table& table) {
  return {table.id, "sequence", key_sequence_name(schema, table), sequence_rights, key_sequence_column};
}

Bytes random_salt() {
  constexpr int salt_bytes = 16;
  Bytes salt(salt_bytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(salt.data()), salt_bytes) == 1) return salt;
  throw Error{SqlState::system_error, "the system has no random numbers"};
}

std::string stored_password(const std::string& password, const std::string& role) try {
  if (password == md5_verifier("", role)) throw access_error(SqlState::invalid_parameter_value, "the password is empty");
  return password.empty() ? "" : kept_of(password, random_salt());
} catch (const MissingLibrary& error) {
  throw Error{Code::io, error.what(), "a password beyond ASCII needs it"};
}

/// What both binders share. They throw Error.
class NameBinder : protected AccessContext {
 public:
  NameBinder(const AccessContext& context, AccessChange& out) : AccessContext{context}, out_{out} {}

 protected:
  void add(access_edit::Edit edit) { out_.edits.push_back(std::move(edit)); }
  void note(const GrantTarget& target) {
    if (const std::string_view stored = stored_name_of_object(schema, target.id); !stored.empty())
      out_.objects.emplace(target.id, stored);
  }

  static void require(bool is_allowed, const std::string& message) {
    if (!is_allowed) throw access_error(SqlState::insufficient_privilege, message);
  }

  /// everybody: the CURRENT_USER of a session without a role.
  uint64_t role_id(const std::string& name) {
    if (name.empty() && rights.role() == everybody) return everybody;
    const Role* const found = name.empty() ? roles.find(rights.role()) : roles.find(name);
    if (found == nullptr) throw no_such_role(name);
    out_.roles.emplace(found->id, found->name);
    return found->id;
  }

  std::string quoted(uint64_t role) const { return "\"" + (role == everybody ? "public" : roles.find(role)->name) + "\""; }

 private:
  AccessChange& out_;
};

class RoleBinder : NameBinder {
 public:
  using NameBinder::NameBinder;

  void bind(const request::DefineRole& said) {
    const Role before = said.creates ? Role{.name = said.name} : stored_role(said.name);
    const bool sets_own_password = !said.creates && before.id == rights.role() && said.password && said.options == 1;
    if (!sets_own_password) check_may_change(before);
    Role after = with_options(before, said);
    require(rights.everything() || after.bypasses_policies == before.bypasses_policies,
            "must be superuser to change bypassrls attribute");
    require(rights.everything() || after.superuser == before.superuser, "must be superuser to make a superuser");
    if (said.creates || !said.new_name.empty()) check_is_free(after.name);
    const auto id = said.creates ? new_role_id() : before.id;
    if (!id) throw Error{id.error()};
    after.id = *id;
    add(ReplaceRole{said.creates ? std::nullopt : std::optional{before}, std::move(after),
                    roles.secret.empty() ? mock_verifier(random_salt(), "secret").stored_key : Bytes{}});
    for (const std::string& group : said.groups) set_member({*id, role_id(group)});
    for (const std::string& member : said.members) add(SetMember{stored_role(member).id, *id});
    for (const std::string& admin : said.admins) add(SetMember{stored_role(admin).id, *id, true, true});
  }

  /// AccessDraft refuses a role that objects depend on, because it sees all databases.
  void bind(const request::DropRoles& said) {
    for (const std::string& name : said.names) {
      const Role* const role = roles.find(name);
      if (role == nullptr && said.if_exists) continue;
      if (role == nullptr) throw no_such_role(name);
      if (is_predefined(role->id))
        throw access_error(SqlState::dependent_objects_still_exist,
                           "cannot drop role " + name + " because it is required by the database system");
      check_may_change(*role);
      if (role->id == rights.role()) throw access_error(SqlState::object_in_use, "current user cannot be dropped");
      add(ReplaceRole{*role});
    }
  }

  void bind(const request::GrantRoles& said) {
    for (const std::string& group : said.groups)
      for (const std::string& member : said.members)
        set_member({stored_role(member).id, role_id(group), said.gives, said.option});
  }

 private:
  static bool is_predefined(uint64_t role) { return std::ranges::count(predefined_roles(), role, &Role::id) > 0; }
  static Error reserved(const std::string& name) {
    return access_error(SqlState::reserved_name, "role name \"" + name + "\" is reserved");
  }

  static Role with_options(Role role, const request::DefineRole& said) {
    for (const auto& [flag, value] : said.flags) role.*flag = value;
    if (said.password) role.verifier = stored_password(*said.password, role.name);
    role.valid_until = said.valid_until.value_or(role.valid_until);
    role.connections_max = said.connections_max.value_or(role.connections_max);
    if (said.new_name.empty()) return role;
    role.name = said.new_name;
    if (is_md5_verifier(role.verifier)) role.verifier.clear();  // the old name is in it
    return role;
  }

  const Role& stored_role(const std::string& name) {
    const Role* const role = roles.find(role_id(name));
    if (role == nullptr) throw access_error(SqlState::undefined_object, "this session has no role", "name one");
    if (is_predefined(role->id)) throw reserved(role->name);
    return *role;
  }

  void check_is_free(const std::string& name) const {
    if (name == "public" || name == "none" || name.starts_with("pg_")) throw reserved(name);
    if (roles.find(name) != nullptr) throw duplicate_role(name);
  }

  bool may_change(const Role& role) const {
    const Role* const self = roles.find(rights.role());
    return rights.everything() || (self != nullptr && self->creates_roles && !role.superuser);
  }
  void check_may_change(const Role& role) const {
    require(may_change(role), "permission denied: it takes a superuser, or CREATEROLE");
  }

  void set_member(const SetMember& edit) {
    const Role *const self = roles.find(rights.role()), *const group = roles.find(edit.group);
    if (group == nullptr) return;
    const bool is_admin = self != nullptr && std::ranges::count(self->member_of, Membership{group->id, true}) > 0;
    require(is_admin || may_change(*group), "must have admin option on role " + quoted(group->id));
    require(!group->superuser || rights.everything(), "must be superuser to alter superusers");
    add(edit);
  }
};

class GrantBinder : NameBinder {
 public:
  using NameBinder::NameBinder;

  void bind(const request::GrantRights& said) {
    if (said.on == On::future_objects) return bind_defaults(said);
    if (said.on == On::types) return check_types_stay_open(said);
    std::vector<GrantTarget> targets;
    for (const request::Object& name : said.objects) add_targets(said, name, targets);
    const std::vector<uint64_t> to = grantees(said.grantees);
    for (const GrantTarget& target : targets) {
      const Rightset whole = said.all ? target.possible : said.rights;
      if ((whole & ~target.possible) != 0)
        throw invalid(fmt::format("invalid privilege type for {} {}", target.noun, target.name));
      const bool owns = acts_as_owner(target);
      for (const uint64_t role : to) {
        if (whole != 0) change(said, target, {target.id, target.whole, role, whole});
        for (const auto& [part, column] : said.columns) change(said, target, {target.id, column_of(target, column), role, part});
      }
      // A grant option may be revoked before the transaction that has used it commits.
      const bool cascades = said.gives || said.cascades || effective_rights(schema, target.id) == 0;
      if (!said.gives || !owns) add(TakeAbandoned{target.id, target.is_scope(), cascades});
    }
  }

  void bind(const request::AlterObject& said) {
    using Sets = request::AlterObject::Sets;
    if (said.if_exists && (said.is_schema ? !find_scope(schema, said.object.name) : !find_relation(said.object))) return;
    const GrantTarget target = said.is_schema ? scope(said.object) : relation(said.object);
    const bool owns = acts_as_owner(target);
    if (said.sets == Sets::audit) {
      require(rights.everything(), "permission denied: it takes a superuser to say what is audited");
      add(SetListed{&Access::audited, target.id, said.value});
    } else if (said.sets == Sets::security_invoker) {
      require(owns, "must be owner of view " + target.name);
      if (!schema.views.contains(target.id))
        throw access_error(SqlState::wrong_object_type, "\"" + target.name + "\" is not a view");
      add(SetListed{&Access::invoker_views, target.id, said.value});
    } else {
      const uint64_t heir = role_id(said.owner);
      require(owns, "must be owner of " + target.name);
      require(rights.acts_as(heir), "must be member of role " + quoted(heir));
      if (target.whole == all_columns) give_with_parts(target, heir);
    }
  }

  /// DROP OWNED drops no objects here. The sessions of PostgreSQL's clients have done that before.
  void bind(const request::OwnedBy& said) {
    const uint64_t heir = said.heir ? role_id(*said.heir) : everybody;
    for (const std::string& name : said.roles) {
      const uint64_t role = role_id(name);
      require(rights.acts_as(role) && rights.acts_as(heir),
              fmt::format("permission denied to {} objects", said.heir ? "reassign" : "drop"));
      for (const Owner& owner : grants.owners) {
        if (owner.role != role) continue;
        if (said.heir) {
          add(ExpectOwner{owner.object, role});
          add(Owner{owner.object, heir});
        } else if (const std::string object = describe_object(schema, owner.object);
                   !object.empty() && owner.object != the_database) {
          throw access_error(SqlState::feature_not_supported,
                             "DROP OWNED does not drop tables: " + object + " is one, drop it or REASSIGN OWNED first");
        }
      }
      if (!said.heir && role != everybody) add(TakeAll{role});
    }
  }

  void bind(const request::LimitSize& said) {
    require(rights.everything(), "permission denied to set parameter \"ddb.size_limit\"");
    add(SetSizeLimit{said.bytes});
  }

 private:
  using On = request::On;

  static Error invalid(std::string message) { return access_error(SqlState::invalid_grant_operation, std::move(message)); }

  /// Leaves out a session without a role. That has all rights anyway, and its id would mean PUBLIC.
  std::vector<uint64_t> grantees(const request::Names& names) {
    std::vector<uint64_t> ids;
    for (const std::string& name : names) {
      if (name == "public") ids.push_back(everybody);
      else if (const uint64_t id = role_id(name); id != everybody) ids.push_back(id);
    }
    return ids;
  }

  /// While PUBLIC has USAGE, no other grant or revocation changes who may use a type or a language.
  void check_types_stay_open(const request::GrantRights& said) {
    if ((said.rights & ~static_cast<Rightset>(Right::usage)) != 0) throw invalid("invalid privilege type for a type or language");
    if (std::ranges::count(grantees(said.grantees), everybody) > 0 && !said.gives)
      throw access_error(SqlState::feature_not_supported, "revoking a type or a language from PUBLIC is not supported");
  }

  std::string stored_name(const request::Object& name) const {
    return name.schema.empty() || name.schema == "main" ? name.name : stored_name_of(schema, {name.schema, name.name});
  }

  std::optional<GrantTarget> find_relation(const request::Object& name) const {
    const std::string stored = stored_name(name);
    if (const Table* const table = schema.find_table(stored)) return grant_target(*table);
    if (const SchemaObject* const object = schema.find_object(stored)) return grant_target(*object);
    const auto sequence = find_sequence(schema, quote_name(stored));
    return sequence && sequence->of_key() ? std::optional{key_sequence_target(schema, *sequence->table)} : std::nullopt;
  }

  GrantTarget relation(const request::Object& name) const {
    if (auto found = find_relation(name)) return *std::move(found);
    throw access_error(SqlState::undefined_table, "relation \"" + stored_name(name) + "\" does not exist");
  }

  /// SE21. A REVOKE still reaches a hidden object, because a gateway before 0.6.0 obeys the grants on it.
  GrantTarget granted_relation(const request::Object& name, bool gives) const {
    const SchemaObject* const object = schema.find_object(stored_name(name));
    if (!gives || object == nullptr || !is_hidden_object(*object)) return relation(name);
    throw access_error(SqlState::undefined_table, "\"" + object->name + "\" is no table, view or sequence",
                       "only its owner can use it by this name");
  }

  GrantTarget routine(const request::Object& name) const {
    const GrantTarget found = relation(name);
    if (schema.routines.contains(found.id)) return {found.id, "function", found.name, routine_rights};
    throw access_error(SqlState::wrong_object_type,
                       found.name + " is not a function: write its stored name, such as \"f(integer)\"");
  }

  GrantTarget scope(const request::Object& name) const {
    if (const auto id = find_scope(schema, name.name)) return {*id, "schema", name.name, schema_rights};
    throw access_error(SqlState::invalid_schema_name, "schema \"" + name.name + "\" does not exist");
  }

  uint32_t column_of(const GrantTarget& target, const std::string& name) const {
    if (const uint32_t id = target.whole == all_columns ? granted_column_id(schema, target.id, name) : all_columns) return id;
    if (schema.views.contains(target.id) && query_of(schema.views.at(target.id)).column_names().empty())
      throw access_error(SqlState::feature_not_supported, "rights on the columns of \"" + target.name + "\" are not supported",
                         "grant them on all of it, or on a view that lists its columns");
    throw access_error(SqlState::undefined_column,
                       fmt::format("column \"{}\" of relation \"{}\" does not exist", name, target.name));
  }

  void add_targets(const request::GrantRights& said, const request::Object& name, std::vector<GrantTarget>& out) const {
    if (said.on == On::relations) return out.push_back(granted_relation(name, said.gives));
    if (said.on == On::routines) return out.push_back(routine(name));
    if (said.on == On::databases) return out.push_back({the_database, "database", name.name, database_rights});
    if (name.name == "pg_catalog" || name.name == "information_schema") return;  // they show each role what it may see
    if (said.on == On::schemas) return out.push_back(scope(name));
    const std::string_view space = scope_name(schema, scope(name).id);
    const bool sequences = said.on == On::all_sequences;
    for (const auto& [id, table] : schema.tables) {
      if (table.identity.schema != space) continue;
      if ((table.identity.kind == ObjectKind::sequence) == sequences) out.push_back(grant_target(table));
      else if (sequences && has_key_sequence(table) && rights.owns(id)) out.push_back(key_sequence_target(schema, table));
    }
    for (const auto& [id, object] : schema.objects())
      if (!sequences && object.identity.schema == space && (!is_hidden_object(object) || (!said.gives && rights.owns(id))))
        out.push_back(grant_target(object));
  }

  bool acts_as_owner(const GrantTarget& target) {
    note(target);
    if (!rights.owns(target.id)) return false;
    if (!rights.everything()) add(ExpectOwner{target.id, effective_owner(grants, target.id)});
    return true;
  }

  /// A table takes its sequences along, and a materialized view its query.
  void give_with_parts(const GrantTarget& target, uint64_t heir) {
    add(Owner{target.id, heir});
    if (!schema.tables.contains(target.id)) return;
    std::vector<std::string> parts = sequences_of(schema, schema.tables.at(target.id));
    if (const View* const query = materialized_query_of(schema, schema.tables.at(target.id))) parts.push_back(query->name);
    for (const std::string& name : parts)
      if (const GrantTarget part = relation({name}); acts_as_owner(part)) add(Owner{part.id, heir});
  }

  /// EXECUTE for PUBLIC is stored as the absence of a restriction.
  void change(const request::GrantRights& said, const GrantTarget& target, Grant grant) {
    require(rights.may_grant(grant.rights, target.id, grant.column),
            fmt::format("permission denied for {} {}", target.noun, target.name));
    const bool owns = rights.owns(target.id), restricts = grant.rights == routine_rights && grant.role == everybody;
    if (restricts) {
      if (said.option) throw invalid("grant options can only be granted to roles");
      require(owns, "must be owner of function " + target.name);
      grant.rights = static_cast<Rightset>(Right::restricted);
    }
    if (said.option) grant.grantable = said.gives ? grant.rights : std::exchange(grant.rights, 0);
    if (said.gives == restricts)
      return add(Take{grant, owns ? std::nullopt : std::optional{rights.groups()},
                      target.is_scope() && (owns || grant.role != everybody)});
    if (owns) return add(Give{grant, said.gives ? named_grantor(said.grantor) : GrantSource::owner});
    for (const GrantSource& part : grantors_for(grants, grant, rights))
      add(Give{{grant.object, grant.column, grant.role, part.rights, part.grantable}, part.grantor});
  }

  /// By GRANTED BY an owner restores what another role has granted. Dumps may name one that does not exist here.
  uint64_t named_grantor(const std::string& name) const {
    const Role* const role = roles.find(name);
    return role != nullptr && !role->superuser && role->id != rights.role() ? role->id : GrantSource::owner;
  }

  void bind_defaults(const request::GrantRights& said) {
    std::vector<uint64_t> makers, scopes;
    for (const std::string& name : said.makers) makers.push_back(role_id(name));
    for (const request::Object& name : said.objects) scopes.push_back(scope(name).id);
    const std::vector<uint64_t> to = grantees(said.grantees);
    if (said.future == DefaultsOn::unrecorded) return check_types_stay_open(said);
    const Rightset possible = rights_of_kind(said.future), wanted = said.all ? possible : said.rights;
    if ((wanted & ~possible) != 0 || wanted == 0) throw invalid("invalid privilege type for " + to_lower(to_string(said.future)));
    if (said.future == DefaultsOn::schemas && !scopes.empty())
      throw invalid("cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS");
    if (scopes.empty()) scopes.push_back(the_database);
    for (const uint64_t maker : makers) {
      require(rights.acts_as(maker), "permission denied to change default privileges of " + quoted(maker));
      for (const uint64_t space : scopes)
        for (const uint64_t role : to)
          change_default(said, {maker, said.future == DefaultsOn::sequences, role, wanted, 0, said.future, space});
    }
  }

  /// The defaults of a schema only add to those of the database, so they restrict nothing.
  void change_default(const request::GrantRights& said, DefaultGrant grant) {
    if (said.option) grant.grantable = said.gives ? grant.rights : std::exchange(grant.rights, 0);
    const bool restricts = grant.rights == routine_rights && grant.role == everybody && grant.schema == the_database;
    if (restricts) grant.rights = static_cast<Rightset>(Right::restricted);
    add(SetDefault{grant, said.gives != restricts});
  }
};

/// The defaults of `maker` for one kind of object in one schema.
std::vector<DefaultGrant> defaults_for_new(const Access& grants, uint64_t maker, DefaultsOn kind, uint64_t scope) {
  std::vector<DefaultGrant> out;
  for (const DefaultGrant& one : grants.defaults)
    if (one.maker == maker && one.kind() == kind && (one.schema == the_database || one.schema == scope)) out.push_back(one);
  if (std::ranges::any_of(out, [](const DefaultGrant& one) { return one.role == everybody && one.rights == routine_rights; }))
    std::erase_if(out, [](const DefaultGrant& one) { return one.role == everybody; });  // with the restriction that it lifts
  return out;
}

DefaultsOn defaults_on(ObjectKind kind) {
  if (kind == ObjectKind::sequence) return DefaultsOn::sequences;
  if (kind == ObjectKind::routine) return DefaultsOn::functions;
  if (kind == ObjectKind::schema) return DefaultsOn::schemas;
  const bool has_no_rights = is_type_kind(kind) || kind == ObjectKind::extension || kind == ObjectKind::collation ||
                             kind == ObjectKind::materialized_query;
  return has_no_rights ? DefaultsOn::unrecorded : DefaultsOn::tables;
}

/// Adds the owner and the default privileges of a new object, or of the sequence of its key.
void add_first_rights(Owner owner, uint32_t column, const std::vector<DefaultGrant>& defaults, AccessChange& out) {
  for (const DefaultGrant& one : defaults) {
    if (one.rights != 0) out.edits.emplace_back(Give{{owner.object, column, one.role, one.rights, one.grantable}});
    owner.revoked |= one.revoked;
  }
  if (owner.role != everybody && column == all_columns) out.edits.emplace_back(owner);
}

}  // namespace

Result<AccessChange> bind_access(const AccessRequest& parsed, const AccessContext& context) try {
  DDB_ASSERT(!std::holds_alternative<request::SetRole>(parsed));
  AccessChange out;
  const auto bind = [&](const auto& said) {
    if constexpr (requires(RoleBinder binder) { binder.bind(said); }) RoleBinder{context, out}.bind(said);
    if constexpr (requires(GrantBinder binder) { binder.bind(said); }) GrantBinder{context, out}.bind(said);
  };
  std::visit(bind, parsed);
  return out;
} catch (Error& error) {
  return std::unexpected(std::move(error));
}

Result<uint64_t> bind_role(const request::SetRole& wanted, const Access& roles, uint64_t self) {
  if (wanted.name.empty()) return self;
  const Role *const next = roles.find(wanted.name), *const own = roles.find(self);
  if (next == nullptr) return std::unexpected(no_such_role(wanted.name).with(SqlState::invalid_parameter_value));
  if (self == everybody || (own != nullptr && own->superuser) || roles.is_member(self, next->id)) return next->id;
  return std::unexpected(access_error(SqlState::insufficient_privilege, "permission denied to set role \"" + wanted.name + "\""));
}

AccessChange bind_new_objects(const Schema& before, const Schema& after, const Access& grants, uint64_t maker) {
  AccessChange out;
  if (maker == everybody && grants.defaults.empty()) return out;
  const auto add = [&](const auto& object, ObjectKind kind, uint32_t column) {
    add_first_rights({object.id, maker}, column, defaults_for_new(grants, maker, defaults_on(kind), scope_of(after, object.name)),
                     out);
  };
  for (const auto& [id, table] : after.tables) {
    if (before.tables.contains(id)) continue;
    add(table, table.identity.kind, all_columns);
    if (has_key_sequence(table)) add(table, ObjectKind::sequence, key_sequence_column);
  }
  for (const auto& [id, object] : after.objects())
    if (!before.objects().contains(id)) add(object, object.kind(), all_columns);
  return out;
}

AccessChange bind_new_sequences(const Table& was, const Schema& after, const Access& grants, uint64_t maker,
                                const std::function<bool(uint64_t)>& is_new) {
  AccessChange out;
  const Table* const table = after.find_table(was.name);
  const uint64_t owner = table != nullptr ? grants.owner_of(table->id) : maker;
  if (owner == maker) return out;
  for (const Column& column : table->columns) {
    const Column* const former = was.find_column(column.name);
    if (former != nullptr && (identity_of(column) == Identity::none || identity_of(*former) != Identity::none)) continue;
    const auto found = find_sequence(after, drawn_by(column));
    if (!found || found->of_key() || !found->sequence.owned) continue;
    const uint64_t id = found->table->id;
    if (!is_new(id) || grants.owner_of(id) != maker) continue;
    out.edits.emplace_back(Successor{.of = id, .id = id});  // discards all rights on it, with the maker's default privileges
    add_first_rights({id, owner}, all_columns,
                     defaults_for_new(grants, owner, DefaultsOn::sequences, scope_of(after, found->table->name)), out);
  }
  return out;
}

}  // namespace ddb::sql
