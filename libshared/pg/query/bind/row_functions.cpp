#include "pg/query/bind/row_functions.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/query/bind/calls.hpp"
#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/declared_types.hpp"
#include "pg/query/bind/inlined_tables.hpp"
#include "pg/query/bind/overloads.hpp"
#include "pg/query/bind/resolutions.hpp"
#include "pg/query/bind/result_name.hpp"
#include "pg/query/bind/variables.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/query/tree/functions.hpp"
#include "pg/query/tree/missing_names.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/composite.hpp"

namespace ddb::pg::queries {

namespace {

/// Bound calls that advance side by side, and the columns that they return. One that a function does not name has no name.
struct RowCalls {
  std::vector<Value> calls;
  std::vector<NamedKind> columns;
};

RowCalls built_in_rows(Binder& binder, std::string_view name, std::vector<Value> given, size_t offset) {
  RowCalls out;
  if (name == "unnest" && given.size() > 1) {
    for (const Value& array : given) {
      const RowCalls one = built_in_rows(binder, name, {array}, offset);
      out.calls.push_back(one.calls.front());
      for (const auto& [column, kind] : one.columns) out.columns.push_back({column.empty() ? "unnest" : column, kind});
    }
    return out;
  }
  if (populates_record(name)) check_populated(given, offset);
  if (name == "ts_stat" && !given.empty()) {
    if (given[0].op != Op::text) unsupported("ts_stat() of a query that is no literal", offset, "use unnest() of the vectors");
    given[0] = bind_words(binder, fmt::format("ARRAY({}\n)", given[0].literal), {}, offset);
  }
  const Value& function = out.calls.emplace_back(resolve(binder, name, std::move(given), offset));
  for (const auto& [column, type] : function.signature->returns)
    out.columns.push_back({std::string{column}, returned_kind(*function.signature, function.operands, out.columns.size())});
  return out;
}

RowCalls user_rows(const UserCall& function) {
  const auto& named = function.callee->columns;
  return {{function.value}, {{named.size() == 1 ? named.front().name : "", function.value.kind}}};
}

Value row_call_of(RowCalls rows, const Scope& scope, size_t offset) {
  if (!scope.takes_rows) stop("0A000", "set-returning functions are not allowed here", offset);
  Value out{.op = Op::row_call,
            .kind = rows.columns.size() == 1 ? rows.columns.front().kind : record_kind(rows.columns, false),
            .operands = std::move(rows.calls)};
  out.own |= Trait::row_call;
  return completed(std::move(out));
}

/// Binds a RangeFunction.
class FunctionSource {
 public:
  FunctionSource(Binder& binder, const Node& range, Scope& scope, Source& source)
      : binder_{binder}, range_{range}, scope_{scope}, source_{source} {}

  From bind() && {
    (void)range_["lateral"], (void)range_["is_rowsfrom"];
    source_.name = range_["alias"] ? range_["alias"]["aliasname"].text()
                                   : result_name(range_["functions"].at(0).at(0), &binder_.context.schema);
    from_.id = source_.id = binder_.aliases.add(source_.name);
    for (const Node& item : range_["functions"]) add_call(item.at(0), range_["coldeflist"] ? range_["coldeflist"] : item.at(1));
    if (from_.ordinality) source_.add("ordinality", {.type = oid::int8, .nullable = false});
    const bool is_one_call = from_.shape == From::Shape::calls && from_.arguments.size() == 1 && !from_.ordinality;
    auto body = is_one_call ? inlined_table(binder_, from_.arguments.front(), source_.columns) : std::nullopt;
    return body ? subquery_of(*std::move(body)) : std::move(from_);
  }

 private:
  From subquery_of(Select body) {
    source_.columns.clear();
    for (size_t i = 0; const std::string& name : body.names()) {
      const Target& target = body.targets[i++];
      source_.add(target.name, target.value.kind, name);
    }
    From out = subquery_source(std::move(body), source_.id);
    out.is_body = true;
    return out;
  }

  bool is_alone() const { return range_["functions"].size() == 1; }

  void add_call(const Node& given, const Node& definitions) {
    if (const auto own = given.is("FuncCall") ? bind_user_call(binder_, given, scope_, &definitions) : std::nullopt) {
      if (own->callee->aggregate) stop("42803", "aggregate functions are not allowed here", given.offset());
      return add_rows(user_rows(*own), given);
    }
    const std::string_view name = given.is("FuncCall") ? function_name(given) : "";
    if (add_json_records(name, given, definitions)) return;
    if (range_["coldeflist"] && is_missing_function(name)) unsupported(fmt::format("function {}", name), given.offset());
    if (range_["coldeflist"] && name == "unnest")
      unsupported("a column definition list for unnest()", given.offset(), "list only the names of the columns");
    if (range_["coldeflist"])
      stop("42601", "a column definition list is only allowed for functions returning \"record\"", given.offset());
    const auto known = signatures_of(name);
    // Stored views read pg_partition_ancestors as a table of SQLite's, which release 0.5.0 can do too.
    const bool may_be_table = known.empty() || name == "pg_partition_ancestors";
    if (!name.empty() && may_be_table && describe(name, given)) return pass_to_sqlite(bind_arguments(binder_, given, scope_));
    if (known.empty() || known.front().role != Role::rows) {
      const Value value = resolved(binder_, binder_.expression(given, scope_));
      return add_rows({{value}, {{"", value.kind}}}, given);
    }
    std::vector<Value> arguments = bind_arguments(binder_, given, scope_);
    const uint32_t type = arguments.size() == 1 ? arguments.front().type() : oid::text;
    const bool takes_json = binder_.context.is_stored() ? type == oid::json : is_implicit(type, oid::json);
    if (name == "json_each" && !takes_json && describe(name, given)) return pass_to_sqlite(std::move(arguments));
    add_rows(built_in_rows(binder_, name, std::move(arguments), given.offset()), given);
  }

  /// A record gives a column for each of its fields.
  void add_rows(const RowCalls& rows, const Node& given) {
    const Context& context = binder_.context;
    from_.arguments.insert(from_.arguments.end(), rows.calls.begin(), rows.calls.end());
    const auto add = [&](const std::string& name, Kind kind) {
      kind.nullable = true, kind.table = 0;
      source_.add(name, std::move(kind));
    };
    for (const auto& [name, kind] : rows.columns) {
      const auto fields = is_record(kind.type) ? record_fields(context.schema, kind) : nullptr;
      const auto type = context.resolutions != nullptr ? made_type(context.schema, kind.type) : std::nullopt;
      if (type) context.resolutions->types.insert(kind.type);
      for (const NamedKind& field : fields ? std::span{*fields} : std::span<const NamedKind>{}) {
        if (type) context.resolutions->origins[{source_.id, field.name}] = {&range_, type->name, field.name};
        add(field.name, field.kind);
      }
      if (!fields) add(!name.empty() ? name : is_alone() ? source_.name : result_name(given, &context.schema), kind);
      source_.scalar = !fields && !from_.ordinality && source_.columns.size() == 1;
    }
  }

  /// Asks SQLite for the columns of json_each() of a text, pragma_table_info(), or a search in a table of FTS5. False: it has none.
  bool describe(std::string_view name, const Node& given) {
    const From probe{.shape = From::Shape::function,
                     .name = std::string{name},
                     .arguments = std::vector(given["args"].size(), text_constant(""))};
    if (is_alone()) from_.columns = binder_.context.described(probe);
    if (!from_.columns.empty()) from_.shape = probe.shape, from_.name = probe.name;
    return !from_.columns.empty();
  }

  void pass_to_sqlite(std::vector<Value> arguments) {
    if (from_.name == "pg_partition_tree" || from_.name == "pg_partition_ancestors") {
      for (Value& value : arguments) value = convert(binder_, convert(binder_, std::move(value), regclass), oid::oid);
      for (NamedKind& column : from_.columns)
        if (column.kind.type == oid::oid) column.kind.type = regclass;
    }
    for (Value& value : arguments) from_.arguments.push_back(convert(binder_, std::move(value), dynamic));
    for (const auto& [name, kind] : from_.columns) source_.add(name, kind);
    source_.stars = {source_.id};
    source_.has_hidden = true;
  }

  /// Binds json_to_recordset(x) AS t(a int), json_populate_record(NULL::t, x) and their like. False: it is another function.
  bool add_json_records(std::string_view name, const Node& given, const Node& definitions) {
    static constexpr std::pair<std::string_view, std::string_view> without_base[]{
        {"json_to_record", "json_populate_record"},
        {"json_to_recordset", "json_populate_recordset"},
        {"jsonb_to_record", "jsonb_populate_record"},
        {"jsonb_to_recordset", "jsonb_populate_recordset"}};
    const std::string_view function = look_up(without_base, name).value_or(name);
    if (!populates_record(function)) return false;
    std::vector<Value> arguments = bind_arguments(binder_, given, scope_);
    if (function != name || arguments.empty()) arguments.insert(arguments.begin(), null_value());
    std::vector<NamedKind> fields;
    for (const Node& column : definitions) {
      Kind kind = declared_kind(binder_, column["typeName"]);
      kind.fields = record_fields(binder_.context.schema, kind);
      fields.push_back({std::string{column["colname"].text()}, std::move(kind)}), column.skip();
    }
    Value& base = arguments.front();
    if (fields.empty() && base.kind.fields) fields = *base.kind.fields;
    if (fields.empty()) stop("42601", "a column definition list is required for functions returning \"record\"", given.offset());
    if (base.kind.fields && base.kind.fields->size() != fields.size())
      stop("42804", "function return row and query-specified return row do not match", given.offset());
    std::vector<NamedKind> read = fields;
    for (NamedKind& field : read)
      if (has_object_numbers(field.kind.type)) field.kind = {.type = is_array(field.kind.type) ? oid::text_array : oid::text};
    base = with_kind(as_one_value(base), record_kind(std::move(read)));
    const Value records = resolve(binder_, function, std::move(arguments), given.offset());
    add_rows({{records}, {{"", records.kind}}}, given);
    for (size_t place = source_.columns.size() - fields.size(); const NamedKind& field : fields) {
      Value& value = source_.columns[place++].value;
      value = constrained(binder_, convert(binder_, value, field.kind.type), field.kind, given.offset());
    }
    return true;
  }

  Binder& binder_;
  const Node& range_;
  Scope& scope_;
  Source& source_;
  From from_{.shape = From::Shape::calls, .ordinality = bool{range_["ordinality"]}};
};

}  // namespace

Value bind_row_call(Binder& binder, const Node& node, Scope& scope) {
  std::vector<Value> given = bind_arguments(binder, node, scope);
  const Value row =
      row_call_of(built_in_rows(binder, function_name(node), std::move(given), node.offset()), scope, node.offset());
  return populates_record(function_name(node)) ? constrained(binder, row, row.kind, node.offset()) : row;
}

Value bind_row_call(Binder&, const Node& node, Scope& scope, const UserCall& call) {
  return row_call_of(user_rows(call), scope, node.offset());
}

From bind_function_source(Binder& binder, const Node& node, Scope& scope, Source& source) {
  return FunctionSource{binder, node, scope, source}.bind();
}

}  // namespace ddb::pg::queries
