#!/usr/bin/env bash
# Installs the missing Debian and npm packages that the tests need. Without apt-get, it lists what is missing and how to get it.
# With --no-password, it does so also if sudo would ask for a password. With --release, it also installs what deploy/release.sh
# needs. With --soak, it installs that and what only the soak needs.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1

# Debian's Node.js is too old.
if ! node -e 'process.exit(parseInt(process.versions.node) < 26 ? 1 : 0)' 2>/dev/null; then
    echo "The tests need Node.js 26 or later on PATH. Install it from https://nodejs.org." >&2
    exit 1
fi

readonly kafkajs=tests/StreamCoord.Conformance.Tests/Kafka/kafkajs
packages=()
compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || packages+=(postgresql)
PATH=$PATH:/usr/sbin command -v pgbouncer >/dev/null || packages+=(pgbouncer)
command -v git >/dev/null || packages+=(git)
command -v curl >/dev/null || packages+=(curl)
command -v jq >/dev/null || packages+=(jq)
command -v python3 >/dev/null || packages+=(python3)
# Network cuts between silos use namespaces.
command -v ip >/dev/null || packages+=(iproute2)
# ZooKeeper, which the conformance tests compare with, and its clients. Only /usr/bin/python3 sees Debian's packages.
command -v javac >/dev/null || packages+=(default-jdk-headless)
[[ -e /usr/share/java/zookeeper.jar ]] || packages+=(libzookeeper-java)
[[ -e /usr/share/java/curator-recipes.jar && -e /usr/share/java/curator-x-discovery.jar ]] ||
    packages+=(libcurator-recipes-java libcurator-discovery-java)
/usr/bin/python3 -c 'import kazoo' 2>/dev/null || packages+=(python3 python3-kazoo)
command -v cc >/dev/null || packages+=(gcc libc6-dev)
[[ -e /usr/include/zookeeper/zookeeper.h ]] || packages+=(libzookeeper-mt-dev)
# Kafka clients.
command -v kcat >/dev/null || packages+=(kcat)
/usr/bin/python3 -c 'import kafka, lz4.frame, snappy' 2>/dev/null || packages+=(python3-kafka python3-lz4 python3-snappy)
/usr/bin/python3 -c 'import confluent_kafka' 2>/dev/null || packages+=(python3-confluent-kafka)
if [[ " $* " == *" --soak "* ]]; then
    command -v go >/dev/null || packages+=(golang-go)
    [[ -d /usr/share/gocode/src/github.com/Shopify/sarama ]] || packages+=(golang-github-shopify-sarama-dev)
fi
# A release is tried under Wine, under qemu and in the conditions of the image. Other processors only run their own archive.
imitates=false
[[ " $* " =~ \ --(soak|release)\  && $(uname -m) == x86_64 ]] && imitates=true
if [[ " $* " =~ \ --(soak|release)\  ]]; then
    command -v zip >/dev/null || packages+=(zip)
    command -v unzip >/dev/null || packages+=(unzip)
    command -v shasum >/dev/null || packages+=(perl)
fi
if $imitates; then
    command -v wine >/dev/null || packages+=(wine wine64)
    [[ -e /usr/aarch64-linux-gnu/lib/libstdc++.so.6 ]] || packages+=(libstdc++6-arm64-cross)
    command -v bwrap >/dev/null || packages+=(bubblewrap)
fi
# The console's tests.
command -v chromium-headless-shell >/dev/null || packages+=(chromium-headless-shell)

if [[ ${#packages[@]} -gt 0 ]] && ! command -v apt-get >/dev/null; then
    cat >&2 <<END
These Debian packages are missing, and this machine has no apt-get: ${packages[*]}
The tests look for them at Debian's paths. To install them and run the tests in the development container:
    npx @devcontainers/cli up --workspace-folder . && npx @devcontainers/cli exec --workspace-folder . tests/run.sh
END
    exit 1
elif [[ ${#packages[@]} -gt 0 && $EUID -ne 0 && " $* " == *" --no-password "* ]] && ! sudo -n true 2>/dev/null; then
    echo "These Debian packages are missing: ${packages[*]}. To install them with sudo, run tests/install.sh." >&2
    exit 1
elif [[ ${#packages[@]} -gt 0 ]]; then
    echo "Installing ${packages[*]} ..."
    as_root=()
    [[ $EUID -eq 0 ]] || as_root=(sudo)
    "${as_root[@]}" apt-get update -qq || exit 1
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" >/dev/null || exit 1
fi
# Debian has no S3 server. Without one, the tests of backups to a bucket are skipped.
readonly minio=~/.cache/streamcoord/minio
if [[ ! -x $minio/bin/minio ]] && ! command -v minio >/dev/null && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$minio" -c conda-forge minio-server >/dev/null || exit 1
fi
# Debian's confluent-kafka is too old for schema references. Without a current one, its registry test is skipped.
readonly python=~/.cache/streamcoord/schema-clients
if [[ ! -x $python/bin/python ]] && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$python" -c conda-forge python=3.12 python-confluent-kafka=2.14 fastavro jsonschema protobuf \
        googleapis-common-protos httpx authlib cachetools attrs orjson requests >/dev/null || exit 1
fi
# Microsoft's emulator of Azure Blob Storage.
readonly azurite=~/.cache/streamcoord/azurite
grep -qs '"version": "3.38.0"' "$azurite/node_modules/azurite/package.json" ||
    npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$azurite" azurite@3.38.0 || exit 1
# Debian's cryptography is too old for chunked encryption. Without a current one, the comparison with it is skipped.
readonly cryptography=~/.cache/streamcoord/cryptography
if [[ ! -x $cryptography/bin/python ]] && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$cryptography" -c conda-forge python=3.12 cryptography=50 >/dev/null || exit 1
fi
# Debian has no Helm. Without it, the tests of the chart are skipped.
readonly helm=~/.cache/streamcoord/helm
if [[ ! -x $helm/bin/helm ]] && ! command -v helm >/dev/null && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$helm" -c conda-forge kubernetes-helm >/dev/null || exit 1
fi
# Debian's cross libraries lack OpenSSL, and its qemu cannot enlarge its cache of code. Without these, the Arm64 archive is not tried.
readonly arm64=~/.cache/streamcoord/arm64 qemu=~/.cache/streamcoord/qemu
if $imitates && command -v micromamba >/dev/null; then
    [[ -d $arm64 ]] || micromamba create -q -y -p "$arm64" --platform linux-aarch64 -c conda-forge openssl >/dev/null || exit 1
    [[ -d $qemu ]] || micromamba create -q -y -p "$qemu" -c conda-forge qemu-execve-aarch64=10 >/dev/null || exit 1
fi
# Debian has neither PowerShell nor actionlint. Without them, the tests of the manual in that shell and of the workflows are skipped.
readonly scripts=~/.cache/streamcoord/scripts
if [[ " $* " == *" --soak "* && ! -x $scripts/bin/pwsh ]] && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$scripts" -c conda-forge powershell actionlint shellcheck >/dev/null || exit 1
fi
# Debian has no control plane of Kubernetes. Without one, the chart and the manifests are rendered but not installed.
readonly kubernetes=~/.cache/streamcoord/kubernetes
if [[ " $* " == *" --soak "* && ! -x $kubernetes/bin/kube-apiserver ]] && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$kubernetes" -c conda-forge kubernetes-server kubernetes-client etcd >/dev/null || exit 1
fi
# Debian has no readers of Iceberg tables. Without them, the tests that compare them with a consumer are skipped.
readonly iceberg=~/.cache/streamcoord/iceberg trino=~/.cache/streamcoord/trino
if [[ " $* " == *" --soak "* ]] && command -v micromamba >/dev/null; then
    [[ -x $iceberg/bin/python ]] || micromamba create -q -y -p "$iceberg" -c conda-forge pyiceberg pyarrow polars >/dev/null || exit 1
    [[ -x $trino/bin/java ]] || micromamba create -q -y -p "$trino" -c conda-forge trino-server=434 >/dev/null || exit 1
fi
# Debian has no aiokafka. Without it, its tests are skipped.
readonly aiokafka=~/.cache/streamcoord/aiokafka
if [[ " $* " == *" --soak "* && ! -x $aiokafka/bin/python ]] && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$aiokafka" -c conda-forge aiokafka=0.10.0 >/dev/null || exit 1
fi
# Installing a KDC would start it as a service of this machine, so its packages are only unpacked.
readonly kerberos=~/.cache/streamcoord/kerberos
if [[ " $* " == *" --soak "* && ! -d $kerberos ]] && command -v apt-get >/dev/null; then
    rm -rf "$kerberos.new" && mkdir -p "$kerberos.new" && (
        cd "$kerberos.new" &&
            apt-get download -qq krb5-kdc krb5-admin-server krb5-user libkrb5-3 libkrb5support0 libk5crypto3 libgssapi-krb5-2 libgssrpc4 \
                libkdb5-10 libkadm5srv-mit12 libkadm5clnt-mit12 libverto1 libverto-libev1 libev4 libss2 libsasl2-modules-gssapi-mit \
                python3-gssapi python3-decorator python3-kerberos python3-pure-sasl libfaketime &&
            for package in *.deb; do dpkg -x "$package" . || exit 1; done
    ) && rm "$kerberos.new"/*.deb && mv "$kerberos.new" "$kerberos" || exit 1
fi
# The same holds for Prometheus.
readonly prometheus=~/.cache/streamcoord/prometheus
if [[ " $* " == *" --soak "* && ! -d $prometheus ]] && command -v apt-get >/dev/null; then
    rm -rf "$prometheus.new" && mkdir -p "$prometheus.new" && (
        cd "$prometheus.new" && apt-get download -qq prometheus &&
            # Since Debian 13, promtool is a package of its own.
            { ! apt-cache show promtool >/dev/null 2>&1 || apt-get download -qq promtool; } &&
            for package in *.deb; do dpkg -x "$package" . || exit 1; done
    ) && rm "$prometheus.new"/*.deb && mv "$prometheus.new" "$prometheus" || exit 1
fi
readonly serializers=tests/StreamCoord.Schemas.Tests/Clients
[[ -e $serializers/node_modules/kafkajs ]] || npm ci --silent --ignore-scripts --prefix "$serializers" || exit 1
readonly typed=tests/StreamCoord.Silo.Tests/Http/Clients
[[ " $* " != *" --soak "* || -e $typed/node_modules/typescript ]] || npm ci --silent --ignore-scripts --prefix "$typed" || exit 1
[[ -e $kafkajs/node_modules/kafkajs ]] || npm ci --silent --prefix "$kafkajs"
