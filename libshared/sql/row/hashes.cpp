#include "sql/row/hashes.hpp"

#include <openssl/evp.h>
#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <string>

#include "base/bytes.hpp"
#include "codec/value.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

namespace {

/// All but the first are OpenSSL's names, too.
constexpr std::array hash_names{"digest", "md5", "sha224", "sha256", "sha384", "sha512"};

std::string_view hashed_bytes(sqlite3_value* value) {
  const void* const bytes = sqlite3_value_blob(value);
  return {static_cast<const char*>(bytes), static_cast<size_t>(sqlite3_value_bytes(value))};
}

void give_hash(sqlite3_context* context, int count, sqlite3_value** arguments) {
  if (sqlite3_value_type(arguments[0]) == SQLITE_NULL || sqlite3_value_type(arguments[count - 1]) == SQLITE_NULL) return;
  const std::string name =
      count == 2 ? to_lower(hashed_bytes(arguments[1])) : static_cast<const char*>(sqlite3_user_data(context));
  const std::string_view value = hashed_bytes(arguments[0]);
  Bytes hash(EVP_MAX_MD_SIZE, '\0');
  size_t size = 0;
  if (EVP_Q_digest(nullptr, name.c_str(), nullptr, value.data(), value.size(), reinterpret_cast<unsigned char*>(hash.data()),
                   &size) != 1)
    return set_error(context, {SqlState::invalid_parameter_value, "Cannot use \"" + name + "\": No such hash algorithm"});
  hash.resize(size);
  if (count == 1 && name == "md5") set_result(context, std::string_view{to_hex(hash)});
  else set_result(context, codec::BlobView{hash});
}

}  // namespace

void add_hashes(sqlite3* db) {
  for (const char* const name : hash_names)
    sqlite3_create_function_v2(db, name, name == hash_names.front() ? 2 : 1,
                               SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS, const_cast<char*>(name), give_hash, nullptr,
                               nullptr, nullptr);
}

bool calls_hash(const ExpressionUses& uses) {
  return std::ranges::any_of(hash_names, [&](const char* name) { return uses.functions.contains(name); });
}

}  // namespace ddb::sql
