#include "control/web/http/curl_options.h"

#include <curl/curl.h>
#include <unistd.h>

namespace openefs::control {
namespace {

// Where distributions keep the certificates that they trust. A bundled libcurl knows only the place
// of the system that built it.
constexpr const char* kSystemTrustStores[] = {
    "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Alpine, Arch
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL, Fedora, Amazon Linux
    "/etc/pki/tls/certs/ca-bundle.crt",                   // their traditional name for it
    "/etc/ssl/ca-bundle.pem",                             // SUSE
    "/etc/ssl/cert.pem",                                  // OpenSSL's default
};

// Without any, the first is named, and libcurl's error says that it is missing.
const char* FindSystemTrustStore() {
  for (const char* path : kSystemTrustStores) {
    if (::access(path, F_OK) == 0) return path;
  }
  return kSystemTrustStores[0];
}

int IsStopped(void* signal, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<StopSignal*>(signal)->Stopped() ? 1 : 0;
}

}  // namespace

void SetTrustedAuthorities(void* curl, const std::string& file, std::string pem) {
  if (pem.empty()) {
    curl_easy_setopt(curl, CURLOPT_CAINFO, file.empty() ? FindSystemTrustStore() : file.c_str());
    return;
  }
  curl_blob blob{pem.data(), pem.size(), CURL_BLOB_COPY};
  curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob);
  curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);
}

void EndTransferOnStop(void* curl, StopSignal* signal) {
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, &IsStopped);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, signal);
}

}  // namespace openefs::control
