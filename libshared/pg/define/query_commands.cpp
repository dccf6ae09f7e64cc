// COPY, cursors and prepared statements. A query within them stays a text, and is read when the command runs.
#include "pg/define/command_readers.hpp"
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
  if (said == "match") unsupported("HEADER MATCH");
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

void take_option(const Node& option, CopyCommand& out) {
  const std::string name = text_of(option, "defname");
  if (name == "header") return take_truth(option, out.header);
  if (name == "freeze") return take_truth(option, out.freeze);
  if (name == "delimiter") return take_character(option, out.delimiter);
  if (name == "quote") return take_character(option, out.quote);
  if (name == "escape") return take_character(option, out.escape);
  if (name.starts_with("force_")) unsupported("the option " + name + " of COPY");
  if (name == "null") out.null = option["arg"].text();
  else if (name == "encoding") out.encoding = option["arg"].text();
  else if (name != "format" && name != "csv" && name != "binary") stop("42601", "option \"" + name + "\" not recognized");
  if (name != "encoding" || Encoding::named(out.encoding)) return;
  stop("22023", "argument to option \"encoding\" must be a valid encoding name");
}

Command copy(const Node& node, const Reading& reading) {
  if (node["filename"]) unsupported("COPY of files", "use \\copy of psql, or STDIN and STDOUT");
  if (node["whereClause"]) unsupported("COPY ... WHERE", "copy into a temporary table, and insert from there");
  CopyCommand out{.from = says(node, "is_from"), .table = {}, .columns = {}, .query = {}, .escape = 0};
  if (node["relation"]) out.table = existing_name(node["relation"], reading);
  for (const Node& column : node["attlist"]) out.columns.emplace_back(column.text());
  if (node["query"]) {
    if (!node["query"].is("SelectStmt")) unsupported("COPY of this statement");
    node["query"].skip();
    const DefinitionSource source = source_of(reading);
    out.query_offset = token_behind(reading.text, 0, 2);
    out.query = source.text({out.query_offset, source.behind_list(0) - 1});
  }
  take_format(node["options"], out);
  for (const Node& option : node["options"]) take_option(option, out);
  if (out.escape == 0) out.escape = out.quote;
  if (!out.csv && out.delimiter == '\\') stop("22023", R"(COPY delimiter cannot be "\")");
  if (out.csv && out.delimiter == out.quote) stop("22023", "COPY delimiter and quote must be different");
  return out;
}

Command declare(const Node& node, const Reading& reading) {
  constexpr int64_t binary = 1, scroll = 2, hold = 32;  // CURSOR_OPT_ of parsenodes.h
  const int64_t options = node["options"].number();
  if ((options & binary) != 0) unsupported("DECLARE ... BINARY");
  return DeclareCommand{.cursor = text_of(node, "portalname"),
                        .query = inner_query(node, reading),
                        .hold = (options & hold) != 0,
                        .scrolls = (options & scroll) != 0};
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
