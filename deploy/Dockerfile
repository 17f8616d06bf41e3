# A silo. deploy/container/build.sh builds this image and tags it with the version.
# Run: docker run -p 9092:9092 -p 2181:2181 -p 8080:8080 -v streamcoord-data:/data streamcoord --secure
# With --secure=false instead, anyone who reaches a port has full access, so publish the ports on 127.0.0.1.
# For a cluster, use the host network, add --secrets, --node and --cluster, and override both advertised endpoints below.
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY . .
# The build context has no Git tags.
ARG VERSION
# With its own runtime, the silo is precompiled together with the framework.
RUN dotnet publish src/StreamCoord.Cli --use-current-runtime --self-contained -o /app ${VERSION:+-p:Version=$VERSION}

FROM mcr.microsoft.com/dotnet/runtime-deps:11.0
# The user that owns the data. After changing this id, the silo cannot open an existing volume.
ARG USER_ID=1654
COPY --from=build /app /app
COPY deploy/container/health.sh /app/
# The silo loads this library only if it, or a mirror, has a Kerberos keytab.
RUN apt-get update && apt-get install -y --no-install-recommends libgssapi-krb5-2 && rm -rf /var/lib/apt/lists/*
RUN ln -s /app/streamcoord /usr/local/bin/
# Some platforms run a container as a random user in group 0.
RUN install -d -m 770 -o $USER_ID -g 0 /data
USER $USER_ID
VOLUME /data
EXPOSE 9092 2181 8080 11110 11111 30000
# Listen on all addresses, because clients connect from outside the container. For clients on other machines or in other containers, set
# StreamCoord__Kafka__AdvertisedEndpoint. Port 30000 bypasses the other listeners' logins, so it opens only with
# StreamCoord__Orleans__GatewayEndpoint=0.0.0.0:30000.
ENV StreamCoord__DataDirectory=/data \
    StreamCoord__Kafka__Endpoint=0.0.0.0:9092 \
    StreamCoord__Kafka__AdvertisedEndpoint=localhost:9092 \
    StreamCoord__ZooKeeper__Endpoint=0.0.0.0:2181 \
    StreamCoord__Http__Endpoint=0.0.0.0:8080 \
    StreamCoord__Http__AdvertisedEndpoint=localhost:8080
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s CMD ["/app/health.sh"]
ENTRYPOINT ["streamcoord", "start"]
