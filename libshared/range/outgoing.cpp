#include "range/outgoing.hpp"

#include <utility>
#include <variant>

#include "codec/archive.hpp"

namespace ddb::range {

void send_reply(replica::MachineHost& host, replica::RequestToken to, const proto::RangeReply& what) {
  if (!to.connection) return;
  // A reply that grows row by row is copied about twice.
  constexpr size_t around_all = 64, around_each = 10;
  size_t bytes = around_all;
  if (const auto* read = std::get_if<proto::ReadReply>(&what)) {
    for (const auto& value : read->values) bytes += value ? value->size() + around_each : 1;
    for (const auto& [key, value] : read->rows) bytes += key.size() + value.size() + around_each;
  }
  Bytes out;
  out.reserve(bytes);
  codec::Packer packer{out};
  codec::pack(packer, what);
  host.reply(to, std::move(out));
}

/// Reserves the whole size at once, because what a load writes stays in memory for a while, and would be copied as it grows.
Bytes encode_command(const replica::MachineHost& host, CommandBody body, std::vector<CommandBody> riders) {
  constexpr size_t around_each = 10;
  size_t bytes = 0;
  const auto count = [&](const auto& writes) {
    for (const auto& write : writes) bytes += write.key.size() + (write.row ? write.row->size() : 0) + around_each;
  };
  if (const auto* commit = std::get_if<CommitCommand>(&body)) count(commit->writes);
  if (const auto* prepare = std::get_if<PrepareCommand>(&body)) count(prepare->writes);
  Bytes out;
  out.reserve(bytes);
  codec::Packer packer{out};
  codec::pack(packer, DataCommand{host.descriptor().epoch.split, std::move(body), host.level(), std::move(riders)});
  return out;
}

}  // namespace ddb::range
