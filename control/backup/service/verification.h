// Steers the job verify_backups.
#pragma once

#include <cstdint>

#include "control/backup/service/series.h"
#include "control/core/records/draft.h"

namespace openefs::control {

// In how many daily passes all file data is read. 0: none is read.
uint32_t FindVerifyDays(Draft& draft);
void SetVerifyDays(Draft& draft, uint32_t days);

// Brings the next pass forward. False: one is running.
bool RequestVerification(Draft& draft, const BackupSeries& series, uint64_t now_ms);

}  // namespace openefs::control
