#include "heatmap_svg.hpp"

#include <algorithm>
#include <array>
#include <cmath>

#include "cli/short_number.hpp"
#include "cli/svg.hpp"
#include "cli/text.hpp"

namespace ddb::split {

using status::HeatGrid;

namespace {

constexpr double chart_left = 230, chart_top = 84, chart_width = 780, room_right = 120, room_below = 50;
constexpr double line_height = 13;
constexpr size_t label_characters = 32;
constexpr int colour_levels = 32;  // of colour

struct Colour {
  double red, green, blue;
};

/// ColorBrewer's YlOrRd: it darkens steadily, so it is read as well without colours, or by who does not see them all.
constexpr std::array<Colour, 7> scale{
    {{255, 255, 204}, {254, 217, 118}, {254, 178, 76}, {253, 141, 60}, {252, 78, 42}, {189, 0, 38}, {90, 0, 30}}};

std::string colour_of(int level) {
  const double at = static_cast<double>(level) / (colour_levels - 1) * (scale.size() - 1);
  const auto below = std::min(static_cast<size_t>(at), scale.size() - 2);
  const double part = at - static_cast<double>(below);
  const auto mix = [&](double Colour::* of) {
    return static_cast<int>(std::lround(scale[below].*of * (1 - part) + scale[below + 1].*of * part));
  };
  return fmt::format("#{:02x}{:02x}{:02x}", mix(&Colour::red), mix(&Colour::green), mix(&Colour::blue));
}

std::string shortened(std::string_view text) {
  size_t characters = 0;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool begins = (text[at] & 0xc0) != 0x80;
    if (begins && ++characters > label_characters) return std::string{text.substr(0, at)} + "…";
  }
  return std::string{text};
}

std::string title_of(const std::string& what) {
  if (what == "requests/s") return "Requests per second";
  if (what == "rows/s") return "Rows read and written per second";
  if (what == "cpu") return "Computing time, in percent of a core";
  if (what == "in/s") return "Bytes received per second";
  if (what == "out/s") return "Bytes sent per second";
  return "Bytes stored";
}

std::string name_of(const HeatGrid::Band& band) {
  if (band.key.empty()) return "the first key";
  return band.table + (band.table.empty() || band.start.empty() ? "" : " ") + band.start;
}

std::string clock_of(uint64_t millis) { return cli::utc(millis).substr(11, 8); }

class Drawing {
 public:
  Drawing(const HeatGrid& grid, const std::string& what)
      : grid_{grid}, what_{what}, height_{std::clamp(static_cast<double>(grid.bands.size()) * 2 * line_height, 260.0, 640.0)} {}

  std::string draw() {
    const double all = chart_left + chart_width + room_right, tall = chart_top + height_ + room_below;
    svg_ += cli::svg_head(all, tall);
    text(chart_left, 26, title_of(what_), "font-size=\"18\"");
    text(chart_left, 46, "Each block is a range of keys. The darker it is, the more it had to do.", "fill=\"#555\"");
    text(chart_left, 62,
         fmt::format("Keys go down, time goes to the right: {} to {} (UTC).", day_and_time(grid_.times.front()),
                     day_and_time(grid_.end)),
         "fill=\"#555\"");
    draw_blocks();
    draw_keys();
    draw_times();
    draw_scale();
    return std::move(svg_ += "</svg>\n");
  }

 private:
  static std::string day_and_time(uint64_t millis) {
    const std::string utc = cli::utc(millis);
    return utc.substr(0, 10) + " " + utc.substr(11, 8);
  }
  double x_of(uint64_t millis) const {
    const auto since = static_cast<double>(millis - grid_.times.front()),
               all = static_cast<double>(grid_.end - grid_.times.front());
    return chart_left + chart_width * since / std::max(all, 1.0);
  }
  double y_of(size_t band) const {
    return chart_top + height_ * static_cast<double>(band) / static_cast<double>(grid_.bands.size());
  }
  uint64_t end_of(size_t column) const { return column + 1 < grid_.times.size() ? grid_.times[column + 1] : grid_.end; }
  int level_of(double heat) const {
    return grid_.most > 0 ? static_cast<int>(std::lround(heat / grid_.most * (colour_levels - 1))) : 0;
  }

  void text(double x, double y, const std::string& text, const char* style) { svg_ += cli::svg_text(x, y, text, style); }

  /// Neighbours in time of the same colour are one block.
  void draw_blocks() {
    svg_ += fmt::format(
        "<rect x=\"{}\" y=\"{}\" width=\"{}\" height=\"{:.1f}\" fill=\"#ddd\"/>\n<g shape-rendering=\"crispEdges\">\n",
        chart_left, chart_top, chart_width, height_);
    for (size_t band = 0; band < grid_.bands.size(); ++band) {
      const auto& heat = grid_.bands[band].heat;
      for (size_t from = 0, to = 0; from < heat.size(); from = to) {
        double most = heat[from];
        for (to = from + 1; to < heat.size() && is_alike(heat[from], heat[to]); ++to) most = std::max(most, heat[to]);
        if (heat[from] >= 0) draw_block(band, from, to, most);
      }
    }
    svg_ += "</g>\n";
  }
  bool is_alike(double a, double b) const { return (a < 0) == (b < 0) && (a < 0 || level_of(a) == level_of(b)); }
  void draw_block(size_t band, size_t from, size_t to, double most) {
    const double x = x_of(grid_.times[from]), y = y_of(band);
    const std::string until = band + 1 < grid_.bands.size() ? name_of(grid_.bands[band + 1]) : "the last key";
    svg_ += fmt::format(
        "<rect x=\"{:.1f}\" y=\"{:.1f}\" width=\"{:.1f}\" height=\"{:.1f}\" fill=\"{}\"><title>{} to {}\n{} to {}\n{} "
        "{}</title></rect>\n",
        x, y, x_of(end_of(to - 1)) - x, y_of(band + 1) - y, colour_of(level_of(most)), cli::xml_text(name_of(grid_.bands[band])),
        cli::xml_text(until), clock_of(grid_.times[from]), clock_of(end_of(to - 1)), cli::short_number(most), what_);
  }

  /// Names where there is room for them, and a line above each table.
  void draw_keys() {
    double free_from = 0;
    const std::string* table = nullptr;
    for (size_t i = 0; i < grid_.bands.size(); ++i) {
      const auto& band = grid_.bands[i];
      const double y = y_of(i);
      const bool begins = table == nullptr || band.table != *table;
      if (begins && i > 0)
        svg_ += fmt::format("<line x1=\"{0}\" x2=\"{1}\" y1=\"{2:.1f}\" y2=\"{2:.1f}\" stroke=\"#222\"/>\n", chart_left - 6,
                            chart_left + chart_width, y);
      if (y >= free_from) {
        text(chart_left - 8, y + 9, shortened(name_of(band)),
             begins ? "text-anchor=\"end\" font-weight=\"bold\"" : "text-anchor=\"end\"");
        free_from = y + line_height;
      }
      table = &band.table;
    }
  }

  void draw_times() {
    constexpr size_t labels = 8;
    const double below = chart_top + height_;
    const size_t every = (grid_.times.size() + labels - 1) / labels;
    for (size_t i = 0; i < grid_.times.size(); i += every) {
      const double x = x_of(grid_.times[i]);
      svg_ += fmt::format("<line x1=\"{0:.1f}\" x2=\"{0:.1f}\" y1=\"{1:.1f}\" y2=\"{2:.1f}\" stroke=\"#222\"/>\n", x, below,
                          below + 5);
      text(x, below + 18, clock_of(grid_.times[i]), "text-anchor=\"middle\"");
    }
  }

  void draw_scale() {
    constexpr double x = chart_left + chart_width + 24, bar = 16, tall = 200;
    for (int level = 0; level < colour_levels; ++level) {
      svg_ += fmt::format(
          "<rect x=\"{}\" y=\"{:.2f}\" width=\"{}\" height=\"{:.2f}\" fill=\"{}\" shape-rendering=\"crispEdges\"/>\n", x,
          chart_top + tall * (colour_levels - 1 - level) / colour_levels, bar, tall / colour_levels + 0.5, colour_of(level));
    }
    for (const double part : {0.0, 0.25, 0.5, 0.75, 1.0}) {
      text(x + bar + 6,
           chart_top + tall * (1 - part) +
               (part == 1.0   ? 9
                : part == 0.0 ? 0
                              : 4),
           cli::short_number(grid_.most * part), "");
    }
    text(x, chart_top + tall + 18, what_, "");
    const bool has_gaps = std::ranges::any_of(
        grid_.bands, [](const auto& band) { return std::ranges::any_of(band.heat, [](double heat) { return heat < 0; }); });
    if (!has_gaps) return;
    svg_ += fmt::format("<rect x=\"{}\" y=\"{}\" width=\"{}\" height=\"12\" fill=\"#ddd\"/>\n", x, chart_top + tall + 34, bar);
    text(x + bar + 6, chart_top + tall + 44, "not known", "");
  }

  const HeatGrid& grid_;
  const std::string what_;
  const double height_;
  std::string svg_;
};

}  // namespace

std::string draw_svg(const HeatGrid& grid, const std::string& what) { return Drawing{grid, what}.draw(); }

}  // namespace ddb::split
