// The XML of S3's requests and replies.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::bucket {

/// Attributes are dropped.
struct Element {
  std::string name{};
  std::string text{};
  std::vector<Element> children{};

  /// The text of the first child of this name; empty if there is none.
  std::string operator[](std::string_view child) const;
};

/// The root. nullopt: the document is malformed or cut off, declares a type, or is nested more than 16 deep.
std::optional<Element> parse_xml(std::string_view document);

/// As the text of an element.
std::string escape_xml(std::string_view text);

}  // namespace ddb::bucket
