// What a caller can say about one statement besides its text and parameters.
#pragma once

#include <cstdint>
#include <memory>

#include "env/kv.hpp"
#include "sql/parse/function_traits.hpp"

namespace ddb::sql {

/// What follows a statement that is only a part of the client's.
enum class NextPart : uint8_t {
  none,
  batch,   // of COPY: only triggers take both for one statement
  change,  // of a WITH in which a later part changes stored rows
  query,   // of a WITH in which none does
};

/// The parts of a TRUNCATE: its BEFORE triggers, the deletion, and its AFTER triggers.
enum class TruncatePhase : uint8_t { all, before, rows, after };

struct ViewPaths;

struct StatementOptions {
  /// In a transaction, a query locks the rows that it reads, as for FOR UPDATE or a weaker form (K5). Under snapshot isolation, all that
  /// the transaction reads from then on must still hold at its commit.
  env::LockMode locks = env::LockMode::none;
  /// The statement is only a part of the client's. Triggers take all parts for one statement.
  NextPart next_part = NextPart::none;
  /// An INSERT writes to a table that the transaction has created, and will not keep if this fails. So rows are stored as they come.
  bool fills_new_table = false;
  /// The change fires no rule of its own table or view, as COPY and TRUNCATE in PostgreSQL. Triggers fire.
  bool skips_rules = false;
  /// An INSERT gives the serial key of a table with BEFORE triggers. A NULL there draws no number, and fails unless a trigger fills it.
  bool gives_keys = false;
  /// Restricts a TRUNCATE to one phase, so that several tables can go through each together.
  TruncatePhase truncate_phase = TruncatePhase::all;
  /// What the caller's binder has found. The session adds what the SQL itself tells, with its policies (effects.hpp).
  StatementEffects effects = {};
  /// The id of the partition that the client has named in place of the changed table, for statement triggers; zero: none.
  uint64_t partition = 0;
  /// The views through which the caller's binder has reached tables (../schema_text/view_path.hpp). They lend their owners' rights, so
  /// no client may choose them.
  std::shared_ptr<const ViewPaths> view_paths = {};
};

}  // namespace ddb::sql
