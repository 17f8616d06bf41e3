name: Soak

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        # Everything once, and 100 more fault schedules on each store on a machine of their own.
        arguments: [all, schedules 100]
    # The tests use Debian's Kafka and ZooKeeper clients. Network cuts and full disks need namespaces and mounts.
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade test builds the last release.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # tests/install.sh takes Kubernetes, Helm and MinIO from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        if: matrix.arguments == 'all'
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Download Apache Kafka, if the repository variable KAFKA_URL names a binary distribution
        if: vars.KAFKA_URL != '' && matrix.arguments == 'all'
        env:
          KAFKA_URL: ${{ vars.KAFKA_URL }}
        run: |
          mkdir /opt/kafka
          curl --fail --silent --show-error --location "$KAFKA_URL" | tar -xz --strip-components=1 -C /opt/kafka
          echo KAFKA_HOME=/opt/kafka >>"$GITHUB_ENV"
      - run: tests/soak.sh ${{ matrix.arguments }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: soak-${{ strategy.job-index }}
          path: |
            TestResults/soak
            tests/failed-seeds.txt
            /tmp/streamcoord-cluster-logs
