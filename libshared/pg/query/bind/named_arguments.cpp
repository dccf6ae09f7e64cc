#include "pg/query/bind/named_arguments.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "pg/query/tree/constants.hpp"
#include "pg/query/tree/missing_names.hpp"
#include "pg/type/scan.hpp"

namespace ddb::pg::queries {

namespace {

/// By the start of the function's name. The first that fits counts.
constexpr std::pair<std::string_view, std::string_view> argument_names[]{
    {"aclexplode", "acl"},
    {"json_array_element", "from_json element_index"},
    {"json_each", "from_json"},
    {"json_extract_path", "from_json path_elems"},
    {"json_object_field", "from_json field_name"},
    {"json_populate_record", "base from_json use_json_as_text"},
    {"jsonb_array_element", "from_json element_index"},
    {"jsonb_delete", "from_json path_elems"},
    {"jsonb_each", "from_json"},
    {"jsonb_extract_path", "from_json path_elems"},
    {"jsonb_insert", "jsonb_in path replacement insert_after"},
    {"jsonb_object_field", "from_json field_name"},
    {"jsonb_path_", "target path vars={} silent"},
    {"jsonb_set", "jsonb_in path replacement create_if_missing=true null_value_treatment"},
    {"make_date", "year month day"},
    {"make_interval", "years=0 months=0 weeks=0 days=0 hours=0 mins=0 secs=0"},
    {"make_timestamp", "year month mday hour min sec timezone"},
    {"make_time", "hour min sec"},
    {"parse_ident", "str strict"},
    {"pg_options_to_table", "options_array"},
    {"pg_partition_ancestors", "partitionid"},
    {"pg_partition_tree", "rootrelid"},
    {"pg_terminate_backend", "pid timeout"},
    {"ts_stat", "query weights"},
    {"unnest", "tsvector"},
};

struct NamedArgument {
  std::string_view name;
  std::string_view fallback = {};  // empty: it cannot be skipped
  std::optional<Value> value = {};
};

std::vector<NamedArgument> named_arguments_of(std::string_view function) {
  std::vector<NamedArgument> out;
  for (const auto& [start, words] : argument_names) {
    if (!out.empty() || !function.starts_with(start)) continue;
    for (const std::string_view word : split_at(words, " "))
      out.push_back({word.substr(0, word.find('=')), word.contains('=') ? word.substr(word.find('=') + 1) : ""});
  }
  return out;
}

}  // namespace

std::vector<Value> bind_in_order(Binder& binder, const Node& call, Scope& scope) {
  const std::string_view function = call["funcname"].back().text();
  const auto mismatch = [&] {
    if (is_missing_function(function)) unsupported(fmt::format("function {}", function), call.offset());
    stop("42883", fmt::format("function {} with these named arguments does not exist", function), call.offset());
  };
  std::vector<NamedArgument> all = named_arguments_of(function);
  all.resize(std::max(all.size(), call["args"].size()));
  bool has_names = false;
  for (size_t place = 0; const Node& argument : call["args"]) {
    const bool is_named = argument.is("NamedArgExpr");
    if (has_names && !is_named) stop("42601", "positional argument cannot follow named argument", argument.offset());
    has_names = is_named;
    const auto slot = is_named ? std::ranges::find(all, argument["name"].text(), &NamedArgument::name) : all.begin() + place++;
    if (slot == all.end() || slot->value) mismatch();
    (void)argument["argnumber"];
    slot->value = binder.expression(is_named ? argument["arg"] : argument, scope);
  }
  while (!all.empty() && !all.back().value && all.back().fallback.empty()) all.pop_back();
  std::vector<Value> out;
  for (const NamedArgument& one : all) {
    if (!one.value && !has_names) break;
    if (!one.value && one.fallback.empty()) mismatch();
    out.push_back(one.value ? *one.value : untyped_constant(std::string{one.fallback}));
  }
  return out;
}

}  // namespace ddb::pg::queries
