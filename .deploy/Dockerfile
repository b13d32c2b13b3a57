# The image contains only a static binary, the public certificate authorities for origins with TLS, and an empty directory for its files.
# It has no shell, and the user is just a number.
#
#   docker build -t duva -f .deploy/Dockerfile .
#   docker run -p 127.0.0.1:6379:6379 -v duva:/data -e DUVA_REQUIREPASS=secret duva
#
# Pass settings as DUVA_ variables, because the health check needs them, too. Set a password: clients from outside the
# container do not come from the loopback address, and without a password protected mode refuses them.
FROM golang:1.26 AS build
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags=-s -o /duva . && mkdir /data

FROM scratch
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
COPY --from=build /duva /duva
COPY --from=build --chown=65534:65534 /data /data
WORKDIR /data
USER 65534:65534
ENV DUVA_BIND="* -::*"
EXPOSE 6379
HEALTHCHECK --interval=10s --timeout=6s CMD ["/duva", "--healthcheck"]
ENTRYPOINT ["/duva"]
