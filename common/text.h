// Validation and escaping of text that users, clients or other servers have chosen.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace openefs {

// Protobuf serializes a `string` field that fails this check, but cannot parse the message again.
bool IsValidUtf8(std::string_view text);

// Replaces each invalid byte with U+FFFD, and truncates to `max_bytes` at a character boundary.
std::string ToValidUtf8(std::string_view text, size_t max_bytes = std::string::npos);

// One line that is safe for a terminal or a log. Control characters, bidirectional formatting
// characters and invalid bytes become escapes: \n, \x1b, \u202e, \xf6. Backslashes stay as they
// are, so escaping twice changes nothing.
std::string EscapeUnprintable(std::string_view text);

// The same for compact serialized JSON. It uses \uXXXX only, so a parser reads the same values.
std::string EscapeUnprintableInJson(std::string_view json);

}  // namespace openefs
