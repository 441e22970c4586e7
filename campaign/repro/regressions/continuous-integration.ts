// Reads the environment of a CI job: its commit, and whether it tests a pull request.
import { execFile } from "node:child_process";

const gitTimeoutMs = 120_000;

/** The commit under test, from GitHub, GitLab or git; null outside a repository. */
export async function commitHere(): Promise<string | null> {
  const fromEnvironment = process.env["GITHUB_SHA"] ?? process.env["CI_COMMIT_SHA"];
  if (fromEnvironment !== undefined && fromEnvironment !== "") return fromEnvironment;

  return new Promise((resolve) => {
    execFile("git", ["rev-parse", "--verify", "--quiet", "HEAD"], { timeout: gitTimeoutMs }, (error, hash) =>
      resolve(error === null ? hash.trim() : null),
    );
  });
}

/**
 * The default of `--allow-unknown`: the share of the checks that may end without a verdict. It is a tenth in a pull
 * request, which a busy machine should not block, and 0 elsewhere.
 */
export function allowedUnknown(): number {
  const { GITHUB_EVENT_NAME: event = "", CI_MERGE_REQUEST_IID: mergeRequest = "" } = process.env;
  const isPullRequest = ["pull_request", "pull_request_target", "merge_group"].includes(event) || mergeRequest !== "";
  return isPullRequest ? 0.1 : 0;
}
