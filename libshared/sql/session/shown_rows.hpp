// The rows that a statement has returned, to tell whether it returns the same ones when its transaction is repeated (K13).
#pragma once

#include <span>
#include <type_traits>
#include <variant>

#include "sql/parse/answer.hpp"

namespace ddb::sql {

/// Keeps the values themselves, not a hash of them: a collision would be a wrong result.
class ShownRows final : public RowSink {
 public:
  /// It stops recording once it has more than `bytes_max`.
  explicit ShownRows(size_t bytes_max) : bytes_max_{bytes_max} {}

  Result<void> columns(std::span<const ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const ValueView> values) override {
    add(values.size());
    for (const ValueView& value : values) {
      add(static_cast<uint8_t>(value.index()));
      std::visit([this](const auto& one) { add(one); }, value);
    }
    return {};
  }

  bool is_whole() const { return whole_; }
  /// Equal for equal rows in the same order, and only for those. Not for other machines.
  Bytes& bytes() { return bytes_; }

 private:
  void append(BytesView more) {
    whole_ = whole_ && bytes_.size() + more.size() <= bytes_max_;
    if (whole_) bytes_ += more;
  }
  void add(std::monostate) {}
  void add(std::string_view text) { add(text.size()), append(text); }
  void add(codec::BlobView blob) { add(blob.bytes); }
  template <class Number>
    requires std::is_arithmetic_v<Number>
  void add(Number number) {
    append({reinterpret_cast<const char*>(&number), sizeof number});
  }

  const size_t bytes_max_;
  Bytes bytes_;
  bool whole_ = true;
};

}  // namespace ddb::sql
