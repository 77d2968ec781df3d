// NFS version 4 as an RPC program (RFC 8881 16): NULL and COMPOUND.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "server/nfs4/client_list.h"
#include "server/nfs4/direct_mounts.h"
#include "server/nfs4/efs_proxy_program.h"
#include "server/nfs4/export_source.h"
#include "server/nfs4/mount_log.h"
#include "server/nfs4/services.h"
#include "server/rpc/program.h"
#include "server/traffic/flow_table.h"

namespace openefs::nfs4 {

class NfsProgram final : public rpc::Program {
 public:
  // Both outlive it and its connections.
  NfsProgram(Services* services, ExportSource* exports, traffic::Depths depths = {})
      : services_(services),
        exports_(exports),
        log_(&services->clock()),
        flows_(&services->clock(), depths) {}

  uint32_t number() const override { return kNfsProgram; }
  uint32_t version() const override { return kNfsVersion; }
  std::unique_ptr<rpc::ConnectionState> Accept(const std::string& address,
                                               const std::string& peer) override;
  bool IsReady() const override { return exports_->IsReady(); }
  boost::asio::awaitable<bool> Identify(rpc::ConnectionState* connection,
                                        std::optional<std::string> certificate) override;
  rpc::Program* Beside(uint32_t number) override {
    return number == efs_proxy_.number() ? &efs_proxy_ : nullptr;
  }
  boost::asio::awaitable<rpc::Results> Run(rpc::Call call) override;

  const ClientList& clients() const { return clients_; }
  const RefusedMounts& refused_mounts() const { return log_.refused_mounts(); }
  const DirectMounts& direct_mounts() const { return direct_mounts_; }
  traffic::FlowTable& flows() { return flows_; }

 private:
  Services* const services_;
  ExportSource* const exports_;
  MountLog log_;
  ClientList clients_;
  DirectMounts direct_mounts_;
  traffic::FlowTable flows_;
  EfsProxyProgram efs_proxy_;
};

}  // namespace openefs::nfs4
