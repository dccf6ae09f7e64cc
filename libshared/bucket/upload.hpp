// Writes a file of unknown size to a bucket: with one request if it is small, and otherwise in parts.
#pragma once

#include <algorithm>
#include <bit>

#include "backup/storage.hpp"
#include "bucket/client.hpp"

namespace ddb::bucket {

constexpr uint64_t part_bytes_min = 8 << 20, part_bytes_max = uint64_t{4} << 30;

/// The size of all parts of a file, because R2 takes only equal ones. 1000 parts, which is all that some providers allow, hold about twice
/// the expected size.
constexpr uint64_t fitting_part_bytes(uint64_t expected_bytes) {
  return std::clamp(std::bit_ceil(expected_bytes / 512), part_bytes_min, part_bytes_max);
}

/// Sends nothing before its first part is full, and never replaces a file. Errors: of Client and Payload; too_long: above 10000 parts.
class Upload final : public backup::NewFile {
 public:
  /// `part_bytes` zero: they fit `expected_bytes`.
  Upload(Client& client, std::string file, uint64_t part_bytes, uint64_t expected_bytes)
      : client_{client},
        file_{std::move(file)},
        part_bytes_{part_bytes != 0 ? part_bytes : fitting_part_bytes(expected_bytes)},
        may_grow_{part_bytes == 0 && part_bytes_ < part_bytes_max} {}
  ~Upload() override;

  Result<void> write(BytesView bytes) override;
  Result<void> publish() override;

 private:
  uint64_t room() const { return part_bytes_ - part_.size(); }
  std::unexpected<Error> needs_more_than(size_t parts) const;
  Result<void> begin();
  Result<void> send_part();
  Result<void> conclude(const Request& request);

  Client& client_;
  const std::string file_;
  const uint64_t part_bytes_;
  const bool may_grow_;  // another attempt can have larger parts
  Payload part_;
  uint64_t bytes_ = 0;
  std::string id_;  // of the multipart upload, while there is one
  size_t parts_ = 0;
  std::string part_list_;  // as XML
};

}  // namespace ddb::bucket
