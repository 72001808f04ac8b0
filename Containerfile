# An image with the program and no Swift toolchain:
#     docker build -f Containerfile -t coordbench .
#     docker run --rm -v "$PWD:/work" coordbench run default
FROM swift:6.3-bookworm AS build
COPY . /coordbench
RUN /coordbench/Packaging/build /packages

FROM debian:bookworm-slim AS program
RUN --mount=from=build,source=/packages,target=/packages apt-get update && \
    apt-get install -y --no-install-recommends /packages/*.deb ca-certificates libnghttp2-14 libpq5 && \
    rm -rf /var/lib/apt/lists
WORKDIR /work
ENTRYPOINT ["coordbench"]

# The same with what Packaging/mpijob.yaml needs: docker build --target mpi
FROM program AS mpi
# The operator mounts its keys read-only, and pods have new names in every job.
RUN apt-get update && apt-get install -y --no-install-recommends openmpi-bin openssh-client openssh-server && \
    rm -rf /var/lib/apt/lists && mkdir -p /run/sshd && \
    printf 'StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n' >>/etc/ssh/ssh_config && \
    echo 'StrictModes no' >>/etc/ssh/sshd_config
ENTRYPOINT []

# The last stage is the default.
FROM program
