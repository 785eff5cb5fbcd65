name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
    inputs:
      nightly:
        description: Run the nightly parts instead of the gate.
        type: boolean
        default: false

permissions:
  contents: read

concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}-${{ inputs.nightly }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: >-
          ${{ fromJSON(inputs.nightly
          && '["registries", "more-registries", "databases", "system", "linearizability", "extensions", "released", "packaging", "ownership", "mutants", "seeds", "scale"]'
          || '["checks", "simulations", "tests", "servers", "packages"]') }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # Tests unpack their servers from the packages of Debian 12.
    container:
      image: debian:12
      # Network namespaces and nftables need the privileges. The init process reaps the orphans of killed processes.
      # Servers keep their data in /dev/shm if it has 8 GiB free. Tests listen on ::1.
      options: --privileged --init --shm-size 12g --sysctl net.ipv6.conf.all.disable_ipv6=0
      volumes:
        # The runner's conda, which installs micromamba.
        - /usr/share/miniconda:/usr/share/miniconda
    defaults:
      run:
        shell: bash
    steps:
      - name: Install Git, without which the checkout has no history
        run: apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
        with:
          persist-credentials: false
          # Released packages are built out of the history.
          fetch-depth: 0
      - run: .github/prepare-debian.sh
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 26
          cache: npm
          cache-dependency-path: "**/package-lock.json"
      # Consul, CoreDNS and the newest etcd and NATS are built from source.
      - uses: actions/setup-go@4a3601121dd01d1626a1e23e37211e3254c1c06c # v6.4.0
        with:
          go-version: "1.27"
          cache: false
      - name: Install micromamba, which fetches MongoDB, MySQL, Nomad, Kubernetes and actionlint
        run: |
          /usr/share/miniconda/bin/conda create --yes --quiet --prefix /opt/mamba --override-channels --channel conda-forge micromamba
          ln -s /opt/mamba/bin/micromamba /usr/local/bin/micromamba
      - uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: .cache/servers
          key: servers-${{ matrix.part }}-${{ hashFiles('integration/harness/servers/**', 'integration/system/linearizability/checker/**') }}
          restore-keys: servers-${{ matrix.part }}-
      - run: .ci/run --only ${{ matrix.part }} ${{ inputs.nightly && '--nightly' || '' }}

  macos:
    if: ${{ !inputs.nightly }}
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
        with:
          persist-credentials: false
          # Released packages are built out of the history.
          fetch-depth: 0
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 26
          cache: npm
          cache-dependency-path: "**/package-lock.json"
      - run: npm ci
      - run: npm start
      - run: npm run ci -- --only tests
