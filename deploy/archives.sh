#!/usr/bin/env bash
# Builds self-contained archives and their checksums in artifacts/archives. They need no .NET installation.
#
#   deploy/archives.sh [PLATFORM...]   default: linux-x64 linux-arm64 win-x64 osx-arm64
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

[[ $# -gt 0 ]] || set -- linux-x64 linux-arm64 win-x64 osx-arm64
if [[ $* == *win-* ]] && ! command -v zip >/dev/null; then
    echo "Windows archives need the zip command. Install it, or name only other platforms." >&2
    exit 1
fi
readonly output=$PWD/artifacts/archives
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
mkdir -p "$output"

for platform; do
    echo "Building the archive for $platform ..." >&2
    version=$(dotnet publish src/StreamCoord.Cli --runtime "$platform" --self-contained --output "$stage/app" -getProperty:Version)
    name=streamcoord-$version-$platform
    cp CHANGELOG.md "$stage/app"
    mkdir -p "$stage/app/db/postgresql"
    cp db/postgresql/*.sql "$stage/app/db/postgresql"
    [[ $platform != linux-* ]] || cp deploy/systemd/streamcoord.service "$stage/app"
    mv "$stage/app" "$stage/$name"
    if [[ $platform == win-* ]]; then
        (cd "$stage" && zip -qr --filesync "$output/$name.zip" "$name")
    else
        tar -czf "$output/$name.tar.gz" --owner=0 --group=0 -C "$stage" "$name"
    fi
done
cd "$output"
shasum -a 256 streamcoord-* | tee SHA256SUMS
