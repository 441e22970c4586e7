// The table of recovery times: how soon the first node and all nodes answered after each heal.
import { useMemo } from "preact/hooks";
import { targetText } from "../faults.js";
import { duration, seconds } from "../format.js";
import type { Run } from "../load.js";
import { Table, type Column } from "../parts.js";
import { recoveries, type Recovery } from "./recovery.js";

const after = (ns: number | null): string => (ns === null ? "never" : duration(ns));

const everyNode: Column<Recovery> = {
  name: "every node after",
  cssClass: "number",
  of: ({ everyNodeNs }) => after(everyNodeNs),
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
          { name: "#", cssClass: "number", of: ({ fault }) => fault.record.fault },
          {
            name: "fault",
            isHead: true,
            of: ({ fault: { record } }) => (
              <>
                {record.title} <span class="muted value">{targetText(record.targets)}</span>
              </>
            ),
          },
          { name: "healed at", cssClass: "number", of: ({ healNs }) => seconds(healNs) },
          { name: "first answer after", cssClass: "number", of: ({ firstAnswerNs }) => after(firstAnswerNs) },
          ...(run.operations.nodes.length === 0 ? [] : [everyNode]),
          {
            name: "note",
            cssClass: "value",
            of: ({ silent, others }) => [
              silent.length > 0 && `no answer from ${silent.join(", ")}. `,
              others.length > 0 && `overlaps fault ${others.join(", ")}`,
            ],
          },
        ]}
      />
    </>
  );
}
