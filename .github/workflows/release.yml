name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  platforms:
    uses: ./.github/workflows/platforms.yml

  publish:
    needs: platforms
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/download-artifact@v8
        with:
          pattern: "{release,image}"
          merge-multiple: true
          path: artifacts
      - run: sha256sum --check SHA256SUMS && sha256sum streamcoord-image.tar.gz >>SHA256SUMS
        working-directory: artifacts
      - run: gh release create "$GITHUB_REF_NAME" --draft --notes-file CHANGELOG.md artifacts/*
        env:
          GH_TOKEN: ${{ github.token }}
      - name: Push the packages, if the repository variable NUGET_SOURCE names a feed
        if: vars.NUGET_SOURCE != ''
        env:
          NUGET_SOURCE: ${{ vars.NUGET_SOURCE }}
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        # The tool's own package is last, because it only points to those of the platforms.
        run: |
          tool=artifacts/streamcoord.${GITHUB_REF_NAME#v}.nupkg
          for package in $(find artifacts -name '*.nupkg' ! -path "$tool") "$tool"; do
            dotnet nuget push "$package" --source "$NUGET_SOURCE" --api-key "$NUGET_API_KEY" --skip-duplicate
          done
      - name: Push the image, if the repository variable IMAGE names a registry and a repository
        if: vars.IMAGE != ''
        env:
          IMAGE: ${{ vars.IMAGE }}
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          docker login "${IMAGE%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          docker load --input artifacts/streamcoord-image.tar.gz
          docker tag streamcoord "$IMAGE:${GITHUB_REF_NAME#v}"
          docker push "$IMAGE:${GITHUB_REF_NAME#v}"
