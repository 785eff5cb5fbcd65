# Publishes every package whose version is not on npm yet. Run by hand, after `npx changeset version` has been merged.
# npm is told by whom, from which commit and by which run (provenance), and asks GitHub instead of a token who we are:
# make this workflow the trusted publisher of each package, with the environment "npm".
name: Release

on:
  workflow_dispatch:

permissions:
  contents: read

concurrency: release

jobs:
  ci:
    uses: ./.github/workflows/ci.yml
    with:
      nightly: true

  publish:
    needs: ci
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: npm
    permissions:
      # Tags, and the release that the bills of materials are attached to.
      contents: write
      # Says to npm who publishes.
      id-token: write
    steps:
      - uses: actions/checkout@11bd71901bbe5b1630ceea73d27597364c9af683 # v4.2.2
        with:
          fetch-depth: 0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: 24.20.0
      - name: No change waits for a version
        run: test -z "$(find .changeset -name '*.md' ! -name README.md)"
      - run: npm ci --ignore-scripts
      - run: npm ci --prefix docs
      - run: npm ci --prefix integration/toolchains
      - run: npm run check:supply-chain
        env:
          ROLLCALL_REQUIRE: signatures
      - run: npm run build
      - run: npm run sbom
      - name: Say in each package where it comes from, which npm compares with where it is published from
        run: node scripts/stamp-repository.ts "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - run: npm run changeset -- publish
        env:
          NPM_CONFIG_PROVENANCE: "true"
      - name: Push the tags, and attach the bills of materials to a release
        run: |
          tags=$(git tag --points-at HEAD)
          test -n "$tags" || { echo "Nothing was new."; exit 0; }
          git push origin $tags
          gh release create "release-$(date -u +%Y-%m-%d)-${GITHUB_RUN_NUMBER}" .cache/sbom/*.cdx.json \
            --target "$GITHUB_SHA" --title "Release of $(date -u +%Y-%m-%d)" --notes "$tags"
        env:
          GH_TOKEN: ${{ github.token }}
