// FTS5's own tokenizers: unicode61, ascii, porter and trigram.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/result.hpp"

struct fts5_api;
struct sqlite3;

namespace ddb::sql {

/// FTS5 cuts longer tokens off here, in documents and in queries.
constexpr size_t token_bytes_max = 32768;

/// Lives as long as the connection; nullptr: this SQLite has no FTS5.
fts5_api* fts5_of(sqlite3* db);

/// Not thread-safe.
class Tokenizer {
 public:
  /// `words`: as TextOptions::tokenizer. failed: there is no such tokenizer, or it refuses its arguments.
  static Result<std::unique_ptr<Tokenizer>> open(std::span<const std::string> words);
  ~Tokenizer();

  /// The token is valid during the call. Errors: out of memory.
  using Take = std::function<void(std::string_view token)>;
  Result<void> cut(std::string_view text, const Take& take);

 private:
  struct Impl;
  explicit Tokenizer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::sql
