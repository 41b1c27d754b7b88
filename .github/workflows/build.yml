# Every change must pass .ci/run. A tag such as v1.2.3 must pass `.ci/run --all`, and then publishes that version:
# the package to npm (which trusts this workflow: docs/releasing.md) and the image to the registry of this repository's host.
name: build

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 3 * * 1"

permissions:
  contents: read

jobs:
  # Together, the groups run every stage of a plain .ci/run, except those that need Docker, which have their own jobs.
  test:
    strategy:
      fail-fast: false
      matrix:
        stages:
          - checks commands seeds simulated
          - clients
          - first-start package
          - tests
    runs-on: ubuntu-latest
    container: node:24-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          # Tests run earlier versions, built from the history.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # For SeaweedFS, Helm, actionlint and the other Node versions.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: bash .ci/run ${{ matrix.stages }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-test-${{ strategy.job-index }}
          path: test-logs
          if-no-files-found: ignore

  all:
    if: github.event_name == 'schedule' || github.ref_type == 'tag'
    runs-on: ubuntu-latest
    container:
      image: node:24-bookworm
      # The stage `production` creates namespaces and cgroups.
      options: --privileged
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: bash .ci/run --all
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-all
          path: test-logs
          if-no-files-found: ignore

  # On the runner itself, whose Docker engine the other jobs' containers can't use.
  compose:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    env:
      # A missing engine fails the job instead of skipping its tests.
      FOLIO_TEST_ALL: "1"
      FOLIO_TEST_CASES: all
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      # Otherwise the test needs these programs on the runner.
      - run: docker compose --profile proxy --profile monitoring pull proxy prometheus
      - run: npm run test:containers
      - run: npm test -- --grep Compose test/deploy/earlier-images.ts
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-compose
          path: test-logs
          if-no-files-found: ignore

  kubernetes:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    env:
      FOLIO_TEST_ALL: "1"
      FOLIO_TEST_CASES: all
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install Helm, SeaweedFS and Syft
        run: |
          micromamba create --yes --prefix "$RUNNER_TEMP/tools" --channel conda-forge kubernetes-helm=4 seaweedfs syft
          echo "$RUNNER_TEMP/tools/bin" >> "$GITHUB_PATH"
      - uses: helm/kind-action@v1
        with:
          cluster_name: folio
      - run: docker build --tag folio:local .
      - run: docker save folio:local --output "$RUNNER_TEMP/image.tar"
      - run: FOLIO_TEST_IMAGE_TAR="$RUNNER_TEMP/image.tar" npm test -- test/deploy/scanner.ts
      - run: kind load docker-image folio:local --name folio
      - run: KUBECONFIG="$HOME/.kube/config" npm run test:kubernetes
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-kubernetes
          path: test-logs
          if-no-files-found: ignore

  other-node:
    strategy:
      matrix:
        node: [20, 26]
    runs-on: ubuntu-latest
    container: node:${{ matrix.node }}-bookworm
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: npm test
      - run: npm test -- test/cluster/{crashes,backup}.slow.test.ts
        shell: bash

  # These two jobs have yet to pass, so they neither fail the run nor hold back a release. After a job's first pass,
  # delete its `continue-on-error`, add it to the `needs` of `package`, and update what README.md, docs/guarantees.md and
  # test/README.md say about that system.
  macos:
    runs-on: macos-latest
    timeout-minutes: 45
    continue-on-error: true
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      - run: npm test
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-macos
          path: test-logs
          if-no-files-found: ignore

  windows:
    runs-on: windows-latest
    timeout-minutes: 45
    continue-on-error: true
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      - run: npm test
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-windows
          path: test-logs
          if-no-files-found: ignore

  # More seeds than .ci/run has time for.
  simulate:
    runs-on: ubuntu-latest
    container: node:24-bookworm
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm run simulate -- --from 6 --seeds 2195 --jobs 2
      - run: npm test -- test/raft/{core/random-{run,reconfiguration},replica/membership/random-membership}.slow.test.ts
        shell: bash
        env: { FOLIO_RAFT_FIRST: 201, FOLIO_RAFT_SEEDS: 300, FOLIO_FIRST_LIFE: 11, FOLIO_LIVES: 10 }

  # From git, too, and with each release of Node that is supported.
  installed:
    runs-on: ubuntu-latest
    container: node:24-bookworm
    timeout-minutes: 30
    env:
      FOLIO_TEST_PACKAGE: long
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: npm run test:package

  package:
    needs: [test, all, compose, kubernetes, other-node, simulate, installed]
    if: startsWith(github.ref, 'refs/tags/v')
    runs-on: ubuntu-latest
    permissions:
      contents: read
      # npm's trusted publishing accepts this identity instead of a stored token. It also signs where the package was built.
      id-token: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          # Trusted publishing needs npm 11.5.1 or later, which comes with the current Node.js 24.
          node-version: 24
          registry-url: https://registry.npmjs.org
      - name: The tag names the version of package.json
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - name: The version is frozen
        run: npm run freeze -- --check
      - run: npm pkg set repository.type=git repository.url="git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm publish --provenance --access public

  image:
    needs: package
    runs-on: ubuntu-latest
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v7
      - run: echo "$TOKEN" | docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin
        env:
          TOKEN: ${{ secrets.GITHUB_TOKEN }}
      - name: Build and push
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}"
          docker build --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --tag "$image:${GITHUB_REF_NAME#v}" --tag "$image:latest" .
          docker push --all-tags "$image"
