# A GitHub action that installs the command `kuorum` from this repository. See docs/guides/ci.md
name: Set up Kuorum
description: Install the kuorum command, which starts Kubernetes clusters for tests
runs:
  using: composite
  steps:
    - id: source
      shell: bash
      run: echo "hash=$(bash "$GITHUB_ACTION_PATH/tools/ci/source-hash.sh")" >> "$GITHUB_OUTPUT"
    - id: cache
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/kuorum-package
        key: kuorum-${{ runner.os }}-${{ runner.arch }}-${{ steps.source.outputs.hash }}
    - shell: bash
      run: |
        bash "$GITHUB_ACTION_PATH/tools/ci/install.sh" "$RUNNER_TEMP/kuorum-package" "$RUNNER_TEMP/kuorum"
        echo "$RUNNER_TEMP/kuorum/bin" >> "$GITHUB_PATH"
    # actions/cache itself would save only at the end of a job that passes
    - if: steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/kuorum-package
        key: ${{ steps.cache.outputs.cache-primary-key }}
