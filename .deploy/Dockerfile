# The image contains only a static binary, the public certificate authorities for origins with TLS, and an empty directory for its files.
# It has no shell, and the user is just a number.
#
#   docker build -t duva -f .deploy/Dockerfile .
#   docker run -p 127.0.0.1:6379:6379 -v duva:/data -e DUVA_REQUIREPASS=secret duva
#
# Pass settings as DUVA_ variables, so that "docker exec" with --do has them. Set a password: clients from outside the
# container do not come from the loopback address, and without a password protected mode refuses them.
#
# The target compose takes the place of the image of Redis in an existing service. It starts as root, takes over /data,
# and serves as an unprivileged user.
#
#   docker build -t duva:compose --target compose -f .deploy/Dockerfile .
FROM golang:1.27 AS build
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags=-s -o /duva . && mkdir /data
RUN mkdir /links && for name in redis-server redis-cli valkey-server valkey-cli; do ln -s /duva /links/$name; done

FROM scratch AS files
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /duva /duva
COPY --from=build /links /usr/local/bin
COPY --from=build --chown=65534:65534 /data /data
WORKDIR /data
EXPOSE 6379
ENTRYPOINT ["/duva"]

FROM files AS compose
ENV DUVA_CONTAINER="compose"
VOLUME /data

FROM files
USER 65534:65534
ENV DUVA_CONTAINER="plain"
ENV DUVA_BIND="* -::*"
HEALTHCHECK --interval=10s --timeout=6s CMD ["/duva", "--healthcheck"]
