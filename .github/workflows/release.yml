# Publishes each version that is not on npm yet, and pushes its tag. If a run fails, the next run does the rest.
# RELEASING.md lists the steps before and after a run.
name: Release

on:
  workflow_dispatch:

permissions:
  contents: read

concurrency: release

jobs:
  gate:
    uses: ./.github/workflows/ci.yml

  nightly:
    uses: ./.github/workflows/ci.yml
    with:
      nightly: true

  # Installs and builds, and so runs the code of dependencies. It has no right to publish or to write.
  pack:
    # The tests run far more foreign code. They end first, so that they cannot replace the archives.
    needs: [gate, nightly]
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
        with:
          persist-credentials: false
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 26.15.1
          package-manager-cache: false
      - run: npm ci --ignore-scripts
      - run: npm ci --ignore-scripts --prefix docs
      - run: npm ci --ignore-scripts --prefix integration
      - run: npm ci --ignore-scripts --prefix integration/toolchains
      - run: node scripts/check-supply-chain.ts
        env:
          ROLLCALL_REQUIRE: signatures
      - run: npm run build
      - run: node scripts/release.ts pack --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" --archives "$RUNNER_TEMP/release"
      - run: node scripts/sbom.ts && cp .cache/sbom/*.cdx.json "$RUNNER_TEMP/release"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: release
          path: ${{ runner.temp }}/release
          if-no-files-found: error
          # For a second attempt of the run.
          overwrite: true

  # May publish, so it installs and builds nothing. It runs only Node.js, npm, Git, tar, gh and the scripts of this commit.
  publish:
    needs: pack
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    environment: npm
    permissions:
      # Tags, and the release that the bills of materials are attached to.
      contents: write
      # Provenance, and trusted publishing.
      id-token: write
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
        with:
          fetch-depth: 0
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 26.15.1
          package-manager-cache: false
      # Outside the clone, so that no file of the other job replaces a script.
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
          path: ${{ runner.temp }}/release
      - name: Publish to npm's default registry, as a trusted publisher
        run: node scripts/release.ts publish --registry "$(npm config get registry)" --archives "$RUNNER_TEMP/release"
        env:
          NPM_CONFIG_PROVENANCE: "true"
      - name: Attach the bills of materials to a release
        run: |
          tags=$(git tag --points-at HEAD --list '@rollcall/*')
          test -n "$tags" || { echo "This commit has no new version."; exit 0; }
          release="release-${GITHUB_SHA::8}"
          if ! gh release view "$release" >/dev/null 2>&1; then
            gh release create "$release" --target "$GITHUB_SHA" --title "Release of $(date -u +%Y-%m-%d)" --notes "$tags"
          fi
          gh release upload "$release" "$RUNNER_TEMP"/release/*.cdx.json --clobber
        env:
          GH_TOKEN: ${{ github.token }}
