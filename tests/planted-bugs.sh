#!/usr/bin/env bash
# Shows that the simulations catch known bugs. Applies each patch in tests/StreamCoord.<Name>.Tests/PlantedBugs to a temporary copy of
# the working tree, and runs that project's *SimulationTests classes. A patch with a line such as "Schedules: --apps" instead gets ten
# minutes of the simulator with those options. Fails if a bug is missed.
#
#   tests/planted-bugs.sh                 all projects that have planted bugs
#   tests/planted-bugs.sh Quorum          one project
#   tests/planted-bugs.sh Quorum vote     its patches whose names contain "vote"
#
# STREAMCOORD_FIRST_SEED gives the simulator other seeds than those from 1.
set -euo pipefail

root=$(cd "$(dirname "$0")/.." && pwd)
copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
trap 'jobs -p | xargs -r kill; wait; exit 130' INT
(cd "$root" && git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -cf - 2>/dev/null) |
  tar -xf - -C "$copy"
cd "$copy"

# Only the fixed seeds count. A new one might catch a bug by luck.
unset STREAMCOORD_TEST_SEED
export STREAMCOORD_SCHEDULES=200 STREAMCOORD_RAFT_RUNS=0 DOTNET_TieredPGO=0

# A bug may leave a variable unused, so warnings are not errors.
build() {
  dotnet build "$@" -c Release -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -nologo -v q >build.log 2>&1 ||
    { cat build.log; exit 2; }
}

# An interrupt does not reach the process group that timeout makes, and the trap waits for a foreground command. So this runs as a job.
run_for_ten_minutes() {
  timeout 600 dotnet "$@" >test.log 2>&1 &
  wait $!
}

simulate() {
  run_for_ten_minutes "$output/StreamCoord.$name.Tests.dll" -class '*SimulationTests' -trait- Tier=Soak -stopOnFail -noColor
}

run_schedules() {
  DOTNET_PROCESSOR_COUNT=2 run_for_ten_minutes "$output/StreamCoord.Simulator.dll" "${schedules[@]}" --seed "$1" --count "$2"
}

require_pass() {
  "$@" || { cat test.log; echo "$name: the simulations fail without a planted bug." >&2; exit 2; }
}

# Builds only the projects that a patch changes, and gives their assemblies to the tests.
rebuild() {
  for project in $(git apply --numstat "$1" | cut -f3 | cut -d/ -f2 | sort -u); do
    build "src/$project" --no-restore --no-dependencies
    cp "src/$project/bin/Release/net11.0/$project.dll" "$output/"
  done
}

# A soak names its job, and appends the output of each attempt to that job's logs. A resumed soak keeps what was caught.
was_caught() {
  [ -n "${STREAMCOORD_TEST_JOB:-}" ] && grep -qs "^caught  $1 " "$STREAMCOORD_TEST_JOB".*log*
}

missed=0
for folder in tests/StreamCoord.${1:-*}.Tests/PlantedBugs; do
  [ -d "$folder" ] || { echo "There is no folder $folder." >&2; exit 2; }
  name=${folder#tests/StreamCoord.} name=${name%.Tests/*}
  output=tests/StreamCoord.$name.Tests/bin/Release/net11.0
  build "${folder%/*}"
  [ -z "$(grep -L '^Schedules: ' "$folder"/*.patch)" ] || require_pass simulate
  rm -rf clean && cp -r "$output" clean

  for patch in "$folder"/*"${2:-}"*.patch; do
    bug=$name/$(basename "$patch" .patch)
    was_caught "$bug" && continue
    git apply "$patch"
    rebuild "$patch"
    read -ra schedules <<<"$(sed -n 's/^Schedules: //p' "$patch")"
    seed='' status=0
    if [ "${#schedules[@]}" -gt 0 ]; then
      run_schedules "${STREAMCOORD_FIRST_SEED:-1}" 100000 || status=$?
      seed=$(sed -nE 's/^Seed (-?[0-9]+) fails.*/\1/p' test.log)
    else
      simulate || status=$?
    fi
    if [ -n "$seed" ]; then
      verdict=caught reason="seed $seed: $(grep -a -m1 '^Seed' test.log | tr -d '\0' | sed -E 's/.*\. At [0-9.]+ s: //' | cut -c1-110)"
    elif [ "$status" -eq 0 ]; then
      verdict=missed reason='' missed=$((missed + 1))
    elif [ "$status" -eq 124 ] && ! grep -q '\[FAIL\]' test.log; then
      verdict=missed reason='the tests did not end in time, which a busy machine can cause too' missed=$((missed + 1))
    else
      verdict=caught reason=$(grep -m1 -A1 '\[FAIL\]' test.log | tail -1 | sed -E 's/^ +//; s/[A-Za-z.]+Exception: //' | cut -c1-110) ||
        reason='the tests crashed'
    fi
    git apply --reverse "$patch"
    cp clean/*.dll "$output/"
    [ -z "$seed" ] || require_pass run_schedules "$seed" 1
    printf '%s  %-50s %s\n' "$verdict" "$bug" "$reason"
  done
done
[ "$missed" -eq 0 ] || { echo "Missed: $missed." >&2; exit 1; }
