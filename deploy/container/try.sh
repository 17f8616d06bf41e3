#!/usr/bin/env bash
# Tries the image that build.sh has built, as its own user and as a random one with --secure. A record must survive a kill, the health
# check must pass, and the first start must log no warning.
set -euo pipefail

readonly name=streamcoord-try-$$

clean_up() {
    docker rm --force --volumes "$name" >/dev/null 2>&1 || true
}

fail() {
    docker logs "$name"
    echo "$1" >&2
    exit 1
}

await_health() {
    for _ in {1..120}; do
        [[ $(docker inspect --format '{{.State.Health.Status}}' "$name") == healthy ]] && return
        sleep 1
    done
    fail "The container did not become healthy."
}

# try USER PROFILE [OPTIONS OF THE SILO]
try() {
    local tool=(docker exec --interactive --env "STREAMCOORD_PROFILE=$2" "$name" streamcoord)
    docker run --detach --name "$name" --user "$1" --read-only --tmpfs /tmp --network none streamcoord "${@:3}" >/dev/null
    await_health
    echo 'grüße 5 €' | "${tool[@]}" produce greetings
    [[ ! $(docker logs "$name" 2>&1) =~ Z\ (warn|fail|crit): ]] || fail "The first start logged a warning."
    docker kill "$name" >/dev/null
    docker wait "$name" >/dev/null
    docker start "$name" >/dev/null
    await_health
    [[ $(timeout 60 "${tool[@]}" consume greetings --from-beginning -n 1 </dev/null) == 'grüße 5 €' ]] || fail "The record is gone."
    docker stop --timeout 30 "$name" >/dev/null
    [[ $(docker wait "$name") == 0 ]] || fail "The silo did not stop cleanly."
    clean_up
}

trap clean_up EXIT
try 1654 '' --secure=false
try 1000740000:0 /data/profile.json --secure
echo "The image works."
