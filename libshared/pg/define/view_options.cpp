#include "pg/define/view_options.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/translate/view_changes.hpp"
#include "pg/translate/view_source.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg::define {

namespace {

bool view_option_truth(std::string_view name, const std::string& value) {
  const auto begins = [&](std::string_view word) { return !value.empty() && word.starts_with(value); };
  if (begins("true") || begins("yes") || value == "on" || value == "1") return true;
  if (begins("false") || begins("no") || value == "off" || value == "0") return false;
  stop("22023", fmt::format("invalid value for boolean option \"{}\": {}", name, value));
}

void set_view_default(const sql::View& view, const ChangeView& change, const sql::Schema& schema, std::vector<std::string>& all) {
  const std::vector<std::string> names = column_names_of(view, {.text = "", .schema = schema});
  const auto place = static_cast<size_t>(std::ranges::find(names, change.column) - names.begin());
  if (place == names.size())
    stop("42703", fmt::format(R"(column "{}" of relation "{}" does not exist)", change.column, view.name));
  all.resize(names.size());
  all[place] = change.value;
  while (!all.empty() && all.back().empty()) all.pop_back();
}

}  // namespace

ChangeView view_options(const Node& options, bool resets) {
  ChangeView out;
  options.skip();
  for (const Node& option : options) {
    const std::string_view name = option["defname"].text();
    const Node& given = option["arg"];
    const std::string value = sql::to_lower(!given ? "true" : given["names"] ? given["names"].back().text() : given.text());
    if (name == "security_invoker") {
      out.invoker = !resets && view_option_truth(name, value);
    } else if (name == "security_barrier") {
      out.barrier.emplace(resets ? std::nullopt : std::optional{view_option_truth(name, value)});
    } else if (name == "check_option") {
      out.check = sql::ViewOptions::check_named(value);
      if (!resets && out.check == sql::ViewOptions::Check::none)
        stop("22023", fmt::format("invalid value for enum option \"check_option\": {}", value));
    } else if (!resets) {
      stop("22023", fmt::format("unrecognized parameter \"{}\"", name));
    }
  }
  return out;
}

std::optional<ChangeView> view_step(const Text& text, const Node& root, const Node& change, Part part) {
  const sql::View* const view = text.schema().find_view(text.existing(root["relation"]));
  if (root["objtype"].text() != "OBJECT_VIEW" && (view == nullptr || view->kind() != sql::ObjectKind::view)) return std::nullopt;
  const std::string_view kind = change["subtype"].text();
  if (kind != "AT_SetRelOptions" && kind != "AT_ResetRelOptions" && kind != "AT_ColumnDefault") return std::nullopt;
  change.skip();
  if (kind != "AT_ColumnDefault") return view_options(change["def"], kind == "AT_ResetRelOptions");
  ChangeView out{.column = std::string{change["name"].text()}};
  if (!change["def"]) return out;
  if (!nodes_with(change, "subselect").empty()) stop("0A000", "cannot use subquery in DEFAULT expression");
  const std::string head = "SELECT ", expression{text.trimmed_text({text.begin_of(change["def"]), part.end})};
  out.value = must(unplaced(stored_query(head + expression, text.reading(), true))).source.substr(head.size());
  return out;
}

std::string changed_view(const sql::View& view, const ChangeView& change, const sql::Schema& schema) {
  const sql::ViewOptions& before = sql::query_of(view).options;
  sql::ViewOptions after{change.barrier.value_or(before.barrier), change.check.value_or(before.check), before.defaults};
  if (!change.column.empty()) set_view_default(view, change, schema, after.defaults);
  if (after.check != before.check && after.check != sql::ViewOptions::Check::none) {
    const ViewChanges taken = ViewChanges::of(view, schema, true);
    if (!taken.inserts && !taken.updates) stop("0A000", "WITH CHECK OPTION is supported only on automatically updatable views");
  }
  return after == before ? view.sql : sql::with_view_options(view.sql, after);
}

std::string invoker_statement(const std::string& view, bool is_on) {
  return fmt::format("ALTER VIEW {} SET (security_invoker = {})", sql::quote_name(view), is_on);
}

}  // namespace ddb::pg::define
