// Reads the environment of a CI job, which names the commit under test.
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
