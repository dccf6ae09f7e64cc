// Domains as PostgreSQL's catalogs show them.
#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/domain_columns.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/parse/tree.hpp"
#include "pg/query/bind/collations.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/translate/domain.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg {

namespace {

/// Above the numbers of the constraints of tables.
constexpr int64_t domain_check_oids = int64_t{7} << 29, domain_checks_max = 16;

void read_constraints(const Node& constraints, const DefinitionSource& source, DomainView& out) {
  const std::string usual = std::string{place_of(source.schema(), out.name).name} + "_check";
  for (size_t i = 0, unnamed = 0; i < constraints.size(); ++i) {
    const Node& one = constraints.at(i);
    const std::string_view kind = one["contype"].text();
    out.not_null = out.not_null || kind == "CONSTR_NOTNULL";
    if (kind == "CONSTR_DEFAULT")
      out.default_sql =
          source.trimmed_text({source.begin_of(one["raw_expr"]), std::min(constraints.at(i + 1).offset(), source.end())});
    if (kind != "CONSTR_CHECK") continue;
    std::string name{one["conname"].text()};
    if (name.empty()) name = unnamed++ == 0 ? usual : usual + std::to_string(unnamed - 1);
    const std::string expression = with_bare_calls(source.text(source.list_at(one.offset()).at(0)));
    const int64_t oid = domain_check_oids + out.oid * domain_checks_max + std::ssize(out.checks);
    out.checks.push_back({oid, std::move(name), "CHECK (" + expression + ")", expression});
  }
}

/// Of a TypeName that is no declaration of a column, which has other words for strings of bits.
DeclaredType bits_or_text(const Node& type) {
  const std::string_view name = type["names"].back().text();
  if (name != "bit" && name != "varbit") return {oid::text};
  const uint32_t bits = name == "bit" ? oid::bit : oid::varbit;
  const int32_t length = type["typmods"] ? static_cast<int32_t>(type["typmods"].at(0)["ival"].number()) : -1;
  return {type["arrayBounds"] ? array_type_of(bits).oid : bits, length};
}

}  // namespace

std::vector<DomainView> domains_in(const sql::Schema& schema) {
  std::vector<DomainView> all;
  const std::optional<std::vector<std::string>> no_path;
  for (const auto& [id, view] : schema.types) {
    const auto domain = Domain::of(view);
    if (!domain) continue;
    const std::string create = "CREATE DOMAIN d AS " + domain->definition;
    const auto tree = Tree::of(create);
    if (!tree) continue;
    DomainView out{.oid = oid_of(id), .name = domain->name};
    out.type = type_written(schema, sql::DomainDescriptor{domain->definition}.base_type());
    if (out.type.oid == oid::unknown) out.type = bits_or_text(tree->root()["typeName"]);
    out.base = declared_oid(schema, out.type);
    if (const auto below = std::ranges::find(all, out.base, &DomainView::oid); below != all.end())
      out.type.collation = below->type.collation;
    if (const Node& names = tree->root()["collClause"]["collname"])
      out.type.collation = queries::find_collation_named(schema, no_path, names).value_or("");
    read_constraints(tree->root()["constraints"], {create, schema, no_path}, out);
    all.push_back(std::move(out));
  }
  return all;
}

std::string domain_name(const sql::Schema& schema, int64_t oid) {
  for (const auto& [id, view] : schema.types)
    if (oid_of(id) + (is_domain_array(oid) ? domain_array_oids : 0) == oid && Domain::of(view)) return view.name;
  return {};
}

}  // namespace ddb::pg
