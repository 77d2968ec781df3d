// Answers the calls of server/rpc/tunnel_protocol.h.
#pragma once

#include <cstdint>

#include "server/rpc/program.h"
#include "server/rpc/tunnel_protocol.h"

namespace openefs::nfs4 {

class ExportTable;

class TunnelProgram final : public rpc::Program {
 public:
  // `exports` outlives it.
  explicit TunnelProgram(const ExportTable* exports) : exports_(exports) {}

  uint32_t number() const override { return rpc::kTunnelProgram; }
  uint32_t version() const override { return rpc::kTunnelVersion; }
  boost::asio::awaitable<rpc::Results> Run(rpc::Call call) override;

 private:
  const ExportTable* const exports_;
};

}  // namespace openefs::nfs4
