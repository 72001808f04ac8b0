# An image with the program and no Swift toolchain:
#     docker build -f Containerfile -t coordbench .
#     docker run --rm -v "$PWD:/work" coordbench run default
FROM swift:6.3-bookworm AS build
COPY . /coordbench
RUN /coordbench/Packaging/build /packages

FROM debian:bookworm-slim
RUN --mount=from=build,source=/packages,target=/packages dpkg --install /packages/*.deb
WORKDIR /work
ENTRYPOINT ["coordbench"]
