// Writes a file of unknown size to a bucket: with one request if it is small, and otherwise in parts.
#pragma once

#include <algorithm>

#include "backup/storage.hpp"
#include "bucket/client.hpp"

namespace ddb::bucket {

/// The size of the part after so many. It doubles every 100 parts, from 8 MiB to 4 GiB: 1000 parts, which is all that some providers
/// allow, hold 799 GiB.
constexpr uint64_t growing_part_bytes(size_t parts) { return uint64_t{8 << 20} << std::min<size_t>(parts / 100, 9); }

/// Sends nothing before its first part is full, and never replaces a file. Errors: of Client and Payload; too_long: above 10000 parts.
class Upload final : public backup::NewFile {
 public:
  /// `part_bytes` zero: parts grow.
  Upload(Client& client, std::string file, uint64_t part_bytes)
      : client_{client}, file_{std::move(file)}, part_bytes_{part_bytes} {}
  ~Upload() override;

  Result<void> write(BytesView bytes) override;
  Result<void> publish() override;

 private:
  uint64_t room() const { return (part_bytes_ != 0 ? part_bytes_ : growing_part_bytes(parts_)) - part_.size(); }
  Result<void> begin();
  Result<void> send_part();
  Result<void> conclude(const Request& request);

  Client& client_;
  const std::string file_;
  const uint64_t part_bytes_;
  Payload part_;
  uint64_t bytes_ = 0;
  std::string id_;  // of the multipart upload, while there is one
  size_t parts_ = 0;
  std::string part_list_;  // as XML
};

}  // namespace ddb::bucket
