// Tells the nodes' own files from those that Minos writes. A node's files may hold any secret in any format, and a mask
// would destroy them, so no workflow uploads them. A local node runs in `nodes/<n>`, and may write beside its `data`.
import { join } from "node:path";
import { logFile, logTimesFile, namesIn } from "../../cluster/index.js";
import { foldersIn } from "./results-folder.js";

/** The files that Minos writes into the folder of a node. */
const recordsOfNode = [logFile, logTimesFile, "status.jsonl", "decisions.jsonl"];

/** The files and folders that the nodes of a run have written, with the copies from a freeze. */
export function nodeDataOf(runFolder: string): readonly string[] {
  const inNodes = foldersIn(join(runFolder, "nodes")).flatMap((node) => {
    const folder = join(runFolder, "nodes", node);
    return namesIn(folder).flatMap((name) => (recordsOfNode.includes(name) ? [] : join(folder, name)));
  });
  const frozen = foldersIn(join(runFolder, "frozen")).map((node) => join(runFolder, "frozen", node, "data"));
  return [...inNodes, ...frozen];
}

/** What a workflow uploads, as patterns for `actions/upload-artifact`. The last pattern that matches a file decides. */
export const artifactPatterns: readonly string[] = [
  "results",
  "!results/**/nodes/*/*",
  ...recordsOfNode.map((name) => `results/**/nodes/*/${name}`),
  "!results/**/nodes/*/data",
  "!results/**/frozen/*/data",
  "!results/**/latest",
];
