// Status in a pod of the Helm chart, which has neither systemd nor a shell.
#pragma once

#include <vector>

#include "common/helm_release.h"
#include "control/health/status/verdict.h"

namespace openefs::control {

// The risks that follow from the release's values and from where its pods run.
std::vector<HealthFinding> ReleaseFindings(const HelmRelease& release);

// What to paste where kubectl and Helm run, in place of a remedy for a host.
Remedy RemedyInPod(const HelmRelease& release, const Remedy& on_host);

}  // namespace openefs::control
