#include "sql/numbering/sequence.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <cstdlib>

#include "sql/parse/leniency.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/parse/written_names.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/alter_statement.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

namespace {

std::unexpected<Error> no_sequence(std::string_view name) { return std::unexpected(no_such_object(SqlState::undefined_table, "sequence", name)); }

}  // namespace

uint64_t number_of(const Sequence& sequence, int64_t value) {
  const auto from = static_cast<uint64_t>(sequence.origin()), to = static_cast<uint64_t>(value);
  return std::min(sequence.increment > 0 ? to - from : from - to, Course{}.last) + 1;
}

Course course_of(const Sequence& sequence) {
  const auto step = static_cast<uint64_t>(sequence.increment);
  const bool ascends = sequence.increment > 0;
  return {.first = number_of(sequence, sequence.start),
          .step = ascends ? step : -step,
          .last = std::min(number_of(sequence, ascends ? sequence.max : sequence.min), Course{}.last),
          .cycle = sequence.cycle,
          // pg_dump says CACHE 1 of every serial column, whose INSERTs must not each wait for the oracle.
          .is_ordered = sequence.cache == 1 && !sequence.owned};
}

namespace {

/// The name, if the node is nextval('name').
std::string drawn_at(const ParsedStatement& s, const SyntaxNode& node) {
  const bool draws = node.is(NodeKind::call) && s.is(node.token, "NEXTVAL") && node.children.size() == 1 && node[0].is(NodeKind::literal);
  return draws && s.tokens[node[0].token].kind == TokenKind::string ? s.name(node[0].token) : "";
}

std::string usual_key_sequence(const Table& table) { return table.name + "_" + table.column(table.rowid_alias)->name + "_seq"; }

/// Tables that are not typed may hold larger keys than they declare.
int64_t bytes_of_key(const Table& table) {
  const TableDescriptor& declared = descriptor_of(table);
  return !declared.is_typed || declared.rowid_type.empty() ? 8 : declared.rowid_type == "int2" ? 2 : 4;
}

Error sequence_used_up(std::string_view name, const Sequence& sequence) {
  const bool up = sequence.increment > 0;
  return {SqlState::sequence_generator_limit_exceeded, std::string{"reached "} + (up ? "maximum" : "minimum") + " value of sequence \"" +
                                                           std::string{name} + "\" (" + std::to_string(up ? sequence.max : sequence.min) + ")"};
}

/// How else than by its plain spelling a name means a sequence, the best first.
/// The usual name of a key that has kept another is an alias, for releases before 0.4.0.
enum class SequenceMatch : uint8_t { kept, table_in_other_case, usual_in_other_case, kept_in_other_case, alias, none };

SequenceMatch match_of_key(const Schema& schema, const Table& table, const std::string& stored) {
  const std::string &kept = key_sequence_of(table).name, usual = usual_key_sequence(table);
  if (kept.empty()) return same_name(stored, usual) ? SequenceMatch::usual_in_other_case : SequenceMatch::none;
  const bool is_exact = place_of(schema, stored) == ObjectPlace{table.identity.schema, name_within(table, kept)};
  if ((is_exact || same_name(stored, kept)) && stored_spelling(schema, stored) != stored)
    return is_exact ? SequenceMatch::kept : SequenceMatch::kept_in_other_case;
  return same_name(stored, usual) ? SequenceMatch::alias : SequenceMatch::none;
}

std::optional<FoundSequence> sequence_called(const Schema& schema, const std::string& name) {
  const std::string stored = twin_or_same(schema, name);
  std::optional<FoundSequence> found;
  if (const Table* table = schema.find_table(stored)) {
    if (const auto sequence = Sequence::of(*table)) found = FoundSequence{table, *sequence};
  }
  if (found && found->table->name == stored) return found;
  for (const auto& [id, table] : schema.tables)
    if (table.rowid_alias != 0 && stored.starts_with(table.name) && stored == usual_key_sequence(table) && key_sequence_of(table).name.empty())
      return FoundSequence{&table, counting_of_key(table)};
  SequenceMatch best = found ? SequenceMatch::table_in_other_case : SequenceMatch::none;
  for (const auto& [id, table] : schema.tables) {
    const SequenceMatch match = table.rowid_alias == 0 ? SequenceMatch::none : match_of_key(schema, table, stored);
    if (match < best) best = match, found = FoundSequence{&table, counting_of_key(table)};
  }
  return found;
}

std::string name_of_sequence(const Schema& schema, const FoundSequence& found) {
  return found.of_key() ? key_sequence_name(schema, *found.table) : found.table->name;
}

}  // namespace

const KeySequence& key_sequence_of(const Table& table) { return descriptor_of(table).column(table.column(table.rowid_alias)->name).sequence; }

Sequence counting_of_key(const Table& table) {
  const KeySequence& record = key_sequence_of(table);
  const int64_t bytes = record.bytes != 0 ? record.bytes : bytes_of_key(table);
  return {.max = highest_in(bytes), .cache = record.cache, .bytes = bytes};
}

int64_t last_drawn_rowid(const Table& table) {
  return table.rowid_alias == 0 ? INT64_MAX : std::min(counting_of_key(table).max, highest_in(bytes_of_key(table)));
}

Result<bool> may_outgrow_type(RowIds& ids, const Table& table, const std::function<bool()>& is_strict) {
  if (!has_key_sequence(table) || key_sequence_of(table).bytes != 0 || bytes_of_key(table) == 8) return false;
  if (Strictness::of(is_strict).allows(Leniency::outgrown_key)) return true;
  const auto last = ids.last(table.id);
  if (!last) return std::unexpected(last.error());
  return last->value_or(0) > last_drawn_rowid(table);
}

Error rowids_used_up(const Table& table) {
  const Sequence sequence = counting_of_key(table);
  const std::string& kept = key_sequence_of(table).name;
  Error error = sequence.bytes > bytes_of_key(table)
                    ? Error{SqlState::numeric_value_out_of_range, bytes_of_key(table) == 2 ? "smallint out of range" : "integer out of range"}
                    : sequence_used_up(name_within(table, kept.empty() ? usual_key_sequence(table) : kept), sequence);
  error.hint = "give the key the type bigint, or move its sequence to free numbers with setval()";
  return error;
}

std::string key_sequence_name(const Schema& schema, const Table& table) {
  const std::string& kept = key_sequence_of(table).name;
  const auto found = kept.empty() ? std::nullopt : sequence_called(schema, kept);
  return found && found->table->id == table.id ? kept : usual_key_sequence(table);
}

std::optional<FoundSequence> find_sequence(const Schema& schema, std::string_view name) {
  const auto in_schema = [&](const std::string& space, const std::string& bare) {
    const auto found = space.empty() ? std::nullopt : sequence_called(schema, stored_name_of(schema, {space, bare}));
    return found ? found : sequence_called(schema, bare);
  };
  if (const auto plain = WrittenName::of_plain(name)) return in_schema(plain->schema, plain->name);
  const ParsedStatement s = parse_statement(name);
  const bool dotted = s.tokens.size() == 3 && s.symbol(1, ".");  // shop.s, which is "shop.s" for PostgreSQL's clients
  if (s.tokens.empty()) return std::nullopt;
  const size_t last = s.tokens.size() - 1;
  return in_schema(dotted ? s.name(0) : "", s.tokens[last].kind == TokenKind::word ? to_lower(s.name(last)) : s.name(last));
}

std::string drawn_by(const Column& column) {
  if (column.default_sql.empty()) return {};
  const ParsedStatement s = parse_statement(column.default_sql);
  for (const SyntaxNode& node : s.tree().nodes())
    if (std::string name = drawn_at(s, node); !name.empty()) return name;
  return {};
}

std::string with_call_replaced(const Column& column, const std::string& call) {
  const std::string drawn = drawn_by(column);
  if (drawn.empty()) return column.default_sql;
  const ParsedStatement s = parse_statement(column.default_sql), other = parse_statement(call);
  Replacements changes{s};
  for (const SyntaxNode& node : s.tree().nodes())
    if (drawn_at(s, node) == drawn) changes.replace(node, {other, *other.tree().root()});
  return column.default_sql.substr(0, s.tokens.front().offset) + changes.text();  // the tree begins behind any first comment
}

/// The same as drawn_from(), for the DEFAULTs that partitions have of their own.
static std::string drawn_in_partition(const Schema& schema, const Table& sequence) {
  for (const auto& [view, partition] : objects_of<PartitionDescriptor>(schema)) {
    for (const auto& [column, value] : partition.defaults) {
      const auto found = find_sequence(schema, drawn_by({.name = {}, .type = {}, .default_sql = value, .missing = {}}));
      if (found && found->table->id == sequence.id) return view.name + "." + column;
    }
  }
  return {};
}

std::string drawn_from(const Schema& schema, const Table& sequence) {
  for (const auto& [id, table] : schema.tables) {
    for (const Column& column : table.columns) {
      const std::string name = drawn_by(column);
      const auto found = name.empty() ? std::nullopt : find_sequence(schema, name);
      if (found && found->table->id == sequence.id && id != sequence.id) return table.name + "." + column.name;
    }
  }
  return drawn_in_partition(schema, sequence);
}

std::vector<std::string> sequences_of(const Schema& schema, const Table& table) {
  std::map<const Table*, bool> alone;
  for (const bool own : {true, false}) {
    for (const auto& [id, other] : schema.tables) {
      if ((other.id == table.id) != own) continue;
      for (const Column& column : other.columns) {
        const std::string name = drawn_by(column);
        const auto found = name.empty() ? std::nullopt : find_sequence(schema, name);
        if (found && found->sequence.owned && (own || alone.contains(found->table))) alone[found->table] = own;
      }
    }
  }
  std::vector<std::string> out;
  for (const auto& [sequence, goes] : alone)
    if (goes && drawn_in_partition(schema, *sequence).empty()) out.push_back(sequence->name);
  return out;
}

struct SequenceFunctions::Calls {
  static SequenceFunctions& self(sqlite3_context* context) {
    return *static_cast<SequenceFunctions*>(sqlite3_user_data(context));
  }
  static void give(sqlite3_context* context, const Result<int64_t>& number) {
    if (number) return sqlite3_result_int64(context, *number);
    self(context).error_ = number.error();
    set_error(context, number.error());
  }
  static bool any_null(int count, sqlite3_value** arguments) {
    return std::any_of(arguments, arguments + count, [](sqlite3_value* one) { return sqlite3_value_type(one) == SQLITE_NULL; });
  }
  static std::string name(sqlite3_value* argument) { return reinterpret_cast<const char*>(sqlite3_value_text(argument)); }

  static void next(sqlite3_context* context, int count, sqlite3_value** arguments) {
    if (!any_null(count, arguments)) give(context, self(context).next(name(arguments[0])));
  }
  static void current(sqlite3_context* context, int count, sqlite3_value** arguments) {
    if (!any_null(count, arguments)) give(context, self(context).current(name(arguments[0])));
  }
  static void last(sqlite3_context* context, int, sqlite3_value**) { give(context, self(context).last()); }
  template <auto read>
  static void state(sqlite3_context* context, int count, sqlite3_value** arguments) {
    if (any_null(count, arguments)) return;
    const auto found = (self(context).*read)(name(arguments[0]));
    if (!found || *found) give(context, found ? Result<int64_t>{**found} : std::unexpected(found.error()));
  }
  static void set(sqlite3_context* context, int count, sqlite3_value** arguments) {
    if (any_null(count, arguments)) return;
    give(context, self(context).set(name(arguments[0]), sqlite3_value_int64(arguments[1]),
                                    count < 3 || sqlite3_value_int(arguments[2]) != 0));
  }
};

SequenceFunctions::SequenceFunctions(sqlite3* db, RowIds& ids, RandomNumbers& repeated) : ids_{ids}, repeated_{repeated}, temporary_{db} {
  const auto add = [&](const char* name, int arguments, void (*function)(sqlite3_context*, int, sqlite3_value**)) {
    sqlite3_create_function_v2(db, name, arguments, SQLITE_UTF8, this, function, nullptr, nullptr, nullptr);
  };
  add("nextval", 1, Calls::next);
  add("currval", 1, Calls::current);
  add("lastval", 0, Calls::last);
  add("sequence_last_value", 1, Calls::state<&SequenceFunctions::given>);
  add("sequence_uncalled_value", 1, Calls::state<&SequenceFunctions::uncalled>);
  add("setval", 2, Calls::set);
  add("setval", 3, Calls::set);
}

Result<int64_t> DrawnNumbers::draw(uint64_t table, const std::function<Result<int64_t>()>& fresh) {
  constexpr size_t recorded_max = 10'000;  // of one table
  if (!records_) return fresh();
  Tape& tape = tapes_[table];
  if (tape.given < tape.numbers.size()) return tape.numbers[tape.given++];
  auto number = fresh();
  if (number && tape.numbers.size() < recorded_max) tape.numbers.push_back(*number), ++tape.given;
  return number;
}

void DrawnNumbers::record(bool on) {
  records_ = on;
  tapes_.clear();
}

void DrawnNumbers::rewind(bool same) {
  if (!same) tapes_.clear();
  for (auto& [table, tape] : tapes_) tape.given = 0;
}

/// A literal has the stored name of a temporary sequence. A computed name finds one only if it finds no other.
std::optional<FoundSequence> SequenceFunctions::find(std::string_view name) {
  if (auto stored = find_sequence(*schema_, name)) return stored;
  const std::string own = name.ends_with('"') ? unquote(name) : to_lower(name);
  const Table* const table = temporary_.find(own.starts_with(temporary_prefix) ? own : std::string{temporary_prefix} + own);
  return table == nullptr ? std::nullopt : std::optional{FoundSequence{table, Sequence::of(*table).value()}};
}

Result<void> SequenceFunctions::check(const Table& sequence, Use use) {
  return may_ && temporary_.counter(sequence.id) == nullptr ? may_(sequence, use) : Result<void>{};
}

Result<int64_t> SequenceFunctions::next(std::string_view name) {
  const auto found = find(name);
  if (!found) return no_sequence(name);
  const Use use = found->sequence.owned ? Use::draw_owned : Use::draw;
  if (const auto may = check(*found->table, use); !may) return std::unexpected(may.error());
  const uint64_t id = found->table->id;
  const auto fresh = [&]() -> Result<int64_t> {
    const Course course = course_of(found->sequence);
    auto* const own = temporary_.counter(id);
    if (own == nullptr && course.is_ordered && std::ranges::count(in_turn_, id) == 0) ids_.begin_turn(in_turn_.emplace_back(id));
    const auto drawn = own != nullptr ? own->next(course) : ids_.next(id, course);
    if (!drawn) return std::unexpected(drawn.error());
    if (*drawn) return **drawn;
    const auto goes_on = may_outgrow_type(ids_, *found->table, drawn_.is_strict);
    if (!goes_on) return std::unexpected(goes_on.error());
    if (*goes_on) return ids_.next(id, true);
    return std::unexpected(sequence_used_up(name_of_sequence(*schema_, *found), found->sequence));
  };
  const auto number = repeated_.next(id, [&] { return drawn_.draw(id, fresh); });
  if (!number) return number;
  drawn_.note(id, *number);
  return found->sequence.value(*number);
}

Result<int64_t> SequenceFunctions::current(std::string_view name) {
  const auto found = find(name);
  if (!found) return no_sequence(name);
  const auto drawn = drawn_.by_table.find(found->table->id);
  if (drawn != drawn_.by_table.end()) return found->sequence.value(drawn->second);
  return fail(SqlState::object_not_in_prerequisite_state, "currval of sequence \"" + found->table->name + "\" is not yet defined in this session");
}

Result<int64_t> SequenceFunctions::last() {
  if (const auto* const own = temporary_.counter(drawn_.last)) return current(quote_name(own->table->name));
  const auto table = schema_->tables.find(drawn_.last);
  if (table == schema_->tables.end()) return fail(SqlState::object_not_in_prerequisite_state, "lastval is not yet defined in this session");
  return Sequence::of(table->second).value_or(Sequence{}).value(drawn_.by_table.at(drawn_.last));
}

Result<std::optional<int64_t>> SequenceFunctions::given(std::string_view name) {
  const auto found = find(name);
  if (!found) return no_sequence(name);
  if (const auto may = check(*found->table, Use::read); !may) return std::unexpected(may.error());
  const auto* const own = temporary_.counter(found->table->id);
  if (own != nullptr && own->mark == 0) return std::nullopt;
  const auto last = own != nullptr ? std::optional{static_cast<int64_t>(own->mark - 1)} : ids_.last(found->table->id);
  if (!last) return std::unexpected(last.error());
  if (!*last || (**last == 0 && course_of(found->sequence).first == 1)) return std::nullopt;  // also after RESTART
  const auto step = static_cast<int64_t>(course_of(found->sequence).step);
  return found->sequence.value(std::max(**last + 1 - step, int64_t{1}));
}

Result<std::optional<int64_t>> SequenceFunctions::uncalled(std::string_view name) {
  const auto found = find(name);
  if (!found) return no_sequence(name);
  if (const auto may = check(*found->table, Use::read); !may) return std::unexpected(may.error());
  const auto* const own = temporary_.counter(found->table->id);
  if (own != nullptr && own->is_called) return std::nullopt;
  const auto first = own != nullptr ? std::optional{own->mark} : ids_.uncalled(found->table->id);
  if (!first) return std::unexpected(first.error());
  if (!*first) return std::nullopt;
  return found->sequence.value(static_cast<int64_t>(**first));
}

Result<int64_t> SequenceFunctions::set(std::string_view name, int64_t value, bool called) {
  const auto found = find(name);
  if (!found) return no_sequence(name);
  const Sequence& sequence = found->sequence;
  if (const auto may = check(*found->table, Use::set); !may) return std::unexpected(may.error());
  if (value < sequence.min || (value > sequence.max && !may_outgrow_type(ids_, *found->table, drawn_.is_strict).value_or(false))) {
    return fail(SqlState::numeric_value_out_of_range, "setval: value " + std::to_string(value) + " is out of bounds for sequence \"" +
                                  name_of_sequence(*schema_, *found) + "\" (" + std::to_string(sequence.min) + ".." +
                                  std::to_string(sequence.max) + ")");
  }
  const uint64_t number = number_of(sequence, value), mark = called ? number + course_of(sequence).step : number;
  if (auto* const own = temporary_.counter(found->table->id)) own->mark = mark, own->is_called = called;
  else if (auto done = ids_.restart(found->table->id, mark, called); !done) return std::unexpected(done.error());
  ++drawn_.sets;
  if (called) drawn_.note(found->table->id, static_cast<int64_t>(number));
  return value;
}

Result<void> SequenceFunctions::before_change(const Schema& schema, const AlterTable& change) {
  if (change.change != AlterTable::Change::set_default || change.name != "increment_by") return {};
  const Schema* const installed = std::exchange(schema_, &schema);
  auto done = respace(quote_name(change.table), std::strtoll(std::string{recorded_default(change.text)}.c_str(), nullptr, 10));
  schema_ = installed;
  return done;
}

Result<void> SequenceFunctions::respace(std::string_view name, int64_t increment) {
  const auto found = find(name);
  if (!found || found->of_key() || found->sequence.increment == increment) return {};
  const auto first = uncalled(name), last = given(name);
  if (!first || !last) return std::unexpected(first ? last.error() : first.error());
  if (*first || !*last) return {};
  const uint64_t id = found->table->id, mark = number_of(found->sequence, **last) + course_of({.increment = increment}).step;
  if (auto* const own = temporary_.counter(id)) return own->mark = mark, Result<void>{};
  ids_.give_back(id);
  auto passed = ids_.observe(id, static_cast<int64_t>(std::min(mark - 1, Course{}.last)), true, 0);
  ids_.give_back(id);
  return passed;
}

}  // namespace ddb::sql
