#include "cli/input/examples.h"

#include "absl/strings/str_cat.h"

namespace openefs::cli {
namespace {

struct HelpExample {
  const char* command = "";
  const char* arguments = "";
  const char* prefix = "";
};

// Every command needs at least one row; tests/repo/manual_test.py checks that, and the flags.
constexpr HelpExample kHelpExamples[] = {
    {"", "dev"},
    {"dev", "--data-dir ./openefs-data --nfs-port 2049"},
    {"metadata", "--config /etc/openefs/metadata.yaml"},
    {"datanode", "--config /etc/openefs/datanode-disk1.yaml"},
    {"frontend", "--config /etc/openefs/frontend.yaml"},
    {"control", "--config /etc/openefs/control.yaml"},
    {"csi", "node --node-id node1 --front-end 10.0.1.11 --ca ca.pem"},
    {"csi controller",
     "--endpoint /csi/csi.sock --api https://10.0.1.11:2999 --ca ca.pem --cluster-name prod"},
    {"csi node",
     "--node-id node1 --front-end az-a=10.0.1.11 --front-end az-b=10.0.2.11 --ca ca.pem"},
    {"mount", "fs-0123456789abcdef0:/ /mnt", "sudo "},
    {"mount", "fs-0123456789abcdef0:/projects /mnt -o ro,config=/etc/openefs/west.yaml", "sudo "},
    {"relay", "--config /etc/openefs/mount.yaml", "sudo "},
    {"bench", "getattr small-write --server 127.0.0.1:2049 --seconds 30"},
    {"audit", "--resource web --event DeleteFileSystem"},
    {"audit", "--since 24h --limit 1000 --json"},
    {"top", "web --once"},
    {"fsck", "--config /etc/openefs/control.yaml"},
    {"fsck", "--data"},
    {"kubernetes", "check-unused --driver-name openefs.csi"},
    {"kubernetes set-up",
     "--name openefs --own-node node1 --path /srv/state --root-key-secret openefs-root-key"},
    {"kubernetes prepare-pod", "--pod openefs-0 --disk first"},
    {"kubernetes agent", "--pod openefs-0 --disk first"},
    {"kubernetes check-unused", "--driver-name openefs.csi"},
    {"cluster", "status"},
    {"cluster status", "--config /etc/openefs/control.yaml"},
    {"cluster init", "--az az-a --disk /mnt/disk1 --subnet az-a=10.0.1.128/25"},
    {"cluster join", "TOKEN --az az-b --disk /mnt/disk1"},
    {"cluster leave", ""},
    {"cluster restart", "--wait 300"},
    {"cluster set-address", "10.1.0.12 --peer 10.1.0.11"},
    {"cluster maintenance", "start 10.0.3.11"},
    {"cluster maintenance check", "10.0.3.11 --json"},
    {"cluster maintenance start", "10.0.3.11 --for 2h --reason 'new kernel'"},
    {"cluster maintenance start", "--all"},
    {"cluster maintenance end", "10.0.3.11 --wait 600"},
    {"cluster format", "--config /etc/openefs/control.yaml --data-nodes 6"},
    {"cluster drain", "--node 7"},
    {"cluster remove", "--node 7"},
    {"cluster replace-disk", "--node 7"},
    {"cluster replace-host", "10.0.3.11"},
    {"cluster add-subnet", "az-a=10.0.1.128/25 az-b=10.0.2.128/25"},
    {"cluster add-node", "--node 4 --address 10.0.1.14:7001"},
    {"cluster add-replica", "--node 4 --address 10.0.1.14:7001"},
    {"cluster replace-replica", "--node 1 --with 4 --address 10.0.1.14:7001"},
    {"cluster remove-replica", "--node 3"},
    {"cluster recover", "--dry-run"},
    {"cluster recover", "--salvage"},
    {"cluster mirror", "--disk /mnt/disk2"},
    {"cluster approve-deletion", "--config /etc/openefs/control.yaml"},
    {"cluster resume-jobs", "--dry-run"},
    {"cluster migrate", "fs-0123456789abcdef0 --group 7"},
    {"cluster transfer", "--to 2 --group 1"},
    {"cluster upgrade", "--config /etc/openefs/control.yaml"},
    {"cluster widen", "--config /etc/openefs/control.yaml"},
    {"cluster set", "--rebuild-after 2h"},
    {"cluster backup-keys", "/mnt/safe/openefs-keys"},
    {"cluster restore-keys", "/mnt/safe/openefs-keys --check"},
    {"cluster certificates", "renew frontend --config /etc/openefs/frontend.yaml"},
    {"cluster certificates renew", "frontend --config /etc/openefs/frontend.yaml"},
    {"cluster certificates list", ""},
    {"cluster certificates revoke", "10.0.3.11"},
    {"cluster certificates revoke", "--node frontend/3"},
    {"cluster token", "create"},
    {"cluster token create", "--for 2h --hosts 3"},
    {"cluster token list", ""},
    {"cluster token revoke", "1a2b3c4d"},
    {"cluster peer", "list"},
    {"cluster peer add", "us-west-2 https://10.1.1.11:2999 --credentials west.key --ca west.pem"},
    {"cluster peer list", ""},
    {"cluster peer remove", "us-west-2"},
    {"snapshot", "create web"},
    {"snapshot create", "web before-upgrade --keep 7d"},
    {"snapshot list", "web"},
    {"snapshot diff", "web before-upgrade"},
    {"snapshot restore", "web before-upgrade"},
    {"snapshot hold", "web before-upgrade audit"},
    {"snapshot release", "web before-upgrade audit"},
    {"snapshot delete", "web before-upgrade"},
    {"snapshot policy", "web --schedule hourly:1h:24 --schedule daily:1d:30"},
    {"replication", "list"},
    {"replication create", "web --region us-west-2"},
    {"replication list", ""},
    {"replication resume", "web"},
    {"replication sync", "web"},
    {"replication delete", "fs-0123456789abcdef0 --local-only"},
    {"replication protection", "web off"},
    {"fs", "create web"},
    {"fs create", "web"},
    {"fs create", "scratch --max-io --shards 64"},
    {"fs create", "staging --from web --snapshot before-upgrade"},
    {"fs list", "--json"},
    {"fs describe", "web"},
    {"fs update", "web --throughput-mode provisioned --provisioned-mibps 200"},
    {"fs usage", "--month 2026-12 --csv"},
    {"fs du", "web /projects"},
    {"fs audit", "web --enable"},
    {"fs audit", "web --path /projects/report.odt --since 7d"},
    {"fs locks", "web /db/data.sqlite"},
    {"fs clients", "web"},
    {"fs evict", "web 1c2f03a9b7d45e61"},
    {"fs delete", "scratch --mounted"},
    {"fs ca", "> openefs-ca.pem"},
    {"mount-target", "list web"},
    {"mount-target create", "web --zone az-a --address 10.0.1.140"},
    {"mount-target list", "web"},
    {"mount-target delete", "fsmt-0123456789abcdef0"},
    {"quota", "list web"},
    {"quota set", "web --path /home/ann --bytes 10G --files 1M"},
    {"quota list", "web"},
    {"quota delete", "web --user 1001"},
    {"access-point", "list web"},
    {"access-point create", "web --path /app --user 1001,1001 --owner 1001,1001"},
    {"access-point list", "web"},
    {"access-point update", "fsap-0123456789abcdef0 --guaranteed-mibps 10"},
    {"access-point delete", "fsap-0123456789abcdef0"},
    {"backup", "create web"},
    {"backup create", "web --keep-days 90"},
    {"backup list", "web"},
    {"backup restore", "RECOVERY_POINT --name web2"},
    {"backup restore", "RECOVERY_POINT --into web --path /home/ann"},
    {"backup delete", "RECOVERY_POINT"},
    {"backup jobs", ""},
    {"backup policy", "web on"},
    {"backup set-store", "/var/backups/openefs --recovery-key recovery-key"},
    {"backup set-store", "s3://backups/prod --region eu-west-1 --recovery-key recovery-key"},
    {"backup stores", ""},
    {"backup attach", "/var/backups/openefs --recovery-key recovery-key"},
    {"backup take-over", "3f9c1a7be2d04c55"},
    {"backup verification", "--days 90"},
    {"backup detach", "3f9c1a7be2d04c55"},
    {"backup inspect", "/var/backups/openefs --recovery-key recovery-key"},
    {"backup verify", "/var/backups/openefs --recovery-key recovery-key"},
    {"backup extract",
     "/var/backups/openefs RECOVERY_POINT ./out --path /home --recovery-key recovery-key"},
    {"backup ls", "web /home/ann"},
    {"backup ls", "RECOVERY_POINT --store /var/backups/openefs --recovery-key recovery-key"},
    {"backup find", "RECOVERY_POINT '*.pdf' --path /home"},
    {"backup rotate-key", "/var/backups/openefs --recovery-key old-key --new-recovery-key new-key"},
    {"backup undelete",
     "s3://backups/prod --as-of 2026-12-31T05:00:00Z --recovery-key recovery-key"},
    {"backup renew-locks", "s3://backups/prod"},
    {"security-group", "members web"},
    {"security-group members", "web --set 10.0.1.0/24,10.0.2.7"},
    {"access", "create admin"},
    {"access create", "deploy --policy deploy.json"},
    {"access list", ""},
    {"access delete", "ACCESS_KEY_ID"},
};

std::string JoinCommandWords(const std::string& left, const std::string& right) {
  return absl::StrCat(left, left.empty() || right.empty() ? "" : " ", right);
}

}  // namespace

void AddExamples(CLI::App& app, const std::string& command) {
  std::string lines;
  for (const HelpExample& example : kHelpExamples) {
    if (command != example.command) continue;
    // Shell completion would take a line with two leading spaces for a subcommand.
    absl::StrAppend(&lines, "\n    ", example.prefix, "openefs ",
                    JoinCommandWords(command, example.arguments));
  }
  if (!lines.empty()) app.footer("Examples:" + lines);
  for (CLI::App* below : app.get_subcommands({})) {
    // An option group is a subcommand without a name.
    if (!below->get_name().empty())
      AddExamples(*below, JoinCommandWords(command, below->get_name()));
  }
}

}  // namespace openefs::cli
