# Reports on the jobs of lib/jobs.sh. A journal's fields are: outcome, seconds, tier, method, seed, case id, and why it was skipped.
# shellcheck shell=bash

give_up() {
    echo "FAILED: $*."
    echo "0 passed, 1 failed, 0 skipped"
    exit 1
}

journal_of() {
    cat "$results/$1.tsv" 2>/dev/null
}

# Prints the lines of all journals, each with its job's name as the eighth field.
all_results() {
    local name
    for name in $(list_jobs); do
        journal_of "$name" | awk -F'\t' -v job="$name" 'NF > 1 { print $0 "\t" job }'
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
        awk -F'\t' -v job="$1" -v crashed="$(has_crashed "$1" && echo 1)" '
            { count[$1]++ }
            $1 == "time" { elapsed += $2; cpu += $3 + $4 }
            END {
                printf "%-32s %7d %7d %7d %7.0f s %5.0f s %6d\n",
                    job, count["passed"], count["failed"] + crashed, count["skipped"], elapsed, cpu, count["silo"]
            }'
}

# True if a job failed although none of its tests did. A project must run at least one test, unless its job has a suffix.
has_crashed() {
    local journal
    journal=$(journal_of "$1")
    if [[ ! -e $results/$1.exit ]] || grep -q '^failed' <<<"$journal"; then
        return 1
    fi
    [[ $(<"$results/$1.exit") -ne 0 ]] || [[ $1 != *@* && -d $(folder_of "$1") && $journal != *$'\t'* ]]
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
        if has_crashed "$name"; then
            printf '\nFAILED: %s ended with code %s, and %s tests passed. The end of %s:\n' \
                "$name" "$(<"$results/$name.exit")" "$(journal_of "$name" | grep -c '^passed')" "$results/$name.log"
            tail -40 "$results/$name.log"
        elif grep -qs '^failed' "$results/$name.tsv"; then
            printf '\nFrom %s:\n' "$results/$name.log"
            grep -aE -A 25 '\[FAIL\]|\[ERROR\]|Cleanup Failure|^No test has ended' "$results/$name.log" | head -400
        fi
    done
}

# repeat_command JOB SEED prints the command that repeats a job with a seed, or with the run's if SEED is empty.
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
        has_crashed "$name" && repeat_command "$name" ""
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
        END { printf "%d passed, %d failed, %d skipped\n", passed, failed, skipped; exit !(passed > 0 && failed == 0) }'
}
