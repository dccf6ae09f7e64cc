#include "sql/row/tokenizer.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "sql/parse/sql_error.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

fts5_api* fts5_of(sqlite3* db) {
  const auto ask = Query::prepare(db, "SELECT fts5(?1)");
  if (!ask) return nullptr;
  fts5_api* api = nullptr;
  sqlite3_bind_pointer(ask->get(), 1, static_cast<void*>(&api), "fts5_api_ptr", nullptr);
  ask->step();
  return api;
}

struct Tokenizer::Impl {
  PrivateDb db;  // porter finds the tokenizer below it there
  fts5_tokenizer methods{};
  Fts5Tokenizer* instance = nullptr;
};

Tokenizer::Tokenizer(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
Tokenizer::~Tokenizer() { impl_->methods.xDelete(impl_->instance); }

Result<std::unique_ptr<Tokenizer>> Tokenizer::open(std::span<const std::string> words) {
  auto impl = std::make_unique<Impl>();
  fts5_api* const api = fts5_of(impl->db.get());
  if (api == nullptr)
    return fail(SqlState::feature_not_supported, "no such module: fts5", "use a SQLite library that was built with it");
  void* data = nullptr;
  if (words.empty() || api->xFindTokenizer(api, words.front().c_str(), &data, &impl->methods) != SQLITE_OK)
    return std::unexpected(no_such_object(SqlState::undefined_object, "tokenizer", (words.empty() ? "" : words.front())));
  std::vector<const char*> arguments;
  for (const std::string& word : words.subspan(1)) arguments.push_back(word.c_str());
  if (impl->methods.xCreate(data, arguments.data(), static_cast<int>(arguments.size()), &impl->instance) != SQLITE_OK)
    return fail(SqlState::invalid_parameter_value, "error in tokenizer constructor");
  return std::unique_ptr<Tokenizer>{new Tokenizer{std::move(impl)}};
}

/// None of the four minds whether the text is a document or a query, and none gives synonyms.
Result<void> Tokenizer::cut(std::string_view text, const Take& take) {
  if (text.empty()) return {};
  const auto found = [](void* to, int, const char* token, int size, int, int) {
    (*static_cast<const Take*>(to))({token, std::min(static_cast<size_t>(size), token_bytes_max)});
    return SQLITE_OK;
  };
  const std::string ended{text};  // the trigram tokenizer of SQLite 3.46 ignores the size, and reads up to a NUL
  const int rc = impl_->methods.xTokenize(impl_->instance, const_cast<Take*>(&take), FTS5_TOKENIZE_DOCUMENT, ended.c_str(),
                                          static_cast<int>(text.size()), found);
  return rc == SQLITE_OK ? Result<void>{} : fail(SqlState::out_of_memory, sqlite3_errstr(rc));
}

}  // namespace ddb::sql
