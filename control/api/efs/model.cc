#include "control/api/efs/model.h"

#include "control/api/efs/shapes.h"
#include "control/api/protocol/model.h"

namespace openefs::control::efs {
namespace {

const Model& EfsModel() {
  static const auto* model = new Model(kShapes, "BadRequest");
  return *model;
}

}  // namespace

std::variant<boost::json::object, ApiError> ReadMembers(const ApiRequest& request,
                                                        const char* members) {
  return EfsModel().Read(request, members);
}

boost::json::object FindMembers(const ApiRequest& request, const char* members) {
  return EfsModel().Find(request, members);
}

}  // namespace openefs::control::efs
