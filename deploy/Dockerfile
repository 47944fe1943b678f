# A small image that contains only the binary. Mount the project at /project, or copy it there in a derived image.
FROM rust:1.95-slim-bookworm AS build
WORKDIR /build
COPY . .
RUN cargo build --profile dist --locked

FROM gcr.io/distroless/cc-debian12:nonroot
COPY --from=build /build/target/dist/trunkline /usr/local/bin/trunkline
WORKDIR /project
USER nonroot
EXPOSE 9640
ENTRYPOINT ["/usr/local/bin/trunkline", "--dir", "/project"]
CMD ["run"]
