// PostgreSQL's logical replication as events: the streaming replication protocol, with version 1 of pgoutput inside.
#pragma once

#include <map>
#include <span>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "move/event.hpp"

namespace ddb::move {

/// Decodes the CopyData messages of one stream. No I/O.
class PgoutputDecoder {
 public:
  /// `tables` must outlive the decoder and its events.
  explicit PgoutputDecoder(std::span<const Table> tables);
  /// One that tells only where transactions begin and end, whatever their tables are.
  static PgoutputDecoder without_changes();

  /// Errors, after which the stream is useless: bad_data; refused: a table is not as `tables` describes it.
  Result<Event> decode(BytesView message);

 private:
  class Reader;
  struct Relation {
    const Table* table = nullptr;
    std::string name{};
    std::vector<std::optional<size_t>> positions{};  // in the table, of each column of the stream; empty until it is described
  };

  Result<Event> decode_data(Reader& in);
  Result<Event> describe(Reader& in);
  Event decode_change(char kind, Reader& in);
  Event decode_truncate(Reader& in);
  const Relation* take_relation(Reader& in);
  static Row take_row(const Relation& relation, Reader& in, std::vector<size_t>& unchanged);

  std::map<uint32_t, Relation> relations_;  // by oid
  bool skips_changes_ = false;
  bool in_transaction_ = false;
};

/// The message which tells the server that everything below `position` is durable.
Bytes standby_status(Position position);
/// "16/B374D848"
std::string lsn_text(Position position);

}  // namespace ddb::move
