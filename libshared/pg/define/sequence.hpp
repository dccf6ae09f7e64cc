// Translates the options and statements of sequences. Errors are thrown, as text.hpp says.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "pg/define/command.hpp"
#include "pg/define/text.hpp"
#include "sql/numbering/sequence.hpp"

namespace ddb::pg::define {

struct SequenceOptions {
  /// By the grammar's names. nullopt: it has no number, as in NO MINVALUE. "as" is in bytes; "cycle" and "owned_by" are 0 or 1.
  std::map<std::string, std::optional<int64_t>> values = {};
  std::string name = {};  // SEQUENCE NAME
  sql::Strictness strictness = {};

  /// Of a list of DefElem.
  static SequenceOptions of(const Text& text, const Node& list);
  /// What they make of a sequence, or of nothing. 22023; 0A000: ddb's cannot count so.
  sql::Sequence sequence(const std::optional<sql::Sequence>& before = {}) const;
  /// Statements that do so to one that is there, and restart it.
  std::vector<std::string> changes(const sql::Schema& schema, const sql::FoundSequence& found) const;
  /// What they make of the record of a key's sequence, before those statements; nullopt: it stays, or there is none.
  std::optional<sql::KeySequence> changed_record(const sql::FoundSequence& found) const;
};

/// Of an identity column of this type.
sql::Sequence identity_sequence(SequenceOptions options, uint32_t type);
/// As an INTEGER PRIMARY KEY does without a sequence: by one from 1, to the end of its type.
bool counts_as_key(const sql::Sequence& sequence);
/// For sql::KeySequence. CACHE 1, which pg_dump says of every sequence, is as good as none.
inline int64_t cache_of_key(const sql::Sequence& sequence) { return sequence.cache > 1 ? sequence.cache : 0; }
/// What stands behind DEFAULT. `sequence`: empty for such a key.
std::string drawing_default(const std::string& sequence, sql::Identity identity);
/// The one that an identity column or such a key draws from; nullopt: none.
std::optional<sql::FoundSequence> sequence_of(const sql::Schema& schema, const sql::Table& table, const sql::Column& column);
/// Statements after which such a key is a column like others. They rewrite the table.
std::vector<std::string> without_numbering(const sql::Table& table);
/// The same, but its sequence becomes one like others, and keeps its next value and its grants. It may get other attributes and another name.
std::vector<std::string> with_own_sequence(const sql::Schema& schema, const sql::Table& table,
                                           const std::optional<sql::Sequence>& sequence = {}, std::string name = {});
/// The same before DROP SEQUENCE: the key no longer draws from it. 2BP01: it has its DEFAULT still, and the statement does not cascade.
std::vector<std::string> without_key_sequence(const sql::Schema& schema, const sql::Table& table, bool cascades);
/// What DROP DEFAULT leaves such a key with unless ddb.strict is on: it numbers rows until its sequence is dropped.
constexpr std::string_view dropped_key_default = "NULL";

/// Of a CreateSeqStmt or an AlterSeqStmt.
SequenceCommand sequence_command(const Text& text, const Node& root);
/// An empty comment removes it.
Command comment_on_sequence(const sql::Schema& schema, const std::string& name, std::string_view comment);
/// Statements that rename it, and the DEFAULTs that draw from it.
std::vector<std::string> renamed_sequence(const sql::Schema& schema, const sql::FoundSequence& found, const std::string& name);

}  // namespace ddb::pg::define
