# The regdns container image. Build it with 'make image'; see docs/guides/docker.md.
# scripts/image.py also reads the instructions after the last COPY when it builds the image without Docker.
FROM swift:6.3-bookworm AS build
WORKDIR /source
COPY . .
RUN scripts/install-packages.sh python3 binutils && scripts/install-build.sh \
    && CONFIGURATION=release scripts/build.sh --product regdns \
    && scripts/image.py root .build/release/regdns /image

FROM scratch
COPY --from=build /image /
COPY --from=build --chown=65532:65532 /image/var/lib/regdns /var/lib/regdns
ARG VERSION=unknown
ARG REVISION=unknown
LABEL org.opencontainers.image.title=regdns
LABEL org.opencontainers.image.description="A service registry with a built-in DNS server"
LABEL org.opencontainers.image.licenses=Apache-2.0
LABEL org.opencontainers.image.version=$VERSION
LABEL org.opencontainers.image.revision=$REVISION
ENV PATH=/usr/bin
ENV REGDNS_CONFIG=/etc/regdns/regdns.yaml
ENV SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
EXPOSE 5354/udp 5354/tcp 8080/tcp 2379/tcp
VOLUME ["/var/lib/regdns"]
USER 65532:65532
HEALTHCHECK --interval=10s --timeout=5s --start-period=30s --retries=3 CMD ["/usr/bin/regdns", "ready"]
ENTRYPOINT ["/usr/bin/regdns"]
CMD ["serve"]
