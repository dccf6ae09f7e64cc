// COPY, cursors and prepared statements. A query within them stays a text, and is read when the command runs.
#include "pg/define/command_readers.hpp"
#include "pg/define/names.hpp"
#include "pg/define/text.hpp"
#include "pg/parse/layout.hpp"
#include "pg/parse/parameters.hpp"
#include "pg/query/tree/type_rules.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/encoding.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg::commands {

namespace {

std::string inner_query(const Node& node, const Reading& reading) {
  node["query"].skip();
  return std::string{reading.text.substr(CommandLayout::of(SourceText{reading.text}).query.begin)};
}

void take_truth(const Node& option, bool& out) {
  const std::string said = sql::to_lower(option["arg"].text());
  out = !option["arg"] || said == "true" || said == "on" || said == "1";
  if (out || said == "false" || said == "off" || said.empty()) return;
  stop("42601", text_of(option, "defname") + " requires a Boolean value");
}

void take_character(const Node& option, char& out) {
  const std::string_view said = option["arg"].text();
  if (said.size() != 1 || said == "\n" || said == "\r") stop("22023", "COPY takes one single-byte character there");
  out = said.front();
}

/// It comes first, because the others have their defaults from it.
void take_format(const Node& options, CopyCommand& out) {
  for (const Node& option : options) {
    const std::string_view name = option_name(option);
    const std::string format = sql::to_lower(name == "format" ? option["arg"].text() : name);
    if (format == "csv") out.csv = true, out.delimiter = ',', out.null.clear();
    else if (format == "binary") out.binary = true;
    else if (name == "format" && format != "text") unsupported("COPY in this format", "use text, csv or binary");
  }
}

void take_forced(const std::string& name, const Node& columns, CopyCommand& out) {
  const bool quotes = name == "force_quote";
  if (!out.csv || out.from == quotes) stop("0A000", fmt::format("{} is only for COPY {} in CSV", name, quotes ? "TO" : "FROM"));
  if (quotes && columns.is("A_Star")) return void(out.quotes_all = true);
  if (!columns.is("List")) stop("22023", "argument to option \"" + name + "\" must be a list of column names");
  (quotes ? out.force_quote : name == "force_null" ? out.force_null : out.force_not_null) = define::names_of(columns);
}

/// A COPY TO that lists no columns leaves out the generated ones, so that its rows can be loaded again.
void take_columns(const Node& names, const sql::Table& table, const sql::Strictness& strictness, CopyCommand& out) {
  const auto is_given = [](const sql::Column& one) { return one.generated == sql::Generated::no; };
  for (const std::string& name : define::names_of(names)) {
    if (const sql::Column* const column = table.find_column(name);
        column != nullptr && !is_given(*column) && (out.from || !strictness.allows(sql::Leniency::copy_columns)))
      stop("42P10", "column \"" + name + "\" is a generated column");
    if (is_named(out.columns, name) && !strictness.allows(sql::Leniency::copy_columns))
      stop("42701", "column \"" + name + "\" specified more than once");
    out.columns.push_back(name);
  }
  if (names || std::ranges::all_of(table.columns, is_given)) return;
  for (const sql::Column& column : table.columns)
    if (is_given(column)) out.columns.push_back(column.name);
}

void take_filter(const Node& condition, const sql::Table& table, const Reading& reading, CopyCommand& out) {
  condition.skip();
  if (out.binary) unsupported("WHERE in a binary COPY");
  if (!nodes_with(condition, "subselect").empty()) stop("0A000", "cannot use subquery in COPY FROM WHERE condition");
  const Composite row = Composite::of(table, reading.schema);
  std::string values;
  for (const Node* const reference : nodes_with(condition, "fields")) {
    const std::string name{(*reference)["fields"].back().text()};
    const auto place = row.place(name);
    if (!place || is_named(out.filter_columns, name)) continue;
    if (!(out.columns.empty() || is_named(out.columns, name)) || table.find_column(name)->type.contains(collation_word))
      unsupported("COPY ... WHERE on a column that is not copied or has a COLLATE",
                  "copy into a temporary table, and insert from there");
    out.filter_columns.push_back(name);
    append(values,
           fmt::format("${}::text::{} AS {}", out.filter_columns.size(), row.attributes[*place].type, sql::quote_name(name)));
  }
  out.filter =
      fmt::format("SELECT 1 FROM (SELECT {}) AS {} WHERE {}", values, sql::quote_name(place_of(reading.schema, out.table).name),
                  reading.text.substr(source_of(reading).begin_of(condition)));
}

void take_option(const Node& option, CopyCommand& out) {
  const std::string name = text_of(option, "defname");
  if (name == "header" && sql::equal_nocase(option["arg"].text(), "match")) {
    if (!out.from) stop("0A000", "cannot use \"match\" with HEADER in COPY TO");
    return void(out.header = out.matches_header = true);
  }
  if (name == "header") return take_truth(option, out.header);
  if (name == "freeze") return take_truth(option, out.freeze);
  if (name == "delimiter") return take_character(option, out.delimiter);
  if (name == "quote") return take_character(option, out.quote);
  if (name == "escape") return take_character(option, out.escape);
  if (name == "force_quote" || name == "force_not_null" || name == "force_null") return take_forced(name, option["arg"], out);
  if (name == "null") out.null = option["arg"].text();
  else if (name == "encoding") out.encoding = option["arg"].text();
  else if (name != "format" && name != "csv" && name != "binary") stop("42601", "option \"" + name + "\" not recognized");
  if (name != "encoding" || Encoding::named(out.encoding)) return;
  stop("22023", "argument to option \"encoding\" must be a valid encoding name");
}

Command copy(const Node& node, const Reading& reading) {
  if (node["filename"]) unsupported("COPY of files", "use \\copy of psql, or STDIN and STDOUT");
  CopyCommand out{.from = says(node, "is_from"), .table = {}, .columns = {}, .query = {}, .escape = 0};
  if (node["relation"]) out.table = existing_name(node["relation"], reading);
  const sql::Table table = define::table_named(reading.schema, out.table);
  take_columns(node["attlist"], table, reading.strictness, out);
  if (node["query"]) {
    if (!node["query"].is("SelectStmt") && !node["query"]["returningList"])
      stop("0A000", "COPY query must have a RETURNING clause");
    node["query"].skip();
    const DefinitionSource source = source_of(reading);
    out.query_offset = token_behind(reading.text, 0, 2);
    out.query = source.text({out.query_offset, source.behind_list(0) - 1});
  }
  take_format(node["options"], out);
  for (const Node& option : node["options"]) take_option(option, out);
  if (node["whereClause"]) take_filter(node["whereClause"], table, reading, out);
  if (out.freeze) out.freeze = reading.strictness.allows(sql::Leniency::copy_freeze);  // it would commit early
  if (out.escape == 0) out.escape = out.quote;
  if (!out.csv && out.delimiter == '\\') stop("22023", R"(COPY delimiter cannot be "\")");
  if (out.csv && out.delimiter == out.quote) stop("22023", "COPY delimiter and quote must be different");
  return out;
}

Command declare(const Node& node, const Reading& reading) {
  constexpr int64_t binary = 1, scroll = 2, no_scroll = 4, hold = 32;  // CURSOR_OPT_ of parsenodes.h
  const int64_t options = node["options"].number();
  if ((options & scroll) != 0 && (options & no_scroll) != 0) stop("42P11", "cannot specify both SCROLL and NO SCROLL");
  return DeclareCommand{.cursor = text_of(node, "portalname"),
                        .query = inner_query(node, reading),
                        .hold = (options & hold) != 0,
                        .scrolls = (options & (scroll | no_scroll)) != 0 ? std::optional{(options & scroll) != 0} : std::nullopt,
                        .binary = (options & binary) != 0};
}

Command fetch(const Node& node, const Reading&) {
  using Way = FetchCommand::Way;
  const std::string_view direction = node["direction"].text();
  FetchCommand out{.cursor = text_of(node, "portalname"), .count = node["howMany"].number(), .move = says(node, "ismove")};
  if (direction == "FETCH_ABSOLUTE" || direction == "FETCH_RELATIVE") {
    out.way = direction == "FETCH_ABSOLUTE" ? Way::absolute : Way::relative;
    return out;
  }
  out.way = (direction == "FETCH_FORWARD") == (out.count >= 0) ? Way::forward : Way::backward;
  out.count = std::abs(out.count);
  return out;
}

Command close(const Node& node, const Reading&) { return CloseCommand{text_of(node, "portalname")}; }

/// A parameter has the type below its domain, and each use checks it.
std::string with_cast(const std::string& query, size_t parameter, const std::string& domain) {
  return with_parameters_as(query, [&](size_t n) { return n == parameter ? fmt::format("(${}::{})", n, domain) : ""; });
}

Command prepare(const Node& node, const Reading& reading) {
  PrepareCommand out{.name = text_of(node, "name"), .types = {}, .text = inner_query(node, reading)};
  for (const Node& type : node["argtypes"]) {
    type.skip();
    const std::string name = existing_name(type["names"], reading);
    const auto made = made_type(reading.schema, name);
    const DeclaredType below = type_written(reading.schema, sql::quote_name(name));
    if (!below.domain.empty())
      out.text = with_cast(out.text, out.types.size() + 1, bound_name(reading.schema, name) + (type["arrayBounds"] ? "[]" : ""));
    const uint32_t one = made || !below.domain.empty() ? below.oid : type_of_cast(name);
    if (one == oid::unknown && name != "unknown") stop("42704", "type \"" + name + "\" does not exist");
    out.types.push_back(type["arrayBounds"] ? array_type_of(one).oid : one);
  }
  return out;
}

Command execute(const Node& node, const Reading& reading) {
  ExecuteCommand out{.name = text_of(node, "name"), .values = {}};
  if (!node["params"]) return out;
  node["params"].skip();
  const DefinitionSource source = source_of(reading);
  for (const DefinitionSource::Part value : source.list_at(0)) out.values.push_back(source.text(value));
  return out;
}

Command deallocate(const Node& node, const Reading&) { return DeallocateCommand{text_of(node, "name")}; }

}  // namespace

const CommandKinds query_commands{
    {{"CopyStmt"}, {}, copy},
    {{"DeclareCursorStmt"}, {}, declare},
    {{"FetchStmt"}, {}, fetch},
    {{"ClosePortalStmt"}, {}, close},
    {{"PrepareStmt"}, {}, prepare},
    {{"ExecuteStmt"}, {}, execute},
    {{"DeallocateStmt"}, {}, deallocate},
};

}  // namespace ddb::pg::commands
