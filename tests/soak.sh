#!/usr/bin/env bash
# Runs the tests of all tiers with a new seed and with bounds on real time, so it needs the machine to itself. The cluster tests run on
# both stores, an upgrade starts from the last release, and the simulations must catch their planted bugs.
#
#   tests/soak.sh                 everything
#   tests/soak.sh AREA...         the areas of tests/areas.txt, such as cluster, tier or queues
#   tests/soak.sh 100             100 random fault schedules on each store, and nothing else
#   tests/soak.sh all 100         everything, with that many schedules instead of 5
#
# After an interruption, the same command resumes the run. Two options change that:
#
#   --new                         forget the interrupted run
#   --continue                    keep the last run's seed and what passed in it, even if files have changed, and run the rest
#
# STREAMCOORD_TEST_SEED sets the seed, STREAMCOORD_TEST_STORE selects quorum or postgresql, and KAFKA_HOME adds the tests with Apache
# Kafka. The last line is "N passed, N failed, N skipped". The exit code is 0 only if something passed and nothing failed.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1
source tests/lib/projects.sh
source tests/lib/jobs.sh
source tests/lib/report.sh
source tests/lib/soak-state.sh

readonly released=${STREAMCOORD_UPGRADE_COMMIT:-5e345a00}
readonly upgrade_test=StreamCoord.Cluster.Tests.UpgradeTests.SilosThatAreReplacedOneByOne_LoseNothing
readonly planted_bug_test=StreamCoord.Architecture.Tests.PlantedBugTests.Patch_StillApplies

# Beside a cluster, their long simulations get so little CPU time that they seem to hang.
heavy_projects+=(Broker Replication)

list_areas() {
    awk '/^[^#]/ { print $1 }' tests/areas.txt | sort -u
}

usage() {
    print_help
    echo "AREA is all, or one of: $(list_areas | xargs)"
}

refuse() {
    echo "$1 See tests/soak.sh --help." >&2
    exit 2
}

# Prints the patterns of the selected tests' full names.
list_patterns() {
    awk -v areas=" ${areas[*]} " '
        /^[^#]/ && index(areas, " all ") { sub(/\.Tests\..*/, ".Tests.*", $3) }
        /^[^#]/ && (index(areas, " all ") || index(areas, " " $1 " ")) { print "StreamCoord." $3 }' tests/areas.txt | sort -u
}

is_selected() {
    local pattern
    for pattern in "${patterns[@]}"; do
        # shellcheck disable=SC2053 # It is a pattern.
        [[ $1 == $pattern ]] && return
    done
    return 1
}

# Builds the released silo, unless an earlier run has.
build_release() {
    local tree
    [[ -e $released_silo ]] && return
    echo "Building $released, to upgrade from it ..."
    tree=$(mktemp -d) || exit 1
    mkdir -p TestResults/releases
    git archive "$released_commit" | tar -x -C "$tree" &&
        (build "$tree/src/StreamCoord.Silo" -p:RunAnalyzers=false) &&
        mv -T "$tree"/src/StreamCoord.Silo/bin/Release/net* "$tree/silo" && mv -T "$tree/silo" "${released_silo%/*}"
    rm -rf "$tree"
    [[ -e $released_silo ]] || give_up "the build of $released"
}

queue_project() {
    local project=$1 pattern store options=(-explicit on)
    for pattern in "${patterns[@]}"; do
        [[ $(project_of "$pattern") == "$project" ]] && options+=(-method "$pattern")
    done
    if [[ $project == Cli ]]; then
        # The chart and the manifests are upgraded from those of the release.
        queue_tests Cli "STREAMCOORD_UPGRADE_COMMIT=$released" -- "${options[@]}"
        return
    elif [[ $project != Cluster ]]; then
        queue_tests "$project" -- "${options[@]}"
        return
    fi
    # Each set of schedules is a test case of its own, so that an interruption loses only one.
    options+=(-showLiveOutput -preEnumerateTheories)
    for store in "${stores[@]}"; do
        queue_tests "Cluster@$store" "STREAMCOORD_TEST_STORE=$store" -- "${options[@]}" \
            -trait- "Store=$([[ $store == quorum ]] && echo PostgreSql || echo Quorum)"
        # Not among the job's variables: the replication simulation reads this one too, and a failed set is repeated alone.
        command_of[Cluster@$store]="STREAMCOORD_SCHEDULES=$schedules ${command_of[Cluster@$store]}"
        if is_selected "$upgrade_test"; then
            queue_tests "Cluster@upgrade-$store" "STREAMCOORD_TEST_STORE=$store" "STREAMCOORD_UPGRADE_FROM=$released_silo" -- \
                -showLiveOutput -method "$upgrade_test"
        fi
    done
}

areas=() mode=resume schedules=''
for argument in "$@"; do
    if [[ $argument == -h || $argument == --help ]]; then
        usage && exit
    elif [[ $argument == --new || $argument == --continue ]]; then
        [[ $mode == resume ]] || refuse "Give only one of --new and --continue."
        mode=${argument#--}
    elif [[ $argument =~ ^[1-9][0-9]*$ ]]; then
        [[ -z $schedules ]] || refuse "Give only one number of schedules."
        schedules=$argument
    elif [[ $argument == all ]] || list_areas | grep -xF -e "$argument" >/dev/null; then
        areas+=("$argument")
    else
        refuse "'$argument' is not an area, an option or a number of schedules."
    fi
done
[[ ${#areas[@]} -gt 0 ]] || areas=("$([[ -n $schedules ]] && echo schedules || echo all)")
read -ra stores <<<"${STREAMCOORD_TEST_STORE:-quorum postgresql}"
stores=("${stores[@],,}")
[[ ${stores[*]} =~ ^(quorum|postgresql|quorum\ postgresql)$ ]] || refuse "STREAMCOORD_TEST_STORE must be quorum or postgresql."
[[ ${STREAMCOORD_TEST_SEED:-1} =~ ^-?[0-9]{1,10}$ ]] || refuse "STREAMCOORD_TEST_SEED must be a 32-bit integer."
[[ -z ${KAFKA_HOME:-} || -d $KAFKA_HOME ]] || refuse "KAFKA_HOME is $KAFKA_HOME, which is not a directory."
mapfile -t patterns < <(list_patterns)
if is_selected "$upgrade_test"; then
    released_commit=$(git rev-parse --verify --quiet "$released^{commit}") ||
        refuse "The upgrade starts from $released, which is not a commit of this clone. If the clone is shallow, fetch its history."
    released_silo=$PWD/TestResults/releases/$released_commit/StreamCoord.Silo.dll
fi
mapfile -t projects < <(list_projects | grep -xFf <(for pattern in "${patterns[@]}"; do project_of "$pattern"; done))

use_results "TestResults/soak/$(printf '%s\n' "${areas[@]}" ${schedules:+"$schedules"} | sort -u | paste -sd+)"
schedules=${schedules:-5}
unset STREAMCOORD_TEST_UNTIMED
begin_soak "$mode"
prepare_machine
install_packages --soak || give_up "the soak needs all packages. Run tests/install.sh"

echo "Building ..."
build_projects true "${projects[@]}"
is_selected "$upgrade_test" && build_release

echo "Testing, after $SECONDS s ..."
for project in "${projects[@]}"; do
    queue_project "$project"
done
queue_failed_seeds is_selected -- -explicit on
is_selected "$planted_bug_test" && queue_command planted-bugs tests/planted-bugs.sh
describe_columns
for name in $(list_jobs); do
    [[ -e $results/$name.exit ]] && describe_job "$name"
done
run_jobs || { echo "The soak was interrupted. The same command resumes it."; exit 130; }
end_soak
report
