#include "common/this_build.h"

#include <utility>

namespace openefs {
namespace {

// Never destroyed, because threads may still answer calls when `main` returns.
pb::Build& StoredBuild() {
  static auto* const build = new pb::Build;
  return *build;
}

}  // namespace

void SetThisBuild(pb::Build build) { StoredBuild() = std::move(build); }

const pb::Build& ThisBuild() { return StoredBuild(); }

}  // namespace openefs
