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

  publish:
    needs: [gate, nightly]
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
          node-version: 24.20.0
      - run: npm ci --ignore-scripts
      - run: npm ci --ignore-scripts --prefix docs
      - run: npm ci --ignore-scripts --prefix integration/toolchains
      - run: node scripts/check-supply-chain.ts
        env:
          ROLLCALL_REQUIRE: signatures
      - run: npm run build
      - run: node scripts/sbom.ts
      - name: Publish to npm's default registry, as a trusted publisher
        run: npm run release -- publish --registry "$(npm config get registry)" --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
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
          gh release upload "$release" .cache/sbom/*.cdx.json --clobber
        env:
          GH_TOKEN: ${{ github.token }}
