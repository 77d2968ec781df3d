#include "cli/output/terminal.h"

#include <cstdio>
#include <string>

#include "cli/output/notice.h"
#include "cli/output/report.h"
#include "cli/output/safe_printf.h"

namespace openefs::cli {
namespace {

class TerminalRemarks final : public Remarks {
 public:
  void Say(const std::string& line) override {
    SafePrintf("%s\n", line);
    std::fflush(stdout);
  }
  void Note(const std::string& line) override { PrintNotice(line); }
  void Error(const absl::Status& status) override { ReportError(status); }
};

}  // namespace

Remarks& Terminal() {
  static auto* const terminal = new TerminalRemarks;  // threads may outlive main
  return *terminal;
}

}  // namespace openefs::cli
