# Queues and runs jobs. A job is one process, usually the tests of one project. Its name is the project's, with a suffix such as
# @quorum if the project runs more than once. Its files are in $results:
#
#   NAME.log, NAME.xml   xUnit's output
#   NAME.tsv             the journal, which grows with each test (Support/Framework/Journal.cs)
#   NAME.repeat          the start of the command that repeats the job
#   NAME.options         the rest of that command
#   NAME.time            elapsed, user and system seconds; a line for each attempt
#   NAME.pid             the id of the process, while it runs
#   NAME.exit            the exit code. A job that has one is not run again
# shellcheck shell=bash

readonly failed_seeds=tests/failed-seeds.txt
readonly computing_projects=' Abstractions Architecture Broker Coordination Groups Log Protocol.Kafka Protocol.ZooKeeper Quorum
    Records Replication Security Sockets '
readonly stop_limit=60 # seconds in which an interrupted job can stop its servers and delete its files

# These need most of two cores, so they take turns like clusters. Packing uses the shared compiler, which ignores a lower priority.
heavy_projects=(Cluster Packaging Release)

declare -A command_of=() # by a job's name
declare -A kind_of=() name_of=() # by the process id of a running job's supervisor
silo_jobs=() cluster_jobs=() computing_jobs=()

# use_results FOLDER makes a folder the place of this run's files. Descriptor 9 locks it; programs that may outlive the run close it.
use_results() {
    readonly results=$1
    mkdir -p "$(dirname "$results")"
    exec 9>"$results.lock"
    flock --nonblock 9 || give_up "another run is using $results. Wait for it, or interrupt it"
    kill_leftovers
}

# After kill -9, the jobs of a run outlive it, and would write into the next run's journals.
kill_leftovers() {
    local file
    for file in "$results"/*.pid; do
        # The id may belong to another program by now.
        if [[ -e $file ]] && grep -qszxF "STREAMCOORD_TEST_JOB=$PWD/${file%.pid}" "/proc/$(<"$file")/environ"; then
            kill -KILL -- "-$(<"$file")"
        fi
    done
}

# queue_command NAME COMMAND... queues a program that mostly computes.
queue_command() {
    echo "${*:2}" >"$results/$1.repeat"
    command_of[$1]=$(printf '%q ' nice -n 10 "${@:2}")
    computing_jobs+=("$1")
}

# queue_tests NAME [VARIABLE=VALUE...] -- [XUNIT OPTIONS]. The variables also go into the commands that repeat failures.
queue_tests() {
    local name=$1 project=${1%%@*} variables=() niceness folder order=${STREAMCOORD_TEST_SEED:-1}
    while shift && [[ $1 != -- ]]; do
        variables+=("$1")
    done
    if [[ " ${heavy_projects[*]} " == *" $project "* ]]; then
        cluster_jobs+=("$name") niceness=0
    elif [[ $computing_projects =~ [[:space:]]${project}[[:space:]] ]]; then
        computing_jobs+=("$name") niceness=10
    else
        silo_jobs+=("$name") niceness=3
    fi
    [[ $project =~ ^(Conformance|Cluster)$ && -n ${KAFKA_HOME:-} ]] && variables+=("KAFKA_HOME=$KAFKA_HOME")
    folder=$(folder_of "$project")
    touch "$results/$name.tsv"
    { ((${#variables[@]} == 0)) || printf '%q ' "${variables[@]}"; echo "tests/run.sh $project"; } >"$results/$name.repeat"
    (($# == 1)) || printf ' %q' "${@:2}" >"$results/$name.options"
    # The delay postpones optimized recompilation, a third of a test process's CPU time, until its startup has been quiet for a second.
    command_of[$name]=$(printf '%q ' "${variables[@]}" STREAMCOORD_TEST_JOURNAL="$PWD/$results/$name.tsv" \
        DOTNET_TC_CallCountingDelayMs=0x3E8 nice -n "$niceness" dotnet "$folder/bin/Release/net11.0/${folder#tests/}.dll" \
        ":${order#-}" "${@:2}" -noColor -result-xml "$results/$name.xml")
}

# queue_failed_seeds IS_SELECTED [VARIABLE=VALUE...] -- [XUNIT OPTIONS] queues the tests that ever failed, each with the seed that it
# failed with, if the function IS_SELECTED accepts its name.
queue_failed_seeds() {
    local method seed variables checksum
    while read -r method seed variables; do
        if "$1" "$method"; then
            checksum=$(sha1sum <<<"$method $variables")
            # shellcheck disable=SC2086 # One word for each variable.
            queue_tests "$(project_of "$method")@seed-${seed#*=}-${checksum::4}" "$seed" $variables "${@:2}" -method "$method"
        fi
    done < <(awk '/^[^#]/ && !seen[$0]++' "$failed_seeds")
}

# Runs the queued jobs. Returns 1 if the run was interrupted.
#
# Jobs that start silos also wait for timeouts and clients, so it takes one more than there are cores to keep those busy. A cluster needs
# most of two cores, and other silos would slow each of its restarts. So it comes later, beside one job that mostly computes.
run_jobs() {
    local slots=$(($(nproc) < 4 ? $(nproc) + 1 : 5)) is_interrupted=false id
    trap 'is_interrupted=true' INT TERM HUP
    until $is_interrupted; do
        for id in "${!kind_of[@]}"; do
            kill -0 "$id" 2>/dev/null && continue
            unset "kind_of[$id]"
            # A supervisor that was killed has recorded nothing.
            $is_interrupted || [[ -e $results/${name_of[$id]}.exit ]] || echo 137 >"$results/${name_of[$id]}.exit"
        done
        local running=${#kind_of[@]} kinds="${kind_of[*]}" beside=$slots
        [[ ${#cluster_jobs[@]} -gt 0 || $kinds == *cluster* ]] && beside=2
        if [[ ${#silo_jobs[@]} -gt 0 && $running -lt $slots ]]; then
            start_next silo
        elif [[ ${#silo_jobs[@]} -eq 0 && ${#cluster_jobs[@]} -gt 0 && ! $kinds =~ silo|cluster ]]; then
            start_next cluster
        elif [[ ${#silo_jobs[@]} -eq 0 && ${#computing_jobs[@]} -gt 0 && $running -lt $beside ]]; then
            start_next computing
        elif [[ $running -gt 0 ]]; then
            wait -n
        else
            break
        fi
    done
    if $is_interrupted; then
        echo "Stopping the tests, which takes up to $stop_limit s ..."
        trap '' INT TERM HUP
        kill -TERM "${!kind_of[@]}" 2>/dev/null
        wait
    fi
    trap - INT TERM HUP
    ! $is_interrupted
}

start_next() {
    local -n queue=$1_jobs
    local name=${queue[0]}
    queue=("${queue[@]:1}")
    if [[ ! -e $results/$name.exit ]]; then
        supervise "$name" &
        kind_of[$!]=$1 name_of[$!]=$name
    fi
}

# Runs one job in a process group of its own, and leaves none of its processes behind.
supervise() {
    local name=$1 is_stopped=false id code TIMEFORMAT='%R %U %S'
    local marker=STREAMCOORD_TEST_JOB=$PWD/$results/$name
    touch "$results/$name.time"
    set -m
    eval "exec env --default-signal=INT ${marker@Q} ${command_of[$name]}" </dev/null >>"$results/$name.log" 2>&1 9>&- &
    id=$!
    set +m
    # Ctrl-C also reaches this process directly, but not the job's group.
    trap '$is_stopped || kill -INT $id; is_stopped=true' INT TERM HUP
    echo "$id" >"$results/$name.pid"
    { time await_job 2>/dev/null; } 2>>"$results/$name.time"
    kill -KILL -- "-$id" 2>/dev/null
    rm "$results/$name.pid"
    if ! $is_stopped; then
        echo "$code" >"$results/$name.exit"
        describe_job "$name" | grep -vE '@seed-[^ ]+ +0 +0 +0 ' # a seed whose test is in another tier
    fi
}

await_job() {
    wait "$id"
    code=$?
    if $is_stopped; then
        trap '' INT TERM HUP
        timeout "$stop_limit" tail --pid="$id" --follow /dev/null
    fi
}
