name: CI

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

jobs:
  # Each change runs the gate. Each night and each tag also run the steps of a release, each in a job of its own.
  # Each night also tries new seeds, and the mutants that a release leaves out.
  plan:
    runs-on: ubuntu-latest
    outputs:
      runs: ${{ steps.list.outputs.runs }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          echo gate >runs
          if [[ $GITHUB_EVENT_NAME == schedule || $GITHUB_REF_TYPE == tag ]]; then
            .ci/run release list | sed 's/^/release tools /' >>runs
          fi
          if [[ $GITHUB_EVENT_NAME == schedule ]]; then
            printf 'release tools %s\n' explore other_mutants >>runs
          fi
          echo "runs=$(jq -Rnc '[inputs]' runs)" >>"$GITHUB_OUTPUT"

  checks:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        run: ${{ fromJSON(needs.plan.outputs.runs) }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      image: golang:1.27-bookworm # the tests use the servers of Debian 12
      options: --init --privileged # some tests create network namespaces
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the tests build earlier releases
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
      - name: Install the languages of the test clients
        run: |
          micromamba create -y -q -p /opt/redisvl -c conda-forge "python=$(cat .python-version)"
          micromamba create -y -q -p /opt/clients -c conda-forge python=3.15 pip nodejs=26 openjdk=25 maven
          printf '%s\n' /opt/redisvl/bin /opt/clients/bin >>"$GITHUB_PATH"
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run ${{ matrix.run }}

  macos:
    runs-on: macos-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
      - run: go vet ./... && go test ./...
      - run: GOOS=windows GOARCH=amd64 go vet ./...
