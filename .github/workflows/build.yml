name: Build

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  short:
    name: Short run and samples on ${{ matrix.os }}
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the baseline release is built from the history
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - name: Library
        run: mvn -B -ntp verify -Dgrapevine.released.required=${{ runner.os != 'Windows' }}
      - name: Samples
        # With CI=true the browser tests fail without Chromium, which only the Linux image has.
        run: CI=${{ runner.os == 'Linux' }} mvn -B -ntp -f samples -Dquick -Dgrapevine.build=target -Dgrapevine.main.skip verify
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: test-reports-${{ matrix.os }}
          path: '**/surefire-reports'

  full:
    name: All checks on JDK 17 and 25
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          # The last version becomes the default.
          java-version: |
            25
            17
          cache: maven
      - name: Install promtool
        run: sudo apt-get update -qq && sudo apt-get install -y -qq prometheus
      - run: JAVA_HOME_25="$JAVA_HOME_25_X64" .ci/run
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: test-reports-full
          path: '**/surefire-reports'
