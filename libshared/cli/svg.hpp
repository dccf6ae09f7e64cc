// Helpers shared by the SVG charts.
#pragma once

#include <string>
#include <string_view>

namespace ddb::cli {

/// `text` on one line, as it stands between tags or in a quoted attribute.
std::string xml_text(std::string_view text);

/// The beginning of a drawing with a white ground, `width` by `height` pixels; ends with "</svg>\n".
std::string svg_head(double width, double height);

/// A line of text; `style`: further attributes, as "fill=\"#555\"".
std::string svg_text(double x, double y, std::string_view text, std::string_view style);

}  // namespace ddb::cli
