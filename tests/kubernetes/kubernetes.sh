# A Kubernetes cluster with one node, in a lab of tests/guest/lab.sh. Sourced, with `set -e`.
# PROGRAMS is the directory of `tests/tools/get kubernetes`, and KUBE an empty directory.
# shellcheck shell=bash

# A caller may replace the networks before it starts anything. The API's Service is the first of KUBE_SERVICES.
KUBE_HUB=$LAB_HUB_ADDRESS KUBE_SERVICES=10.96.0.0/24 KUBE_API_SERVICE=10.96.0.1 KUBE_PODS=10.244.0.0/16

kubectl() { in_net "$LAB_NET" "$PROGRAMS/bin/kubectl" --kubeconfig "$KUBE/config" --cache-dir "$KUBE/cache" "$@"; }

kubernetes_spawn() {  # PROGRAM ARGUMENT...
  setsid nsenter --net="/run/netns/$LAB_NET" -- "$@" </dev/null >"$KUBE/${1##*/}.log" 2>&1 &
  process_record $! "$KUBE/${1##*/}.pid"
  disown
}

kubernetes_stop() {
  local file
  for file in "$KUBE"/*.pid; do process_signal "$file" KILL; process_wait_end "$file" 10; done
}

kubernetes_credentials() {
  local token host=$KUBE_HUB
  [[ $host != *:* ]] || host="[$host]"
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >"$KUBE/tokens"
  openssl req -x509 -newkey rsa:2048 -nodes -keyout "$KUBE/key" -out "$KUBE/certificate" -subj /CN=kubernetes \
    -addext "subjectAltName=IP:$KUBE_HUB,IP:$KUBE_API_SERVICE" 2>/dev/null
  cat >"$KUBE/config" <<CONFIG
apiVersion: v1
kind: Config
clusters: [{name: lab, cluster: {server: "https://$host:6443", certificate-authority: $KUBE/certificate}}]
users: [{name: admin, user: {token: "$token"}}]
contexts: [{name: lab, context: {cluster: lab, user: admin}}]
current-context: lab
CONFIG
}

kubernetes_start_api() {
  kubernetes_credentials
  kubernetes_spawn "$PROGRAMS/bin/etcd" --data-dir "$KUBE/etcd" --unsafe-no-fsync
  kubernetes_spawn "$PROGRAMS/bin/kube-apiserver" --etcd-servers http://127.0.0.1:2379 \
    --advertise-address "$KUBE_HUB" --bind-address "$KUBE_HUB" --service-cluster-ip-range "$KUBE_SERVICES" \
    --tls-cert-file "$KUBE/certificate" --tls-private-key-file "$KUBE/key" --token-auth-file "$KUBE/tokens" \
    --service-account-key-file "$KUBE/key" --service-account-signing-key-file "$KUBE/key" --service-account-issuer lab \
    --kubelet-preferred-address-types InternalIP --allow-privileged --authorization-mode RBAC --profiling=false
}

kubernetes_start_controllers() {
  local common=(--kubeconfig "$KUBE/config" --leader-elect=false --secure-port 0)
  kubernetes_spawn "$PROGRAMS/bin/kube-scheduler" "${common[@]}"
  kubernetes_spawn "$PROGRAMS/bin/kube-controller-manager" "${common[@]}" --node-monitor-grace-period 10m \
    --flex-volume-plugin-dir "$KUBE/no-plugins" --root-ca-file "$KUBE/certificate"
}

# The names of Services, at the hub's address.
kubernetes_start_dns() {
  cat >"$KUBE/Corefile" <<CONFIG
.:53 {
  bind $KUBE_HUB
  kubernetes cluster.local {
    kubeconfig $KUBE/config lab
  }
}
CONFIG
  kubernetes_spawn "$PROGRAMS/bin/coredns" -conf "$KUBE/Corefile"
}

# For kube-proxy, which then changes no setting outside its network namespace.
kubernetes_configure_proxy() {
  cat >"$KUBE/proxy.yaml" <<CONFIG
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: {kubeconfig: $KUBE/config}
mode: nftables
clusterCIDR: "$KUBE_PODS"
oomScoreAdj: 0
conntrack: {maxPerCore: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
CONFIG
}

# BusyBox, for the pods and for their sandboxes. Without a command it idles, whatever its arguments.
kubernetes_make_image() (
  mkdir -p "$KUBE/image/bin" && cd "$KUBE/image" || exit
  cp "$PROGRAMS/debian/bin/busybox" bin
  for name in sh sleep; do ln -s busybox "bin/$name"; done
  tar -cf layer.tar bin
  cat >config.json <<CONFIG
{"architecture": "amd64", "os": "linux", "config": {"Entrypoint": ["/bin/sh", "-c", "trap exit TERM; sleep 100000 & wait", "idle"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -d' ' -f1)"]}}
CONFIG
  echo '[{"Config": "config.json", "RepoTags": ["localhost/busybox:test"], "Layers": ["layer.tar"]}]' >manifest.json
  tar -cf ../busybox.tar manifest.json config.json layer.tar
)

kubernetes_make_initramfs() (
  mkdir -p "$KUBE"/initramfs/{host,memory,merged} && cd "$KUBE/initramfs" || exit
  cp "$PROGRAMS/debian/bin/busybox" .
  echo '#!/busybox sh' >init
  modprobe -d "$PROGRAMS/debian" -S "$(ls "$PROGRAMS/debian/lib/modules")" --show-depends -a \
    virtio_pci virtio_net 9pnet_virtio 9p overlay | awk '$1 == "insmod" && !seen[$2]++ { print $2 }' |
    while read -r module; do cp "$module" . && echo "/busybox insmod /${module##*/}"; done >>init
  cat >>init <<INIT
/busybox mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /host
/busybox mount -t tmpfs tmpfs /memory
/busybox mkdir /memory/upper /memory/work
/busybox mount -t overlay -o lowerdir=/host,upperdir=/memory/upper,workdir=/memory/work overlay /merged
export PROGRAMS='$PROGRAMS' KUBE='$KUBE'
exec /busybox switch_root /merged '$HERE/node'
INIT
  chmod +x init
  find . | ./busybox cpio -o -H newc >../initramfs.cpio 2>/dev/null
)

kubernetes_start_node() {
  kubernetes_make_image
  kubernetes_make_initramfs
  guest_tap kubernetes
  kubernetes_spawn qemu-system-x86_64 -accel tcg -cpu Westmere -m 4096 -nodefaults -display none -serial stdio -no-reboot \
    -kernel "$PROGRAMS"/debian/boot/vmlinuz-* -initrd "$KUBE/initramfs.cpio" \
    -append 'console=ttyS0 quiet panic=-1 mitigations=off apparmor=0 no_timer_check cryptomgr.notests' \
    -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap \
    -netdev tap,id=net,ifname=kubernetes,script=no,downscript=no -device virtio-net-pci,netdev=net,romfile=
}
