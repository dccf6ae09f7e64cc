// The requests of Hrana 2 and 3, and their decoder from JSON.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/answer.hpp"

namespace ddb::hrana {

/// A text, or the id under which store_sql has kept one. The stream checks that exactly one is given.
struct SqlSource {
  std::optional<std::string> text;
  std::optional<int32_t> id;
};

struct Statement {
  SqlSource sql;
  std::vector<sql::Parameter> arguments;  // positional ones first; a name may lack its prefix
  bool wants_rows = true;
};

/// Whether a step of a batch runs. Nested at most as deep as codec::JsonReader allows.
struct Condition {
  enum class Kind : uint8_t { ok, error, negation, conjunction, disjunction, is_autocommit };
  Kind kind = Kind::conjunction;    // without operands it is true
  size_t step = 0;                  // of ok and error: an earlier one
  std::vector<Condition> operands;  // a negation has one
};

struct Step {
  Condition condition;
  Statement statement;
};
using Batch = std::vector<Step>;

struct Request {
  enum class Kind : uint8_t { close, execute, batch, sequence, describe, store_sql, close_sql, get_autocommit };
  Kind kind = Kind::close;
  Statement statement;  // of execute; sequence, describe, store_sql and close_sql use only its `sql`
  Batch batch;
};

/// Its "type" in JSON.
std::string_view name_of(Request::Kind kind);

enum class Endpoint : uint8_t { pipeline, cursor };

/// The body of a POST.
struct Body {
  std::optional<std::string> baton;  // nullopt: opens a stream
  std::vector<Request> requests;     // of a pipeline
  Batch batch;                       // of a cursor
};

/// Ignores unknown members, as the specification demands. Errors: bad_data, with the reason and its offset.
Result<Body> decode_body(std::string_view json, Endpoint endpoint);

}  // namespace ddb::hrana
