# docker build -t quorumd .      or ./dev image, which names version and commit
# docker run -p 2379:2379 quorumd  is a cluster of one; QUORUMD_… variables configure it (docs/reference/configuration.md)
FROM debian:bookworm-slim AS toolchain
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      clang-22 lld lld-22 ninja-build libboost1.81-dev libboost-json1.81-dev libboost-program-options1.81-dev libboost-url1.81-dev \
      capnproto libcapnp-dev libyaml-cpp-dev libspdlog-dev libfmt-dev libabsl-dev libxxhash-dev libzstd-dev liblz4-dev libssl-dev libsodium-dev \
      libprotobuf-dev protobuf-compiler libgoogle-perftools-dev libcrypt-dev libnghttp2-dev zlib1g-dev libminizip-dev libexpat1-dev pkgconf \
      libclang-rt-22-dev llvm-22 python3 doctest-dev libflatbuffers-dev flatbuffers-compiler \
      ccache google-perftools etcd-client tzdata iproute2 e2fsprogs dpkg-dev ca-certificates \
 && rm -rf /var/lib/apt/lists/*
# Debian's GCC and CMake are too old. The tuned build takes the standard library from this GCC.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY packaging/toolchain /tmp/
RUN /tmp/toolchain /opt /usr/local/bin \
 && echo /opt/gcc/lib >/etc/ld.so.conf.d/00-gcc.conf && ldconfig
WORKDIR /src

# .github/in_debian mounts a checkout, which belongs to another user, and runs the checks in this stage.
FROM toolchain AS checks
RUN apt-get update \
 && apt-get install -y --no-install-recommends git \
 && git config --system safe.directory '*' \
 && micromamba create -y -p /opt/node --override-channels -c conda-forge nodejs=26 \
 && ln -s /opt/node/bin/node /opt/node/bin/npm /opt/node/bin/npx /usr/local/bin/

FROM toolchain AS build
COPY . .
# The image gets the tuned program, as the Debian package does. This step records the profile with clusters on loopback,
# and configures build/tuned.
ENV CCACHE_DISABLE=1
RUN ./dev build --type tuned build.ninja
ARG COMMIT=
RUN cmake -S . -B build/tuned "-DQUORUMD_COMMIT=$COMMIT" \
 && ninja -C build/tuned all quorumd_system_openssl \
 && DESTDIR=/image cmake --install build/tuned --prefix /usr \
 && packaging/place_program build/tuned/quorumd_system_openssl /image/usr

FROM debian:bookworm-slim AS program
# Scanners find OpenSSL in the list of Debian's packages, and the other libraries in the SBOM.
RUN apt-get update \
 && apt-get install -y --no-install-recommends libssl3 \
 && rm -rf /var/lib/apt/lists/* \
 && ln -s /usr/bin/quorumd /usr/local/bin/etcd \
 && groupadd --system --gid 990 quorumd \
 && useradd --system --uid 990 --gid quorumd --home-dir /var/lib/quorumd --shell /usr/sbin/nologin quorumd \
 && install -d -o quorumd -g quorumd -m 0700 /var/lib/quorumd \
 && install -d -o quorumd -g quorumd -m 0755 /run/quorumd
COPY --from=build /image/usr/bin/quorumd /usr/bin/quorumd
# An archiver verifies its S3 store with these.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY LICENSE /usr/share/doc/quorumd/copyright
COPY --from=build /image/usr/share/doc/quorumd/licenses /usr/share/doc/quorumd/licenses
COPY --from=build /image/usr/share/doc/quorumd/sbom.cdx.json /usr/share/doc/quorumd/
COPY --from=build /image/usr/share/doc/quorumd/examples/quorumd.yaml /etc/quorumd/quorumd.yaml
# The file of the image listens for clients on every interface, or no published port would reach it. A program
# that does not run here fails the build, not the start.
RUN sed -i 's/^  client: 127\.0\.0\.1:2379$/  client: 0.0.0.0:2379/' /etc/quorumd/quorumd.yaml \
 && grep -q '^  client: 0\.0\.0\.0:2379$' /etc/quorumd/quorumd.yaml \
 && quorumd version && quorumd check-config /etc/quorumd/quorumd.yaml
ARG COMMIT=
ARG VERSION=
LABEL org.opencontainers.image.title="quorumd" \
      org.opencontainers.image.description="A replicated, linearizable key-value and coordination service" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$COMMIT" \
      org.opencontainers.image.base.name="debian:bookworm-slim"

# docker build --target etcd -t quorumd-etcd .  is used as etcd's image is: as root, with a whole command, and with etcdctl.
FROM program AS etcd
RUN apt-get update \
 && apt-get install -y --no-install-recommends etcd-client \
 && rm -rf /var/lib/apt/lists/* \
 && ln -s /usr/bin/etcdctl /usr/local/bin/etcdctl
EXPOSE 2379 2380
CMD ["/usr/local/bin/etcd"]

FROM program
# A kubelet can verify runAsNonRoot only for a number.
USER 990:990
VOLUME /var/lib/quorumd
EXPOSE 2379 2380
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=5s --start-period=30s --retries=3 CMD ["quorumd", "health"]
ENTRYPOINT ["quorumd"]
CMD ["serve", "--config", "/etc/quorumd/quorumd.yaml"]
