// Early return for functions that return absl::Status or absl::StatusOr.
#pragma once

#include "absl/status/status.h"

#define OPENEFS_RETURN_IF_ERROR(expression)                                                   \
  do {                                                                                        \
    if (absl::Status openefs_error = (expression); !openefs_error.ok()) return openefs_error; \
  } while (false)
