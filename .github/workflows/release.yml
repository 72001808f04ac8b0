# Builds the Debian package and the archive for a tag, and attaches them to its release.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-latest
    # A newer glibc in the build could raise the version that the program needs.
    container: swift:6.3-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      - name: Trust the checkout
        # It belongs to another user than the container's, and the version comes from git.
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Build
        run: Packaging/build packages
      - name: Try the archive
        run: |
          mkdir unpacked
          tar -xzf packages/*.tar.gz -C unpacked --strip-components=1
          unpacked/bin/coordbench simulate raft --seeds 1..3
      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: packages
  publish:
    needs: build
    runs-on: ubuntu-latest
    permissions:
      contents: write
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: packages
          path: packages
      - name: Attach the files
        run: |
          cd packages
          sha256sum -- *.deb *.tar.gz >SHA256SUMS
          set -- *.deb *.tar.gz SHA256SUMS
          if gh release view "$GITHUB_REF_NAME" >/dev/null 2>&1; then
            gh release upload "$GITHUB_REF_NAME" --clobber -- "$@"
          else
            # This publishes the release only after its files are there.
            gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes -- "$@"
          fi
