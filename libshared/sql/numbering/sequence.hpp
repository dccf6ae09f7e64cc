// Sequences as PostgreSQL has them: tables without rows, whose AUTOINCREMENT numbers nextval() draws.
//
// So they are made, renamed, dropped, dumped and shown by sqlite_sequence like any other table.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/numbering/random_numbers.hpp"
#include "sql/numbering/row_ids.hpp"
#include "sql/numbering/temporary_sequences.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/sequence_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"

struct sqlite3;

namespace ddb::sql {

struct AlterTable;

/// The drawn number that stands for a value: the inverse of Sequence::value().
uint64_t number_of(const Sequence& sequence, int64_t value);
/// The numbers that a sequence draws.
Course course_of(const Sequence& sequence);

/// The table that a sequence's name means: public."s" and s are the same. A column that numbers itself, c of t, has t_c_seq.
struct FoundSequence {
  const Table* table = nullptr;
  Sequence sequence;

  /// True if it numbers the key of `table`, whose owner and schema it has. Otherwise `table` is the sequence itself.
  bool of_key() const { return !Sequence::of(*table); }
};
/// True if the table is no sequence, and has a key that numbers its rows.
inline bool has_key_sequence(const Table& table) { return table.rowid_alias != 0 && !Sequence::of(table); }
/// Of a table with such a key: the record of its sequence, and how that counts.
const KeySequence& key_sequence_of(const Table& table);
Sequence counting_of_key(const Table& table);
/// The last rowid that any table may draw: the end of its key's type, or of that of the key's sequence.
int64_t last_drawn_rowid(const Table& table);
/// Whether the counter goes on beyond that. It stops only if its sequence was given a type, or if a strict client reaches the end.
/// One metadata request at most.
Result<bool> may_outgrow_type(RowIds& ids, const Table& table, const std::function<bool()>& is_strict);
/// 2200H or 22003, once that one is drawn.
Error rowids_used_up(const Table& table);
std::optional<FoundSequence> find_sequence(const Schema& schema, std::string_view name);
/// The name that catalogs show for the sequence of the table's INTEGER PRIMARY KEY. One that it has kept through a rename lasts until another
/// object takes it. t_c_seq with the present names finds it too, as in releases before 0.4.0.
std::string key_sequence_name(const Schema& schema, const Table& table);
/// The name that a column's DEFAULT draws from, as it is written there; empty: it does not.
std::string drawn_by(const Column& column);
/// The DEFAULT with `call` in the place of each nextval() of that name.
std::string with_call_replaced(const Column& column, const std::string& call);
/// "table.column" of a DEFAULT that draws from this sequence; empty: there is none.
std::string drawn_from(const Schema& schema, const Table& sequence);
/// The sequences that go with a table: they are owned, and no other table draws from them.
std::vector<std::string> sequences_of(const Schema& schema, const Table& table);

/// What a session has drawn, rowids included.
struct DrawnNumbers {
  std::map<uint64_t, int64_t> by_table;
  uint64_t last = 0;  // table

  void note(uint64_t table, int64_t number) {
    by_table.insert_or_assign(table, number);
    last = table;
  }

  void forget() { by_table.clear(), last = 0; }

  /// K13: a transaction that is repeated gets the numbers that it got before, because its client may have seen them. `fresh` gives others.
  Result<int64_t> draw(uint64_t table, const std::function<Result<int64_t>()>& fresh);
  /// A transaction begins that may be repeated, or it ends.
  void record(bool on);
  /// It is repeated: with the same numbers, or else with fresh ones.
  void rewind(bool same);

  uint64_t sets = 0;  // calls of setval()
  std::function<bool()> is_strict;  // as in SessionOptions

 private:
  struct Tape {
    std::vector<int64_t> numbers;
    size_t given = 0;
  };
  std::map<uint64_t, Tape> tapes_;  // by table
  bool records_ = false;
};

/// nextval(), currval(), lastval() and setval() of one connection.
class SequenceFunctions {
 public:
  /// `repeated`: for statements that are run twice.
  SequenceFunctions(sqlite3* db, RowIds& ids, RandomNumbers& repeated);

  void use_schema(const Schema* schema) { schema_ = schema; }
  /// From now on, ordered sequences give numbers above all that other gateways have given so far.
  void begin_statement() { in_turn_.clear(); }
  /// Whether whoever runs the statement may do that with a sequence: to draw from it, from one that is a table's own, to set it,
  /// or to read its position.
  enum class Use : uint8_t { draw, draw_owned, set, read };
  void ask_before(std::function<Result<void>(const Table& sequence, Use use)> may) { may_ = std::move(may); }
  /// Call it before a table of `schema`, or a temporary one, is altered. If that changes the INCREMENT of a sequence, its next value is at
  /// least so far from the last one. A stored counter only rises, so others may draw meanwhile.
  Result<void> before_change(const Schema& schema, const AlterTable& change);
  DrawnNumbers& drawn() { return drawn_; }
  /// What made a call fail, where that tells more than its message.
  std::optional<Error> take_error() { return std::exchange(error_, std::nullopt); }

 private:
  struct Calls;
  std::optional<FoundSequence> find(std::string_view name);
  Result<void> check(const Table& sequence, Use use);
  Result<int64_t> next(std::string_view name);
  Result<int64_t> current(std::string_view name);
  Result<int64_t> last();
  Result<void> respace(std::string_view name, int64_t increment);
  /// The highest that may have been given, by any session; nullopt: none ever was.
  Result<std::optional<int64_t>> given(std::string_view name);
  /// The value that a restart or setval(..., false) has set, until somebody draws it; else nullopt.
  Result<std::optional<int64_t>> uncalled(std::string_view name);
  Result<int64_t> set(std::string_view name, int64_t value, bool called);

  RowIds& ids_;
  RandomNumbers& repeated_;
  TemporarySequences temporary_;
  const Schema* schema_ = nullptr;
  DrawnNumbers drawn_;
  std::vector<uint64_t> in_turn_;  // the ordered sequences that the statement has drawn from
  std::optional<Error> error_;
  std::function<Result<void>(const Table& sequence, Use use)> may_;
};

}  // namespace ddb::sql
