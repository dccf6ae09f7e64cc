#include "sql/access/statement.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <set>
#include <utility>

#include "base/size_text.hpp"
#include "sql/access/grants.hpp"
#include "sql/access/password.hpp"
#include "sql/access/password_expiry.hpp"
#include "sql/access/scopes.hpp"
#include "sql/access/scram.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/token_cursor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/tsearch/missing_library.hpp"

namespace ddb::sql {

namespace {

constexpr std::array<std::pair<std::string_view, Right>, 12> right_names{{{"SELECT", Right::select},
                                                                          {"INSERT", Right::insert},
                                                                          {"UPDATE", Right::update},
                                                                          {"DELETE", Right::erase},
                                                                          {"TRUNCATE", Right::truncate},
                                                                          {"REFERENCES", Right::references},
                                                                          {"TRIGGER", Right::trigger},
                                                                          {"CREATE", Right::create},
                                                                          {"USAGE", Right::usage},
                                                                          {"CONNECT", Right::connect},
                                                                          {"TEMPORARY", Right::temporary},
                                                                          {"EXECUTE", Right::execute}}};

constexpr Rightset of_tables =
    Right::select | Right::insert | Right::update | Right::erase | Right::truncate | Right::references | Right::trigger;
constexpr Rightset of_columns = Right::select | Right::insert | Right::update | Right::references;
constexpr Rightset of_sequences = Right::select | Right::update | Right::usage;
constexpr Rightset of_databases = Right::create | Right::connect | Right::temporary;
constexpr auto of_functions = static_cast<Rightset>(Right::execute);
constexpr Rightset of_schemas = Right::create | Right::usage;

struct DefaultKind {
  std::string_view word;
  DefaultsOn on;
  Rightset possible;
};
constexpr std::array default_kinds{
    DefaultKind{"TABLES", DefaultsOn::tables, of_tables}, DefaultKind{"SEQUENCES", DefaultsOn::sequences, of_sequences},
    DefaultKind{"FUNCTIONS", DefaultsOn::functions, of_functions}, DefaultKind{"ROUTINES", DefaultsOn::functions, of_functions},
    DefaultKind{"SCHEMAS", DefaultsOn::schemas, of_schemas}};

/// Adds to a default grant, or takes away from it; what is empty goes. One without a recorded schema may have been for public.
void change_default(std::vector<DefaultGrant>& all, const DefaultGrant& wanted, bool gives, bool option_alone) {
  const auto is_meant = [&](const DefaultGrant& one) {
    const bool may_be_public = !gives && one.on == DefaultsOn::unrecorded && wanted.schema == public_schema;
    return one.maker == wanted.maker && one.kind() == wanted.on && one.role == wanted.role &&
           (one.schema == wanted.schema || may_be_public);
  };
  if (gives && std::ranges::none_of(all, is_meant)) all.push_back(wanted);
  for (DefaultGrant& one : all) {
    if (!is_meant(one)) continue;
    one.grantable = gives ? one.grantable | wanted.grantable : one.grantable & ~wanted.rights;
    if (!option_alone) one.rights = gives ? one.rights | wanted.rights : one.rights & ~wanted.rights;
  }
  std::erase_if(all, [](const DefaultGrant& one) { return one.rights == 0; });
}

class Statement : TokenCursor {
 public:
  Statement(const ParsedStatement& s, const AccessRoom& room, Access& access, std::string& sqlstate)
      : TokenCursor{s, {0, s.tokens.size()}}, room_{room}, access_{access}, sqlstate_{sqlstate} {}

  Result<void> run() {
    if (accept("CREATE")) return at_ += 1, create_role(s_.is(1, "USER"));
    if (word("ALTER") && word(1, "DEFAULT")) return at_ += 3, default_privileges();
    if (word("ALTER") && (word(1, "ROLE") || word(1, "USER") || word(1, "GROUP"))) return at_ += 2, alter_role();
    if (word("ALTER") && word(1, "DATABASE")) return at_ += 3, limit_size();
    if (accept("ALTER")) return at_ += 1, alter_owner();
    if (word("DROP") && word(1, "OWNED")) return at_ += 2, drop_owned();
    if (accept("DROP")) return at_ += 1, drop_roles();
    if (accept("REASSIGN")) return at_ += 1, reassign();
    const bool gives = word("GRANT");
    at_ += 1;
    return find_word(s_, {0, s_.tokens.size()}, "ON") < s_.tokens.size() ? grant(gives, nullptr) : make_members(gives);
  }

 private:
  template <class... T>
  std::unexpected<Error> refuse(const char* state, fmt::format_string<T...> words, T&&... values) {
    sqlstate_ = state;
    return fail(Code::refused, fmt::format(words, std::forward<T>(values)...));
  }
  std::unexpected<Error> syntax() {
    sqlstate_ = "42601";
    return fail(Code::usage, more() ? fmt::format("syntax error at or near \"{}\"", s_.at(at_)) : "syntax error at end of input");
  }
  std::unexpected<Error> reserved(const std::string& role) { return refuse("42939", "role name \"{}\" is reserved", role); }
  Result<void> ended() { return more() ? Result<void>{syntax()} : Result<void>{}; }

  bool if_exists() {
    if (!word("IF") || !word(1, "EXISTS")) return false;
    at_ += 2;
    return true;
  }

  // Names.

  std::string name() { return at_name() ? folded_name(s_, at_++) : std::string{}; }

  /// Of a role that is there.
  Result<uint64_t> role() {
    accept("GROUP");
    if (accept("CURRENT_USER") || accept("CURRENT_ROLE") || accept("SESSION_USER")) {
      if (accept_symbol("(")) accept_symbol(")");
      return room_.rights.role();
    }
    const std::string called = name();
    if (called.empty()) return syntax();
    const Role* const found = room_.roles.find(called);
    if (found == nullptr) return refuse("42704", "role \"{}\" does not exist", called);
    return found->id;
  }
  /// Leaves out the CURRENT_USER of a session without a role. That has all rights anyway, and its id would mean PUBLIC.
  Result<std::vector<uint64_t>> grantees(bool may_be_public) {
    std::vector<uint64_t> all;
    do {
      accept("GROUP");
      const bool is_public = may_be_public && accept("PUBLIC");
      const auto one = is_public ? everybody : role();
      if (!one) return std::unexpected(one.error());
      if (is_public || *one != everybody) all.push_back(*one);
    } while (accept_symbol(","));
    return all;
  }
  Result<std::vector<uint64_t>> roles() {
    std::vector<uint64_t> all;
    do {
      const auto one = role();
      if (!one) return std::unexpected(one.error());
      all.push_back(*one);
    } while (accept_symbol(","));
    return all;
  }

  struct Object {
    uint64_t id = 0;
    std::string name;
    const Table* table = nullptr;  // nullptr: a view
  };
  /// A table, view or sequence; those of schemas beside public have the schema's name in theirs.
  Result<Object> object() {
    std::string called = name();
    if (accept_symbol(".")) {
      const std::string inner = name();
      called = called == "public" || called == "main" ? inner : called + "." + inner;
    }
    if (called.empty()) return syntax();
    if (const Table* table = room_.schema.find_table(called)) return Object{table->id, table->name, table};
    if (const View* view = room_.schema.find_view(called)) return Object{view->id, view->name, nullptr};
    return refuse("42P01", "relation \"{}\" does not exist", called);
  }

  Result<Object> schema() {
    const std::string called = name();
    if (called.empty()) return syntax();
    const auto id = find_scope(room_.schema, called);
    if (!id) return refuse("3F000", "schema \"{}\" does not exist", called);
    return Object{*id, called};
  }

  // Roles.

  Result<void> may_change(const Role& role, bool own_password) {
    const bool self = own_password && role.id == room_.rights.role();
    const Role* const by = room_.roles.find(room_.rights.role());
    const bool may = room_.rights.everything() || (by != nullptr && by->creates_roles && !role.superuser);
    if (self || may) return {};
    return refuse("42501", "permission denied: it takes a superuser, or CREATEROLE");
  }

  Result<void> create_role(bool is_user) {
    Role made{.id = access_.next_role, .name = name(), .login = is_user};
    if (made.name.empty()) return syntax();
    if (auto may = may_change(made, false); !may) return may;
    if (made.name == "public" || made.name == "none" || made.name.starts_with("pg_")) return reserved(made.name);
    if (access_.find(made.name) != nullptr) return refuse("42710", "role \"{}\" already exists", made.name);
    if (auto done = options(made); !done) return done;
    ++access_.next_role;
    access_.roles.push_back(std::move(made));
    if (access_.secret.empty()) access_.secret = mock_verifier(room_.salt, "secret").stored_key;
    return {};
  }

  /// [WITH] [ENCRYPTED] PASSWORD 'x', and nothing else: any other option behind it would be taken as well.
  bool sets_password_alone() const {
    size_t at = at_;
    if (s_.is(at, "WITH")) ++at;
    if (s_.is(at, "ENCRYPTED")) ++at;
    return s_.is(at, "PASSWORD") && at + 2 == s_.tokens.size();
  }

  Result<void> alter_role() {
    const auto id = role();
    if (!id) return std::unexpected(id.error());
    const auto found = std::ranges::find(access_.roles, *id, &Role::id);
    if (found == access_.roles.end()) return *id == everybody ? syntax() : reserved(name_of(*id));
    if (auto may = may_change(*found, sets_password_alone()); !may) return may;
    if (accept("RENAME")) {
      if (!accept("TO")) return syntax();
      const std::string next = name();
      if (next.empty()) return syntax();
      if (access_.find(next) != nullptr) return refuse("42710", "role \"{}\" already exists", next);
      if (is_md5_verifier(found->verifier)) found->verifier.clear();  // the old name is in it
      found->name = next;
      return ended();
    }
    if (word("SET") || word("RESET") || word("IN"))
      return refuse("0A000", "settings of roles are not supported: clients set them");
    return options(*found);
  }

  Result<void> options(Role& role) {
    accept("WITH");
    while (more()) {
      if (auto taken = option(role); !taken) return taken;
    }
    return {};
  }

  bool flag(Role& role) {
    struct Flag {
      std::string_view word;
      bool Role::* field;
    };
    static constexpr std::array flags{Flag{"LOGIN", &Role::login},
                                      Flag{"SUPERUSER", &Role::superuser},
                                      Flag{"CREATEROLE", &Role::creates_roles},
                                      Flag{"CREATEDB", &Role::creates_databases},
                                      Flag{"INHERIT", &Role::inherits},
                                      Flag{"BYPASSRLS", &Role::bypasses_policies}};
    const std::string said = upper();
    for (const auto& [keyword, field] : flags) {
      if (said != keyword && said != "NO" + std::string{keyword}) continue;
      role.*field = said == keyword;
      ++at_;
      return true;
    }
    const bool idle = said.ends_with("REPLICATION");  // there is none
    return idle ? ++at_, true : false;
  }

  Result<void> option(Role& role) {
    const bool was_superuser = role.superuser, bypassed = role.bypasses_policies;
    if (flag(role)) {
      if (room_.rights.everything()) return {};
      if (role.bypasses_policies != bypassed) return refuse("42501", "must be superuser to change bypassrls attribute");
      return role.superuser && !was_superuser ? Result<void>{refuse("42501", "must be superuser to make a superuser")}
                                              : Result<void>{};
    }
    accept("ENCRYPTED");
    if (accept("PASSWORD")) return password(role);
    if (accept("VALID")) return accept("UNTIL") ? until(role) : Result<void>{syntax()};
    if (accept("CONNECTION")) {
      if (!accept("LIMIT")) return syntax();
      const bool below = accept_symbol("-");
      const std::string number = more() ? std::string{s_.at(at_++)} : std::string{};
      const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), role.connections_max);
      if (below && role.connections_max != 0) role.connections_max = -1;
      return error == std::errc{} && end == number.data() + number.size() ? Result<void>{} : Result<void>{syntax()};
    }
    if (accept("IN")) {
      if (!accept("ROLE") && !accept("GROUP")) return syntax();
      const auto groups = roles();
      if (!groups) return std::unexpected(groups.error());
      for (const uint64_t group : *groups) {
        if (auto may = may_admit(group); !may) return may;
        role.member_of.push_back({group, false});
      }
      return {};
    }
    if (word("ROLE") || word("ADMIN")) return refuse("0A000", "{} is not supported", upper());
    return syntax();
  }

  /// No message says any of it.
  Result<void> password(Role& role) {
    if (accept("NULL")) return role.verifier.clear(), Result<void>{};
    if (!more() || s_.tokens[at_].kind != TokenKind::string) return refuse("42601", "PASSWORD takes a text in quotes, or NULL");
    const std::string said = unquote(s_.at(at_++));
    if (said.empty()) return refuse("22023", "the password is empty");
    if (said.size() > password_bytes_max) return refuse("22023", "a password takes at most {} bytes", password_bytes_max);
    if (said == md5_verifier("", role.name)) return refuse("22023", "the password is empty");
    try {
      role.verifier = kept_of(said, room_.salt);
    } catch (const MissingLibrary& error) {
      return fail(Code::io, error.what(), "a password beyond ASCII needs it");
    }
    return {};
  }

  Result<void> until(Role& role) {
    const std::string when = more() ? unquote(s_.at(at_++)) : std::string{};
    const auto expiry = parse_password_expiry(when);
    if (!expiry) return refuse("22007", "VALID UNTIL takes a time as 2027-12-31 23:59, in UTC or with an offset such as +01");
    role.valid_until = *expiry;
    return {};
  }

  /// What still needs them is told: nothing of theirs goes along.
  Result<void> drop_roles() {
    const bool conditional = if_exists();
    do {
      const std::string called = name();
      const auto found = std::ranges::find(access_.roles, called, &Role::name);
      if (called.empty()) return syntax();
      if (found == access_.roles.end() && access_.find(called) != nullptr)
        return refuse("2BP01", "cannot drop role {} because it is required by the database system", called);
      if (found == access_.roles.end() && conditional) continue;
      if (found == access_.roles.end()) return refuse("42704", "role \"{}\" does not exist", called);
      if (auto may = may_change(*found, false); !may) return may;
      if (found->id == room_.rights.role()) return refuse("55006", "current user cannot be dropped");
      if (const std::string needs = needed_by(found->id); !needs.empty())
        return refuse("2BP01", "role \"{}\" cannot be dropped because some objects depend on it: {}", called, needs);
      for (Role& other : access_.roles)
        std::erase_if(other.member_of, [&](const Membership& one) { return one.role == found->id; });
      std::erase_if(access_.defaults, [&](const DefaultGrant& one) { return one.maker == found->id; });
      access_.roles.erase(found);
    } while (accept_symbol(","));
    return ended();
  }

  std::string named(uint64_t object) const {
    if (const auto scope = scope_name(room_.schema, object); !scope.empty()) return "schema " + std::string{scope};
    if (const auto table = room_.schema.tables.find(object); table != room_.schema.tables.end())
      return "table " + table->second.name;
    if (const auto view = room_.schema.views.find(object); view != room_.schema.views.end()) return "view " + view->second.name;
    return object == the_database ? "the database" : "";
  }

  std::string needed_by(uint64_t role) const {
    std::vector<std::string> all;
    for (const Owner& owner : access_.owners)
      if (owner.role == role && !named(owner.object).empty()) all.push_back("owner of " + named(owner.object));
    for (const Grant& grant : access_.grants)
      if (grant.role == role && !named(grant.object).empty()) all.push_back("privileges for " + named(grant.object));
    constexpr size_t told_max = 5;
    const size_t more_than_told = all.size() > told_max ? all.size() - told_max : 0;
    all.resize(std::min(all.size(), told_max));
    std::string text = fmt::format("{}", fmt::join(all, ", "));
    return more_than_told == 0 ? text : text + fmt::format(" and {} more", more_than_told);
  }

  Result<void> make_members(bool gives) {
    const bool option_alone = !gives && word("ADMIN") && word(1, "OPTION") && (at_ += 3, true);
    const auto groups = roles();
    if (!groups) return std::unexpected(groups.error());
    if (!accept(gives ? "TO" : "FROM")) return syntax();
    const auto members = roles();
    if (!members) return std::unexpected(members.error());
    const bool admin = gives && word("WITH") && word(1, "ADMIN") && (at_ += 3, true);
    granted_by();
    if (!gives && !accept("CASCADE")) accept("RESTRICT");
    for (const uint64_t group : *groups) {
      if (auto may = may_admit(group); !may) return may;
      for (const uint64_t member : *members) {
        if (gives && reaches(group, member))
          return refuse("0LP01", "role \"{}\" is a member of role \"{}\"", name_of(group), name_of(member));
        const auto role = std::ranges::find(access_.roles, member, &Role::id);
        if (role == access_.roles.end()) return syntax();
        const auto known = std::ranges::find(role->member_of, group, &Membership::role);
        if (gives && known == role->member_of.end()) role->member_of.push_back({group, admin});
        else if (gives) known->admin |= admin;
        else if (known != role->member_of.end() && option_alone) known->admin = false;
        else if (known != role->member_of.end()) role->member_of.erase(known);
      }
    }
    return ended();
  }

  std::string name_of(uint64_t role) const {
    const Role* const found = room_.roles.find(role);
    return found == nullptr ? "public" : found->name;
  }

  Result<void> may_admit(uint64_t group) {
    const Role* const by = room_.roles.find(room_.rights.role());
    if (room_.rights.everything()) return {};
    const bool admin = by != nullptr &&
                       std::ranges::any_of(by->member_of, [&](const Membership& one) { return one.role == group && one.admin; });
    const Role* const target = room_.roles.find(group);
    if (admin && target != nullptr && target->superuser) return refuse("42501", "must be superuser to alter superusers");
    if (admin || (by != nullptr && by->creates_roles && target != nullptr && !target->superuser)) return {};
    return refuse("42501", "must have admin option on role \"{}\"", name_of(group));
  }

  /// `from` is, or is a member of, `to`.
  bool reaches(uint64_t from, uint64_t to) const {
    if (from == to) return true;
    const Role* const role = access_.find(from);
    return role != nullptr && std::ranges::any_of(role->member_of, [&](const Membership& one) { return reaches(one.role, to); });
  }

  // Rights.

  struct Wanted {
    Rightset rights = 0;
    bool all = false;
    std::vector<std::pair<Right, std::vector<std::string>>> of_columns{};  // with none: ALL (columns)
  };

  Result<Wanted> wanted() {
    Wanted out;
    do {
      if (accept("MAINTAIN")) continue;  // dumps of PostgreSQL 17 name it; it gives no right here
      Rightset said = 0;
      if (accept("ALL")) {
        accept("PRIVILEGES");
        said = ~Rightset{0};
      } else {
        const std::string called = upper();
        const auto known =
            std::ranges::find(right_names, called == "TEMP" ? std::string_view{"TEMPORARY"} : std::string_view{called},
                              &std::pair<std::string_view, Right>::first);
        if (known == right_names.end())
          return more() ? std::unexpected<Error>{refuse("42601", "unrecognized privilege type \"{}\"", called)} : syntax();
        ++at_;
        said = static_cast<Rightset>(known->second);
      }
      if (!accept_symbol("(")) {
        out.all |= said == ~Rightset{0};
        out.rights |= said;
        continue;
      }
      std::vector<std::string> columns;
      do columns.push_back(name());
      while (accept_symbol(","));
      if (!accept_symbol(")")) return syntax();
      if (said != ~Rightset{0} && (said & ~of_columns) != 0)
        return refuse("0LP01", "a column has SELECT, INSERT, UPDATE and REFERENCES alone");
      for (const auto& [text, right] : right_names)
        if (has(said & of_columns, right)) out.of_columns.emplace_back(right, columns);
    } while (accept_symbol(","));
    return out;
  }

  /// Dumps may name a grantor that does not exist here.
  void granted_by() {
    if (!word("GRANTED") || !word(1, "BY")) return;
    at_ += 2;
    const Role* const named = room_.roles.find(name());
    if (named != nullptr && !named->superuser && named->id != room_.rights.role()) named_grantor_ = named->id;
  }

  struct Target {
    uint64_t id = 0;
    std::string kind;
    std::string name;
    Rightset possible = 0;
    const Table* table = nullptr;
    const View* view = nullptr;

    bool is_scope() const { return possible == of_schemas || possible == of_databases; }
  };

  Target target_of(const Object& object) const {
    const bool sequence = object.table != nullptr && Sequence::of(*object.table);
    const auto view = room_.schema.views.find(object.id);
    return {.id = object.id,
            .kind = sequence                  ? "sequence"
                    : object.table != nullptr ? "table"
                                              : "view",
            .name = object.name,
            .possible = sequence ? of_sequences : of_tables,
            .table = object.table,
            .view = view == room_.schema.views.end() ? nullptr : &view->second};
  }

  /// ALL TABLES IN SCHEMA a, b; DATABASE d; SCHEMA s; FUNCTION "f(integer)"; [TABLE | SEQUENCE] a, b
  Result<std::vector<Target>> targets() {
    std::vector<Target> all;
    if (word("ALL") && (word(1, "TABLES") || word(1, "SEQUENCES"))) {
      const bool sequences = word(1, "SEQUENCES");
      at_ += 2;
      if (!accept("IN") || !accept("SCHEMA")) return syntax();
      do {
        if (accept_system_schema()) continue;
        const auto scope = schema();
        if (!scope) return std::unexpected(scope.error());
        for (const auto& [id, table] : room_.schema.tables)
          if (scope_of(room_.schema, table.name) == scope->id && Sequence::of(table).has_value() == sequences)
            all.push_back(target_of({id, table.name, &table}));
        for (const auto& [id, view] : room_.schema.views)
          if (!sequences && scope_of(room_.schema, view.name) == scope->id) all.push_back(target_of({id, view.name, nullptr}));
      } while (accept_symbol(","));
      return all;
    }
    if (accept("DATABASE")) {
      do all.push_back({the_database, "database", name(), of_databases});
      while (accept_symbol(","));
      return all;
    }
    if (accept("SCHEMA")) {
      do {
        if (accept_system_schema()) continue;
        const auto scope = schema();
        if (!scope) return std::unexpected(scope.error());
        all.push_back({scope->id, "schema", scope->name, of_schemas});
      } while (accept_symbol(","));
      return all;
    }
    for (const char* const other : {"TYPE", "DOMAIN", "LANGUAGE"})
      if (word(other)) return refuse("0A000", "rights on a {} are not supported: everybody may use it", to_lower(other));
    const bool functions = accept("FUNCTION") || accept("PROCEDURE") || accept("ROUTINE");
    if (!functions && !accept("TABLE")) accept("SEQUENCE");
    do {
      auto one = object();
      if (!one) return std::unexpected(one.error());
      if (functions && (one->table != nullptr || !is_routine(room_.schema.views.at(one->id))))
        return refuse("42809", "{} is not a function: write its stored name, such as \"f(integer)\"", one->name);
      all.push_back(functions ? Target{one->id, "function", one->name, of_functions} : target_of(*one));
    } while (accept_symbol(","));
    return all;
  }

  /// The catalogs have no grants: they show each role what it may see.
  bool accept_system_schema() {
    const std::string called = at_name() ? folded_name(s_, at_) : "";
    if (called != "pg_catalog" && called != "information_schema") return false;
    ++at_;
    return true;
  }

  Result<uint32_t> column_of(const Target& target, const std::string& called) {
    const Column* const column = target.table != nullptr ? target.table->find_column(called) : nullptr;
    if (column != nullptr) return column->id;
    if (target.view != nullptr)
      return refuse("0A000", "rights on columns of a view are not supported: grant them on the view \"{}\"", target.name);
    return refuse("42703", "column \"{}\" of relation \"{}\" does not exist", called, target.name);
  }

  /// The objects that ALTER DEFAULT PRIVILEGES is about.
  struct Future {
    std::vector<uint64_t> makers{};
    std::vector<uint64_t> schemas{};
  };

  /// `future`: nullptr for objects that exist.
  Result<void> grant(bool gives, const Future* future) {
    const bool option_alone = !gives && word("GRANT") && word(1, "OPTION") && (at_ += 3, true);
    const auto rights = wanted();
    if (!rights) return std::unexpected(rights.error());
    if (!accept("ON")) return syntax();
    std::vector<Target> on;
    const auto kind = std::ranges::find(default_kinds, upper(), &DefaultKind::word);
    if (future == nullptr) {
      auto found = targets();
      if (!found) return std::unexpected(found.error());
      on = *std::move(found);
    } else if (kind != default_kinds.end() || (gives && word("TYPES"))) {
      ++at_;
    } else {
      return word("TYPES") ? refuse("0A000", "rights on types are not supported: everybody may use them") : syntax();
    }
    if (!accept(gives ? "TO" : "FROM")) return syntax();
    const auto to = grantees(true);
    if (!to) return std::unexpected(to.error());
    const bool option = gives && word("WITH") && word(1, "GRANT") && (at_ += 3, true);
    granted_by();
    const bool cascades = accept("CASCADE");
    if (!cascades) accept("RESTRICT");
    if (auto done = ended(); !done) return done;
    if (future != nullptr)
      return kind == default_kinds.end() ? Result<void>{} : by_default(gives, option_alone, option, *rights, *kind, *future, *to);
    for (const Target& target : on) {
      for (const uint64_t role : *to) {
        if (auto done = grant_on(target, gives, option_alone, option, *rights, role); !done) return done;
      }
      if (!gives && revoke_dependent(target) && !cascades) {
        sqlstate_ = "2BP01";
        return fail(Code::refused, "dependent privileges exist", "use CASCADE to revoke them too");
      }
    }
    return {};
  }

  /// Returns whether any rights have lost the grant option that they were given by.
  bool revoke_dependent(const Target& target) {
    if (!target.is_scope()) return revoke_abandoned(access_, target.id);
    const std::vector<Grant> before = grants_on_scope(access_, target.id);
    if (!revoke_abandoned(access_, target.id)) return false;
    const std::vector<Grant> after = grants_on_scope(access_, target.id);
    for (const Grant& was : before) {
      const auto is = std::ranges::find(after, was.role, &Grant::role);
      const Rightset kept = implicit_rights(access_, target.id) | (is == after.end() ? 0 : is->rights);
      note_revocation(access_, {target.id, was.role, was.rights & ~kept});
    }
    return true;
  }

  Result<void> grant_on(const Target& target, bool gives, bool option_alone, bool option, const Wanted& wanted, uint64_t role) {
    const auto one = [&](Rightset rights, uint32_t column) -> Result<void> {
      if (!room_.rights.may_grant(rights, target.id, column))
        return refuse("42501", "permission denied for {} {}", target.kind, target.name);
      const bool restricts = rights == of_functions && role == everybody;  // which takes an entry, and not the right
      if (restricts && (option || option_alone)) return refuse("0LP01", "grant options can only be granted to roles");
      const bool owns = room_.rights.owns(target.id);
      if (restricts && !owns) return refuse("42501", "must be owner of function {}", target.name);
      if (restricts) rights = static_cast<Rightset>(Right::restricted);
      const Grant said{target.id, column, role, option_alone ? 0 : rights, option || option_alone ? rights : 0};
      if (!gives && target.is_scope() && (owns || role != everybody)) note_revocation(access_, {target.id, role, said.rights});
      if (gives == restricts) revoke_grant(access_, said, room_.rights);
      else if (owns && gives && named_grantor_) add_grant(access_, said, *named_grantor_);
      else add_grant(access_, said, room_.rights);
      return {};
    };
    const Rightset whole = wanted.all ? target.possible : wanted.rights;
    if ((whole & ~target.possible) != 0) return refuse("0LP01", "invalid privilege type for {} {}", target.kind, target.name);
    if (whole != 0) {
      if (auto done = one(whole, all_columns); !done) return done;
    }
    for (const auto& [right, columns] : wanted.of_columns) {
      for (const std::string& called : columns) {
        const auto column = column_of(target, called);
        if (!column) return std::unexpected(column.error());
        if (auto done = one(static_cast<Rightset>(right), *column); !done) return done;
      }
    }
    return {};
  }

  Result<void> by_default(bool gives, bool option_alone, bool option, const Wanted& wanted, const DefaultKind& kind,
                          const Future& future, const std::vector<uint64_t>& to) {
    const Rightset rights = wanted.all ? kind.possible : wanted.rights;
    if ((rights & ~kind.possible) != 0 || rights == 0)
      return refuse("0LP01", "invalid privilege type for {}", to_lower(kind.word));
    if (kind.on == DefaultsOn::schemas && future.schemas.front() != the_database)
      return refuse("0LP01", "cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS");
    for (const uint64_t maker : future.makers) {
      if (!room_.rights.acts_as(maker))
        return refuse("42501", "permission denied to change default privileges of \"{}\"", name_of(maker));
      for (const uint64_t scope : future.schemas) {
        for (const uint64_t role : to) {
          DefaultGrant said{maker, kind.on == DefaultsOn::sequences, role, rights, option ? rights : 0, kind.on, scope};
          // The defaults of a schema only add to those of the database.
          const bool restricts = kind.on == DefaultsOn::functions && role == everybody && scope == the_database && !option_alone;
          if (restricts) said.rights = static_cast<Rightset>(Right::restricted);
          change_default(access_.defaults, said, gives != restricts, option_alone);
        }
      }
    }
    return {};
  }

  /// ALTER DEFAULT PRIVILEGES [FOR ROLE a, b] [IN SCHEMA c, d] GRANT | REVOKE ...
  Result<void> default_privileges() {
    Future future{.makers = {room_.rights.role()}};
    while (word("FOR") || word("IN")) {
      const bool of_roles = word("FOR");
      at_ += 2;
      if (of_roles) {
        auto said = roles();
        if (!said) return std::unexpected(said.error());
        future.makers = *std::move(said);
        continue;
      }
      do {
        const auto scope = schema();
        if (!scope) return std::unexpected(scope.error());
        future.schemas.push_back(scope->id);
      } while (accept_symbol(","));
    }
    if (future.schemas.empty()) future.schemas = {the_database};
    const bool gives = word("GRANT");
    if (!gives && !word("REVOKE")) return syntax();
    ++at_;
    return grant(gives, &future);
  }

  // Owners.

  /// ... SET (audit = true), or RESET (audit); the same with security_invoker
  Result<void> set_option(const Object& target) {
    const bool sets = accept("SET");
    if ((!sets && !accept("RESET")) || !accept_symbol("(")) return syntax();
    const bool audits = accept("AUDIT");
    if (!audits && !accept("SECURITY_INVOKER")) return syntax();
    const std::string value = sets && accept_symbol("=") && more() ? to_lower(unquote(s_.at(at_++))) : sets ? "true" : "false";
    if (!accept_symbol(")")) return syntax();
    const bool is_on = value == "true" || value == "on" || value == "yes" || value == "1";
    if (audits) {
      if (!room_.rights.everything()) return refuse("42501", "permission denied: it takes a superuser to say what is audited");
    } else {
      if (!room_.rights.owns(target.id)) return refuse("42501", "must be owner of view {}", target.name);
      if (target.table != nullptr || is_routine(room_.schema.views.at(target.id)))
        return refuse("42809", "\"{}\" is not a view", target.name);
      if (!is_on && value != "false" && value != "off" && value != "no" && value != "0")
        return refuse("22023", "invalid value for boolean option \"security_invoker\": {}", value);
    }
    std::vector<uint64_t>& marked = audits ? access_.audited : access_.invoker_views;
    std::erase(marked, target.id);
    if (is_on) marked.push_back(target.id);
    return ended();
  }

  /// ALTER TABLE | VIEW | SEQUENCE | SCHEMA [IF EXISTS] name OWNER TO role
  Result<void> alter_owner() {
    const bool conditional = if_exists();
    accept("ONLY");
    const auto target = s_.is(1, "SCHEMA") ? schema() : object();
    if (!target) return conditional ? Result<void>{} : std::unexpected(target.error());
    if (!word("OWNER")) return set_option(*target);
    at_ += 2;
    const auto next = role();
    if (!next) return std::unexpected(next.error());
    if (!room_.rights.owns(target->id)) return refuse("42501", "must be owner of {}", target->name);
    if (!room_.rights.acts_as(*next)) return refuse("42501", "must be member of role \"{}\"", name_of(*next));
    set_owner(access_, target->id, *next);
    const View* const query = room_.schema.find_view(target->name + std::string{materialized_query_suffix});
    if (query != nullptr && room_.rights.owns(query->id)) set_owner(access_, query->id, *next);
    return ended();
  }

  Result<void> reassign() {
    if (!accept("BY")) return syntax();
    const auto from = roles();
    if (!from) return std::unexpected(from.error());
    if (!accept("TO")) return syntax();
    const auto to = role();
    if (!to) return std::unexpected(to.error());
    for (const uint64_t old : *from) {
      if (!room_.rights.acts_as(old) || !room_.rights.acts_as(*to))
        return refuse("42501", "permission denied to reassign objects");
      for (Owner& owner : access_.owners)
        if (owner.role == old) owner.role = *to;
    }
    return ended();
  }

  /// Rights go; tables do not, for rows would go with them.
  Result<void> drop_owned() {
    if (!accept("BY")) return syntax();
    const auto whose = grantees(false);
    if (!whose) return std::unexpected(whose.error());
    for (const uint64_t role : *whose) {
      if (!room_.rights.acts_as(role)) return refuse("42501", "permission denied to drop objects");
      const auto owned = std::ranges::find_if(access_.owners, [&](const Owner& owner) {
        return owner.role == role && owner.object != the_database && !named(owner.object).empty();
      });
      if (owned != access_.owners.end())
        return refuse("0A000", "DROP OWNED does not drop tables: {} is one, drop it or REASSIGN OWNED first",
                      named(owned->object));
      std::set<uint64_t> passed_on;
      for (const Grant& grant : access_.grants)
        if (grant.role == role && grant.grantable != 0) passed_on.insert(grant.object);
      std::erase_if(access_.grants, [&](const Grant& grant) { return grant.role == role; });
      for (const uint64_t object : passed_on) revoke_abandoned(access_, object);
      std::erase_if(access_.defaults, [&](const DefaultGrant& grant) { return grant.role == role || grant.maker == role; });
    }
    if (!accept("CASCADE")) accept("RESTRICT");
    return ended();
  }

  /// SET ddb.size_limit { = | TO } { 'size' | DEFAULT }, or RESET ddb.size_limit.
  Result<void> limit_size() {
    const bool sets = accept("SET");
    if ((!sets && !accept("RESET")) || !accept("DDB") || !accept_symbol(".") || !accept("SIZE_LIMIT")) return syntax();
    if (!room_.rights.everything()) return refuse("42501", "permission denied to set parameter \"ddb.size_limit\"");
    access_.size_limit = 0;
    if (sets && !accept("TO") && !accept_symbol("=")) return syntax();
    if (!sets || accept("DEFAULT")) return ended();
    if (!more()) return syntax();
    std::string text{s_.cut({at_, s_.tokens.size()})};
    std::erase_if(text, [](char c) { return c == ' ' || c == '\''; });
    access_.size_limit = parse_size(text).value_or(0);
    if (access_.size_limit != 0) return {};
    sqlstate_ = "22023";
    return fail(Code::usage, fmt::format("invalid value for parameter \"ddb.size_limit\": \"{}\"", text),
                "write a size such as '10GB', or DEFAULT for no limit");
  }

  const AccessRoom& room_;
  Access& access_;
  std::string& sqlstate_;
  std::optional<uint64_t> named_grantor_;  // by GRANTED BY, with which an owner restores what another role has granted
};

}  // namespace

std::optional<AccessStatement> access_statement(const ParsedStatement& s) {
  const auto about_roles = [&](size_t at) { return s.is(at, "ROLE") || s.is(at, "USER") || s.is(at, "GROUP"); };
  if (s.is(0, "CREATE") && about_roles(1)) return AccessStatement{AccessKind::roles, "CREATE ROLE"};
  if (s.is(0, "ALTER") && about_roles(1)) return AccessStatement{AccessKind::roles, "ALTER ROLE"};
  if (s.is(0, "DROP") && about_roles(1)) return AccessStatement{AccessKind::roles, "DROP ROLE"};
  if (s.is(0, "ALTER") && s.is(1, "DATABASE") && s.is_name(2) && s.is(6, "SIZE_LIMIT"))
    return AccessStatement{AccessKind::grants, "ALTER DATABASE"};
  if (s.is(0, "DROP") && s.is(1, "OWNED")) return AccessStatement{AccessKind::grants, "DROP OWNED"};
  if (s.is(0, "REASSIGN") && s.is(1, "OWNED")) return AccessStatement{AccessKind::grants, "REASSIGN OWNED"};
  if (s.is(0, "ALTER") && s.is(1, "DEFAULT") && s.is(2, "PRIVILEGES"))
    return AccessStatement{AccessKind::grants, "ALTER DEFAULT PRIVILEGES"};
  if ((s.is(0, "SET") || s.is(0, "RESET")) && s.is(1, "ROLE"))
    return AccessStatement{AccessKind::self, s.is(0, "SET") ? "SET" : "RESET"};
  if (s.is(0, "GRANT") || s.is(0, "REVOKE")) {
    const bool rights = find_word(s, {0, s.tokens.size()}, "ON") < s.tokens.size();
    const std::string verb = s.is(0, "GRANT") ? "GRANT" : "REVOKE";
    return AccessStatement{rights ? AccessKind::grants : AccessKind::roles, rights ? verb : verb + " ROLE"};
  }
  const size_t count = s.tokens.size();
  const bool owner = s.is(0, "ALTER") && count >= 6 && s.is(count - 3, "OWNER") && s.is(count - 2, "TO");
  const size_t setting =
      find_word(s, {0, count}, "SET") < count ? find_word(s, {0, count}, "SET") : find_word(s, {0, count}, "RESET");
  const bool option =
      s.is(0, "ALTER") && s.symbol(setting + 1, "(") && (s.is(setting + 2, "AUDIT") || s.is(setting + 2, "SECURITY_INVOKER"));
  if ((owner && s.is(1, "SCHEMA")) || ((owner || option) && (s.is(1, "TABLE") || s.is(1, "VIEW") || s.is(1, "SEQUENCE")))) {
    std::string kind{s.at(1)};
    for (char& c : kind) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    return AccessStatement{AccessKind::grants, "ALTER " + kind};
  }
  return std::nullopt;
}

std::vector<std::string> databases_named(const ParsedStatement& s) {
  std::vector<std::string> names;
  const size_t on = s.is(0, "ALTER") ? 0 : find_word(s, {0, s.tokens.size()}, "ON");
  if (!s.is(on + 1, "DATABASE")) return names;
  for (size_t i = on + 2; s.is_name(i) && (names.empty() || s.symbol(i - 1, ",")); i += 2)
    names.push_back(s.is(i, "CURRENT_CATALOG") ? "" : folded_name(s, i));
  return names;
}

Result<void> apply(const ParsedStatement& s, const AccessRoom& room, Access& access, std::string& sqlstate) {
  return Statement{s, room, access, sqlstate}.run();
}

namespace {

bool is_member(const Access& roles, uint64_t member, uint64_t group) {
  const Role* const role = roles.find(member);
  return member == group || (role != nullptr && std::ranges::any_of(role->member_of, [&](const Membership& one) {
                               return is_member(roles, one.role, group);
                             }));
}

}  // namespace

Result<uint64_t> role_to_be(const ParsedStatement& s, const Access& roles, uint64_t self, std::string& sqlstate) {
  if (s.is(0, "RESET") || s.is(2, "NONE")) return self;
  const std::string name = s.tokens.size() > 2 && s.is_name(2) ? folded_name(s, 2) : std::string{};
  const Role* const wanted = roles.find(name);
  sqlstate = "22023";
  if (wanted == nullptr) return fail(Code::refused, fmt::format("role \"{}\" does not exist", name));
  const Role* const own = roles.find(self);
  sqlstate = "42501";
  if (self != everybody && !(own != nullptr && own->superuser) && !is_member(roles, self, wanted->id))
    return fail(Code::refused, fmt::format("permission denied to set role \"{}\"", name));
  return wanted->id;
}

void own(Access& access, const Schema& schema, const std::vector<uint64_t>& objects, uint64_t maker) {
  for (const uint64_t object : objects) {
    if (maker != everybody && access.owner_of(object) == everybody) access.owners.push_back({object, maker});
    for (const Grant& grant : default_grants(access, schema, object, maker)) add_grant(access, grant, GrantSource::owner);
  }
}

std::vector<Grant> default_grants(const Access& access, const Schema& schema, uint64_t object, uint64_t maker) {
  const Table* const table = schema.tables.contains(object) ? &schema.tables.at(object) : nullptr;
  if (access.defaults.empty() || (table == nullptr && !schema.views.contains(object))) return {};
  const std::string& name = table != nullptr ? table->name : schema.views.at(object).name;
  const uint64_t scope = scope_of(schema, name);
  DefaultsOn kind = scope == the_database                                     ? DefaultsOn::schemas
                    : table == nullptr && is_routine(schema.views.at(object)) ? DefaultsOn::functions
                                                                              : DefaultsOn::tables;
  if (table != nullptr) kind = Sequence::of(*table) ? DefaultsOn::sequences : DefaultsOn::tables;
  std::vector<Grant> out;
  for (const DefaultGrant& one : access.defaults)
    if (one.maker == maker && one.kind() == kind && (one.schema == the_database || one.schema == scope))
      out.push_back({object, all_columns, one.role, one.rights, one.grantable});
  // EXECUTE for PUBLIC is stored as the absence of a restriction.
  if (std::ranges::any_of(out, [](const Grant& one) { return one.role == everybody && one.rights == of_functions; }))
    std::erase_if(out, [](const Grant& one) { return one.role == everybody; });
  return out;
}

std::string_view to_string(DefaultsOn kind) { return std::ranges::find(default_kinds, kind, &DefaultKind::on)->word; }

SqlResult<void> may_call(const Rights& rights, const Schema& schema, std::string_view function) {
  const View* const view = rights.everything() ? nullptr : schema.find_view(function);
  if (view == nullptr || rights.may_execute(view->id)) return {};
  return std::unexpected(SqlError{denied("function", function, Right::execute), "42501", std::nullopt});
}

std::string folded_name(const ParsedStatement& s, size_t token) {
  return s.tokens[token].kind == TokenKind::word ? to_lower(s.at(token)) : unquote(s.at(token));
}

std::string_view to_string(Right right) {
  const auto found = std::ranges::find(right_names, right, &std::pair<std::string_view, Right>::second);
  return found == right_names.end() ? std::string_view{} : found->first;
}

Error denied(std::string_view kind, std::string_view name, Right right) {
  return {Code::refused,
          fmt::format("permission denied for {} {}", kind, name),
          fmt::format("its owner can GRANT {} ON {}", to_string(right), name),
          {}};
}

}  // namespace ddb::sql
