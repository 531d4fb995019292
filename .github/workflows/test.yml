name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  quick-tests:
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, windows-latest, macos-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - if: runner.os == 'Linux'
        run: .ci/run build quick-tests packages fresh-seeds
      # The scripts of .ci need the tools of GNU.
      - if: runner.os != 'Linux'
        run: dotnet test AkkaKv.sln -c Release -p:Analyze=false
