#include "sql/parse/access_statement.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>

#include "base/size_text.hpp"
#include "sql/parse/password_expiry.hpp"
#include "sql/parse/token_cursor.hpp"

namespace ddb::sql {

namespace {

constexpr std::array<std::pair<std::string_view, bool Role::*>, 6> role_flags{{{"LOGIN", &Role::login},
                                                                               {"SUPERUSER", &Role::superuser},
                                                                               {"CREATEROLE", &Role::creates_roles},
                                                                               {"CREATEDB", &Role::creates_databases},
                                                                               {"INHERIT", &Role::inherits},
                                                                               {"BYPASSRLS", &Role::bypasses_policies}}};

bool names_rights(const ParsedStatement& s) { return find_word(s, s.all(), "ON") < s.tokens.size(); }

/// Throws Error.
class AccessParser : TokenCursor {
 public:
  explicit AccessParser(const ParsedStatement& s) : TokenCursor{s, s.all()} {}

  AccessRequest whole() {
    AccessRequest parsed = statement();
    require(!more());
    return parsed;
  }

 private:
  using On = request::On;

  AccessRequest statement() {
    if (phrase("SET", "ROLE")) return request::SetRole{accept("NONE") ? "" : name()};
    if (phrase("RESET", "ROLE")) return request::SetRole{};
    if (phrase("ALTER", "DEFAULT", "PRIVILEGES")) return default_privileges();
    if (phrase("ALTER", "DATABASE")) return size_limit();
    if (phrase("DROP", "OWNED")) return owned_by(false);
    if (phrase("REASSIGN", "OWNED")) return owned_by(true);
    for (const std::string_view noun : {"ROLE", "USER", "GROUP"}) {
      if (phrase("CREATE", noun))
        return role_options({.name = name(), .creates = true, .flags = {{&Role::login, noun == "USER"}}});
      if (phrase("ALTER", noun)) return alter_role();
      if (phrase("DROP", noun)) return drop_roles();
    }
    if (accept("ALTER")) return alter_object();
    return names_rights(s_) ? AccessRequest{grant_rights({})} : grant_roles();
  }

  // Words and names.

  void require(bool holds) const {
    if (holds) return;
    const std::string where = more() ? fmt::format("or near \"{}\"", s_.at(at_)) : "end of input";
    throw Error{Code::usage, "syntax error at " + where}.with(SqlState::syntax_error);
  }

  /// Takes all of these keywords, or none.
  bool phrase(std::string_view first, std::string_view second, std::string_view third = {}) {
    if (!word(first) || !word(1, second) || (!third.empty() && !word(2, third))) return false;
    at_ += third.empty() ? 2 : 3;
    return true;
  }

  std::string value() {
    require(more());
    return unquote(s_.at(at_++));
  }

  std::string name() {
    require(at_name() && !s_.name(at_).empty());
    return s_.tokens[at_].kind == TokenKind::word ? to_lower(value()) : value();
  }

  std::string role() {
    accept("GROUP");
    if (!accept("CURRENT_USER") && !accept("CURRENT_ROLE") && !accept("SESSION_USER")) return name();
    if (accept_symbol("(")) require(accept_symbol(")"));
    return {};
  }

  request::Object object() {
    std::string first = name();
    return accept_symbol(".") ? request::Object{name(), std::move(first)} : request::Object{std::move(first)};
  }
  request::Object schema() { return {name()}; }
  request::Object database() { return {accept("CURRENT_CATALOG") ? "" : name()}; }

  template <class Item>
  std::vector<Item> list(Item (AccessParser::*item)()) {
    std::vector<Item> all;
    do all.push_back((this->*item)());
    while (accept_symbol(","));
    return all;
  }
  request::Names roles() { return list(&AccessParser::role); }

  bool gives() {
    if (accept("GRANT")) return true;
    require(accept("REVOKE"));
    return false;
  }
  bool cascades() { return !accept("RESTRICT") && accept("CASCADE"); }

  // Roles.

  AccessRequest alter_role() {
    request::DefineRole out{.name = role()};
    if (const bool adds = phrase("ADD", "USER"); adds || phrase("DROP", "USER"))
      return request::GrantRoles{.gives = adds, .groups = {out.name}, .members = roles()};
    if (word("SET") || word("RESET") || word("IN"))
      throw access_error(SqlState::feature_not_supported, "settings of roles are not supported: clients set them");
    if (!phrase("RENAME", "TO")) return role_options(std::move(out));
    out.new_name = name();
    return out;
  }

  request::DefineRole role_options(request::DefineRole out) {
    for (accept("WITH"); more(); ++out.options) {
      if (phrase("ENCRYPTED", "PASSWORD") || accept("PASSWORD")) out.password = password();
      else if (phrase("VALID", "UNTIL")) out.valid_until = expiry();
      else if (phrase("CONNECTION", "LIMIT")) out.connections_max = connection_limit();
      else if (phrase("IN", "ROLE") || phrase("IN", "GROUP")) std::ranges::move(roles(), std::back_inserter(out.groups));
      else if (accept("ROLE") || accept("USER")) out.members = roles();
      else if (accept("ADMIN")) out.admins = roles();
      else if (accept("SYSID")) value();
      else if (!accept("REPLICATION") && !accept("NOREPLICATION")) out.flags.push_back(flag());
    }
    return out;
  }

  std::pair<bool Role::*, bool> flag() {
    const auto is_next = [&](const auto& one) { return word(one.first) || word("NO" + std::string{one.first}); };
    const auto* const found = std::ranges::find_if(role_flags, is_next);
    require(found != role_flags.end());
    return {found->second, s_.is(at_++, found->first)};
  }

  std::string password() {
    if (accept("NULL")) return {};
    if (!more() || s_.tokens[at_].kind != TokenKind::string)
      throw access_error(SqlState::syntax_error, "PASSWORD takes a text in quotes, or NULL");
    std::string said = value();
    if (said.empty()) throw access_error(SqlState::invalid_parameter_value, "the password is empty");
    if (said.size() > password_bytes_max)
      throw access_error(SqlState::invalid_parameter_value, fmt::format("a password takes at most {} bytes", password_bytes_max));
    return said;
  }

  int64_t expiry() {
    if (const auto time = parse_password_expiry(value())) return *time;
    throw access_error(SqlState::invalid_datetime_format,
                       "VALID UNTIL takes a time as 2027-12-31 23:59, in UTC or with an offset such as +01");
  }

  int64_t connection_limit() {
    const bool is_negative = accept_symbol("-");
    require(more());
    const std::string_view digits = s_.at(at_);
    int64_t limit = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), limit);
    require(error == std::errc{} && end == digits.data() + digits.size());
    ++at_;
    return is_negative && limit != 0 ? -1 : limit;
  }

  request::DropRoles drop_roles() {
    const bool if_exists = phrase("IF", "EXISTS");
    return {list(&AccessParser::name), if_exists};
  }

  request::GrantRoles grant_roles() {
    request::GrantRoles out{.gives = gives()};
    out.option = !out.gives && phrase("ADMIN", "OPTION", "FOR");
    out.groups = roles();
    require(accept(out.gives ? "TO" : "FROM"));
    out.members = roles();
    if (out.gives) out.option = phrase("WITH", "ADMIN", "OPTION");
    if (phrase("GRANTED", "BY")) role();
    if (!out.gives) cascades();
    return out;
  }

  // Rights.

  request::GrantRights default_privileges() {
    request::GrantRights out{.on = On::future_objects, .makers = {""}};
    for (;;) {
      if (phrase("FOR", "ROLE") || phrase("FOR", "USER")) out.makers = roles();
      else if (phrase("IN", "SCHEMA")) std::ranges::move(list(&AccessParser::schema), std::back_inserter(out.objects));
      else return grant_rights(std::move(out));
    }
  }

  request::GrantRights grant_rights(request::GrantRights out) {
    out.gives = gives();
    out.option = !out.gives && phrase("GRANT", "OPTION", "FOR");
    do add_right(out);
    while (accept_symbol(","));
    require(accept("ON"));
    if (out.on == On::future_objects) out.future = future_kind();
    else targets(out);
    require(accept(out.gives ? "TO" : "FROM"));
    out.grantees = roles();
    if (out.gives) out.option = phrase("WITH", "GRANT", "OPTION");
    if (phrase("GRANTED", "BY")) out.grantor = role();
    out.cascades = cascades();
    return out;
  }

  void add_right(request::GrantRights& out) {
    if (accept("MAINTAIN") || accept("RULE")) return;  // other versions of PostgreSQL have them; they give no right here
    const bool all = phrase("ALL", "PRIVILEGES") || accept("ALL");
    const Rightset said = all ? column_rights : static_cast<Rightset>(right());
    if (!accept_symbol("(")) {
      if (all) out.all = true;
      else out.rights |= said;
      return;
    }
    for (std::string& column : list(&AccessParser::name)) out.columns.emplace_back(said, std::move(column));
    require(accept_symbol(")"));
    if ((said & ~column_rights) != 0)
      throw access_error(SqlState::invalid_grant_operation, "a column has SELECT, INSERT, UPDATE and REFERENCES alone");
  }

  Right right() {
    if (accept("TEMP")) return Right::temporary;
    for (const Right one : each_right(~Rightset{0}))
      if (accept(to_string(one))) return one;
    require(more());
    throw access_error(SqlState::syntax_error, fmt::format("unrecognized privilege type \"{}\"", upper()));
  }

  DefaultsOn future_kind() {
    if (accept("ROUTINES")) return DefaultsOn::functions;
    for (const DefaultsOn kind : {DefaultsOn::tables, DefaultsOn::sequences, DefaultsOn::functions, DefaultsOn::schemas})
      if (accept(to_string(kind))) return kind;
    require(accept("TYPES"));
    return DefaultsOn::unrecorded;
  }

  void targets(request::GrantRights& out) {
    if (s_.is_any(at_, {"FOREIGN", "LARGE", "TABLESPACE", "PARAMETER"}) && s_.is_name(at_ + 1) &&
        !s_.is_any(at_ + 1, {"TO", "FROM"}))
      throw access_error(SqlState::feature_not_supported,
                         "rights on foreign data, large objects, tablespaces and parameters are not supported");
    const bool is_noun = !word(1, "TO") && !word(1, "FROM") && s_.is_name(at_ + 1);  // and not the name of a table
    if (is_noun && (accept("TYPE") || accept("DOMAIN") || accept("LANGUAGE"))) out.on = On::types;
    else if (phrase("ALL", "TABLES")) out.on = On::all_tables;
    else if (phrase("ALL", "SEQUENCES")) out.on = On::all_sequences;
    else if (accept("DATABASE")) out.on = On::databases;
    else if (accept("SCHEMA")) out.on = On::schemas;
    else if (accept("FUNCTION") || accept("PROCEDURE") || accept("ROUTINE")) out.on = On::routines;
    else if (!accept("TABLE")) accept("SEQUENCE");
    if (out.on == On::all_tables || out.on == On::all_sequences) require(phrase("IN", "SCHEMA"));
    if (out.on <= On::routines) out.objects = list(&AccessParser::object);
    else out.objects = list(out.on == On::databases ? &AccessParser::database : &AccessParser::schema);
  }

  // Owners and options.

  /// { TABLE | VIEW | SEQUENCE | SCHEMA } [IF EXISTS] name { OWNER TO role | SET (option [= value]) | RESET (option) }
  request::AlterObject alter_object() {
    using Sets = request::AlterObject::Sets;
    request::AlterObject out{.is_schema = s_.is(at_++, "SCHEMA")};
    out.if_exists = phrase("IF", "EXISTS");
    accept("ONLY");
    out.object = out.is_schema ? schema() : object();
    if (phrase("OWNER", "TO")) {
      out.owner = role();
      return out;
    }
    out.value = accept("SET");
    require((out.value || accept("RESET")) && accept_symbol("("));
    out.sets = accept("AUDIT") ? Sets::audit : Sets::security_invoker;
    require(out.sets == Sets::audit || accept("SECURITY_INVOKER"));
    if (out.value && accept_symbol("=")) {
      const std::string said = to_lower(value());
      out.value = said == "true" || said == "on" || said == "yes" || said == "1";
      if (out.sets != Sets::audit && !out.value && said != "false" && said != "off" && said != "no" && said != "0")
        throw access_error(SqlState::invalid_parameter_value, "invalid value for boolean option \"security_invoker\": " + said);
    }
    require(accept_symbol(")"));
    return out;
  }

  request::OwnedBy owned_by(bool reassigns) {
    require(accept("BY"));
    request::OwnedBy out{roles()};
    require(!reassigns || accept("TO"));
    if (reassigns) out.heir = role();
    else out.cascades = cascades();
    return out;
  }

  /// name SET ddb.size_limit { = | TO } { 'size' | DEFAULT }, or name RESET ddb.size_limit.
  request::LimitSize size_limit() {
    request::LimitSize out{database().name};
    const bool sets = accept("SET");
    require((sets || accept("RESET")) && accept("DDB") && accept_symbol(".") && accept("SIZE_LIMIT"));
    require(!sets || accept("TO") || accept_symbol("="));
    if (!sets || accept("DEFAULT")) return out;
    std::string size = value();
    while (more()) size += value();
    std::erase(size, ' ');
    out.bytes = parse_size(size).value_or(0);
    if (out.bytes != 0) return out;
    throw Error{Code::usage, fmt::format("invalid value for parameter \"ddb.size_limit\": \"{}\"", size),
                "write a size such as '10GB', or DEFAULT for no limit"}
        .with(SqlState::invalid_parameter_value);
  }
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
    const bool rights = names_rights(s);
    const std::string verb = s.is(0, "GRANT") ? "GRANT" : "REVOKE";
    return AccessStatement{rights ? AccessKind::grants : AccessKind::roles, rights ? verb : verb + " ROLE"};
  }
  if (!s.is(0, "ALTER") || !s.is_any(1, {"TABLE", "VIEW", "SEQUENCE", "SCHEMA"})) return std::nullopt;
  const size_t name = s.head.name.first + (s.is(s.head.name.first, "ONLY") ? 1 : 0);
  const size_t verb = name + (s.symbol(name + 1, ".") ? 3 : 1);
  const bool owner = s.is(verb, "OWNER") && s.is(verb + 1, "TO") && verb + 3 == s.tokens.size();
  const bool option =
      s.is_any(verb, {"SET", "RESET"}) && s.symbol(verb + 1, "(") && s.is_any(verb + 2, {"AUDIT", "SECURITY_INVOKER"});
  if (owner || (option && !s.is(1, "SCHEMA"))) return AccessStatement{AccessKind::grants, s.head.tag};
  return std::nullopt;
}

Result<AccessRequest> parse_access(const ParsedStatement& s) try { return AccessParser{s}.whole(); } catch (Error& error) {
  return std::unexpected(std::move(error));
}

request::Names databases_named(const AccessRequest& parsed) {
  if (const auto* const limit = std::get_if<request::LimitSize>(&parsed)) return {limit->database};
  request::Names names;
  if (const auto* const grant = std::get_if<request::GrantRights>(&parsed);
      grant != nullptr && grant->on == request::On::databases)
    for (const request::Object& database : grant->objects) names.push_back(database.name);
  return names;
}

std::string audited_name(const ParsedStatement& s) {
  if (!s.head.object.empty()) return s.head.object.back();
  const auto parsed = parse_access(s);
  if (!parsed) return {};
  if (const auto* const rights = std::get_if<request::GrantRights>(&*parsed)) return rights->objects.front().name;
  if (const auto* const roles = std::get_if<request::GrantRoles>(&*parsed)) return roles->members.front();
  if (const auto* const owned = std::get_if<request::OwnedBy>(&*parsed)) return owned->heir.value_or("");
  const auto* const role = std::get_if<request::SetRole>(&*parsed);
  return role != nullptr ? role->name : "";
}

}  // namespace ddb::sql
