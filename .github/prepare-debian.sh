#!/usr/bin/env bash
# Adds to a bare container of Debian 12 what `.ci/run` expects of a machine, except for Node.js, Go and micromamba.
# Needs root, and the package lists of apt.
set -euo pipefail

packages=(
  # Programs that tests start. `.ci/run` installs the other ones.
  curl iproute2 nftables procps python3-venv systemd
  # Files and libraries for the servers, which tests unpack without their dependencies.
  libgssapi-krb5-2 libpcre2-8-0 libxslt1.1 netbase tzdata
  # For the caches of the workflows.
  zstd
)
DEBIAN_FRONTEND=noninteractive apt-get -qq install --yes --no-install-recommends "${packages[@]}"

# The checkout belongs to the user of the runner, and steps run as root. Tests change HOME, so this is a system setting.
git config --system --add safe.directory '*'
