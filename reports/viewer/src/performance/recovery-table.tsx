// The table of recovery times: how soon after each heal (the end of a fault) the first node, and then every node,
// answered again. `recovery.ts` computes the rows.
import { useMemo } from "preact/hooks";
import { targetText } from "../faults.js";
import { duration, seconds } from "../format.js";
import type { Run } from "../run.js";
import { Table, type Column } from "../table.js";
import { recoveries, type Recovery } from "./recovery.js";

const waitText = (ns: number | null): string => (ns === null ? "never" : duration(ns));

const everyNodeColumn: Column<Recovery> = {
  name: "every node after",
  cssClass: "number",
  cell: ({ everyNodeNs }) => waitText(everyNodeNs),
};

export function RecoveryTable({ run }: { readonly run: Run }) {
  const rows = useMemo(() => recoveries(run.operations, run.faults, run.endNs), [run]);
  if (rows.length === 0) return null;
  return (
    <>
      <h3>After each heal</h3>
      <Table
        id="recovery"
        caption="From the confirmed heal to the first answer to an operation that was sent after it; never: the run ended first"
        rows={rows}
        columns={[
          { name: "#", cssClass: "number", cell: ({ fault }) => fault.record.fault },
          {
            name: "fault",
            isHead: true,
            cell: ({ fault: { record } }) => (
              <>
                {record.title} <span class="muted value">{targetText(record.targets)}</span>
              </>
            ),
          },
          { name: "healed at", cssClass: "number", cell: ({ healNs }) => seconds(healNs) },
          { name: "first answer after", cssClass: "number", cell: ({ firstAnswerNs }) => waitText(firstAnswerNs) },
          ...(run.operations.nodes.length === 0 ? [] : [everyNodeColumn]),
          {
            name: "note",
            cssClass: "value",
            cell: ({ silent, others }) => [
              silent.length > 0 && `no answer from ${silent.join(", ")}. `,
              others.length > 0 && `overlaps fault ${others.join(", ")}`,
            ],
          },
        ]}
      />
    </>
  );
}
