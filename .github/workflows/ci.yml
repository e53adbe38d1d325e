name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      # .ci/run installs Debian's packages as root. Ubuntu has Chromium only as a snap.
      image: golang:1.27-bookworm
      # Some tests create network namespaces and mount a small disk, and some check that killed processes are gone.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      # In the container, the checkout belongs to another user, and git would refuse to read or clone it.
      - run: git config --system --add safe.directory '*'
      - run: .ci/run
