// Placement rules, and the key spans that they apply to.
//
// Y2. A rule is about a table, an index, or rows whose keys begin alike. Of several the innermost counts, whole: nothing is inherited in
//     part. Ranges are cut where a rule begins or ends, and never merged across.
// Y3. With a table's rows by region, each stands where the first column of its key says, as do entries of indexes that begin with it.
// Y4. Applying a rule never reduces redundancy: the new replica becomes a voter before the old one is removed. If a rule cannot be
//     satisfied, its ranges stay as they are, and the reason is reported.
//
//   place/<prefix, in hexadecimal>    PlaceRule of the keys that begin so
//
//   rules --> Places: the key space in areas --> areas meet within a range: it is cut there --> each range stands as its area's rule says
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/field_list.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::policy {

inline constexpr const char* place_prefix = "place/";

/// Regions are the values of the label `region` (Y1).
struct PlaceRule {
  Bytes prefix;
  std::vector<std::string> regions;    // led in the first; a rule that survives goes on in the next ones, in this order
  uint32_t replicas = 3;               // that vote
  bool survives = false;               // the loss of a region: no region has half of the replicas
  std::vector<std::string> readers{};  // regions that have a replica which is only read (U10)
  std::vector<Bytes> by_region{};  // Y3: prefixes behind which the key names the row's region, in place of the first of `regions`
  bool global = false;             // a replica in each region, and all of them tell the present (E1)
  bool cached = false;             // gateways cache the rows; such a rule may have no regions

  bool operator==(const PlaceRule&) const = default;
  static constexpr auto fields() {
    return FieldList<&PlaceRule::prefix, &PlaceRule::regions, &PlaceRule::replicas, &PlaceRule::survives, &PlaceRule::readers,
                     &PlaceRule::by_region, &PlaceRule::global, &PlaceRule::cached>{};
  }
};
using PlaceRules = std::vector<PlaceRule>;  // by prefix

/// How far ahead the leaders of a rule's ranges promise the present to the other replicas. The time until a write goes on after one of
/// them was lost, and several trips around the world.
constexpr uint32_t global_ahead_ms = 1000;

/// The metadata key of a rule.
Bytes place_key(BytesView prefix);
/// Of what the metadata store holds under place_prefix. What cannot be read is left out: its ranges stay where they are.
PlaceRules read_place_rules(const env::MetaRange& entries);

/// So many of a rule's replicas vote there.
struct Quota {
  std::string region;
  size_t voters = 0;

  bool operator==(const Quota&) const = default;
};
/// Led in the first. A rule that survives spreads them over three regions, so that what is left of any two is most of them; a global one
/// over all.
std::vector<Quota> quotas_of(const PlaceRule& rule);

std::set<std::string> regions_of(const std::vector<proto::NodeInfo>& nodes);

/// Y2: the innermost rule counts, whole.
class Places {
 public:
  struct Area {
    Bytes start;                    // up to the next one's
    std::optional<PlaceRule> rule;  // none: no rule says where these keys are kept
    Bytes cached_by{};              // the prefix of the rule that lets gateways cache them; empty: none
  };

  Places() = default;
  /// `regions`: that have nodes. Rows of others stand with those of the region before.
  Places(const PlaceRules& rules, const std::set<std::string>& regions);

  bool empty() const { return areas_.size() == 1; }
  const Area& at(BytesView key) const;
  /// Where areas meet within the span.
  std::vector<Bytes> borders(const env::KeySpan& span) const;
  /// Null: none meet there; else the area that has a rule, or is cached.
  const Area* border(BytesView key) const;

 private:
  std::map<Bytes, Area> areas_{{Bytes{}, {}}};  // by start; neighbours differ
};

}  // namespace ddb::policy
