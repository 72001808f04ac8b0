# .github/workflows/gate.yml
name: gate
on: pull_request
permissions:
  contents: read
jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    env:
      # The address of the archive that Packaging/build made.
      COORDBENCH_ARCHIVE: ${{ vars.COORDBENCH_ARCHIVE }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          submodules: recursive
      - name: Install coordbench
        run: |
          curl -fsSL "$COORDBENCH_ARCHIVE" -o "$RUNNER_TEMP/coordbench.tar.gz"
          tar -xzf "$RUNNER_TEMP/coordbench.tar.gz" -C "$RUNNER_TEMP" --strip-components=1
          echo "$RUNNER_TEMP/bin" >> "$GITHUB_PATH"
      - name: Gate
        # The checkout is the merge, whose first parent is the base.
        run: coordbench gate gate.yaml --base 'git:HEAD^1' --output gate
      - name: Show the report
        if: always()
        run: if [ -f gate/gate.md ]; then cat gate/gate.md >> "$GITHUB_STEP_SUMMARY"; fi
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: gate
          path: gate
