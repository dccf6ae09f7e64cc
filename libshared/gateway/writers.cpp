#include "gateway/writers.hpp"

#include <algorithm>
#include <array>
#include <string>

#include "codec/archive.hpp"

namespace ddb::gateway {

namespace {

constexpr std::array<std::string_view, 3> writers_names{"concurrent", "turns", "single"};  // by number

}  // namespace

std::string_view name_of(Writers writers) { return writers_names.at(static_cast<size_t>(writers)); }

Result<Writers> parse_writers(std::string_view name) {
  const auto* const found = std::ranges::find(writers_names, name);
  if (found != writers_names.end()) return static_cast<Writers>(found - writers_names.begin());
  return fail(Code::usage, "--writers cannot be " + std::string{name}, "say turns, single or concurrent");
}

Writers decode_writers(BytesView value) {
  const int64_t number = codec::decode<int64_t>(value).value_or(-1);
  return number >= 0 && number < std::ssize(writers_names) ? static_cast<Writers>(number) : Writers::single;
}

Result<void> store_writers(env::Meta& meta, Writers writers) {
  const Bytes value = codec::encode(static_cast<int64_t>(writers));
  const auto put = meta.txn({}, {{.key = Bytes{writers_key}, .value = value, .end = {}, .lease = {}}});
  return put ? Result<void>{} : std::unexpected(put.error());
}

}  // namespace ddb::gateway
