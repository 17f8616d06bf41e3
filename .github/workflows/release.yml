name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  draft:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - run: dotnet pack --output artifacts/packages
      - run: deploy/archives.sh
      - run: deploy/container/build.sh
      - run: docker save streamcoord | gzip >artifacts/streamcoord-image.tar.gz
      - run: gh release create "$GITHUB_REF_NAME" --draft --notes-file CHANGELOG.md artifacts/*/* artifacts/*.tar.gz
        env:
          GH_TOKEN: ${{ github.token }}
