# Reports on the jobs of lib/jobs.sh. The fields of a journal's results are: outcome, seconds, tier, method, seed, case id, and why
# the test was skipped.
# shellcheck shell=bash

give_up() {
    echo "FAILED: $*."
    echo "0 passed, 1 failed, 0 skipped"
    exit 1
}

# Prints the comment at the top of the running script.
print_help() {
    sed -n '2,/^[^#]/s/^# \?//p' "tests/${0##*/}"
}

journal_of() {
    cat "$results/$1.tsv" 2>/dev/null
}

# Prints the results of all journals, each with its job's name as the eighth field.
all_results() {
    local name
    for name in $(list_jobs); do
        journal_of "$name" | awk -F'\t' -v job="$name" 'NF == 7 { print $0 "\t" job }'
    done
}

list_jobs() {
    find "$results" -name '*.repeat' -printf '%f\n' | sed 's/\.repeat$//' | sort
}

describe_columns() {
    printf '%-32s %7s %7s %7s %9s %7s %6s\n' Project Passed Failed Skipped Elapsed CPU Silos
}

# Prints a job's row. Its CPU time includes the processes that it started, except PostgreSQL.
describe_job() {
    { journal_of "$1"; tr ' ,' '\t.' <"$results/$1.time" | sed 's/^/time\t/'; } |
        awk -F'\t' -v job="$1" -v crashed="$(has_problem "$1" && echo 1)" '
            { count[$1]++ }
            $1 == "time" { elapsed += $2; cpu += $3 + $4 }
            END {
                printf "%-32s %7d %7d %7d %7.0f s %5.0f s %6d\n",
                    job, count["passed"], count["failed"] + crashed, count["skipped"], elapsed, cpu, count["silo"]
            }'
}

# Prints what went wrong in a finished job besides its failed tests, if anything.
problem_of() {
    local journal=$results/$1.tsv code
    [[ -e $results/$1.exit ]] || return 0
    code=$(<"$results/$1.exit")
    if [[ ! -e $journal ]]; then
        [[ $code -eq 0 ]] || echo "ended with code $code"
    elif ! grep -qx end "$journal"; then
        echo "ended with code $code before all its tests had run"
    elif grep -qx error "$journal"; then
        echo "had an error outside its tests, such as in the cleanup of a fixture"
    elif [[ $code -ne 0 ]] && ! grep -q '^failed' "$journal"; then
        echo "ended with code $code"
    elif [[ $1 != *@* ]] && ! grep -q '^started' "$journal"; then
        # A job with a suffix may be empty: its test can be in another tier, or need the other store.
        echo "has no test that matches the selection"
    fi
}

has_problem() {
    [[ -n $(problem_of "$1") ]]
}

list_slowest() {
    echo
    echo "The slowest tests, with all rows of a theory:"
    all_results | awk -F'\t' '
        { name = $4; sub(/^StreamCoord\./, "", name); if (sub(/^[^@]*@/, " @", $8)) name = name $8; seconds[name] += $2 }
        END { for (name in seconds) printf "%7.1f s  %s\n", seconds[name], name }' | sort -rn | head -20
}

# A test that ran in several jobs, such as on both stores, counts once.
count_tiers() {
    echo
    all_results | awk -F'\t' '
        !($6 in job) { job[$6] = $8 }
        job[$6] == $8 { count[$3]++ }
        END { printf "Tests by tier: %d fast, %d gate, %d soak\n", count["Fast"], count["Gate"], count["Soak"] }'
    all_results | awk -F'\t' '$1 == "skipped" { count[$7]++ } END { for (why in count) print "Skipped " count[why] ": " why }'
}

show_failures() {
    local name
    for name in $(list_jobs); do
        if grep -qsE '^(failed|error)' "$results/$name.tsv"; then
            printf '\nFrom %s:\n' "$results/$name.log"
            grep -aE -A 25 '\[FAIL\]|\[ERROR\]|FATAL ERROR|Cleanup Failure' "$results/$name.log" | head -400
        fi
        if has_problem "$name"; then
            printf '\nFAILED: %s %s.\n' "$name" "$(problem_of "$name")"
            journal_of "$name" | awk -F'\t' '
                $1 == "started" { running[$2] = $3 }
                NF == 7 { delete running[$6] }
                END { for (id in running) print "Still running: " running[id] }'
            echo "The end of $results/$name.log, without stack traces:"
            grep -avE '^ +at ' "$results/$name.log" | tail -40
        fi
    done
}

# repeat_command JOB SEED prints the start of the command that repeats a job with a seed, or with the run's if SEED is empty.
repeat_command() {
    local command seed=${2:-${STREAMCOORD_TEST_SEED:-}}
    command=$(<"$results/$1.repeat")
    [[ -z $seed || $command == *STREAMCOORD_TEST_SEED=* ]] || command="STREAMCOORD_TEST_SEED=$seed $command"
    echo "$command"
}

# Prints the job, the method and the seed, if any, of each failed test.
list_failures() {
    all_results | awk -F'\t' '$1 == "failed" { print $8, $4, $5 }' | sort -u
}

list_repeat_commands() {
    local name method seed
    for name in $(list_jobs); do
        has_problem "$name" && echo "$(repeat_command "$name" "")$(cat "$results/$name.options" 2>/dev/null)"
    done
    list_failures | while read -r name method seed; do
        echo "$(repeat_command "$name" "$seed") -explicit on -method '$method'"
    done
}

# Prints the report, whose last line is "N passed, N failed, N skipped". Returns 0 only if something passed and nothing failed.
report() {
    local name commands
    list_slowest
    count_tiers
    show_failures
    commands=$(list_repeat_commands)
    [[ -z $commands ]] || printf '\nTo repeat each failure:\n%s\n' "$commands"
    printf '\nThis run took %d min %d s. The logs are in %s.\n' $((SECONDS / 60)) $((SECONDS % 60)) "$results"
    for name in $(list_jobs); do describe_job "$name"; done | awk '
        { passed += $2; failed += $3; skipped += $4 }
        END { if (passed + failed == 0) print "FAILED: every test was skipped." }
        END { printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped; exit !(passed > 0 && failed == 0) }'
}
