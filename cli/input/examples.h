// The examples that end each command's help and appear in the manual page.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace openefs::cli {

// Sets the footer of `app` and of every command below it. `command` is the words that lead to
// `app`.
void AddExamples(CLI::App& app, const std::string& command = "");

}  // namespace openefs::cli
