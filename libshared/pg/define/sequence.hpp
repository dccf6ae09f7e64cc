// CREATE and ALTER SEQUENCE, and the options of identity columns.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "pg/define/text.hpp"
#include "pg/translate/command.hpp"
#include "sql/catalog/sequence.hpp"

namespace ddb::pg::define {

struct SequenceOptions {
  std::map<std::string, int64_t> values = {};  // as the columns of its table are called
  std::string name = {};                       // SEQUENCE NAME
  bool restart = false;
  std::optional<int64_t> restart_with = {};

  /// Of a list of DefElem. 0A000: it counts down.
  static SequenceOptions of(const Text& text, const Node& list);
  sql::Sequence sequence() const;
  /// By one, and without an end.
  bool counts_as_keys() const;
};

/// Of a CreateSeqStmt or an AlterSeqStmt.
SequenceCommand sequence_command(const Text& text, const Node& root);

}  // namespace ddb::pg::define
