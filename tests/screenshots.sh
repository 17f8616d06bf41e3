#!/usr/bin/env bash
# Takes the pictures of docs/console.md from a silo with sample data. TestResults/screenshots has those of all pages.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

tests/run.sh Console -explicit only -class '*.Screenshots'
for picture in overview-Light decoded-Light schema-Light group-Dark history-Light; do
    cp "TestResults/screenshots/$picture-1280.png" "docs/images/${picture%-*}.png"
done
