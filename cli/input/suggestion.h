// "Did you mean" for a mistyped command or option.
#pragma once

#include <string>

namespace CLI {
class App;
}  // namespace CLI

namespace openefs::cli {

// After parsing has failed: one line about the first word that was not understood. Empty: there is
// nothing to say.
std::string SuggestCorrection(const CLI::App& program);

}  // namespace openefs::cli
