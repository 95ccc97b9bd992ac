# See docs/install.md for how to build and run this image.
FROM golang:1.26 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN make build notices && mkdir -p /image/data && mkdir -m 1777 /image/tmp

FROM scratch
COPY --from=build /image/ /
COPY --from=build /src/.build/kafsck /src/.build/kafsck-restore /src/.build/share/THIRD-PARTY-NOTICES /
# The public certificate authorities, for kafsck-restore without a trust store.
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/
# Time zones, for --server-log-zone.
COPY --from=build /usr/local/go/lib/time/zoneinfo.zip /
ENV ZONEINFO=/zoneinfo.zip
USER 65534:65534
WORKDIR /data
ENTRYPOINT ["/kafsck"]
