#!/usr/bin/env bash
# Upgrades three silos one by one, under load, from COMMIT to this tree, on each store. Exits with 0 only if nothing was lost.
# Log: TestResults/upgrade.log.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1

if [[ $# -ne 1 || $1 == -* ]]; then
    echo "Usage: tests/upgrade.sh COMMIT" >&2
    exit 2
fi
rm -f TestResults/soak/upgrade/*.log
STREAMCOORD_UPGRADE_COMMIT=$1 tests/soak.sh --new upgrade
code=$?
cat TestResults/soak/upgrade/Cluster@upgrade-*.log 2>/dev/null | tee TestResults/upgrade.log | grep 'is replaced after'
exit "$code"
