#!/usr/bin/env bash
# Takes the manual's pictures from `streamcoord demo`. TestResults/screenshots also gets every other page, for a review.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

dotnet build -c Release src/StreamCoord.Cli -nologo -v quiet
tool=src/StreamCoord.Cli/bin/Release/net11.0/streamcoord
coproc { exec "$tool" demo --free-ports; }
trap 'kill "$COPROC_PID"; wait' EXIT
while read -r label address <&"${COPROC[0]}" && [[ $label != Console ]]; do :; done

# Meanwhile, the demonstration's charts fill.
tests/run.sh Console -explicit only -method '*.Screenshots.Take'
"$tool" tables create sensor-alerts --yes --url "$address"
STREAMCOORD_DEMO=$address tests/run.sh Console -explicit only -method '*.Screenshots.TakeOfTheDemo'
for picture in overview-Light topic-Light group-Dark locks-Light; do
    cp "TestResults/screenshots/demo-$picture-1280.png" "docs/images/${picture%-*}.png"
done
