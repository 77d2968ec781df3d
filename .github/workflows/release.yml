name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: ci
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
          post-cleanup: none
          micromamba-binary-path: /home/runner/.local/bin/micromamba
      - name: Check that the tag is the version of the program, the chart and the changelog
        run: |
          version=${GITHUB_REF_NAME#v}
          grep -F "project(openefs VERSION $version " CMakeLists.txt
          grep -Fx "version: $version" deploy/helm/openefs/Chart.yaml
          grep -Fx "appVersion: $version" deploy/helm/openefs/Chart.yaml
          grep -Fx "## $version" CHANGELOG.md
      - run: .ci/in-debian bash -c 'apt-get update && apt-get upgrade -y && ./do package && ./do image'
      - name: Publish the image, the chart and the packages
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          registry=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}
          skopeo login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"
          skopeo copy "docker-archive:build/release/openefs-$version-image-x86_64.tar" "docker://$registry/openefs:$version"

          sed -i "s|repository: localhost/openefs|repository: $registry/openefs|" deploy/helm/openefs/values.yaml
          helm package deploy/helm/openefs --destination "$RUNNER_TEMP"
          helm registry login --username "$GITHUB_ACTOR" --password-stdin ghcr.io <<<"$GH_TOKEN"
          helm push "$RUNNER_TEMP/openefs-$version.tgz" "oci://$registry/charts"

          gh release create "$GITHUB_REF_NAME" --verify-tag --title "openefs $version" \
            --notes "[What has changed]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md)" \
            build/release/openefs{_*.deb,-*.rpm,-*-linux-*.tar.gz} "$RUNNER_TEMP/openefs-$version.tgz"
