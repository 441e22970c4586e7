// Exports the timeline as a picture or as a history file.
import { useState } from "preact/hooks";
import { messageOf } from "../../../../common/message-of.js";
import { plural } from "../format.js";
import { Button } from "../parts.js";
import type { Viewed } from "../view.js";
import { timeline } from "./controller.js";
import { historyFile, type ExportKind } from "./history-file.js";
import { pngOf } from "./picture.js";
import { operationsInView } from "./rows.js";

interface Properties extends Viewed {
  readonly found: Int32Array | null;
}

/** Offers a file for download. The page creates it without a network. */
function download(name: string, content: Blob): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(content);
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

export function Export({ run, viewModel, found }: Properties) {
  const [status, setStatus] = useState("");
  const name = run.payload.run.id.replaceAll(/[^\w.-]+/g, "-").slice(0, 80);
  const guarded = async (make: () => Promise<string> | string): Promise<void> => {
    try {
      setStatus(await make());
    } catch (error) {
      setStatus(messageOf(error));
    }
  };
  const picture = async (): Promise<string> => {
    const pictured = timeline.current?.pictured();
    if (pictured === undefined) return "the timeline is not drawn yet";
    download(`${name}.png`, await pngOf(pictured));
    return `${name}.png`;
  };
  const history = (kind: ExportKind): string => {
    const wanted = found === null ? null : new Set(found);
    const chosen = operationsInView(run.operations, viewModel.view).filter((row) => wanted?.has(row) ?? true);
    if (chosen.length === 0) return "no operation is in view";
    const file = historyFile(run, chosen, kind, viewModel.view.toNs);
    if (!file.ok) return file.problem;
    download(`${name}.jsonl`, new Blob([file.text], { type: "application/jsonl" }));
    return `${name}.jsonl, ${plural(file.operations, "operation")}`;
  };
  const choices: readonly (readonly [title: string, make: () => Promise<string> | string, about: string])[] = [
    ["Picture (PNG)", picture, "of the timeline as it is shown"],
    [
      "History to check",
      () => history("their keys"),
      "the whole run until the end of the view, on the keys of the operations in view or found there; for minos check",
    ],
    ["These operations", () => history("these"), "only those in view, or found there; they cannot be judged alone"],
  ];
  return (
    <details class="export">
      <summary>Export</summary>
      <div class="panel">
        {choices.map(([title, make, about]) => (
          <p key={title}>
            <Button onClick={() => void guarded(make)}>{title}</Button> <span class="muted">{about}</span>
          </p>
        ))}
        <p role="status">{status}</p>
      </div>
    </details>
  );
}
