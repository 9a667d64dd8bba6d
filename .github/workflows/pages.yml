# Puts the page of each release on GitHub Pages. The branch `versions` keeps them, so that old links still open. GitHub Pages holds 1 GB, which is
# about 440 versions: too few for every push.
name: pages

on:
  # This runs on the default branch, from which alone GitHub lets pages be published.
  workflow_run:
    workflows: [release]
    types: [completed]
  workflow_dispatch:

permissions:
  contents: write
  pages: write
  id-token: write

# One deployment at a time; one that is under way is finished.
concurrency:
  group: pages
  cancel-in-progress: false

jobs:
  dist:
    if: github.event_name == 'workflow_dispatch' || github.event.workflow_run.conclusion == 'success'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
        with:
          ref: ${{ github.event.workflow_run.head_sha }}
      - uses: ./.github/actions/set-up
      - name: Get the earlier versions
        run: |
          if git fetch --depth=1 origin versions; then
            mkdir -p dist/pkg
            git archive FETCH_HEAD v | tar --extract --directory dist
            # `dist` only replaces a folder that it has written.
            touch dist/pkg/shardscope_web_bg.wasm
          fi
      - run: cargo xtask dist --out dist
      - name: Keep this version
        run: |
          if git fetch --depth=1 origin versions; then
            git worktree add --detach kept FETCH_HEAD
          else
            git worktree add --orphan -b versions kept
          fi
          mkdir -p kept/v
          cp --recursive --no-clobber dist/v/. kept/v/
          cd kept
          git add v
          if ! git diff --cached --quiet; then
            git -c user.name=pages -c user.email=pages@localhost commit --message "Keep the version of $(git -C .. rev-parse HEAD)"
            git push origin HEAD:versions
          fi
      - uses: actions/configure-pages@v5
      - uses: actions/upload-pages-artifact@v3
        with:
          path: dist

  deploy:
    needs: dist
    runs-on: ubuntu-latest
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4
