#!/usr/bin/env bash
# Exits with 0 if the silo in this container is ready, otherwise with 1. The base image has no curl.
set -u

endpoint=${StreamCoord__Http__Endpoint:?}
host=${endpoint%:*} port=${endpoint##*:} security=${StreamCoord__Http__Security:-}
secure=${StreamCoord__Security__Enabled:-}
[[ ${secure,,} == true || -e ${StreamCoord__DataDirectory:-/data}/secured ]] && security=ssl
[[ $host == 0.0.0.0 || $host == '[::]' ]] && host=127.0.0.1

send() {
    if [[ ${security,,} == *ssl ]]; then
        openssl s_client -quiet -connect "$host:$port" 2>/dev/null
    else
        { cat >&3 && cat <&3; } 3<>"/dev/tcp/${host//[][]/}/$port"
    fi
}

printf 'GET /health/ready HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' | send | grep '^HTTP/1.1 200'
