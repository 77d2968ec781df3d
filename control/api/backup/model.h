// The members of AWS Backup's requests.
#pragma once

#include "control/api/protocol/model.h"

namespace openefs::control::backup {

const Model& BackupModel();

}  // namespace openefs::control::backup
