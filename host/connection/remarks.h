// What a procedure tells the person who runs it. The command that calls it decides where that goes.
#pragma once

#include <string>

#include "absl/status/status.h"

namespace openefs {

// A line has no line break, and may contain names with control characters. Any thread.
class Remarks {
 public:
  virtual ~Remarks() = default;

  // A result, or progress.
  virtual void Say(const std::string& line) = 0;
  // A warning or advice.
  virtual void Note(const std::string& line) = 0;
  // A failure that the procedure does not return.
  virtual void Error(const absl::Status& status) = 0;
};

}  // namespace openefs
