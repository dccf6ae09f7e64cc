#include "shell/same_rows.hpp"

#include <sha2.h>

#include <array>
#include <cstring>
#include <vector>

#include "shell/row_columns.hpp"

namespace ddb::shell {

namespace {

/// The sum of the rows' hashes, which does not depend on their order.
class HashOfRows final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }

  Result<void> row(std::span<const sql::ValueView> values) override {
    SHA2_CTX context;
    SHA256Init(&context);
    const auto add = [&](const void* data, size_t size) { SHA256Update(&context, static_cast<const uint8_t*>(data), size); };
    const auto add_bytes = [&](std::string_view bytes) {
      const uint64_t size = bytes.size();
      add(&size, sizeof size);
      add(bytes.data(), bytes.size());
    };
    for (const sql::ValueView& value : values) {
      const auto type = static_cast<uint8_t>(value.index());
      add(&type, sizeof type);
      if (const auto* integer = std::get_if<int64_t>(&value)) add(integer, sizeof *integer);
      if (const auto* text = std::get_if<std::string_view>(&value)) add_bytes(*text);
      if (const auto* blob = std::get_if<codec::BlobView>(&value)) add_bytes(blob->bytes);
      if (const auto* real = std::get_if<double>(&value)) {
        const double number = *real + 0.0;  // keys do not keep the sign of zero
        add(&number, sizeof number);
      }
    }
    std::array<uint8_t, SHA256_DIGEST_LENGTH> digest{};
    SHA256Final(digest.data(), &context);
    Sum words{};
    std::memcpy(words.data(), digest.data(), sizeof words);
    for (size_t i = 0; i < sum.size(); ++i) sum[i] += words[i];
    return {};
  }

  using Sum = std::array<uint64_t, SHA256_DIGEST_LENGTH / sizeof(uint64_t)>;
  Sum sum{};
};

}  // namespace

Result<bool> has_same_rows(sql::Session& session, const SqliteFile& file, const sql::Table& table) {
  const RowColumns columns = row_columns(table);
  HashOfRows here, there;
  if (const auto read = session.execute(columns.select, {}, here); !read) return std::unexpected(read.error().error);
  const auto query = file.query(columns.select);
  if (!query) return std::unexpected(query.error());
  for (std::vector<sql::ValueView> values(columns.count);;) {
    const auto more = query->next();
    if (!more) return std::unexpected(file.trouble());
    if (!*more) return here.sum == there.sum;
    for (size_t i = 0; i < values.size(); ++i) values[i] = query->column(static_cast<int>(i));
    (void)there.row(values);
  }
}

}  // namespace ddb::shell
