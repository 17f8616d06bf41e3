#!/usr/bin/env bash
# Builds with warnings as errors, and runs tests. Missing Debian packages are installed if that needs no password. Otherwise the
# fast tests that need them are skipped, and the long tests do not start.
#
#   tests/run.sh                  the format check and the fast tests
#   tests/run.sh --long           the tests marked [Trait("Category", "Long")]
#   tests/run.sh --all            both, with one build
#   tests/run.sh NAME [OPTIONS]   all tests of one project, such as Log; OPTIONS go to xUnit, such as -class '*RecoveryTests'
#
# The last line is "N passed, N failed, N skipped". The exit code is 0 only if something passed and nothing failed.
# Logs and test durations are in TestResults/.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1

readonly project_time_limit=2100 # seconds
readonly pure_projects='Abstractions|Architecture|Coordination|Groups|Log|Protocol|Records|Replication|Security' # start no silo
readonly long_trait='Trait("Category", "Long")'
passed=0 failed=0 skipped=0

finish() {
    echo "$passed passed, $failed failed, $skipped skipped"
    [[ $failed -eq 0 && $passed -gt 0 ]]
    exit
}

fail() {
    echo "FAILED: $*"
    failed=$((failed + 1))
}

run_project() {
    local name=$1 niceness=3
    shift
    # The cluster tests run one after the other and take longest. Their clients also use CPU time for as long as they run.
    [[ $name == StreamCoord.Cluster.Tests ]] && niceness=0
    [[ $name =~ $pure_projects ]] && niceness=10
    nice -n "$niceness" timeout --kill-after=10 "$project_time_limit" dotnet "tests/$name/bin/Release/net10.0/$name.dll" \
        "$@" -noColor -result-xml "$results/$name.xml" >"$results/$name.log" 2>&1
    echo $? >"$results/$name.exit"
    echo "  $name: $(summary_of "$name")"
}

# run_projects COUNT NAME... runs COUNT projects at a time.
run_projects() {
    printf '%s\n' "${@:2}" | xargs -P "$1" -I{} bash -c 'run_project "$@"' _ {} "${options[@]}"
}

summary_of() {
    grep -E '^ +[^ ]+ +Total: [0-9]+, Errors: ' "$results/$1.log" | tail -1 | sed 's/^ *[^ ]* *//'
}

# number_in SUMMARY FIELD prints the number after the field's name, or 0.
number_in() {
    local number
    number=$(sed -nE "s/.*$2: ([0-9]+).*/\1/p" <<<"$1")
    echo "${number:-0}"
}

count_project() {
    local name=$1 summary total errors not_run
    summary=$(summary_of "$name")
    total=$(number_in "$summary" Total)
    errors=$(($(number_in "$summary" Failed) + $(number_in "$summary" Errors)))
    not_run=$(($(number_in "$summary" Skipped) + $(number_in "$summary" 'Not Run')))
    if [[ $errors -eq 0 && ($(cat "$results/$name.exit") -ne 0 || $total -eq 0) ]]; then
        echo "FAILED: $name ended with code $(cat "$results/$name.exit") and ran $total tests"
        errors=1
        tail -40 "$results/$name.log"
    elif [[ $errors -ne 0 ]]; then
        grep -E -A 25 '\[FAIL\]|\[ERROR\]' "$results/$name.log" | head -400
    fi
    local passed_here=$((total - $(number_in "$summary" Failed) - not_run))
    passed=$((passed + (passed_here > 0 ? passed_here : 0)))
    failed=$((failed + errors))
    skipped=$((skipped + not_run))
}

# Prints each reason for which tests were skipped, and how many. The logs have their names.
list_skipped() {
    awk '/\[SKIP\]$/ { getline; sub(/^ +/, ""); count[$0]++ } END { for (why in count) print "Skipped " count[why] ": " why }' \
        "$results"/*.log
}

# Prints the test projects, the slowest first, so that none of them runs alone at the end. Packaging starts before the
# idle compiler process exits.
list_projects() {
    {
        printf 'StreamCoord.%s.Tests\n' Cluster Packaging Silo Gateway.Kafka Grains Conformance Cli Console Log Client Samples \
            Streaming Quorum
        basename -a tests/*.Tests
    } | awk '!seen[$0]++'
}

has_text() {
    grep -rqF --include='*.cs' "$2" "tests/$1"
}

projects=() target=StreamCoord.sln
case ${1:-} in
"")
    suite=fast options=(-trait- Category=Long)
    for project in $(list_projects); do
        has_text "$project" "assembly: $long_trait" || projects+=("$project")
    done
    ;;
--long)
    suite=long options=(-trait Category=Long)
    for project in $(list_projects); do
        has_text "$project" "$long_trait" && projects+=("$project")
    done
    ;;
--all)
    suite=all options=()
    mapfile -t projects < <(list_projects)
    ;;
*)
    suite=project options=("${@:2}")
    read -ra projects < <(list_projects | grep -ixF -e "$1" -e "$1.Tests" -e "StreamCoord.$1.Tests")
    if [[ ${#projects[@]} -ne 1 ]]; then
        echo "Usage: tests/run.sh [--long | --all | NAME [OPTIONS]]" >&2
        echo "NAME is one of: $(list_projects | sed 's/^StreamCoord\.//; s/\.Tests$//' | sort | xargs)" >&2
        exit 2
    fi
    target=tests/${projects[0]}
    ;;
esac
readonly results=TestResults/$suite
has_long_tests=false
[[ $suite == long || $suite == all ]] && has_long_tests=true

command -v dotnet >/dev/null || { fail "the .NET 10 SDK is not installed (https://dot.net)"; finish; }
if tests/install.sh --no-password; then
    export STREAMCOORD_TEST_INSTALLED=1
elif $has_long_tests; then
    fail "the long tests need all packages; run tests/install.sh"
    finish
else
    echo "The tests that need the missing packages will be skipped."
fi
rm -rf "$results" && mkdir -p "$results"

# Many short-lived processes share few cores, so spinning threads, JIT instrumentation and the write protection of
# compiled code only take time from other processes.
export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0
# For the same reason, a method is recompiled only after 5,000 calls, and the native heap grows in steps of 8 MB.
export DOTNET_TC_CallCountThreshold=0x1388 MALLOC_TOP_PAD_=8000000

echo "Building ..."
# One compiler process serves all projects and the packaging tests: starting it takes longer than compiling most of them.
trap 'dotnet build-server shutdown --vbcscompiler >/dev/null 2>&1' EXIT
dotnet build "$target" -c Release -warnaserror -warnNotAsError:NU1900,NU1901,NU1902,NU1903,NU1904,NU1905 \
    -nologo -v quiet -clp:NoSummary -p:UseSharedCompilation=true -p:PrecompileGenerics="$has_long_tests" ||
    { fail "the build"; finish; }

if [[ $suite == fast || $suite == all ]]; then
    echo "Checking the format ..."
    { dotnet tool restore >/dev/null && dotnet csharpier check .; } || fail "the format; run 'dotnet csharpier format .'"
fi

echo "Testing ..."
# Delays optimized recompilation, a third of a test process's CPU time, until its startup has been quiet for a second.
export DOTNET_TC_CallCountingDelayMs=0x3E8
export -f run_project summary_of
export results project_time_limit pure_projects
beside_cluster=() others=()
for project in "${projects[@]}"; do
    if [[ ${projects[0]} == StreamCoord.Cluster.Tests && ($project =~ Cluster|Packaging || $project =~ $pure_projects) ]]; then
        beside_cluster+=("$project")
    else
        others+=("$project")
    fi
done
# The cluster's three silos need most of two cores, and other silos would slow each of their restarts. So the cluster tests
# share the machine only with projects that mostly compute.
run_projects 2 "${beside_cluster[@]}"
# The others also wait for timeouts and clients, so it takes one more than there are cores to keep them busy.
run_projects $(($(nproc) < 4 ? $(nproc) + 1 : 5)) "${others[@]}"
for project in "${projects[@]}"; do
    count_project "$project"
done
list_skipped
finish
