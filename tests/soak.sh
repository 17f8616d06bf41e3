#!/usr/bin/env bash
# Runs N random fault schedules (default 100) against three silos, five per seed. STREAMCOORD_TEST_SEED sets the first seed.
# They run on the quorum and then on PostgreSQL, unless STREAMCOORD_TEST_STORE names one: quorum or postgresql.
# Prints each failed seed, and exits with 0 only if none failed. Network cuts need root; the log says if they were skipped.
# The log in TestResults/soak/ lists each schedule's faults, and where the silo logs of a failed one are.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1

readonly schedules=${1:-100}
readonly results=TestResults/soak
readonly schedule_time_limit=240 # seconds; on average, so that a schedule that hangs ends the run
mkdir -p "$results"
dotnet build tests/StreamCoord.Cluster.Tests -c Release -nologo -v quiet -clp:NoSummary || exit 1
code=0
for store in ${STREAMCOORD_TEST_STORE:-quorum postgresql}; do
    log="$results/$(date +%Y%m%d-%H%M%S)-$store.log"
    STREAMCOORD_TEST_STORE="$store" STREAMCOORD_SCHEDULES="$schedules" timeout --kill-after=10 $((schedules * schedule_time_limit)) \
        dotnet tests/StreamCoord.Cluster.Tests/bin/Release/net10.0/StreamCoord.Cluster.Tests.dll -noColor -showLiveOutput -class StreamCoord.Cluster.Tests.ScheduleTests >"$log" 2>&1 || code=1
    grep -oE 'Faults_[A-Za-z_]*\(seed: -?[0-9]+\) \[FAIL\]' "$log" | sed -E 's/.*seed: (-?[0-9]+).*/FAILED: STREAMCOORD_TEST_STORE='"$store"' STREAMCOORD_TEST_SEED=\1 tests\/soak.sh 1/'
    grep -E '^ +[^ ]+ +Total: ' "$log" | tail -1
    echo "The log is $log."
done
exit "$code"
