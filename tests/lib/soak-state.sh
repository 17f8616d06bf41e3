# What a soak remembers between its attempts, in $results:
#
#   seed       the run's seed
#   inputs     a checksum of the files and settings that it began with
#   finished   present if no job is left
# shellcheck shell=bash

checksum_inputs() {
    {
        echo "${STREAMCOORD_TEST_SEED:-} ${STREAMCOORD_TEST_STORE:-} ${STREAMCOORD_UPGRADE_COMMIT:-} ${KAFKA_HOME:-}"
        git ls-files -z --cached --others --exclude-standard -- . ":!$failed_seeds" ':!*.md' | sort -z | xargs -0 sha1sum
    } 2>/dev/null | sha1sum
}

# begin_soak MODE starts a run or takes up the last one, and exports its seed. MODE is resume, new or continue.
begin_soak() {
    local inputs
    inputs=$(checksum_inputs)
    if [[ $1 == new || ! -s $results/inputs || ($1 == resume && -e $results/finished) ]]; then
        rm -rf "$results" && mkdir "$results"
        echo "${STREAMCOORD_TEST_SEED:-$((RANDOM << 15 | RANDOM))}" >"$results/seed"
        echo "Starting the soak with seed $(<"$results/seed")."
    elif [[ $1 == continue ]]; then
        [[ ${STREAMCOORD_TEST_SEED:-$(<"$results/seed")} == "$(<"$results/seed")" ]] ||
            give_up "the last run's seed is $(<"$results/seed"). Unset STREAMCOORD_TEST_SEED to continue it, or start again with --new"
        echo "Continuing the soak with seed $(<"$results/seed"). What passed is kept, even if the code has changed since."
        keep_failed_seeds
        forget_all_but_passed
    elif [[ $inputs == "$(<"$results/inputs")" ]]; then
        echo "Resuming the soak with seed $(<"$results/seed")."
    else
        give_up "files or settings have changed since this soak was interrupted. Add --new to start again, or --continue to keep its results"
    fi
    echo "$inputs" >"$results/inputs"
    STREAMCOORD_TEST_SEED=$(<"$results/seed") && export STREAMCOORD_TEST_SEED
}

end_soak() {
    keep_failed_seeds
    touch "$results/finished"
}

# Keeps only the test cases that passed, so that the others run again, as do tests that were added since. A job with a problem of its own
# starts again, because it is unknown which test caused that. The logs of failures are kept under another name.
forget_all_but_passed() {
    local name journal
    rm -f "$results/finished"
    for name in $(list_jobs); do
        journal=$results/$name.tsv
        if has_problem "$name" || grep -qsE '^(failed|error)' "$journal"; then
            mv --backup=numbered "$results/$name.log" "$results/$name.failed.log"
        fi
        if has_problem "$name" || grep -qsx error "$journal"; then
            rm -f "$results/$name".{exit,time,tsv,repeat}
        elif [[ -e $journal ]]; then
            awk -F'\t' 'NR == FNR { if (NF == 7 && $1 != "passed") again[$6]; next } $1 != "end" && !($6 in again)' \
                "$journal" "$journal" >"$journal.new"
            mv "$journal.new" "$journal"
            rm -f "$results/$name.exit"
        fi
    done
}

# Adds the seeds of failed tests to those that every run repeats.
keep_failed_seeds() {
    local name method seed store line
    list_failures | while read -r name method seed; do
        store=$(grep -o 'STREAMCOORD_TEST_STORE=[a-z]*' "$results/$name.repeat")
        line="$method STREAMCOORD_TEST_SEED=$seed${store:+ $store}"
        if [[ -n $seed && $name != *@seed-* ]] && ! grep -qxF "$line" "$failed_seeds"; then
            [[ -z $(tail -c 1 "$failed_seeds") ]] || echo >>"$failed_seeds"
            echo "$line" >>"$failed_seeds"
            echo "Added to $failed_seeds, to be committed with the fix: $line"
        fi
    done
}
