// Renders a snapshot as one HTML document, which has no script and loads nothing.
#pragma once

#include <string>
#include <string_view>

#include "console/snapshot.hpp"

namespace ddb::console {

enum class View : uint8_t {
  live,    // the browser reloads it
  paused,  // it stays, and has all events
  report,  // the same, without links
};

/// What a browser may do with the page. The page repeats it, for files.
constexpr std::string_view content_policy =
    "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'";

/// `every`: between two reloads of the live view.
std::string render_page(const Snapshot& snapshot, View view, Duration every = {});

}  // namespace ddb::console
