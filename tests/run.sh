#!/usr/bin/env bash
# Builds and runs tests, with fixed seeds. CONTRIBUTING.md says what to run when.
#
#   tests/run.sh                  the fast tier
#   tests/run.sh --gate           also the analyzers, the format check and the gate's tier, as .ci/run does
#   tests/run.sh --all            the analyzers, the format check and all three tiers, each test once; tests/soak.sh does more
#   tests/run.sh --long           the tiers that are not fast
#   tests/run.sh NAME [OPTIONS]   all tiers of one project, such as Log; OPTIONS go to xUnit, such as -class '*RecoveryTests' or
#                                 -trait Tier=Fast
#
# The fast tier needs only the SDK. The other commands install missing Debian packages, if that needs no password. Otherwise a single
# project skips the tests that need them, and the rest do not start.
#
# The last line is "N passed, N failed, N skipped". The exit code is 0 only if something passed and nothing failed.
set -uo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1
source tests/lib/projects.sh
source tests/lib/jobs.sh
source tests/lib/report.sh

usage() {
    print_help
    echo "NAME is one of: $(list_projects | sort | xargs)"
}

has_project_of() {
    [[ " ${projects[*]} " == *" $(project_of "$1") "* ]]
}

variables=() options=() tiers=()
case ${1:-} in
"") suite=fast tiers=(Fast) variables=(STREAMCOORD_TEST_UNTIMED=1) ;;
--gate) suite=gate tiers=(Fast Gate) variables=(STREAMCOORD_TEST_UNTIMED=1) ;;
--long) suite=long tiers=(Gate Soak) ;;
--all) suite=all tiers=(Fast Gate Soak) ;;
-h | --help) usage && exit ;;
*) suite=project options=("${@:2}") ;;
esac
if [[ $suite == project ]]; then
    name=${1#StreamCoord.}
    mapfile -t projects < <(list_projects | grep -ixF -e "${name%.Tests}")
elif [[ $# -le 1 ]]; then
    mapfile -t projects < <(projects_in "${tiers[@]}")
fi
[[ -n ${projects[*]:-} ]] || { usage >&2; exit 2; }
for tier in "${tiers[@]}"; do
    options+=(-trait "Tier=$tier")
done

use_results "TestResults/$suite"
rm -rf "$results" && mkdir "$results"
prepare_machine
if [[ $suite != fast ]] && ! install_packages; then
    [[ $suite == project ]] || give_up "these tests need all packages. Run tests/install.sh"
    echo "The tests that need the missing packages will be skipped."
fi

echo "Building ..."
case $suite in
fast | project) build_projects false "${projects[@]}" ;;
long) build_projects true "${projects[@]}" ;;
*)
    build StreamCoord.sln -p:RunAnalyzers=true -p:PrecompileGenerics=true
    dotnet tool restore >/dev/null || give_up "the formatter could not be installed"
    queue_command format dotnet csharpier check .
    ;;
esac

if [[ " ${options[*]} " == *" -list "* ]]; then
    folder=$(folder_of "${projects[0]}")
    dotnet "$folder/bin/Release/net11.0/${folder#tests/}.dll" "${options[@]}"
    exit
fi

echo "Testing, after $SECONDS s ..."
for project in "${projects[@]}"; do
    queue_tests "$project" "${variables[@]}" -- "${options[@]}"
done
# Options select tests of their own, so the failed seeds are left out.
[[ $# -gt 1 ]] || queue_failed_seeds has_project_of "${variables[@]}" -- "${options[@]}"
describe_columns
run_jobs || exit 130
report
