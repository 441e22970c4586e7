// The menu "Export" of the timeline, which saves it as a picture, or saves its operations as a history file.
import { useState } from "preact/hooks";
import { messageOf } from "../../../../common/message-of.js";
import { plural } from "../format.js";
import { Button } from "../components.js";
import type { RunViewProperties } from "../view.js";
import { timeline } from "./controller.js";
import { historyFile, type ExportKind } from "./history-file.js";
import { pngOf } from "./picture.js";
import { operationsInView } from "./rows.js";

interface Properties extends RunViewProperties {
  /** The indices of the operations that the search has found, or null without a search. */
  readonly found: Int32Array | null;
}

/** Makes the browser save `content` as a file. No network is involved. */
function download(name: string, content: Blob): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

export function Export({ run, viewModel, found }: Properties) {
  const [status, setStatus] = useState("");
  const fileName = run.payload.run.id.replaceAll(/[^\w.-]+/g, "-").slice(0, 80);

  // Each export returns a line for the status: the name of its file, or why there is none.
  const runExport = async (save: () => Promise<string> | string): Promise<void> => {
    try {
      setStatus(await save());
    } catch (error) {
      setStatus(messageOf(error));
    }
  };

  const savePicture = async (): Promise<string> => {
    const snapshot = timeline.current?.snapshot();
    if (snapshot === undefined) return "the timeline is not drawn yet";
    download(`${fileName}.png`, await pngOf(snapshot));
    return `${fileName}.png`;
  };

  // `kind` is `these` for only the operations in view, or `their keys` for all operations on their keys up to the end
  // of the view (`history-file.ts`).
  const saveHistory = (kind: ExportKind): string => {
    const matches = found === null ? null : new Set(found);
    const chosen = operationsInView(run.operations, viewModel.view).filter((row) => matches?.has(row) ?? true);
    if (chosen.length === 0) return "no operation is in view";

    const file = historyFile(run, chosen, kind, viewModel.view.toNs);
    if (!file.ok) return file.problem;
    download(`${fileName}.jsonl`, new Blob([file.text], { type: "application/jsonl" }));
    return `${fileName}.jsonl, ${plural(file.operations, "operation")}`;
  };

  const choices: readonly (readonly [title: string, make: () => Promise<string> | string, about: string])[] = [
    ["Picture (PNG)", savePicture, "of the timeline as it is shown"],
    [
      "History to check",
      () => saveHistory("their keys"),
      "the whole run until the end of the view, on the keys of the operations in view or found there; for minos check",
    ],
    ["These operations", () => saveHistory("these"), "only those in view, or found there; they cannot be judged alone"],
  ];

  return (
    <details class="export">
      <summary>Export</summary>
      <div class="panel">
        {choices.map(([title, save, about]) => (
          <p key={title}>
            <Button onClick={() => void runExport(save)}>{title}</Button> <span class="muted">{about}</span>
          </p>
        ))}
        <p role="status">{status}</p>
      </div>
    </details>
  );
}
