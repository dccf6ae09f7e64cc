#include "bucket/xml.hpp"

#include <expat.h>

#include <algorithm>
#include <climits>
#include <memory>

namespace ddb::bucket {

namespace {

constexpr size_t depth_max = 16;

struct TreeBuilder {
  static TreeBuilder& of(void* data) { return *static_cast<TreeBuilder*>(data); }

  void begin(const char* name) {
    open.push_back({.name = name});
    if (open.size() > depth_max + 1) refuse();
  }
  void end() {
    Element done = std::move(open.back());
    open.pop_back();
    open.back().children.push_back(std::move(done));
  }
  void refuse() const { XML_StopParser(parser, XML_FALSE); }

  XML_Parser parser;
  std::vector<Element> open;  // the document, and the elements that have begun
};

}  // namespace

std::string Element::operator[](std::string_view child) const {
  const auto found = std::ranges::find(children, child, &Element::name);
  return found == children.end() ? "" : found->text;
}

std::optional<Element> parse_xml(std::string_view document) {
  // A server that takes long sends white space first, which XML forbids before its declaration.
  document.remove_prefix(std::min(document.find_first_not_of(" \t\r\n"), document.size()));
  const std::unique_ptr<XML_ParserStruct, void (*)(XML_Parser)> parser{XML_ParserCreate(nullptr), XML_ParserFree};
  if (!parser || document.size() > INT_MAX) return std::nullopt;
  TreeBuilder tree{parser.get(), {Element{}}};
  XML_SetUserData(tree.parser, &tree);
  XML_SetStartElementHandler(tree.parser, [](void* data, const char* name, const char**) { TreeBuilder::of(data).begin(name); });
  XML_SetEndElementHandler(tree.parser, [](void* data, const char*) { TreeBuilder::of(data).end(); });
  XML_SetCharacterDataHandler(
      tree.parser, [](void* data, const char* text, int size) { TreeBuilder::of(data).open.back().text.append(text, size); });
  XML_SetStartDoctypeDeclHandler(tree.parser,
                                 [](void* data, const char*, const char*, const char*, int) { TreeBuilder::of(data).refuse(); });
  if (XML_Parse(tree.parser, document.data(), static_cast<int>(document.size()), XML_TRUE) != XML_STATUS_OK) return std::nullopt;
  return std::move(tree.open.front().children.front());
}

std::string escape_xml(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '&') escaped += "&amp;";
    else if (c == '<') escaped += "&lt;";
    else if (c == '>') escaped += "&gt;";
    else escaped += c;
  }
  return escaped;
}

}  // namespace ddb::bucket
