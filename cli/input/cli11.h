// CLI11, as cli/CMakeLists.txt precompiles it. Every subcommand's file has a copy of most of the
// library, which runs once at the start: optimizing those copies would take minutes.
#pragma once

// What CLI11 includes comes first, so that it is optimized as everywhere else.
#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <exception>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iomanip>
#include <iostream>
#include <iterator>
#include <limits>
#include <locale>
#include <map>
#include <memory>
#include <numeric>
#include <set>
#include <sstream>
#include <stdexcept>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#ifdef __clang__
#pragma clang optimize off
#else
#pragma GCC push_options
#pragma GCC optimize("O0")
#endif
#include <CLI/CLI.hpp>
#ifdef __clang__
#pragma clang optimize on
#else
#pragma GCC pop_options
#endif
