#include "heatmap.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <memory>

#include "at.hpp"
#include "cli/text.hpp"
#include "heatmap_svg.hpp"
#include "shell/records.hpp"

namespace ddb::split {

namespace {

using status::HeatPoint;

constexpr size_t bands_max = 200, columns_max = 400;
constexpr const char* remedy = "write one with ddb-split hot --all --every 10s >FILE";

std::optional<double> number_of(const std::string& text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size() || !(number >= 0) || number > 1e300) return std::nullopt;
  return number;
}

/// Lines of ranges under a line of names.
class Reader {
 public:
  explicit Reader(const HeatmapOptions& options) : options_{options}, wanted_{"time", "key", "table", "start", options.of} {}

  Result<std::vector<HeatPoint>> read(std::FILE* file) {
    shell::RecordReader records{{.format = shell::RecordFormat::tsv}};
    std::array<char, 64 << 10> buffer;
    for (size_t got = 1; got > 0;) {
      got = std::fread(buffer.data(), 1, buffer.size(), file);
      if (got == 0 && std::ferror(file) != 0) return fail(Code::io, "cannot read " + options_.file + ": " + std::strerror(errno));
      records.feed({buffer.data(), got});
      while (const auto record = records.next()) {
        if (record->blank) continue;
        if (auto taken = take(*record); !taken) return std::unexpected(taken.error());
      }
    }
    if (points_.empty()) return fail(Code::bad_data, options_.file + " has no ranges in it", remedy);
    return std::move(points_);
  }

 private:
  Result<void> take(const shell::Record& record) {
    std::vector<std::string> texts;
    for (const shell::WrittenValue& field : record.fields) texts.push_back(field.text);
    if (columns_.empty()) return name(texts);
    if (texts == names_) return {};  // one run after the other, in the same file
    const auto at = [&](size_t i) { return columns_[i] < texts.size() ? texts[columns_[i]] : std::string{}; };
    const auto millis = cli::parse_utc(at(0));
    auto key = at(1).empty() ? Result<Bytes>{} : parse_hex(at(1));
    const auto heat = number_of(at(4));
    if (!record.trouble.empty() || texts.size() != names_.size() || !millis || !key || !heat)
      return fail(Code::bad_data, fmt::format("{}, line {}: not a line written by hot --all --every", options_.file, record.line),
                  remedy);
    points_.push_back({*millis, std::move(*key), at(2), at(3), *heat});
    return {};
  }
  Result<void> name(const std::vector<std::string>& names) {
    for (const std::string& wanted : wanted_) {
      const auto found = std::ranges::find(names, wanted);
      if (found == names.end())
        return fail(Code::bad_data, fmt::format("{} has no column named {}", options_.file, wanted), remedy);
      columns_.push_back(static_cast<size_t>(std::distance(names.begin(), found)));
    }
    names_ = names;
    return {};
  }

  const HeatmapOptions& options_;
  const std::array<std::string, 5> wanted_;
  std::vector<std::string> names_;
  std::vector<size_t> columns_;
  std::vector<HeatPoint> points_;
};

}  // namespace

Result<void> heatmap(cli::Context& context, const HeatmapOptions& options) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> opened{
      options.file == "-" ? nullptr : std::fopen(options.file.c_str(), "re"), std::fclose};
  if (options.file != "-" && !opened)
    return fail(Code::failed, fmt::format("cannot open {}: {}", options.file, std::strerror(errno)), remedy);
  auto points = Reader{options}.read(opened ? opened.get() : stdin);
  if (!points) return std::unexpected(points.error());
  context.out().text(draw_svg(lay_out(std::move(*points), bands_max, columns_max), options.of));
  return {};
}

}  // namespace ddb::split
