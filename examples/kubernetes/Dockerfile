# From the root of the repository: docker build --file examples/kubernetes/Dockerfile --tag orders:1 .
FROM rust:1.100-bookworm AS build
WORKDIR /source
COPY . .
RUN cargo build --release --locked --package hydracache-examples --features cluster --bin kubernetes

FROM debian:bookworm-slim
# Root certificates, for TLS to Redis, a database or an API.
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates && rm -r /var/lib/apt/lists
COPY --from=build /source/target/release/kubernetes /usr/local/bin/orders
USER 10001
ENTRYPOINT ["orders"]
