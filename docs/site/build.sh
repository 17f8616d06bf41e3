#!/usr/bin/env bash
# Builds the manual and the C# reference into a site with search, in artifacts/site. Fails if a link leads to no page or heading.
#
#   docs/site/build.sh                          builds it
#   docs/site/build.sh --serve                  also serves it at http://localhost:8088
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
root=$PWD
source=$(mktemp -d)
trap 'rm -rf "$source"' EXIT

# The pages, and the files that they link to.
git ls-files -z --cached --others --exclude-standard -- \
    ':(glob)*.md' 'src/*.md' .github/SECURITY.md docs deploy src/Samples 'tests/*/Docs/*' tests/*.txt LICENSE \
    tests/StreamCoord.Silo.Tests/Http/Clients |
    tar --null -T - -cf - | tar -xf - -C "$source"
cp docs/site/*.{json,yml} src/StreamCoord.Console/Assets/icon.svg "$source"

libraries=(src/StreamCoord.{Abstractions,Client,EventSourcing,Processing,Serializers,Server,Streaming,Testing})
mkdir "$source"/{assemblies,references}
for library in "${libraries[@]}"; do
    projects+="<Project Path=\"$root/$library/${library#src/}.csproj\" />"
done
echo "<Solution>$projects</Solution>" >"$source/libraries.slnx"
dotnet build "$source/libraries.slnx" -c Release -nologo -v quiet -p:RunAnalyzers=false -p:CopyLocalLockFileAssemblies=true \
    -p:ShouldUnsetParentConfigurationAndPlatform=false
for library in "${libraries[@]}"; do
    cp "$library/bin/Release/net11.0/${library#src/}".{dll,xml} "$source/assemblies"
    cp "$library"/bin/Release/net11.0/*.dll "$source/references"
done

cd "$source"
printf -- '---\nredirect_url: docs/README.html\n---\n' >index.md
printf -- '- name: Manual\n  href: docs/\n  homepage: docs/README.md\n- name: C# reference\n  href: api/\n  homepage: api/StreamCoord.Client.yml\n' >toc.yml
# The front page is the table of contents: its headings, the first cells of its tables, and their links.
awk -F ' *[|] *' '
    /^## / { print substr($0, 2); level = "##" }
    /^[|].*\]\(/ { print "## " $2; level = "###" }
    { while (match($0, /\[[^]]*\]\([^)]*\)/)) { print level, substr($0, RSTART, RLENGTH); $0 = substr($0, RSTART + RLENGTH) } }
' docs/README.md >docs/toc.md

dotnet tool restore >/dev/null
dotnet docfx metadata --logLevel error
rm -rf "$root/artifacts/site"
dotnet docfx build --warningsAsErrors --output "$root/artifacts/site" --port 8088 "$@"
