// Keeps the log of a local node within the limit that the log of a container has.
//
// A local node writes straight into its file, so that a busy Minos never blocks it. A node that logs in a loop can thus
// fill a disk within a minute. So Minos polls the size of the file, and cuts off whatever has passed the limit. The
// lines that are lost may have shown a crash, so the run cannot go on to a valid verdict.
import { statSync, truncateSync } from "node:fs";
import { orElse } from "../../common/index.js";
import { maxLogBytes, originalLogOf, poll } from "../index.js";

/** Cuts the log back to `maxBytes` until the returned function is called. `onCut` is called at the first cut. */
export function limitLog(path: string, onCut: (why: string) => void, maxBytes = maxLogBytes): () => void {
  let wasCut = false;

  const cut = (): void => {
    const original = originalLogOf(path);
    if (orElse(0, () => statSync(original).size) <= maxBytes) return;

    // The node has opened the file for appending, so it goes on writing at the new end.
    orElse(undefined, () => truncateSync(original, maxBytes));
    if (!wasCut) onCut(`was cut at its limit of ${maxBytes / 2 ** 20} MiB; let the node log less`);
    wasCut = true;
  };

  const stopPolling = poll(cut);
  return () => {
    stopPolling();
    cut();
  };
}
