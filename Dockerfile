# The image of openefs, built from source:
#
#   docker build -t openefs .
#
# It runs any role, or a whole cluster (`dev`); deploy/README.md says how. deploy/Dockerfile makes the lab's image from a
# program that is already built. Nothing runs as root. With the capability NET_ADMIN, take-addresses uses `net-admin`.
ARG BASE_IMAGE=debian:bookworm-slim

# Debian lacks GCC 16 and CMake 4.4, so `./do` takes them from conda-forge.
FROM mambaorg/micromamba:2 AS micromamba

FROM ${BASE_IMAGE} AS build
WORKDIR /src
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY do ./
COPY tests/tools/get tests/tools/
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git python3 >/dev/null && ./do setup build
COPY . ./
# The context has Git's references, for the commit in `--version`, but no objects. Its build/ is for deploy/Dockerfile.
RUN rm -rf build && if [ -e .git/HEAD ]; then mkdir -p .git/objects .git/refs; fi && \
    ./do build release openefs_package_files && \
    ./do exec cmake --install build/release --prefix /release >/dev/null && /release/openefs/install --root /image

FROM ${BASE_IMAGE}
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends ca-certificates tzdata tini iproute2 libcap2-bin && \
    install -m 755 /usr/bin/setpriv /usr/local/bin/net-admin && setcap cap_net_admin+ep /usr/local/bin/net-admin && \
    rm -rf /var/lib/apt/lists/* /var/cache/apt /var/log/apt /var/log/dpkg.log && \
    useradd --system --uid 2049 --user-group --no-create-home --shell /usr/sbin/nologin openefs && \
    install -d -o openefs -g openefs -m 750 /var/lib/openefs && \
    ln -s /usr/bin/openefs /usr/local/bin/openefs
COPY deploy/image/node deploy/image/healthy deploy/image/take-addresses /usr/local/bin/
COPY --from=build /image/ /
USER openefs
# Where `openefs dev` keeps its state, and where commands beside it (docker exec ... openefs fs create) look for it.
WORKDIR /var/lib/openefs
VOLUME /var/lib/openefs
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["healthy"]
ENTRYPOINT ["tini", "--", "node"]
CMD ["--help"]
