// has_table_privilege() and the other functions that tell what a role may do. A name that means nothing is an error, and such an oid
// gives NULL.
#include <fmt/format.h>

#include <algorithm>
#include <functional>

#include "base/text.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/names.hpp"
#include "pg/define/refusals.hpp"
#include "pg/function/call.hpp"
#include "pg/translate/view_changes.hpp"
#include "pg/type/name_resolver.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/scan.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/access/rights.hpp"
#include "sql/access/scopes.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

namespace {

/// Zero: none of `objects` has the OID.
uint64_t id_among(const auto& objects, int64_t oid) {
  for (const auto& [id, object] : objects)
    if (oid_of(id) == oid) return id;
  return 0;
}

/// The arguments ([user,] object..., rights) of one call. Errors are thrown.
class PrivilegeQuestion {
 public:
  using Answer = std::optional<bool>;

  /// `names`: the number of arguments that name the object.
  PrivilegeQuestion(const Call& call, int names) : call_{call}, object_{call.count() - names - 1} {
    if (object_ != 0 && object_ != 1) define::stop("42883", "a function that tests privileges has the wrong number of arguments");
  }

  Answer on_table() const { return on_relation(sql::relation_rights); }
  Answer on_sequence() const { return on_relation(sql::sequence_rights); }

  Answer on_column() const {
    auto asked = relation();
    if (!asked) return std::nullopt;
    if (!asked->columns.empty()) {
      const bool is_number = call_.type(object_ + 1) == SQLITE_INTEGER;
      const int64_t place = is_number ? call_.integer(object_ + 1)
                                      : std::ranges::find(asked->columns, call_.text(object_ + 1)) - asked->columns.begin() + 1;
      if (place == 0 || place > std::ssize(asked->columns)) {
        if (!is_number) define::stop("42703", is_missing("column", call_.text(object_ + 1)));
        return std::nullopt;
      }
      if (place > 0) asked->part = sql::granted_column_id(*schema_, asked->id, asked->columns[static_cast<size_t>(place) - 1]);
    }
    return holds_on(*asked, sql::column_rights);
  }

  Answer on_any_column() const {
    auto asked = relation();
    if (!asked) return std::nullopt;
    return holds_on(*asked, sql::column_rights) || std::ranges::any_of(asked->columns, [&](const std::string& column) {
             asked->part = sql::granted_column_id(*schema_, asked->id, column);
             return holds_on(*asked, sql::column_rights);
           });
  }

  /// Everybody may call PostgreSQL's own.
  Answer on_function() const {
    const sql::Rights rights = rights_on(*schema_);
    const uint64_t id = routine();
    return any_listed(sql::routine_rights, [&](sql::Right, bool option) {
      if (id == 0) return !option || rights.everything();
      return option ? rights.may_grant(sql::routine_rights, id) : rights.may_execute(id);
    });
  }

  /// Or on a language.
  Answer on_type() const {
    const bool has_all = rights_on(*schema_).everything();
    return any_listed(static_cast<sql::Rightset>(sql::Right::usage), [&](sql::Right, bool option) { return has_all || !option; });
  }

  /// GRANT on a parameter is refused, so only superusers have these rights.
  Answer on_parameter() const {
    for (const auto& [word, option] : listed())
      if (word != "set" && word != "alter system") refuse_word(word);
    return rights_on(*schema_).everything();
  }

  Answer on_schema() const {
    const std::string name = call_.text(object_);
    auto scope = is_oid() ? std::nullopt : sql::find_scope(*schema_, name);
    if (is_oid() && call_.integer(object_) == catalog::public_namespace) scope = sql::public_schema;
    if (const uint64_t id = is_oid() ? id_among(schema_->namespaces, call_.integer(object_)) : 0) scope = id;
    if (!scope && !is_oid() && !name.starts_with("pg_") && name != "information_schema")
      define::stop("3F000", is_missing("schema", name));
    return on_scope(*schema_, scope, sql::schema_rights);
  }

  Answer on_database() const {
    std::string name = call_.text(object_);
    for (const auto& [known, number] : is_oid() ? databases_of(environment_) : std::map<std::string, int64_t>{})
      if (number == call_.integer(object_)) name = known;
    const bool is_known = name == environment_.database || !environment_.committed_schema || rights_on(*schema_).everything();
    const auto other = is_known ? schema_ : environment_.committed_schema(name);
    return other != nullptr ? Answer{on_scope(*other, sql::the_database, sql::database_rights)} : std::nullopt;
  }

  Answer on_role() const {
    const uint64_t member = user(), group = role_at(object_);
    if (group == sql::everybody && !is_oid() && !role_number(environment_, call_.text(object_)))
      define::stop("42704", is_missing("role", call_.text(object_)));
    const sql::Rights rights = rights_on(*schema_);
    const sql::Access& all = roles_of(environment_);
    const auto is_admin = [&](const sql::Role& one) {
      return std::ranges::count(one.member_of, sql::Membership{group, true}) > 0 && all.is_member(member, one.id);
    };
    bool found = rights.everything();
    for (const auto& [word, option] : listed()) {
      if (word != "member" && word != "usage") refuse_word(word);
      if (group == sql::everybody || group == stranger) continue;
      found |= option            ? std::ranges::any_of(all.roles, is_admin)
               : word == "usage" ? rights.acts_as(group)
                                 : all.is_member(member, group);
    }
    return found;
  }

  /// row_security_active(table)
  Answer has_policies() const {
    const auto asked = relation();
    return asked && schema_->tables.contains(asked->id) &&
           rights_on(*schema_).has_policies(*schema_, schema_->tables.at(asked->id));
  }

 private:
  static constexpr uint64_t stranger = UINT64_MAX;  // as a role: it has only the rights of PUBLIC

  struct Relation {
    uint64_t id = 0;  // zero: a catalog or an index
    uint32_t part = sql::all_columns;
    bool is_sequence = false;
    bool is_public = false;                 // everybody may read it
    std::vector<std::string> columns = {};  // empty: they are not known
  };

  bool is_oid() const { return call_.type(object_) == SQLITE_INTEGER; }
  uint64_t user() const { return object_ == 0 ? environment_.role : role_at(0); }
  sql::Rights rights_on(const sql::Schema& schema) const { return rights_in(environment_, schema, user()); }

  uint64_t role_at(int argument) const {
    const bool is_number = call_.type(argument) == SQLITE_INTEGER;
    const std::string name = is_number ? role_name(environment_, call_.integer(argument)) : call_.text(argument);
    if (const sql::Role* const role = roles_of(environment_).find(name)) return role->id;
    if (name == "public" || name.starts_with("pg_")) return stranger;
    if (is_number) return call_.integer(argument) == role_oid(sql::everybody) ? sql::everybody : stranger;
    if (name != environment_.login && !roles_of(environment_).roles.empty() && !role_number(environment_, name))
      define::stop("42704", is_missing("role", name));
    return sql::everybody;
  }

  [[noreturn]] static void refuse_word(std::string_view word) {
    define::stop("22023", fmt::format("unrecognized privilege type: \"{}\"", word));
  }

  /// The words of a list such as 'CREATE, USAGE WITH GRANT OPTION', in lower case, and whether the option is asked for.
  std::vector<std::pair<std::string, bool>> listed() const {
    std::vector<std::pair<std::string, bool>> out;
    const std::string text = sql::to_lower(call_.bytes(call_.count() - 1));
    std::string_view list = text;
    do {
      std::string_view item = trimmed(take_while(list, [](char c) { return c != ','; }));
      constexpr std::string_view grant_option = " with grant option", admin_option = " with admin option";
      static_assert(grant_option.size() == admin_option.size());
      const bool has_option = item.ends_with(grant_option) || item.ends_with(admin_option);
      if (has_option) item.remove_suffix(grant_option.size());
      out.emplace_back(item == "temp" ? "temporary" : item, has_option);
    } while (take_prefix(list, ","));
    return out;
  }

  bool any_listed(sql::Rightset possible, const std::function<bool(sql::Right, bool option)>& holds) const {
    const std::vector<sql::Right> all = sql::each_right(possible);
    bool found = false;
    for (const auto& item : listed()) {
      const auto right = std::ranges::find_if(all, [&](sql::Right one) { return sql::equal_nocase(to_string(one), item.first); });
      if (right != all.end()) found = found || holds(*right, item.second);
      else if (item.first != "rule" || possible != sql::relation_rights) refuse_word(item.first);
    }
    return found;
  }

  /// `scope`: nullopt for one of PostgreSQL's own schemas.
  bool on_scope(const sql::Schema& schema, std::optional<uint64_t> scope, sql::Rightset possible) const {
    const sql::Rights rights = rights_on(schema);
    return any_listed(possible, [&](sql::Right right, bool option) {
      if (!scope) return rights.everything() || (right == sql::Right::usage && !option);
      return option ? rights.may_grant(static_cast<sql::Rightset>(right), *scope) : rights.holds(right, *scope);
    });
  }

  Answer on_relation(sql::Rightset possible) const {
    const auto asked = relation();
    if (asked && possible == sql::sequence_rights && !asked->is_sequence && !is_oid())
      define::stop("42809", fmt::format("\"{}\" is not a sequence", call_.text(object_)));
    return asked ? Answer{holds_on(*asked, possible)} : std::nullopt;
  }

  bool holds_on(const Relation& asked, sql::Rightset possible) const {
    const sql::Rights rights = rights_on(*schema_);
    return any_listed(possible, [&](sql::Right right, bool option) {
      if (asked.id == 0) return rights.everything() || (asked.is_public && right == sql::Right::select && !option);
      if (asked.id >= temporary_ids) return rights.everything() || rights.role() == environment_.role;
      return option ? rights.may_grant(static_cast<sql::Rightset>(right), asked.id, asked.part)
                    : rights.may(right, asked.id, asked.part);
    });
  }

  std::optional<std::vector<std::string>> search_path() const {
    return path_with_temporaries(environment_.settings->get("search_path").value_or("public"), environment_.user, *schema_);
  }

  /// Zero: it is none of the users'.
  uint64_t routine() const {
    if (is_oid()) return id_among(schema_->routines, call_.integer(object_));
    const std::string create = fmt::format("CREATE FUNCTION {} RETURNS void LANGUAGE sql AS 'none'", call_.text(object_));
    const auto tree = Tree::of(create);
    const auto named = Routine::read(create);
    if (!tree || !named) return 0;
    const DropFunctionCommand::Name name{routine_name(tree->root()["funcname"], *schema_, search_path()), named->signature()};
    const std::vector<std::string> found = name.views_in(*schema_);
    return found.empty() ? 0 : schema_->find_routine(found.front())->id;
  }

  std::optional<Relation> relation() const {
    if (is_oid()) {
      if (const SystemRelation* const system = find_system_relation(call_.integer(object_))) return catalog_relation(*system);
      const int64_t oid = call_.integer(object_);
      const uint64_t id = std::max(id_among(schema_->tables, oid), id_among(schema_->views, oid));
      const auto name = id == 0 ? relation_name(*schema_, oid) : std::string{sql::stored_name_of_object(*schema_, id)};
      return name ? std::optional{stored_relation(*name).value_or(Relation{})} : std::nullopt;
    }
    const std::string text = call_.text(object_);
    const auto [space, name, rest] = WrittenName::of(text);
    const auto path = search_path();
    const std::string stored = rest.empty() ? NameResolver{*schema_, path}.relation(space, name) : text;
    if (auto found = stored_relation(stored)) return found;
    const std::string of_catalog = space == "information_schema" ? fmt::format("{}.{}", space, name) : std::string{name};
    if (const SystemRelation* const system = find_system_relation(of_catalog)) return catalog_relation(*system);
    if (!relation_number(*schema_, stored)) define::stop("42P01", is_missing("relation", text));
    return Relation{};
  }

  static Relation catalog_relation(const SystemRelation& system) {
    Relation out{.is_public = system.name != "pg_authid" && system.name != "pg_shadow" && system.name != "pg_statistic"};
    for (const auto& [name, type] : system.columns) out.columns.emplace_back(name);
    return out;
  }

  std::optional<Relation> stored_relation(const std::string& name) const {
    if (const sql::Table* const table = schema_->find_table(name)) {
      Relation out{.id = table->id, .is_sequence = table->identity.kind == sql::ObjectKind::sequence};
      for (const sql::Column& column : table->columns) out.columns.push_back(column.name);
      return out;
    }
    if (const sql::View* const view = schema_->find_view(name);
        view != nullptr && view->kind() != sql::ObjectKind::materialized_query)
      return Relation{.id = view->id, .columns = sql::query_of(*view).column_names()};
    const auto sequence = sql::find_sequence(*schema_, sql::quote_name(name));
    return sequence ? std::optional{Relation{sequence->table->id, sql::key_sequence_column, true}} : std::nullopt;
  }

  const Call& call_;
  const int object_;  // its first argument
  const Environment& environment_ = call_.environment();
  const std::shared_ptr<const sql::Schema> schema_ = environment_.whole_schema();
};

template <PrivilegeQuestion::Answer (PrivilegeQuestion::*answer)() const, int names = 1>
void ask_privilege(const Call& call) {
  call.give(define::caught([&] { return (PrivilegeQuestion{call, names}.*answer)(); }));
}

/// A table takes all changes.
ViewChanges changes_of_relation(const sql::Schema& schema, int64_t relation, bool with_triggers) {
  const uint64_t id = std::max(id_among(schema.tables, relation), id_among(schema.views, relation));
  if (schema.tables.contains(id) && !sql::Sequence::of(schema.tables.at(id)) &&
      find_query(schema, schema.tables.at(id).name) == nullptr)
    return {true, true, true, std::vector<bool>(schema.tables.at(id).columns.size(), true)};
  return schema.views.contains(id) ? ViewChanges::of(schema.views.at(id), schema, with_triggers) : ViewChanges{};
}

int64_t relation_is_updatable(const Call& call, int64_t relation, int64_t with_triggers) {
  const ViewChanges taken = changes_of_relation(*call.environment().whole_schema(), relation, with_triggers != 0);
  return (taken.updates ? 4 : 0) + (taken.inserts ? 8 : 0) + (taken.deletes ? 16 : 0);
}

bool column_is_updatable(const Call& call, int64_t relation, size_t position, int64_t with_triggers) {
  return changes_of_relation(*call.environment().whole_schema(), relation, with_triggers != 0).is_updatable(position - 1);
}

}  // namespace

constinit const FunctionList privilege_functions{
    Function{"has_table_privilege", strict<ask_privilege<&PrivilegeQuestion::on_table>>},
    Function{"has_sequence_privilege", strict<ask_privilege<&PrivilegeQuestion::on_sequence>>},
    Function{"has_column_privilege", strict<ask_privilege<&PrivilegeQuestion::on_column, 2>>},
    Function{"has_any_column_privilege", strict<ask_privilege<&PrivilegeQuestion::on_any_column>>},
    Function{"has_function_privilege", strict<ask_privilege<&PrivilegeQuestion::on_function>>},
    Function{"has_type_privilege", strict<ask_privilege<&PrivilegeQuestion::on_type>>},
    Function{"has_schema_privilege", strict<ask_privilege<&PrivilegeQuestion::on_schema>>},
    Function{"has_database_privilege", strict<ask_privilege<&PrivilegeQuestion::on_database>>},
    Function{"has_language_privilege", strict<ask_privilege<&PrivilegeQuestion::on_type>>},
    Function{"has_parameter_privilege", strict<ask_privilege<&PrivilegeQuestion::on_parameter>>},
    Function{"pg_has_role", strict<ask_privilege<&PrivilegeQuestion::on_role>>},
    Function{"row_security_active", strict<ask_privilege<&PrivilegeQuestion::has_policies, 0>>},
    Function{"pg_relation_is_updatable", strict<relation_is_updatable>},
    Function{"pg_column_is_updatable", strict<column_is_updatable>},
};

}  // namespace ddb::pg
