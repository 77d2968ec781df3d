# The images of the lab; the context is the root of the repository.
#
#   docker build -f deploy/Dockerfile --target openefs -t openefs:latest .
#
# `openefs` is for every role, and for a whole cluster in one container (`dev`): Debian slim, the libraries the program links, the
# program. `mount-target` is HAProxy with the lab's configuration, `prometheus` Debian's Prometheus with ours. Nothing in them runs
# as root. Where a container is given the capability NET_ADMIN, `net-admin` can use it, for take-addresses.
#
# The program is the one built on this machine, so BASE_IMAGE must be this machine's distribution. ../Dockerfile builds from source.
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BASE_IMAGE} AS openefs
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends \
      '?not(?virtual) ?name("^lib(grpc[+][+]|rocksdb|yaml-cpp|spdlog|prometheus-cpp-core|cbor)[0-9.]+(t64)?$")' \
      libisal2 libssl3 libtirpc3 libjemalloc2 libcurl4 libmnl0 libldns3 libexpat1 libzstd1 ca-certificates tini iproute2 libcap2-bin && \
    install -m 755 /usr/bin/setpriv /usr/local/bin/net-admin && setcap cap_net_admin+ep /usr/local/bin/net-admin && \
    rm -rf /var/lib/apt/lists/* /var/cache/apt /var/log/apt /var/log/dpkg.log && \
    useradd --system --uid 2049 --user-group --no-create-home --shell /usr/sbin/nologin openefs && \
    install -d -o openefs -g openefs -m 750 /var/lib/openefs
ARG PROGRAM=build/release/cli/openefs
COPY deploy/image/node deploy/image/healthy deploy/image/take-addresses /usr/local/bin/
COPY ${PROGRAM} /usr/local/bin/openefs
COPY build/*/runtime/ /usr/local/lib/
RUN ldconfig
USER openefs
# Where `openefs dev` keeps its state, and commands beside it (docker exec ... openefs fs create) look for it.
WORKDIR /var/lib/openefs
VOLUME /var/lib/openefs
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["healthy"]
ENTRYPOINT ["tini", "--", "node"]
CMD ["--help"]

FROM ${BASE_IMAGE} AS mount-target
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends haproxy iproute2 libcap2-bin && \
    install -m 755 /usr/bin/setpriv /usr/local/bin/net-admin && setcap cap_net_admin+ep /usr/local/bin/net-admin && \
    rm -rf /var/lib/apt/lists/* /var/cache/apt /var/log/apt /var/log/dpkg.log && \
    useradd --uid 2050 --user-group --no-create-home --shell /usr/sbin/nologin balancer
COPY deploy/image/haproxy.cfg /etc/haproxy/haproxy.cfg
COPY deploy/image/balancer deploy/image/mount-target deploy/image/take-addresses /usr/local/bin/
USER balancer
# HAProxy's word for "finish what you have, take nothing new"; hard-stop-after in the configuration ends that.
STOPSIGNAL SIGUSR1
ENTRYPOINT ["mount-target"]

FROM ${BASE_IMAGE} AS prometheus
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends prometheus && \
    rm -rf /var/lib/apt/lists/* /var/cache/apt /var/log/apt /var/log/dpkg.log && \
    install -d -o prometheus -g prometheus -m 750 /var/lib/prometheus
COPY deploy/observe/prometheus.yml deploy/observe/alerts.yml /etc/prometheus/
USER prometheus
ENTRYPOINT ["prometheus", "--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/var/lib/prometheus"]
