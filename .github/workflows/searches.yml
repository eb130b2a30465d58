# Runs each search of ./dev search, and pushes its result to refs/checks, where ./dev release finds it.
# This workflow passes actionlint, but it has not run on GitHub yet.
name: Searches
on:
  schedule:
    - cron: "17 2 * * 1,4"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        run: echo "names=$(./dev search | jq -cnR '[inputs]')" >>"$GITHUB_OUTPUT"
  search:
    name: ${{ matrix.name }}
    needs: list
    runs-on: ubuntu-latest
    timeout-minutes: 90 # an hour, the image, and a margin
    permissions:
      contents: write
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(needs.list.outputs.names) }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false # only the push gets the token
      - run: .github/in_debian ./dev search "$NAME"
        env:
          NAME: ${{ matrix.name }}
      - name: Push the result
        if: ${{ !cancelled() }}
        run: git -c credential.helper='!gh auth git-credential' push origin 'refs/checks/*:refs/checks/*'
        env:
          GH_TOKEN: ${{ github.token }}
      - uses: actions/upload-artifact@v7
        if: ${{ failure() }}
        with:
          name: ${{ matrix.name }}
          path: |
            build/search
            build/soak
            build/fuzz/found
