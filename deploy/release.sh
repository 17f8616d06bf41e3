#!/usr/bin/env bash
# Builds a release in artifacts/release, and tries it: packages, archives, the Helm chart, a bill of materials and their checksums.
# What can run on this machine goes through the tests in tests/StreamCoord.Release.Tests, and the output names the rest.
# tests/install.sh --release installs Helm and the emulators. STREAMCOORD_IMAGE names the repository from which the chart
# pulls the image.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

PATH=$PATH:~/.cache/streamcoord/helm/bin
for program in helm zip unzip; do
    command -v $program >/dev/null || { echo "A release needs the $program command. Run tests/install.sh --release." >&2; exit 1; }
done
readonly output=$PWD/artifacts/release
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
rm -rf "$output" artifacts/archives
mkdir -p "$output"
version=$(deploy/version.sh)

echo "Building the packages of $version ..."
dotnet pack --output "$output" -nologo -v quiet

deploy/archives.sh >/dev/null
mv artifacts/archives/streamcoord-* "$output"
rm -r artifacts/archives

echo "Building the chart ..."
cp -r deploy/helm "$stage/chart"
sed "s/^  tag: latest$/  tag: $version/; s|^  repository: streamcoord$|  repository: ${STREAMCOORD_IMAGE:-streamcoord}|" \
    deploy/helm/values.yaml >"$stage/chart/values.yaml"
helm lint --quiet "$stage/chart"
helm package "$stage/chart" --version "$version" --app-version "$version" --destination "$output"

echo "Writing the bill of materials ..."
# The generator sees only package references, so the runtimes in the archives are added here.
runtimes=$(
    for archive in "$output"/*.tar.gz "$output"/*.zip; do
        notices=$(basename "$(basename "$archive" .zip)" .tar.gz)/THIRD-PARTY-NOTICES.txt
        if [[ $archive == *.zip ]]; then unzip -p "$archive" "$notices"; else tar -xzOf "$archive" "$notices"; fi
    done | tr -d '\r' | grep -E '^Microsoft\.\w+\.App\.Runtime\.\S+ \S+$' | while read -r name release; do
        echo "<component type=\"framework\"><name>$name</name><version>$release</version><purl>pkg:nuget/$name@$release</purl></component>"
    done
)
# Orleans brings these for its code generator. No archive has them.
build_tools=$(echo Microsoft.CodeAnalysis.{Analyzers,Common,Workspaces.Common} Microsoft.Orleans.{Analyzers,CodeGenerator} | tr ' ' ,)
cat >"$stage/metadata.xml" <<END
<bom xmlns="http://cyclonedx.org/schema/bom/1.6"><metadata><component type="application">
  <name>streamcoord</name><version>$version</version><licenses><license><id>Apache-2.0</id></license></licenses>
  <components>$runtimes</components>
</component></metadata></bom>
END
(
    cd deploy
    dotnet tool restore
    dotnet CycloneDX ../src/StreamCoord.Cli/StreamCoord.Cli.csproj --exclude-dev --import-metadata-path "$stage/metadata.xml" \
        --exclude-filter "$build_tools" --output-format Json --output "$output" --filename "streamcoord-$version.cdx.json"
) >"$stage/log" || { cat "$stage/log" >&2; exit 1; }

(cd "$output" && shasum -a 256 -- * >"$stage/SHA256SUMS" && mv "$stage/SHA256SUMS" .)

echo "Trying the archives and the tool ..."
# An ordinary build would replace the libraries that the tests share with the release, and the next run would precompile everything again.
STREAMCOORD_TEST_ARCHIVES=$output dotnet run -c Release -p:IsDistribution=true --project tests/StreamCoord.Release.Tests -- -noColor
echo "Not tried, besides any skipped test:"
[[ $(uname -sm) == "Darwin arm64" ]] || echo "- The archive for macOS, which needs a Mac."
echo "- The tool's precompiled packages for other platforms than this machine's."
echo "- The image itself, which needs Docker: run deploy/container/build.sh, and then deploy/container/try.sh."
echo "Release $version is in $output."
