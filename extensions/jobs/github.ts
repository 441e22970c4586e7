// Writes a job (see `job.ts`) as a workflow of GitHub Actions, with one entry of a matrix for each shard. Runners share
// no disk, so each shard uploads its results folder as an artifact, and the merge downloads them all into one.
import { artifactPatterns, exitCodes } from "../../run/index.js";
import { mergeMs, mergeArgs, retries, titleOf, workerArgs, type Job } from "./job.js";

/** GitHub's limits: the most entries of a matrix, and the longest time of a job on the runners that GitHub hosts. */
export const githubLimits = { shards: 256, jobMs: 6 * 3_600_000 } as const;

/**
 * The id of the job, and its results folder. The id is that of the workflow's run, which "Re-run failed jobs" keeps.
 * So the shards of both attempts count as one job.
 */
const location = { id: "$GITHUB_RUN_ID", resultsFolder: "results" };

const setUpSteps = `      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - run: |
          if [ -f package-lock.json ]; then npm ci; fi
          test -d node_modules/minos-suite || npm install --no-save --ignore-scripts ./minos-suite-*.tgz`;

const uploadStep = (name: string): string => `      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: ${name}
          # The nodes' own files cannot be masked, so they are left out.
          path: |
${artifactPatterns.map((pattern) => `            ${pattern}`).join("\n")}
          include-hidden-files: true
          overwrite: true`;

const oneTo = (count: number): readonly number[] => Array.from({ length: count }, (_, index) => index + 1);

export function githubWorkflow(job: Job): string {
  return `# ${titleOf(job)}
# Keep it in .github/workflows of a project that has minos-suite among its packages, or its archive.
name: ${job.name}
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  shard:
    runs-on: ubuntu-24.04
    timeout-minutes: ${Math.ceil(job.endMs / 60_000)}
    strategy:
      fail-fast: false
      max-parallel: ${job.workers}
      matrix:
        shard: [${oneTo(job.shards).join(", ")}]
    steps:
${setUpSteps}
      # A worker ends with 0 when its shard is closed, even with violations. Else it resumes.
      - env:
          SHARD: \${{ matrix.shard }}
          MINOS_MACHINE: \${{ runner.name }}
        run: |
          for _ in ${oneTo(retries + 1).join(" ")}; do
            code=0
            npx --no-install minos ${workerArgs(job, location, "$SHARD", job.file?.path ?? null)} || code=$?
            case $code in 0 | ${exitCodes.usage}) break ;; esac
          done
          exit "$code"
${uploadStep("minos-shard-${{ matrix.shard }}")}
  merge:
    needs: shard
    if: \${{ !cancelled() }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${(2 * mergeMs) / 60_000}
    steps:
${setUpSteps}
      - uses: actions/download-artifact@v8
        with: { pattern: minos-shard-*, merge-multiple: true, path: results }
      # Its exit code is the verdict. A missing shard is never "valid".
      - env:
          MINOS_MACHINE: \${{ runner.name }}
        run: npx --no-install minos ${mergeArgs(job, location, false)}
${uploadStep("minos-results")}
`;
}
