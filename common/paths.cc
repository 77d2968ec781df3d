#include "common/paths.h"

#include <sys/stat.h>

#include <filesystem>

namespace openefs {
namespace {

// It ends with a slash.
std::string Resolved(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path, error);
  const std::filesystem::path real = std::filesystem::weakly_canonical(whole, error);
  return ((error ? whole.lexically_normal() : real) / "").string();
}

}  // namespace

bool LiesIn(const std::string& path, const std::string& directory) {
  return !path.empty() && !directory.empty() && Resolved(path).starts_with(Resolved(directory));
}

uint64_t VolumeIdOf(const std::string& path) {
  struct stat about {};
  return ::stat(path.c_str(), &about) == 0 ? about.st_dev : 0;
}

}  // namespace openefs
