// Each operation of NFSv4.2 that changes a file, for what all of them must do alike.
#pragma once

#include <map>
#include <string>

#include "tests/server/support/nfs_client.h"

namespace openefs::testing {

// The saved and the current file need data of one size, and the current one the attribute "old".
inline std::map<std::string, Compound (*)(Compound)> MinorTwoChanges() {
  static const std::string anonymous(16, '\0');
  return {
      {"allocate", [](Compound at) { return at.Allocate(anonymous, 0, 1); }},
      {"clone",
       [](Compound at) {
         return at.Clone({anonymous, anonymous});
       }},
      {"copy",
       [](Compound at) {
         return at.Copy({anonymous, anonymous});
       }},
      {"deallocate", [](Compound at) { return at.Deallocate(anonymous, 0, 1); }},
      {"removexattr", [](Compound at) { return at.RemoveXattr("old"); }},
      {"setxattr", [](Compound at) { return at.SetXattr("new", "1", nfs4::SETXATTR4_CREATE); }},
  };
}

}  // namespace openefs::testing
