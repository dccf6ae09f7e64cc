#include "client/reported_event.hpp"

#include <functional>
#include <string>
#include <utility>

#include "codec/archive.hpp"

namespace ddb::client {

void report_event(OracleClient& oracle, std::string_view subject, proto::StubEvent event, Done<void> done) {
  const size_t slot = std::hash<std::string>{}(event.name + std::string{subject}) % proto::stub_event_slots;
  oracle.timestamp([&oracle, slot, event = std::move(event), done = std::move(done)](const Result<Timestamp>& now) mutable {
    if (!now) return done(std::unexpected(now.error()));
    if (event.millis == 0 || event.millis > now->millis()) event.millis = now->millis();
    oracle.txn({}, {{Bytes{proto::stub_event_prefix} + std::to_string(slot), codec::encode(event), {}, {}}},
               [then = std::move(done)](const Result<env::MetaTxnResult>& stored) mutable {
                 then(stored ? Result<void>{} : std::unexpected(stored.error()));
               });
  });
}

}  // namespace ddb::client
