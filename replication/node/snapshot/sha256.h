// SHA-256 of bytes that come in pieces.
#pragma once

#include <memory>
#include <string>
#include <string_view>

struct evp_md_ctx_st;

namespace openefs::replication {

class Sha256 {
 public:
  Sha256();

  void Add(std::string_view bytes);
  // 32 bytes; nothing may be added afterwards.
  std::string Finish();

 private:
  std::shared_ptr<evp_md_ctx_st> context_;
};

}  // namespace openefs::replication
