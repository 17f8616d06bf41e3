#!/usr/bin/env bash
# Builds and runs the simulator, which docs/internals/simulator.md describes.
#
#   tests/simulate.sh                      100 schedules with new seeds
#   tests/simulate.sh --count 10000        more of them
#   tests/simulate.sh --seed 17 --trace    one schedule, with its faults and the silos' logs
#   tests/simulate.sh --keys               with a key index, and writers that compete for its keys
#   tests/simulate.sh --brokers            whole silos, and Kafka clients with transactions, groups, queues and topics
#   tests/simulate.sh --undo               whole silos, and topics that are deleted, return and are purged
#   tests/simulate.sh --leases             whole silos, one of which is cut off while clients hold locks
#   tests/simulate.sh --znodes             whole silos, and ZooKeeper clients with sessions, watches and locks
#   tests/simulate.sh --apps               whole silos, and programs with the C# client
#   tests/simulate.sh --echoes             whole silos, whose grain calls arrive again after their responses
#   tests/simulate.sh --backups            whole silos with incremental backups, each of which is checked
#   tests/simulate.sh --sizes              whole silos that are added, removed, replaced, drained and restarted
#   tests/simulate.sh --apps --only Ledger whole silos, with the clients of one class
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

built=$(dotnet build tests/Simulator -c Release -p:RunAnalyzers=false -nologo -v quiet) || { echo "$built" >&2; exit 2; }
# The number of cores decides how concurrent dictionaries grow, and so their order.
DOTNET_PROCESSOR_COUNT=2 exec dotnet tests/Simulator/bin/Release/net11.0/StreamCoord.Simulator.dll "$@"
