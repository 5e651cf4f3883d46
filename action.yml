# A GitHub action that installs the command `kuorum` from this repository. See docs/guides/ci.md
name: Set up Kuorum
description: Install the kuorum command, which starts Kubernetes clusters for tests
runs:
  using: composite
  steps:
    - id: source
      shell: bash
      run: echo "hash=$(bash "$GITHUB_ACTION_PATH/tools/ci/source-hash.sh")" >> "$GITHUB_OUTPUT"
    - uses: actions/cache@v4
      with:
        path: ${{ runner.temp }}/kuorum-package
        key: kuorum-${{ runner.os }}-${{ runner.arch }}-${{ steps.source.outputs.hash }}
    - shell: bash
      run: |
        bash "$GITHUB_ACTION_PATH/tools/ci/install.sh" "$RUNNER_TEMP/kuorum-package" "$RUNNER_TEMP/kuorum"
        echo "$RUNNER_TEMP/kuorum/bin" >> "$GITHUB_PATH"
