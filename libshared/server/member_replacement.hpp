// Lets an oracle process with an empty directory take the place of the member that had its address (Z5).
//
//   find the leader --> join its cluster --> have the former member removed --> have this store added
//
// Each step follows from the leader's list of members, so a process that is restarted halfway continues.
#pragma once

#include <memory>
#include <vector>

#include "client/oracle_client.hpp"
#include "server/events.hpp"

namespace ddb::server {

class OracleHost;

/// Belongs to the loop's thread. Works from its construction until `host` serves, also if that is by founding a new oracle.
class MemberReplacement {
 public:
  /// `peers`: where members are expected; at least one. `host` and `events` must outlive it.
  MemberReplacement(net::Loop& loop, OracleHost& host, std::vector<net::Address> peers, const Events& events);

 private:
  void schedule();
  void ask_next_peer();
  void on_status(const proto::OracleStatusReply& oracle);
  bool is_expected(const proto::OracleStatusReply& oracle) const;
  void take_step(const proto::OracleStatusReply& oracle);
  void change_members(const proto::OracleRequest& change, const std::string& description);

  net::Loop& loop_;
  OracleHost& host_;
  const Events& events_;
  std::vector<net::Address> peers_;
  size_t next_peer_ = 0;
  net::Timer timer_;
  // Made anew for each step: the oracle gets another cluster id if it is recovered meanwhile.
  net::Identity identity_;
  std::unique_ptr<client::OracleClient> to_peer_;
  std::unique_ptr<client::OracleClient> to_self_;
};

}  // namespace ddb::server
