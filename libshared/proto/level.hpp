// The format levels that programs support and that the cluster may write. wire.hpp lists them (UP1).
//
//   cluster/level           the level of what may be written, as text; not there: as oracle/levels.hpp says
//   cluster/knows/<store>   KnownLevel, of a node's store or of a member of the oracle
//   gateway_level/<name>    what the program of that gateway knows, under its lease
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "base/ids.hpp"

namespace ddb::proto {

inline constexpr const char* level_key = "cluster/level";
inline constexpr const char* knows_level_prefix = "cluster/knows/";
inline constexpr const char* gateway_level_prefix = "gateway_level/";

/// Programs that know less do not say what they know when they register.
constexpr uint32_t level_said_since = 4;

inline std::optional<uint32_t> parse_level(BytesView text) {
  uint32_t level = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), level);
  return error == std::errc{} && end == text.data() + text.size() ? std::optional{level} : std::nullopt;
}

/// As last heard. Void once the store has been started again since.
struct KnownLevel {
  uint32_t level = 0;
  Incarnation incarnation;

  bool operator==(const KnownLevel&) const = default;
  static constexpr auto fields() { return FieldList<&KnownLevel::level, &KnownLevel::incarnation>{}; }
};

/// What may be written, and who knows it. `raise`: from now on, all that this release knows. refused: somebody does not know it. The answer to
/// the request that raises it is that of a MetaTxnRequest; to later ones try_again, until all nodes have heard of it, and then DoneReply.
struct LevelRequest {
  bool raise = false;

  bool operator==(const LevelRequest&) const = default;
  static constexpr auto fields() { return FieldList<&LevelRequest::raise>{}; }
};

struct LevelReply {
  struct Member {
    std::string name;  // "node 3", "oracle 1", "gateway 17"
    std::string address;
    std::optional<uint32_t> level;  // that its program knows; nullopt: it has not said since it was last started

    bool operator==(const Member&) const = default;
    static constexpr auto fields() { return FieldList<&Member::name, &Member::address, &Member::level>{}; }
  };

  uint32_t level = 0;    // of what may be written
  uint32_t highest = 0;  // that it can be raised to
  std::vector<Member> members;

  bool operator==(const LevelReply&) const = default;
  static constexpr auto fields() { return FieldList<&LevelReply::level, &LevelReply::highest, &LevelReply::members>{}; }
};

}  // namespace ddb::proto
