// Reads the environment of a CI job: its commit, and whether it tests a pull request.
import { Repository } from "../bisect/repository.js";
import { UsageError } from "../../../common/index.js";

/** The commit under test, from GitHub, GitLab or git; null outside a repository. */
export async function commitHere(): Promise<string | null> {
  const given = process.env["GITHUB_SHA"] ?? process.env["CI_COMMIT_SHA"];
  if (given !== undefined && given !== "") return given;
  try {
    const head = await (await Repository.at(".")).find("HEAD");
    return head?.hash ?? null;
  } catch (error) {
    if (error instanceof UsageError) return null;
    throw error;
  }
}

/** The default share without a verdict. A little noise should not block a pull request. */
export function allowedUnknown(): number {
  const { GITHUB_EVENT_NAME: event = "", CI_MERGE_REQUEST_IID: mergeRequest = "" } = process.env;
  const isPullRequest = ["pull_request", "pull_request_target", "merge_group"].includes(event) || mergeRequest !== "";
  return isPullRequest ? 0.1 : 0;
}
