// Keeps what a procedure tells its user.
#pragma once

#include <string>
#include <vector>

#include "host/connection/remarks.h"

namespace openefs {

// One thread.
struct RecordedRemarks final : Remarks {
  void Say(const std::string& line) override { said.push_back(line); }
  void Note(const std::string& line) override { notes.push_back(line); }
  void Error(const absl::Status& status) override { errors.push_back(status); }

  std::vector<std::string> said;
  std::vector<std::string> notes;
  std::vector<absl::Status> errors;
};

}  // namespace openefs
