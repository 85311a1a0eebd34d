name: Build

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '23 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  fast:
    name: Fast tests and samples on ${{ matrix.os }}
    if: github.event_name != 'schedule'
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - name: Library
        run: mvn -B -ntp verify -Dgrapevine.brief=false
      - name: Samples
        # With CI=true the browser tests fail without Chromium, which only the Linux image has.
        run: CI=${{ runner.os == 'Linux' }} mvn -B -ntp -f samples -Dquick -Dgrapevine.build=target -Dgrapevine.main.skip verify
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: test-reports-${{ matrix.os }}
          path: '**/surefire-reports'

  ci:
    name: All checks and the second tier
    if: github.event_name != 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the baseline release is built from the history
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
          name: test-reports-ci
          path: '**/surefire-reports'

  full:
    name: All seeds and scenarios on JDK ${{ matrix.java }}
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        include:
          - java: 17
            profiles: full
          - java: 25
            profiles: full,newest-spring
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env:
      REQUIRE_POSTGRES: 'true'
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - name: Install promtool and PostgreSQL
        run: sudo apt-get update -qq && sudo apt-get install -y -qq prometheus postgresql
      - name: Library
        # Each run and JDK has its own range of seeds for the swarm test.
        run: >-
          mvn -B -ntp -P${{ matrix.profiles }} -Dgrapevine.released.required=true
          -Dgrapevine.swarm.firstSeed=${{ github.run_number }}${{ matrix.java }}0000 verify
      - name: Samples
        run: mvn -B -ntp -f samples -Dquick -Pfull verify
      - name: Compile the benchmarks
        run: mvn -B -ntp -Pbench,peers test-compile
      - uses: actions/upload-artifact@v5
        if: failure()
        with:
          name: test-reports-full-${{ matrix.java }}
          path: '**/surefire-reports'
