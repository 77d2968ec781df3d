#include "control/core/records/test_scale.h"

#include <cstdlib>
#include <string_view>

namespace openefs::control {
namespace {

constexpr uint32_t kSmallScaleGroups = 32;
constexpr int64_t kSmallScaleSpeedup = 5;

bool IsSmallScale() {
  const char* const scale = std::getenv("OPENEFS_TEST_SCALE");
  return scale != nullptr && std::string_view(scale) == "small";
}

}  // namespace

uint32_t ScaledPlacementGroups(uint32_t production_count) {
  return IsSmallScale() ? kSmallScaleGroups : production_count;
}

int64_t ScaledWaitMs(int64_t production_ms) {
  return IsSmallScale() ? production_ms / kSmallScaleSpeedup : production_ms;
}

}  // namespace openefs::control
