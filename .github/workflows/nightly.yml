name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml
    with:
      nightly: true

  search:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The container of ci.yml. All steps run as root, so each step can write into the folders of the steps before it.
    container:
      image: debian:12
      options: --privileged --init --shm-size 12g --sysctl net.ipv6.conf.all.disable_ipv6=0
    defaults:
      run:
        shell: bash
    steps:
      - name: Install Git, without which the checkout has no history
        run: apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@df4cb1c069e1874edd31b4311f1884172cec0e10 # v6.0.3
        with:
          persist-credentials: false
      - run: .github/prepare-debian.sh
      - uses: actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e # v6.4.0
        with:
          node-version: 26
      - run: npm install --global npm@11
      - run: npm ci
      - run: npm run soak -- --minutes 10
      # Other seeds every night.
      - run: npm run simulate -- --seeds "$((GITHUB_RUN_NUMBER * 20000))-$((GITHUB_RUN_NUMBER * 20000 + 19999))"
      - run: npm run simulate -- --planned --seeds "$((GITHUB_RUN_NUMBER * 20000))-$((GITHUB_RUN_NUMBER * 20000 + 19999))"
      - run: npm run simulate -- --nodes 2-5 --steps 8 --seeds "$((GITHUB_RUN_NUMBER * 20000))-$((GITHUB_RUN_NUMBER * 20000 + 19999))"
      - run: for kind in sides outages stored transfers; do npm run simulate -- "--$kind" --seeds "$((GITHUB_RUN_NUMBER * 100))-$((GITHUB_RUN_NUMBER * 100 + 99))"; done
      - run: npm run fuzz -- --seconds 120
