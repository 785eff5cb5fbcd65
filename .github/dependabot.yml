# Users cannot update what the build bundles into a package, so Dependabot proposes those updates here.
# SECURITY.md has the same list.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: daily
    allow:
      - dependency-name: msgpackr
      - dependency-name: "@exodus/bytes"
    # Raises the range in the manifest too, so that the manifest names the version that is bundled.
    versioning-strategy: increase
    commit-message:
      prefix: build
