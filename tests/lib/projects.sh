# Finds and builds the test projects. A project is known by its short name, such as Log or Gateway.Kafka.
# shellcheck shell=bash

# Prints all projects, the slowest first, so that none of those runs alone at the end.
list_projects() {
    {
        printf '%s\n' Packaging Conformance Silo Cli Gateway.Kafka Grains Console Client Schemas Samples Streaming Log Quorum
        basename -a tests/*.Tests | sed 's/^StreamCoord\.//; s/\.Tests$//'
    } | awk '!seen[$0]++'
}

folder_of() {
    if [[ -d tests/$1.Tests ]]; then echo "tests/$1.Tests"; else echo "tests/StreamCoord.$1.Tests"; fi
}

# project_of NAME prints the project of a test's full name, such as StreamCoord.Log.Tests.AppendTests.
project_of() {
    local name=${1#StreamCoord.}
    name=${name%%.Tests.*}
    echo "${name/#WebConsole/Console}"
}

# projects_in TIER... prints the projects that have tests in one of the tiers.
projects_in() {
    local project tiers="$*"
    for project in $(list_projects); do
        if grep -rqE --include='*.cs' --exclude-dir=obj "^ *\[.*RunsIn\(TestTier\.(${tiers// /|})\)" "$(folder_of "$project")"; then
            echo "$project"
        fi
    done
}

prepare_machine() {
    command -v dotnet >/dev/null || give_up "the .NET SDK, 11 or later, is not installed (https://dot.net)"
    # Many short-lived processes share few cores, so spinning threads, JIT instrumentation and the write protection of
    # compiled code only take time from other processes.
    export DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0 DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0
    # For the same reason, a method is recompiled only after 5,000 calls, and the native heap grows in steps of 8 MB.
    export DOTNET_TC_CallCountThreshold=0x1388 MALLOC_TOP_PAD_=8000000
    # The running program receives Ctrl-C too. Its exit code must not be taken for a failure.
    trap 'echo "Interrupted."; exit 130' INT TERM HUP
    # One compiler process serves all builds, including the tests' own: starting it takes longer than compiling most projects.
    trap 'dotnet build-server shutdown --vbcscompiler >/dev/null 2>&1' EXIT
}

# Installs the programs that tests need, if that takes no password. Returns 1 if one is still missing.
install_packages() {
    tests/install.sh --no-password "$@" 9>&- && export STREAMCOORD_TEST_INSTALLED=1
}

# build TARGET [OPTIONS] builds a project or the solution, with warnings as errors.
build() {
    # The compilers allocate gigabytes that die young. One heap that is collected every 256 MB costs much less than their server GC.
    DOTNET_gcServer=0 DOTNET_gcConcurrent=0 DOTNET_GCgen0size=0x10000000 \
        dotnet build "$@" -c Release -warnaserror -warnNotAsError:NU1900,NU1901,NU1902,NU1903,NU1904,NU1905 \
        -nologo -v quiet -clp:NoSummary -p:UseSharedCompilation=true 9>&- || give_up "the build"
}

# build_projects PRECOMPILE_GENERICS PROJECT... builds only what these projects need, without analyzers.
build_projects() {
    local project file files=()
    for project in "${@:2}"; do
        file=$(compgen -G "$(folder_of "$project")/*.csproj")
        grep -qF "${file##*/}" StreamCoord.sln || give_up "$file is not in the solution. Run 'dotnet sln add $file'"
        files+=("\"$file\"")
    done
    (IFS=, && echo "{ \"solution\": { \"path\": \"$PWD/StreamCoord.sln\", \"projects\": [${files[*]}] } }") >"$results/projects.slnf"
    build "$results/projects.slnf" -p:RunAnalyzers=false -p:PrecompileGenerics="$1"
}
