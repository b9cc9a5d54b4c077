# The image of `scripts/package --image`, for a machine that is not Debian 12: podman build -t metasrv .
FROM docker.io/library/debian:12 AS build
WORKDIR /src
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY scripts/install-conda scripts/install-deps scripts/install-toolchain scripts/toolchain.sh scripts/
RUN apt-get update && apt-get install -y ca-certificates && scripts/install-toolchain && scripts/install-deps --package
COPY . .
RUN METASRV_OPTIMIZED_ROCKSDB=ON scripts/build release databend-meta databend-metactl
RUN . scripts/toolchain.sh && packaging/image/make_root.py build/release/src/bin /image

# packaging/image/make_archive.py reads the settings of this stage. It has no USER: upstream's chart mounts a volume that belongs to root.
FROM scratch
COPY --from=build /image /
ENV PATH=/usr/local/bin:/usr/bin:/bin
EXPOSE 9191/tcp 28002/tcp 28004/tcp
ENTRYPOINT ["/usr/bin/entrypoint"]
CMD ["--default-config-file", "/etc/databend/databend-meta.toml"]
