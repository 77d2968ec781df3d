// printf for lines that contain names, paths or messages: no argument can control the terminal.
#pragma once

#include <string>
#include <string_view>
#include <type_traits>

#include "absl/strings/str_format.h"
#include "common/text.h"

namespace openefs::cli {

template <typename T>
using EscapedArgument = std::conditional_t<std::is_arithmetic_v<T>, T, std::string>;

template <typename T>
EscapedArgument<T> EscapeArgument(const T& argument) {
  if constexpr (std::is_arithmetic_v<T>) {
    return argument;
  } else {
    return EscapeUnprintable(argument);
  }
}

// Writes to standard output. Line breaks belong in `format`; those in arguments are escaped.
template <typename... Arguments>
void SafePrintf(const absl::FormatSpec<EscapedArgument<Arguments>...>& format,
                const Arguments&... arguments) {
  absl::PrintF(format, EscapeArgument(arguments)...);
}

}  // namespace openefs::cli
