# Fails when a library has a known vulnerability. Users' own audits don't see the libraries that Folio bundles.
name: audit

on:
  schedule:
    - cron: "47 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      # Every library that ships.
      - run: npm run audit
      # The build tools.
      - run: npm audit --package-lock-only --include=dev
