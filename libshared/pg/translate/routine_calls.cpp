#include "pg/translate/routine_calls.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <utility>

#include "pg/translate/command_words.hpp"
#include "pg/translate/definition_source.hpp"
#include "pg/translate/domain.hpp"
#include "pg/translate/plpgsql.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/translate/query_reader.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"

namespace ddb::pg {

namespace {

bool is_routine(const std::pair<const uint64_t, sql::View>& entry) { return entry.second.name.ends_with(')'); }

/// Whether other functions that it calls, at any depth, call one of its name.
bool is_called_back(const Routine& routine, const sql::Schema& schema) {
  const auto bare = [](std::string_view name) {
    name = name.substr(0, name.find('('));
    return sql::to_lower(name.substr(name.rfind('.') + 1));
  };
  std::set<std::string> called;
  for (std::vector<std::string> bodies{routine.body}; !bodies.empty();) {
    const std::string body = std::move(bodies.back());
    bodies.pop_back();
    const Tokens tokens = scan(body);
    for (size_t i = 0; i + 2 < tokens.size(); ++i) {
      const std::string name =
          body[tokens[i + 1].offset] == '(' ? bare(sql::unquote(body.substr(tokens[i].offset, tokens[i].size))) : "";
      if (name.empty() || name == bare(routine.name) || !called.insert(name).second) {
        if (name == bare(routine.name) && body != routine.body) return true;
        continue;
      }
      for (const auto& entry : schema.views)
        if (const auto other = is_routine(entry) && bare(entry.second.name) == name ? Routine::of(entry.second) : std::nullopt)
          bodies.push_back(other->body);
    }
  }
  return false;
}

/// A text is read for its types while another is being read. That may call for the types of further texts, and these for the first again.
/// No fiber yields meanwhile.
class NestedReading {
 public:
  NestedReading() { count = depth++ == 0 ? 0 : count + 1; }
  NestedReading(const NestedReading&) = delete;
  NestedReading& operator=(const NestedReading&) = delete;
  ~NestedReading() { --depth; }

  static bool is_outermost() { return depth == 1; }
  static bool is_exhausted() { return depth > depth_max || count > count_max; }

 private:
  static constexpr int depth_max = 16, count_max = 5000;
  static inline thread_local int depth = 0, count = 0;
};

/// An expression says what it does, and may stand wherever it is called.
bool inlines(const Routine& routine, const sql::Schema& schema) {
  if (routine.procedure || has_effects(routine) || is_program(routine)) return false;
  if (routine.language != "sql" && (!routine.columns.empty() || routine.rows)) return false;
  for (const Token& token : scan(routine.body))  // it calls itself
    if (sql::same_name(sql::unquote(std::string_view{routine.body}.substr(token.offset, token.size)), routine.name)) return false;
  return routine_value(routine, std::vector<std::string>(routine.arguments.size(), "NULL")).has_value() &&
         !is_called_back(routine, schema);
}

/// Whether an expression names a column of the query that it stands in.
bool names_column(const Node& node) {
  return node.is("ColumnRef") || (!node.is("SelectStmt") && std::ranges::any_of(node, names_column));
}

/// Of all nodes below.
size_t first_offset(const Node& node) {
  size_t out = node.offset();
  for (const Node& child : node) out = std::min(out, first_offset(child));
  return out;
}

/// Whether arguments name a column that would be another one where the function's body names it.
bool means_another_in(const Routine& routine, const Node& node, const sql::Schema& schema) {
  if (!node.is("ColumnRef"))
    return std::ranges::any_of(node, [&](const Node& child) { return means_another_in(routine, child, schema); });
  const std::string_view column = node["fields"].at(0).text();
  return std::ranges::any_of(scan(routine.body), [&](const Token& token) {
    if (token.kind != sql::TokenKind::word && token.kind != sql::TokenKind::quoted) return false;
    const std::string word = sql::unquote(std::string_view{routine.body}.substr(token.offset, token.size));
    const auto is_it = [&](const Routine::Column& one) { return sql::same_name(one.name, word); };
    if (std::ranges::any_of(routine.arguments, is_it)) return false;  // it gives way to what is given
    const sql::Table* const table = schema.find_table(word);
    return sql::same_name(word, column) || schema.find_view(word) != nullptr ||
           (table != nullptr && table->find_column(column) != nullptr);
  });
}

/// 42P13: a text is no integer. A literal without a type may be.
SqlResult<void> returns_its_type(const Routine& routine, const sql::Schema& schema) {
  const uint32_t type = type_of_cast(routine.returns);
  if (routine.language != "sql" || type == oid::unknown || is_text(type) || scan(routine.body)[1].kind == sql::TokenKind::string)
    return {};
  if (has_numbered_parameter(routine.body)) return {};
  const NestedReading nested;
  if (!NestedReading::is_outermost()) return {};  // its turn comes when the outer text is expanded
  if (const auto calls = expanded(routine.body, schema); !calls || *calls) return {};  // which would be read at every level
  const auto body = read_query({.text = routine.body, .schema = schema});
  if (!body || body->columns.size() != 1 || !is_text(body->columns.front().kind.type)) return {};
  auto error = refuse("42P13", "return type mismatch in function declared to return " + std::string{type_of(type).words});
  error.error().error.detail = "Actual return type is " + std::string{type_of(body->columns.front().kind.type).words} + ".";
  return error;
}

/// Among functions of one name, by the types of the arguments. nullopt: none takes them.
SqlResult<std::optional<Routine>> chosen_routine(std::vector<Routine> all, const std::vector<uint32_t>& types) {
  const auto fits = [&](const Routine& routine) {  // -1: not at all
    int out = 0;
    for (size_t i = 0; i < std::min(types.size(), routine.arguments.size()); ++i) {
      const uint32_t wanted = type_of_cast(routine.arguments[i].type);
      if (types[i] == oid::unknown) out += is_text(wanted) ? 1 : 0;
      else if (types[i] == wanted) out += 4;
      else if (type_of(types[i]).category == type_of(wanted).category) out += 2;
      else return -1;
    }
    return out;
  };
  const auto best = std::ranges::max_element(all, {}, fits);
  const int most = fits(*best);
  if (most < 0) return std::nullopt;
  if (std::ranges::count(all, most, fits) > 1)
    return refuse("42725", "function " + best->name + " is not unique", "add casts to the arguments: their types tell it");
  return std::optional{std::move(*best)};
}

/// What each of its arguments is, of those that a call says: f(1, b => 2), and DEFAULTs. 42883: they are not its own.
SqlResult<std::vector<std::string>> given_to(const Routine& routine, const Node& call, const std::vector<std::string>& said) {
  const size_t count = routine.arguments.size();
  std::vector<std::string> out(count);
  const auto unknown = [&]() { return refuse("42883", "function " + routine.name + " has no such arguments"); };
  for (size_t i = 0; i < said.size(); ++i) {
    const Node& argument = call["args"].at(i);
    if (argument.is("NamedArgExpr")) {
      const auto is_it = [&](const Routine::Column& one) { return sql::same_name(one.name, argument["name"].text()); };
      const auto named = std::ranges::find_if(routine.arguments, is_it);
      if (named == routine.arguments.end()) return unknown();
      out[static_cast<size_t>(named - routine.arguments.begin())] = said[i].substr(token_behind(said[i], 0) + 2);  // => or :=
    } else if (routine.variadic && i + 1 >= count) {
      std::string& all = out.back();
      if (call["func_variadic"]) all = said[i].substr(token_behind(said[i], 0));
      else if (all.empty()) all = "ARRAY[" + said[i] + "]";
      else all.insert(all.size() - 1, ", " + said[i]);
    } else {
      out.at(i) = said[i];
    }
  }
  for (size_t i = 0; i < count; ++i) {
    if (!out[i].empty()) continue;
    const bool none = routine.variadic && i + 1 == count;
    if (routine.arguments[i].fallback.empty() && !none) return unknown();
    out[i] = none ? "'{}'" : routine.arguments[i].fallback;
  }
  return out;
}

/// Finds the calls in one statement.
class CallFinder {
 public:
  CallFinder(const Node& root, const Reading& reading) : root_{root}, reading_{reading}, edits_{reading.text} {}

  SqlResult<std::vector<RoutineCall>> programs() {
    if (auto walked = walk(root_, {}); !walked) return std::unexpected(walked.error());
    std::ranges::sort(programs_, {}, &RoutineCall::offset);
    return std::move(programs_);
  }
  SqlResult<std::optional<sql::Edits>> expansion() {
    expands_ = true;
    if (auto walked = walk(root_, {}); !walked) return std::unexpected(walked.error());
    return edits_.empty() ? std::nullopt : std::optional{std::move(edits_)};
  }

 private:
  /// What a node stands in.
  struct Around {
    const Node* query = nullptr;   // the nearest SELECT
    const Node* target = nullptr;  // the result column that it is
    const Node* source = nullptr;  // the item of FROM that it is
    const Node* outer = nullptr;   // the nearest SELECT in whose FROM it stands
    size_t item = 0;               // of that FROM
  };
  struct Site : Around {
    const Node& call;
    Routine routine;
    std::vector<std::string> arguments;
    std::string name;  // without its schema
    size_t end;        // behind its parenthesis
  };

  const DefinitionSource& source() { return source_ ? *source_ : source_.emplace(reading_.text, reading_.schema, reading_.path); }

  SqlResult<void> walk(const Node& node, Around around) {
    if (node.is("FuncCall") || node.is("TypeCast")) {
      const auto taken = node.is("FuncCall") ? call(node, around) : expands_ && cast(node);
      if (!taken) return std::unexpected(taken.error());
      if (*taken) return {};
    }
    if (node["limitOption"]) around.query = &node;  // the sides of a UNION have no type
    around.target = node.is("ResTarget") && node.offset() == node["val"].offset() ? &node : nullptr;
    around.source = node.is("RangeFunction") ? &node : node.is("List") ? around.source : nullptr;
    if (node.is("MultiAssignRef") && node["colno"].number() > 1) return {};  // each has the whole row
    const bool from = node.member() == "fromClause" && around.query != nullptr && &(*around.query)["fromClause"] == &node;
    for (size_t i = 0; i < node.size(); ++i) {
      if (from) around.outer = around.query, around.item = i;
      if (auto walked = walk(node.at(i), around); !walked) return walked;
    }
    return {};
  }

  /// True: it is dealt with, and so is what stands within it.
  SqlResult<bool> call(const Node& node, const Around& around) {
    if (node["funcformat"].text() != "COERCE_EXPLICIT_CALL" || node["funcname"].at(0).text() == "pg_catalog" ||
        node["agg_star"] || node["over"])
      return false;
    const std::string name = routine_name(node["funcname"], reading_.schema, reading_.path);
    std::vector<Routine> all = Routine::all(reading_.schema, name, node["args"].size());
    if (all.empty() && name.starts_with("pg_temp.")) return refuse("42883", "function " + name + "() does not exist");
    if (all.empty()) return false;
    std::vector<std::string> said;
    for (const DefinitionSource::Part part : source().list_at(node.offset())) said.push_back(source().text(part));
    if (said.size() != node["args"].size()) return false;  // ORDER BY a, b
    const auto types = all.size() == 1 ? std::vector<uint32_t>{} : types_of(node, said);
    if (!types) return std::unexpected(types.error());
    auto routine = all.size() == 1 ? std::optional{std::move(all.front())} : chosen_routine(std::move(all), *types);
    if (!routine) return std::unexpected(routine.error());
    if (!*routine) return false;
    auto given = given_to(**routine, node, said);
    if (!given) return std::unexpected(given.error());
    const Site site{around,
                    node,
                    **std::move(routine),
                    *std::move(given),
                    name.substr(name.find('.') + 1),
                    source().behind_list(node.offset())};
    if (site.source != nullptr && ((*site.source)["ordinality"] || (*site.source)["is_rowsfrom"]))
      return refuse("0A000", "WITH ORDINALITY and ROWS FROM are not supported for function " + site.name, "use row_number()");
    if (expands_) return expand(site);
    if (!runs_before(site)) return false;
    auto program = site.source != nullptr ? program_in_from(site) : program_in_expression(site);
    if (!program) return std::unexpected(program.error());
    programs_.push_back(*std::move(program));
    return true;
  }

  /// A literal in quotes may be of any.
  SqlResult<std::vector<uint32_t>> types_of(const Node& call, const std::vector<std::string>& said) const {
    std::vector<uint32_t> out;
    for (const std::string& one : said) {
      const bool literal = static_cast<bool>(call["args"].at(out.size())["sval"]);
      const NestedReading nested;
      if (NestedReading::is_exhausted())
        return refuse("54001", "so many calls of overloaded functions within each other are not supported");
      const auto alone = read_query({.text = "SELECT " + one, .schema = reading_.schema, .path = reading_.path});
      if (!alone && alone.error().sqlstate == "54001")
        return std::unexpected(SqlError{alone.error().error, "54001", std::nullopt});
      out.push_back(!literal && alone && alone->columns.size() == 1 ? alone->columns.front().kind.type : oid::unknown);
    }
    return out;
  }

  /// It is all that a query has.
  static bool is_whole_query(const Site& site) {
    if (site.target == nullptr || site.query == nullptr || (*site.query)["targetList"].size() != 1) return false;
    return std::ranges::all_of(*site.query, [](const Node& clause) {
      return clause.member() == "targetList" || clause.member() == "limitOption" || clause.member() == "op";
    });
  }
  /// SELECT f(1) is SELECT * FROM f(1).
  bool moves_to_from(const Site& site) const {
    const Routine& routine = site.routine;
    const bool one = routine.columns.empty() ? type_of_cast(routine.returns) != oid::unknown : routine.columns.size() == 1;
    return routine.rows && one && is_whole_query(site) && inlines(routine, reading_.schema);
  }
  bool runs_before(const Site& site) const {
    const Routine& routine = site.routine;
    if (routine.returns == "trigger" || moves_to_from(site)) return false;
    const bool expression = inlines(routine, reading_.schema) && (routine.language == "sql" || names_column(site.call["args"]));
    return !expression || (routine.rows && site.source == nullptr);
  }

  /// Of its result column, or in FROM.
  static std::string alias_of(const Site& site) {
    const Node* const named = site.source != nullptr   ? &(*site.source)["alias"]["aliasname"]
                              : site.target != nullptr ? &(*site.target)["name"]
                                                       : nullptr;
    return named != nullptr && *named ? std::string{named->text()} : site.name;
  }
  /// With the names of columns that follow it.
  size_t behind_alias(const Site& site) {
    if (site.source != nullptr && ((*site.source)["coldeflist"] || (*site.source)["alias"]["colnames"]))
      return source().behind_list(site.end);
    const bool named =
        site.source != nullptr ? static_cast<bool>((*site.source)["alias"]) : site.target != nullptr && (*site.target)["name"];
    if (!named) return site.end;
    const size_t next = token_behind(reading_.text, site.end, 0);
    return source().behind_name(source().find(next, "AS") == next ? token_behind(reading_.text, next) : next);
  }

  static RoutineCall program_of(const Site& site, RoutineCall::Place place, size_t end) {
    const size_t begin = site.call.offset();
    return {.routine = site.routine,
            .arguments = site.arguments,
            .place = place,
            .name = alias_of(site),
            .offset = begin,
            .size = end - begin};
  }

  /// FROM a, LATERAL f(a.x), or LATERAL (SELECT f(a.x)): the text of what stands before it. Empty if the call is of another form, or if that
  /// cannot be run twice.
  std::string sources_before(const Site& site) {
    if (site.item == 0 || (*site.outer)["whereClause"] || !programs_.empty()) return {};
    const Node &from = (*site.outer)["fromClause"], &item = from.at(site.item);
    if (&item != site.source && (&item["subquery"] != site.query || !is_whole_query(site))) return {};
    const auto items =
        source().items(token_behind(reading_.text, source().find((*site.outer)["targetList"].back().offset(), "FROM")));
    const std::string text = items.size() < from.size() ? "" : source().text({items.front().begin, items[site.item - 1].end});
    return draws(text) ? "" : text;
  }

  SqlResult<RoutineCall> program_in_from(const Site& site) {
    const bool columns = names_column(site.call["args"]);
    const std::string from = columns ? sources_before(site) : "";
    if (columns && from.empty())
      return refuse("0A000", "function " + site.name + " runs statements, and takes columns of other tables here",
                    "call it in a loop of PL/pgSQL");
    RoutineCall out = program_of(site, RoutineCall::Place::source, behind_alias(site));
    out.from = from;
    for (const Node& column : (*site.source)["coldeflist"]) {
      const Node& type = column["typeName"];
      out.columns.push_back(
          {std::string{column["colname"].text()}, source().text({type.offset(), behind_type(reading_.text, type)})});
    }
    if (out.columns.empty() && site.routine.returns == "record" && site.routine.columns.empty())
      return refuse("42601", "a column definition list is required for functions returning \"record\"");
    const Node& names = (*site.source)["alias"]["colnames"];
    if (names) out.columns = columns_of(out, reading_.schema);
    for (size_t i = 0; i < std::min(names.size(), out.columns.size()); ++i) out.columns[i].name = names.at(i).text();
    return out;
  }

  SqlResult<RoutineCall> program_in_expression(const Site& site) {
    using Place = RoutineCall::Place;
    const std::string function = "function " + site.name;
    const std::string from = names_column(site.call["args"]) ? sources_before(site) : "";
    const bool outermost = site.query == &root_, columns = from.empty() && names_column(site.call["args"]);
    if (site.routine.rows && !(outermost && is_whole_query(site)))
      return refuse("0A000", function + " returns rows, and is used in an expression", "call it in FROM");
    const bool each_row =
        (site.query != nullptr && (*site.query)["fromClause"]) || root_.is("UpdateStmt") || root_.is("DeleteStmt");
    if (each_row && has_effects(site.routine))
      return refuse("0A000", function + " changes rows, and would run for each row of a query",
                    "call it in a loop of PL/pgSQL: FOR r IN SELECT ... LOOP PERFORM " + site.name + "(...)");
    if (columns && (site.target == nullptr || !outermost))
      return refuse("0A000", function + " runs statements, and takes columns here",
                    "make its call a result column of its own, of a SELECT");
    const auto is_key = [&](const Node& key) {
      return key["node"].is("A_Const") || key["node"]["fields"].at(0).text() == alias_of(site);
    };
    if (columns && (root_["distinctClause"] || root_["groupClause"] || std::ranges::any_of(root_["sortClause"], is_key)))
      return refuse("0A000", function + " runs statements, and the rows are sorted or counted by it",
                    "do so in a query around this one");
    RoutineCall out = program_of(site,
                                 site.routine.rows        ? Place::rows
                                 : site.target != nullptr ? Place::column
                                                          : Place::value,
                                 behind_alias(site));
    out.from = from;
    out.each_row = columns;
    return out;
  }

  /// In parentheses, if it is a query.
  SqlResult<std::string> value_of(const Site& site) const {
    const Routine& routine = site.routine;
    const bool bound = names_column(site.call["args"]) && means_another_in(routine, site.call["args"], reading_.schema);
    if (bound && site.source != nullptr)
      return refuse("0A000", "function " + routine.name + " has columns of the names that it is given here",
                    "name them with their table's alias");
    std::vector<std::string> arguments = site.arguments;
    std::string given;  // (SELECT a AS "f$1"): a is the caller's there, whatever the body reads
    for (size_t i = 0; bound && i < arguments.size(); ++i) {
      const std::string parameter = sql::quote_name(routine.name + "$" + std::to_string(i + 1));
      given += (i == 0 ? "" : ", ") + std::exchange(arguments[i], parameter) + " AS " + parameter;
    }
    auto value = routine_value(routine, arguments);
    if (!value) return value;
    if (auto fits = returns_its_type(routine, reading_.schema); !fits) return std::unexpected(fits.error());
    if (bound) value = fmt::format("(SELECT {} FROM (SELECT {}) AS {})", *value, given, sql::quote_name(routine.name + "$"));
    const std::string query = "SELECT " + *value;
    auto qualified =
        qualified_names(query, reading_.schema, {std::string{place_of(reading_.schema, routine.name).schema}, "public"});
    return qualified ? qualified->apply(query.size() - value->size(), query.size()) : value;
  }

  SqlResult<bool> expand(const Site& site) {
    const Routine& routine = site.routine;
    const size_t begin = site.call.offset();
    const std::string alias = sql::quote_name(alias_of(site));
    if (moves_to_from(site)) {
      const std::string column = sql::quote_name(routine.columns.empty() ? site.name : routine.columns.front().name);
      edits_.replace(begin, behind_alias(site), fmt::format("{} AS {} FROM {}", column, alias, source().text({begin, site.end})));
      return true;
    }
    auto value = value_of(site);
    if (!value) return std::unexpected(value.error());
    const bool scalar = !routine.returns.empty() && routine.returns != "record";
    if (site.source == nullptr) {
      if (scalar && routine.returns != "void" && !routine.rows) value = "(" + *value + ")::" + routine.returns;
      edits_.replace(begin, behind_alias(site), site.target == nullptr ? *value : *value + " AS " + alias);
      return true;
    }
    std::vector<std::string> columns;
    for (const Routine::Column& column : routine.columns) columns.push_back(sql::quote_name(column.name));
    if (columns.empty() && scalar && reading_.schema.find_table(sql::unquote(routine.returns)) == nullptr) columns = {alias};
    const Node& given = (*site.source)["coldeflist"] ? (*site.source)["coldeflist"] : (*site.source)["alias"]["colnames"];
    columns.resize(std::max(columns.size(), given.size()));
    for (size_t i = 0; i < given.size(); ++i)
      columns[i] = sql::quote_name(given.at(i).is("ColumnDef") ? given.at(i)["colname"].text() : given.at(i).text());
    edits_.replace(
        begin, behind_alias(site),
        fmt::format("{}{} AS {}{}", (*site.source)["lateral"] || site.arguments.empty() ? "" : "LATERAL ",
                    routine.language == "sql" ? *value : "(SELECT " + *value + " AS " + sql::quote_name(site.name) + ")", alias,
                    columns.empty() ? "" : fmt::format("({})", fmt::join(columns, ", "))));
    return true;
  }

  /// x::posint and CAST(x AS posint).
  bool cast(const Node& node) {
    const Node &type = node["typeName"], &names = type["names"];
    const size_t at = node.offset();
    if (type["arrayBounds"] || at == std::string_view::npos || names.at(0).text() == "pg_catalog") return false;
    const std::string name =
        DefinitionSource{"", reading_.schema, reading_.path}.existing(names.at(names.size() - 2).text(), names.back().text());
    const auto domain = Domain::find(reading_.schema, name);
    if (!domain) return false;
    if (reading_.text[at] != ':') {
      const size_t inside = token_behind(reading_.text, at, 2);
      edits_.replace(at, source().behind_list(at), domain->cast(source().text({inside, source().find(inside, "AS")})));
      return true;
    }
    const size_t begin = with_parentheses(first_offset(node["arg"]), at);
    edits_.replace(begin, behind_type(reading_.text, type), domain->cast(source().text({begin, at})));
    return true;
  }
  /// Where an operand begins whose first node is at `first`: parentheses have no nodes.
  size_t with_parentheses(size_t first, size_t end) {
    const Tokens& tokens = tokens_ ? *tokens_ : tokens_.emplace(scan(reading_.text));
    auto token = std::ranges::lower_bound(tokens, end, {}, &Token::offset);
    for (int depth = 0; token != tokens.begin() && (token->offset > first || depth > 0);) {
      const char c = reading_.text[(--token)->offset];
      depth += c == ')' ? 1 : c == '(' ? -1 : 0;
    }
    return token->offset;
  }

  const Node& root_;
  const Reading& reading_;
  std::optional<DefinitionSource> source_;  // most statements need neither
  std::optional<Tokens> tokens_;
  bool expands_ = false;
  std::vector<RoutineCall> programs_;
  sql::Edits edits_;
};

bool has_expansions(const sql::Schema& schema) {
  return std::ranges::any_of(schema.views, [](const auto& entry) { return is_routine(entry) || Domain::of(entry.second); });
}

}  // namespace

SqlResult<std::vector<RoutineCall>> routine_calls(const Node& root, const Reading& reading) {
  const bool runs = root.is("SelectStmt") || root.is("InsertStmt") || root.is("UpdateStmt") || root.is("DeleteStmt");
  if (!runs || std::ranges::none_of(reading.schema.views, is_routine)) return {};
  return CallFinder{root, reading}.programs();
}

SqlResult<std::vector<RoutineCall>> routine_calls(std::string_view statement, const sql::Schema& schema,
                                                  const std::optional<std::vector<std::string>>& path) {
  if (std::ranges::none_of(schema.views, is_routine)) return {};
  const auto tree = Tree::of(statement);
  if (!tree) return {};
  return routine_calls(tree->root(), {.text = statement, .schema = schema, .path = path});
}

SqlResult<std::optional<sql::Edits>> expanded(const Node& root, const Reading& reading) {
  if (!has_expansions(reading.schema)) return std::nullopt;
  return CallFinder{root, reading}.expansion();
}

SqlResult<std::optional<sql::Edits>> expanded(std::string_view statement, const sql::Schema& schema,
                                              const std::optional<std::vector<std::string>>& path) {
  if (!has_expansions(schema)) return std::nullopt;
  const auto tree = Tree::of(statement);
  if (!tree) return std::nullopt;
  return expanded(tree->root(), {.text = statement, .schema = schema, .path = path});
}

std::vector<Routine::Column> columns_of(const RoutineCall& call, const sql::Schema& schema) {
  const Routine& routine = call.routine;
  if (!call.columns.empty()) return call.columns;
  if (!routine.columns.empty()) return routine.columns;
  const sql::Table* const table = schema.find_table(sql::unquote(routine.returns));
  if (table == nullptr) return {{call.name, routine.returns == "void" || routine.returns == "record" ? "text" : routine.returns}};
  std::vector<Routine::Column> out;
  for (const sql::Column& column : table->columns) {
    const DeclaredType type = declared_type(declaration_of(*table, column));
    const auto made = made_type(schema, type.oid);
    out.push_back({column.name, made                       ? made->name + (made->array ? "[]" : "")
                                : type.oid == oid::unknown ? std::string{"text"}
                                                           : type_words(type.oid, type.modifier)});
  }
  return out;
}

std::string stands_for(const RoutineCall& call, const std::vector<Routine::Column>& columns, size_t number) {
  const std::string parameter = number == 0 ? "NULL" : "$" + std::to_string(number);
  const bool rows = call.place == RoutineCall::Place::source || call.place == RoutineCall::Place::rows;
  if (!rows) {
    const std::string type = columns.size() == 1 ? columns.front().type : "text";
    return "(" + parameter + "::" + type + ")" +
           (call.place == RoutineCall::Place::column ? " AS " + sql::quote_name(call.name) : "");
  }
  std::string list;
  for (size_t i = 0; i < columns.size(); ++i)
    list += fmt::format("{}(value->>{})::{} AS {}", i == 0 ? "" : ", ", i, columns[i].type, sql::quote_name(columns[i].name));
  std::string source =
      "(SELECT " + list + " FROM jsonb_array_elements((" + parameter + ")::jsonb) AS pg_called) AS " + sql::quote_name(call.name);
  if (call.place == RoutineCall::Place::source) return source;
  return (columns.size() == 1 ? sql::quote_name(columns.front().name) : sql::quote_name(call.name)) + " FROM " + source;
}

}  // namespace ddb::pg
