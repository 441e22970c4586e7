// Reads the environment of a CI job: its commit, and whether it tests a pull request.
import { Repository } from "../bisect/repository.js";
import { UsageError } from "../../../common/index.js";

/** The commit under test, from GitHub, GitLab or git; null outside a repository. */
export async function commitHere(): Promise<string | null> {
  const fromEnvironment = process.env["GITHUB_SHA"] ?? process.env["CI_COMMIT_SHA"];
  if (fromEnvironment !== undefined && fromEnvironment !== "") return fromEnvironment;

  try {
    const repository = await Repository.at(".");
    const head = await repository.find("HEAD");
    return head?.hash ?? null;
  } catch (error) {
    if (error instanceof UsageError) return null;
    throw error;
  }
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
