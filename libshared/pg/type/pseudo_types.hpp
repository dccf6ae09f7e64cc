// Types that tools and functions name, and that types() does not list, with PostgreSQL's numbers.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>

namespace ddb::pg {

constexpr std::pair<std::string_view, uint32_t> unlisted_types[]{{"regproc", 24},
                                                                 {"unknown", 705},
                                                                 {"regclass", 2205},
                                                                 {"cstring", 2275},
                                                                 {"anyarray", 2277},
                                                                 {"void", 2278},
                                                                 {"trigger", 2279},
                                                                 {"internal", 2281},
                                                                 {"anyelement", 2283},
                                                                 {"anynonarray", 2776},
                                                                 {"anyenum", 3500},
                                                                 {"anyrange", 3831},
                                                                 {"event_trigger", 3838},
                                                                 {"anymultirange", 4537},
                                                                 {"anycompatiblemultirange", 4538},
                                                                 {"anycompatible", 5077},
                                                                 {"anycompatiblearray", 5078},
                                                                 {"anycompatiblenonarray", 5079},
                                                                 {"anycompatiblerange", 5080}};

}  // namespace ddb::pg
