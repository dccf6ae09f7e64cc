// CREATE and ALTER SEQUENCE, and the sequences of columns.
#include "pg/define/sequence.hpp"

#include <fmt/format.h>

#include "pg/define/names.hpp"
#include "pg/define/refusals.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/scan.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/partition_tree.hpp"

namespace ddb::pg::define {

namespace {

int64_t option_number(const Text& text, const Node& option) {
  const std::string digits = text.option_number(option);
  if (const auto number = number_in<int64_t>(digits)) return *number;
  stop("42601", "a sequence has integers there, not \"" + digits + "\"", option.offset());
}

using sql::highest_in;

void check_sequence(const sql::Sequence& one) {
  if (one.increment == 0) stop("22023", "INCREMENT must not be zero");
  if (one.min > one.max) stop("22023", fmt::format("MINVALUE ({}) must be less than MAXVALUE ({})", one.min, one.max));
  if (one.start < one.min) stop("22023", fmt::format("START value ({}) cannot be less than MINVALUE ({})", one.start, one.min));
  if (one.start > one.max)
    stop("22023", fmt::format("START value ({}) cannot be greater than MAXVALUE ({})", one.start, one.max));
  if (number_of(one, one.start) > sql::Course{}.last)
    unsupported("a sequence that starts 2^63 values or more from its end", "bring its limits closer");
}

const sql::Column& numbering_key(const sql::Table& table) { return *table.column(table.rowid_alias); }
std::string sequence_literal(const std::string& name) { return sql::quote_text(sql::quote_name(name)); }
std::string altered_column(const sql::Table& table, const sql::Column& column) {
  return fmt::format("ALTER TABLE {} ALTER COLUMN {} ", sql::quote_name(table.name), sql::quote_name(column.name));
}

uint32_t type_of_key(const sql::Table& table) { return declared_type(declaration_of(table, numbering_key(table))).oid; }

/// What the catalogs show for such a key.
sql::Sequence sequence_of_key(const sql::Table& table) {
  const sql::KeySequence& record = sql::key_sequence_of(table);
  sql::Sequence out = identity_sequence({}, type_of_key(table));
  if (record.bytes != 0) out.bytes = record.bytes, out.max = highest_in(record.bytes);
  out.cache = record.cache;
  return out;
}

std::string comment_statement(const std::string& sequence, std::string_view comment) {
  return fmt::format("ALTER TABLE {} COMMENT {}", sql::quote_name(sequence), comment.empty() ? "NULL" : sql::quote_text(comment));
}

/// True if the same counter means the same value for both.
bool counts_alike(const sql::Sequence& a, const sql::Sequence& b) {
  return a.origin() == b.origin() && (a.increment > 0) == (b.increment > 0);
}

/// Another sequence takes the place of this one at the commit, so nobody reads the new counter with the old limits.
std::vector<std::string> replacement_of(const sql::Table& old, const sql::Sequence& wanted, int64_t next) {
  const std::string aside = sql::quote_name(old.name + " before ALTER");
  std::vector<std::string> out = creation_of(wanted, old.name);
  out.insert(out.begin(), {"ALTER TABLE " + sql::quote_name(old.name) + " RENAME TO " + aside, "DROP TABLE " + aside});
  if (const std::string& comment = descriptor_of(old).comment; !comment.empty())
    out.push_back(comment_statement(old.name, comment));
  out.push_back(fmt::format("SELECT setval({}, {}, 0)", sequence_literal(old.name), next));
  return out;
}

/// True if OWNED BY gives the sequence of this table's key to another column.
bool leaves_key(const Text& text, const Node& options, const sql::Table& keyed) {
  for (const Node& option : options) {
    const Node& names = option["arg"];
    if (option["defname"].text() != "owned_by" || names.size() < 2) continue;
    const std::string name = text.named(names, 1), column{names.back().text()};
    const sql::Table* const owner = text.schema().find_table(name);
    if (owner == nullptr) stop("42P01", is_missing("relation", name));
    if (owner->find_column(column) == nullptr)
      stop("42703", fmt::format(R"(column "{}" of relation "{}" does not exist)", column, name));
    if (owner->identity.schema != keyed.identity.schema)
      stop("55000", "sequence must be in same schema as table it is linked to");
    if (sql::identity_of(numbering_key(keyed)) != sql::Identity::none && owner->id != keyed.id)
      stop("0A000", "cannot change ownership of identity sequence");
    return owner->id != keyed.id || owner->find_column(column)->id != keyed.rowid_alias;
  }
  return false;
}

}  // namespace

std::vector<std::string> with_own_sequence(const sql::Schema& schema, const sql::Table& table,
                                           const std::optional<sql::Sequence>& sequence, std::string name) {
  const sql::Column& key = numbering_key(table);
  if (table.id >= sql::temporary_ids) unsupported("this change of the serial key of a temporary table", "create the table anew");
  const std::string before = sql::key_sequence_name(schema, table);
  if (name.empty()) name = before;
  const std::string made =
      free_name(name + "_new", [&](const std::string& one) { return !sql::stored_spelling(schema, one).empty(); });
  const auto go_on = [&](const std::string& from) {
    return fmt::format(
        "SELECT setval({}, n) FROM (SELECT max(coalesce(sequence_last_value({}), 0), coalesce(max({}), 0)) AS n "
        "FROM {}) WHERE n > 0",
        sequence_literal(made), sequence_literal(from), sql::quote_name(key.name), sql::quote_name(table.name));
  };
  const auto draw_from = [&](const std::string& source) {
    return altered_column(table, key) + "SET DEFAULT " + drawing_default(source, sql::identity_of(key));
  };
  std::vector<std::string> out = without_numbering(table);
  // The first DEFAULT says where the grants go when the table is rewritten.
  out.insert(out.begin(), {sequence.value_or(sequence_of_key(table)).create_text(made), go_on(before), draw_from(made)});
  if (const std::string& comment = sql::key_sequence_of(table).comment; !comment.empty())
    out.push_back(comment_statement(made, comment));
  out.insert(out.end(),
             {go_on(made),  // rows may have come meanwhile
              fmt::format("ALTER TABLE {} RENAME TO {}", sql::quote_name(made), sql::quote_name(name)), draw_from(name)});
  return out;
}

SequenceOptions SequenceOptions::of(const Text& text, const Node& list) {
  SequenceOptions out{.strictness = text.reading().strictness};
  for (const Node& option : list) {
    const std::string name{option["defname"].text()};
    const Node& value = option["arg"];
    option.skip();
    std::optional<int64_t>& said = out.values[name];
    if (name == "cycle") said = value.text() == "true" ? 1 : 0;
    else if (name == "owned_by") said = value.size() > 1 ? 1 : 0;  // else NONE
    else if (name == "sequence_name")
      out.name =
          text.new_name(text.new_identity(sql::ObjectKind::sequence, value.at(value.size() - 2).text(), value.back().text()));
    else if (name == "generated") said = value.number() == 'a' ? 1 : 0;  // ALWAYS
    else if (name == "as") said = type_of(type_of_cast(value["names"].back().text())).size;
    else if (value) said = option_number(text, option);
    if (name == "as" && !is_integer(type_of_cast(value["names"].back().text())) &&
        !out.strictness.allows(sql::Leniency::sequence_limits))
      stop("22023", "sequence type must be smallint, integer, or bigint");
  }
  return out;
}

sql::Sequence SequenceOptions::sequence(const std::optional<sql::Sequence>& before) const {
  sql::Sequence out = before.value_or(sql::Sequence{});
  const auto given = [&](const char* option, int64_t otherwise) {
    return values.contains(option) ? values.at(option).value_or(otherwise) : otherwise;
  };
  const int64_t top_before = highest_in(out.bytes);
  out.bytes = given("as", out.bytes);
  out.increment = given("increment", out.increment);
  out.cache = given("cache", out.cache);
  if (given("cache", 1) < 1) stop("22023", fmt::format("CACHE ({}) must be greater than zero", out.cache));
  out.cycle = given("cycle", out.cycle ? 1 : 0) != 0;
  out.owned = given("owned_by", out.owned ? 1 : 0) != 0;
  const bool up = out.increment > 0;
  const int64_t top = highest_in(out.bytes);
  // The end that it counts to follows its type. START WITH 0 lowers MINVALUE, as earlier releases took it without.
  const bool has_minimum = values.contains("minvalue") && values.at("minvalue");
  const bool starts_lower =
      !before && up && !has_minimum && given("start", 1) < 1 && strictness.allows(sql::Leniency::sequence_limits);
  if (!before || values.contains("minvalue") || (!up && out.min == -top_before - 1))
    out.min = given("minvalue", !up ? -top - 1 : starts_lower ? given("start", 1) : 1);
  if (!before || values.contains("maxvalue") || (up && out.max == top_before)) out.max = given("maxvalue", up ? top : -1);
  out.start = given("start", before ? out.start : out.origin());
  if ((out.max > top || out.min < -top - 1) && !strictness.allows(sql::Leniency::sequence_limits))
    stop("22023", "MINVALUE or MAXVALUE is out of range for the sequence's type");
  if (!before || values.contains("start") || values.contains("maxvalue") || values.contains("increment") ||
      out.min != before->min)
    check_sequence(out);
  return out;
}

std::vector<std::string> SequenceOptions::changes(const sql::Schema& schema, const sql::FoundSequence& found) const {
  const sql::Table& table = *found.table;
  const bool of_key = found.of_key();
  const std::string called = of_key ? sql::key_sequence_name(schema, table) : table.name;
  const sql::Sequence wanted = sequence(of_key ? sequence_of_key(table) : found.sequence);
  std::vector<std::string> out;
  if (!of_key && !counts_alike(wanted, found.sequence))
    unsupported("this change of a sequence's direction, or of the limit that it counts from,", "use ALTER SEQUENCE with RESTART");
  if (!of_key) out = wanted.alter_texts(called, found.sequence);
  else if (!counts_as_key(wanted)) out = with_own_sequence(schema, table, wanted);
  if (values.contains("restart"))
    out.push_back(fmt::format("SELECT setval({}, {}, 0)", sequence_literal(called), values.at("restart").value_or(wanted.start)));
  return out;
}

std::optional<sql::KeySequence> SequenceOptions::changed_record(const sql::FoundSequence& found) const {
  if (!found.of_key() || found.table->id >= sql::temporary_ids) return std::nullopt;
  const sql::Sequence wanted = sequence(sequence_of_key(*found.table));
  sql::KeySequence record = sql::key_sequence_of(*found.table);
  record.bytes = wanted.bytes == type_of(type_of_key(*found.table)).size ? 0 : wanted.bytes;
  record.cache = cache_of_key(wanted);
  return counts_as_key(wanted) && record != sql::key_sequence_of(*found.table) ? std::optional{record} : std::nullopt;
}

sql::Sequence identity_sequence(SequenceOptions options, uint32_t type) {
  options.values["as"] = type == oid::int2 ? 2 : type == oid::int4 ? 4 : 8;
  options.values["owned_by"] = 1;
  return options.sequence();
}

bool counts_as_key(const sql::Sequence& sequence) {
  return sequence.start == 1 && sequence.increment == 1 && sequence.min == 1 && sequence.max >= highest_in(sequence.bytes) &&
         !sequence.cycle && sequence.owned;
}

std::string drawing_default(const std::string& sequence, sql::Identity identity) {
  return sql::default_with_identity(sequence.empty() ? "NULL" : nextval_text(sequence), identity);
}

std::optional<sql::FoundSequence> sequence_of(const sql::Schema& schema, const sql::Table& table, const sql::Column& column) {
  if (column.id == table.rowid_alias) return sql::FoundSequence{&table, {}};
  const std::string name = sql::drawn_by(column);
  const auto found = name.empty() ? std::nullopt : sql::find_sequence(schema, name);
  return found && found->sequence.owned ? found : std::nullopt;
}

std::vector<std::string> without_numbering(const sql::Table& table) {
  const sql::Column& key = numbering_key(table);
  const std::string alter = altered_column(table, key);
  return {fmt::format("{}TYPE {} USING {}", alter, type_of(declared_type(declaration_of(table, key)).oid).name,
                      sql::quote_name(key.name)),
          alter + "SET NOT NULL"};
}

std::vector<std::string> without_key_sequence(const sql::Schema& schema, const sql::Table& table, bool cascades) {
  const sql::Column& key = numbering_key(table);
  const std::string name = sql::key_sequence_name(schema, table);
  if (sql::identity_of(key) != sql::Identity::none && !cascades)
    stop(SqlState::dependent_objects_still_exist,
         fmt::format("cannot drop sequence {} because column {} of table {} requires it", name, key.name, table.name),
         "use ALTER COLUMN ... DROP IDENTITY");
  if (key.default_sql != dropped_key_default && !cascades)
    stop(SqlState::dependent_objects_still_exist, "cannot drop sequence " + name + " because other objects depend on it",
         "use DROP ... CASCADE");
  std::vector<std::string> out = with_own_sequence(schema, table);
  out.back() = altered_column(table, key) + "DROP DEFAULT";
  return out;
}

SequenceCommand sequence_command(const Text& text, const Node& root) {
  const Node& relation = root["sequence"];
  const bool creates = root.is("CreateSeqStmt"), conditional = root["if_not_exists"] || root["missing_ok"];
  (void)relation["relpersistence"];
  const std::string name = creates ? text.new_name(sql::ObjectKind::sequence, relation, conditional) : text.existing(relation);
  const SequenceOptions options = SequenceOptions::of(text, root["options"]);
  if (creates) return {name, true, conditional, {"CREATE SEQUENCE", creation_of(options.sequence(), name, conditional)}};
  const auto found = sql::find_sequence(text.schema(), sql::quote_name(name));
  if (!found && text.schema().find_table(name) != nullptr) stop("42809", fmt::format("\"{}\" is not a sequence", name));
  if (!found && !conditional) stop("42P01", fmt::format("relation \"{}\" does not exist", name));
  if (!found) return {name, false, conditional, {"ALTER SEQUENCE", {}}};
  if (!found->of_key() && options.values.contains("restart"))
    if (const sql::Sequence wanted = options.sequence(found->sequence); !counts_alike(wanted, found->sequence))
      return {.sequence = name,
              .script = {"ALTER SEQUENCE",
                         replacement_of(*found->table, wanted, options.values.at("restart").value_or(wanted.start))}};
  // The counter of a key ends with its table, so it has to become a sequence of its own.
  if (found->of_key() && leaves_key(text, root["options"], *found->table))
    if (const sql::Sequence wanted = options.sequence(sequence_of_key(*found->table)); counts_as_key(wanted)) {
      std::vector<std::string> statements = with_own_sequence(text.schema(), *found->table, wanted);
      std::ranges::move(options.changes(text.schema(), *found), std::back_inserter(statements));
      return {.sequence = name, .script = {"ALTER SEQUENCE", statements}, .restarts = options.values.contains("restart")};
    }
  return {.sequence = name,
          .conditional = conditional,
          .script = {"ALTER SEQUENCE", options.changes(text.schema(), *found)},
          .restarts = options.values.contains("restart"),
          .key_sequence = options.changed_record(*found)};
}

Command comment_on_sequence(const sql::Schema& schema, const std::string& name, std::string_view comment) {
  const auto found = sql::find_sequence(schema, sql::quote_name(name));
  if (!found || found->table->id >= sql::temporary_ids) return NoCommand{"COMMENT"};
  if (!found->of_key()) return ScriptCommand{"COMMENT", {comment_statement(found->table->name, comment)}};
  sql::KeySequence record = sql::key_sequence_of(*found->table);
  record.comment = comment;
  return SequenceCommand{.sequence = name, .script = {"COMMENT", {}}, .key_sequence = std::move(record)};
}

std::vector<std::string> renamed_sequence(const sql::Schema& schema, const sql::FoundSequence& found, const std::string& name) {
  std::vector<std::string> out{
      fmt::format("ALTER TABLE {} RENAME TO {}", sql::quote_name(found.table->name), sql::quote_name(name))};
  if (const sql::Table& keyed = *found.table; !sql::Sequence::of(keyed)) {
    const bool follows_table = name == sequence_name(keyed.name, numbering_key(keyed).name);
    out = follows_table ? std::vector<std::string>{} : with_own_sequence(schema, keyed, {}, name);
  }
  for (const auto& [id, table] : schema.tables) {
    for (const sql::Column& column : table.columns) {
      const std::string drawn = sql::drawn_by(column);
      const auto source = drawn.empty() ? std::nullopt : sql::find_sequence(schema, drawn);
      if (!source || source->table != found.table) continue;
      // A partition inherits its DEFAULT, or else the plan of the change prints it again.
      if (sql::Partition::find(schema, table.name)) continue;
      const std::string value = sql::with_call_replaced(column, nextval_text(name));
      out.push_back(fmt::format("{}SET DEFAULT ({})", altered_column(table, column), value));
    }
  }
  return out;
}

}  // namespace ddb::pg::define
