# Builds a release and tries it on every platform. It leaves the artifacts "release" and "image".
name: Platforms

on:
  workflow_call:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # Wine comes from Debian. The image's conditions need namespaces and mounts.
    container:
      image: buildpack-deps:bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v6
        with:
          # The version comes from the tags.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: tests/install.sh --release
      - run: deploy/release.sh
        env:
          # A missing emulator fails its tests.
          STREAMCOORD_TEST_INSTALLED: "1"
          STREAMCOORD_IMAGE: ${{ vars.IMAGE }}
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: artifacts/release
          compression-level: 0

  native:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-latest, macos-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    env:
      STREAMCOORD_TEST_UNTIMED: "1"
      STREAMCOORD_TEST_ARCHIVES: ${{ github.workspace }}/artifacts/release
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: artifacts/release
      - name: The README's first command
        run: dotnet run -c Release --project src/StreamCoord.Cli -- start --help
      - name: The portable tests
        run: dotnet test -c Release --solution tests/Portable.slnf --filter-trait Tier=Fast
      - name: The archive
        run: dotnet run -c Release --project tests/StreamCoord.Release.Tests

  image:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - run: deploy/container/build.sh
      - run: deploy/container/try.sh
      - run: docker save streamcoord | gzip >streamcoord-image.tar.gz
      - uses: actions/upload-artifact@v7
        with:
          name: image
          path: streamcoord-image.tar.gz
          compression-level: 0
