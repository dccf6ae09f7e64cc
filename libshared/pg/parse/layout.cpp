#include "pg/parse/layout.hpp"

#include "pg/parse/source_cursor.hpp"
#include "pg/type/letters.hpp"

namespace ddb::pg {

namespace {

void read_kind(const SourceText& source, SourceCursor& cursor, CommandLayout& out) {
  cursor.accept_all({"OR", "REPLACE"});
  cursor.accept({"GLOBAL", "LOCAL", "UNLOGGED", "UNIQUE", "VIRTUAL", "CONSTRAINT"});
  out.is_temporary = cursor.accept({"TEMP", "TEMPORARY"});
  out.is_recursive = cursor.accept({"RECURSIVE"});
  while (cursor.is(
      {"ACCESS", "DATA", "DEFAULT", "EVENT", "FOREIGN", "LARGE", "MATERIALIZED", "PROCEDURAL", "SEARCH", "TEXT", "TRUSTED"}))
    cursor.take();
  out.kind_offset = cursor.offset();
  out.kind = sql::to_lower(source.text(cursor.take()));
  if (out.kind == "operator") cursor.accept({"CLASS", "FAMILY"});
  if (out.kind == "user" && cursor.is({"FOR", "IF"}, 1)) cursor.accept({"MAPPING"});
}

/// Statements with semicolons between them, up to `end`.
std::vector<Extent> take_steps(SourceCursor& cursor, size_t end) {
  std::vector<Extent> out;
  do {
    Extent step{cursor.offset(), cursor.offset()};
    while (cursor.offset() < end && !cursor.is({";"})) step.end = cursor.take().end;
    if (!step.empty()) out.push_back(step);
  } while (cursor.accept({";"}));
  return out;
}

bool at_constraint(const SourceCursor& cursor) { return cursor.is({"CONSTRAINT", "PRIMARY", "UNIQUE", "CHECK", "FOREIGN"}); }

}  // namespace

CommandLayout CommandLayout::of(const SourceText& source) {
  CommandLayout out{.verb = sql::to_lower(source.at(0))};
  SourceCursor cursor{source};
  if (cursor.accept({"CREATE", "ALTER", "DROP", "IMPORT", "REFRESH", "SECURITY"})) read_kind(source, cursor, out);
  else cursor.take();
  for (size_t i = 0; i < cursor.token(); ++i) out.title.append(i > 0 ? " " : "").append(upper_letters(source.at(i)));
  out.is_conditional = cursor.accept_all({"IF", "EXISTS"}) || cursor.accept_all({"IF", "NOT", "EXISTS"});
  if (out.verb == "alter") cursor.accept({"ONLY"});
  out.object = cursor.take_name();
  if (out.kind == "aggregate" && cursor.accept({"("})) {
    cursor.take_until({"ORDER", ")"});
    out.is_ordered_set = cursor.is({"ORDER"});
  }
  const bool is_relation = out.verb == "create" && (out.kind == "table" || out.kind == "view");
  if (!is_relation && out.verb != "prepare" && out.verb != "declare") return out;
  out.head_end = cursor.take_until({out.verb == "declare" ? "FOR" : "AS"}).end;
  cursor.take();
  out.query = {cursor.offset(), source.end()};
  const Tokens& tokens = source.tokens();
  const size_t last = source.token_at(source.end()) - 1, with = last - (tokens.is(last - 1, "NO") ? 2 : 1);
  if (is_relation && tokens.is(with, "WITH") && tokens.is(last, "DATA")) out.query.end = tokens[with].offset;
  if (is_relation && tokens.is(last - 1, "CHECK") && tokens.is(last, "OPTION"))
    out.query.end = tokens[last - (tokens.is(last - 2, "WITH") ? 2 : 3)].offset;
  return out;
}

ExplainLayout ExplainLayout::of(const SourceText& source) {
  SourceCursor cursor{source};
  cursor.take();
  ExplainLayout out{cursor.is({"QUERY"}) ? Output::sqlite : cursor.is({"ROUTE"}) ? Output::route : Output::postgres};
  if (!cursor.is({"SELECT", "VALUES", "TABLE", "WITH", "("}, 1) && cursor.accept({"("})) {
    do {
      if (cursor.accept({"ANALYZE", "ANALYSE"})) {
        const std::string value = sql::to_lower(source.name_at(cursor.token()));
        out.runs = value != "false" && value != "off" && value != "0";
      } else if (cursor.accept({"FORMAT"})) {
        const std::string format = sql::to_lower(source.name_at(cursor.token()));
        out.as_json = format == "json" || format == "'json'";
      }
      cursor.take_until({",", ")"});
    } while (cursor.accept({","}));
    cursor.take();
  }
  for (; cursor.is({"ANALYZE", "ANALYSE", "VERBOSE", "QUERY", "PLAN", "ROUTE"}); cursor.take())
    out.runs |= cursor.is({"ANALYZE", "ANALYSE"});
  out.statement = cursor.offset();
  return out;
}

TriggerLayout TriggerLayout::of(const SourceText& source) {
  TriggerLayout out{CommandLayout::of(source).object};
  SourceCursor cursor{source, out.trigger.end};
  if (!cursor.accept({"BEFORE", "AFTER"})) cursor.accept_all({"INSTEAD", "OF"});
  do {
    cursor.take();  // the event
    while (cursor.accept({"OF", ","})) out.columns.push_back(cursor.take_name());
  } while (cursor.accept({"OR"}));
  if (!cursor.accept({"ON"})) return out;
  out.table = cursor.take_name();
  if (cursor.accept({"FROM"})) cursor.take_name();
  while (cursor.is({"NOT", "DEFERRABLE", "INITIALLY", "IMMEDIATE", "DEFERRED", "REFERENCING"})) cursor.take();
  while (cursor.accept({"OLD", "NEW"})) cursor.take(), cursor.accept({"AS"}), cursor.take_name();
  if (cursor.accept({"FOR"})) cursor.accept({"EACH"}), cursor.take();
  const size_t last = source.token_at(source.end()) - 1;
  const bool has_body = source.tokens().is(last, "END");
  if (cursor.accept({"WHEN"})) out.condition = has_body ? cursor.take_until({"BEGIN"}) : cursor.take();
  if (cursor.accept({"EXECUTE"}) && cursor.accept({"FUNCTION", "PROCEDURE"})) out.function = cursor.take_name();
  if (!has_body || !cursor.is({"BEGIN"})) return out;
  out.body = {cursor.take().begin, source.end()};
  out.steps = take_steps(cursor, source.tokens()[last].offset);
  return out;
}

RuleLayout RuleLayout::of(const SourceText& source) {
  RuleLayout out;
  SourceCursor cursor{source, CommandLayout::of(source).object.end};
  cursor.accept_all({"AS", "ON"}), cursor.take(), cursor.accept({"TO"}), cursor.take_name();
  if (cursor.accept({"WHERE"})) out.condition = cursor.take_until({"DO"});
  if (!cursor.accept({"DO"})) return out;
  cursor.accept({"ALSO", "INSTEAD"});
  out.action = {cursor.offset(), source.end()};
  const bool is_list = SourceCursor{cursor}.take().end == source.end() && cursor.accept({"("});
  if (!cursor.is({"NOTHING"})) out.steps = take_steps(cursor, source.end() - (is_list ? 1 : 0));
  return out;
}

BodyLayout BodyLayout::of(const SourceText& source, const Node& body) {
  const Tokens& tokens = source.tokens();
  SourceCursor cursor{source, CommandLayout::of(source).object.end};
  const bool is_block = !body.is("ReturnStmt");
  while (is_block && cursor.more() && !(cursor.is({"BEGIN"}) && cursor.is({"ATOMIC"}, 1))) cursor.take();
  BodyLayout out{is_block ? cursor.offset() : tokens[source.token_at(source.begin_of(body)) - 1].offset};
  SourceCursor steps{source, out.begin};
  steps.accept_all({"BEGIN", "ATOMIC"});
  for (const Extent step : take_steps(steps, is_block ? tokens[source.token_at(source.end()) - 1].offset : source.end())) {
    SourceCursor first{source, step.begin};
    out.script.append(out.script.empty() ? "" : ";\n").append(first.accept({"RETURN"}) ? "SELECT " : "");
    out.script.append(source.text({first.offset(), step.end}));
  }
  return out;
}

Extent granted_objects(const SourceText& source) {
  SourceCursor cursor{source};
  cursor.take_until({"ON"}), cursor.take();
  return cursor.take_until({"TO", "FROM"});
}

std::vector<Extent> schema_elements(const SourceText& source) {
  std::vector<Extent> out;
  for (SourceCursor cursor{source, CommandLayout::of(source).object.end}; cursor.more();) {
    if (cursor.is({"CREATE", "GRANT"})) out.push_back({cursor.offset()});
    if (cursor.is({"GRANT"})) cursor.take_until({"ON"});               // CREATE is a right, too
    if (!cursor.accept_all({"WITH", "GRANT"})) cursor.accept({"AS"});  // an alias may be any keyword
    const size_t end = cursor.take().end;
    if (!out.empty()) out.back().end = end;
  }
  return out;
}

TableLayout TableLayout::of(const SourceText& source, const CommandLayout& head) {
  SourceCursor cursor{source, head.object.end};
  if (!cursor.is({"("})) return {};
  TableLayout out{source.list_at(cursor.take().begin)};
  out.has_list = source.at(cursor.token() - 1) == ")" && source.at(cursor.token() - 2) != "," && head.query.empty();
  out.options = {cursor.offset(), source.end()};
  cursor.accept_all({"WITHOUT", "ROWID", ","});
  out.is_strict = cursor.is({"STRICT"});
  return out;
}

ElementLayout ElementLayout::of(const SourceText& source, Extent element) {
  SourceCursor cursor{source, element.begin}, head = cursor;
  ElementLayout out{.is_constraint = at_constraint(cursor)};
  if (!out.is_constraint || head.accept({"CONSTRAINT"})) out.name = source.name_at(head.token()), head.take();
  if (out.is_constraint && head.accept_all({"UNIQUE", "("})) out.unique_keys = source.items(head.offset());
  cursor.take();
  out.body = cursor.offset();
  while (cursor.offset() < element.end) {
    const bool is_generated = cursor.is({"("}, 3) && cursor.accept_all({"GENERATED", "ALWAYS", "AS"});
    cursor.take();
    if (is_generated && !cursor.is({"STORED"})) {
      out.storage.begin = cursor.offset();
      cursor.accept({"VIRTUAL"});
      out.storage.end = cursor.offset();
    }
    const bool at_clause =
        at_constraint(cursor) || cursor.is({"AS", "GENERATED", "DEFAULT", "NOT", "NULL", "REFERENCES", "COLLATE"});
    out.cuts.push_back({cursor.offset(), at_clause || cursor.offset() >= element.end});
  }
  return out;
}

ActionLayout ActionLayout::of(const SourceText& source, Extent action) {
  SourceCursor cursor{source, action.begin};
  ActionLayout out;
  if (cursor.accept({"ADD"})) {
    cursor.accept({"COLUMN"});
    const bool is_conditional = cursor.accept_all({"IF", "NOT", "EXISTS"});
    return {Verb::add, {cursor.offset(), action.end}, is_conditional};
  }
  if (cursor.accept_all({"RENAME", "TO"})) out = {Verb::rename_table, cursor.take()};
  else if (cursor.accept_all({"UPDATE", "EXPRESSIONS"})) out = {Verb::update_expressions};
  return cursor.offset() < action.end ? ActionLayout{} : out;
}

}  // namespace ddb::pg
