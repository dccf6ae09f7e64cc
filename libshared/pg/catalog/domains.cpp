// Domains as PostgreSQL's catalogs show them.
#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/parse/tree.hpp"
#include "pg/translate/command_words.hpp"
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
    if (kind == "CONSTR_DEFAULT") {
      const size_t begin = source.token_at(source.find(one.offset(), "DEFAULT")) + 1;
      const size_t end = source.token_at(std::min(constraints.at(i + 1).offset(), source.find(one.offset(), ";")));
      out.default_sql = source.text({source.tokens()[begin].offset, source.tokens()[end - 1].end()});
    }
    if (kind != "CONSTR_CHECK") continue;
    std::string name{one["conname"].text()};
    if (name.empty()) name = unnamed++ == 0 ? usual : usual + std::to_string(unnamed - 1);
    out.checks.push_back({domain_check_oids + out.oid * domain_checks_max + std::ssize(out.checks), std::move(name),
                          "CHECK (" + with_bare_calls(source.text(source.list_at(one.offset()).at(0))) + ")"});
  }
}

}  // namespace

std::vector<DomainView> domains_in(const sql::Schema& schema) {
  std::vector<DomainView> all;
  const std::optional<std::vector<std::string>> no_path;
  for (const auto& [id, view] : schema.views) {
    const auto domain = Domain::of(view);
    if (!domain) continue;
    const std::string create = "CREATE DOMAIN d AS " + domain->definition;
    const auto tree = Tree::of(create);
    if (!tree) continue;
    const Node& type = tree->root()["typeName"];
    DomainView out{.oid = oid_of(id), .name = domain->name};
    const auto below = std::ranges::find(all, spelled_name(type["names"]), &DomainView::name);
    std::string written = create.substr(type.offset(), behind_type(create, type) - type.offset());
    if (written.starts_with("public.")) written.erase(0, written.find('.') + 1);
    out.type = below != all.end() ? below->type : type_written(schema, written);
    if (below != all.end() && type["arrayBounds"]) out.type = {array_type_of(out.type.oid).oid};
    if (out.type.oid == oid::unknown) out.type = {oid::text};
    out.base = below != all.end() && !type["arrayBounds"] ? below->oid : out.type.oid;
    read_constraints(tree->root()["constraints"], {create, schema, no_path}, out);
    all.push_back(std::move(out));
  }
  return all;
}

std::string domain_name(const sql::Schema& schema, int64_t oid) {
  for (const auto& [id, view] : schema.views)
    if (oid_of(id) == oid && Domain::of(view)) return view.name;
  return {};
}

}  // namespace ddb::pg
