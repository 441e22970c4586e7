// The section "Leaders": a table that says which node led which replica group, from when, and for how long. Each row is
// a term, a span of time in which one node claimed to lead. Its ballot is Paxos' name for Raft's term number.
import { useMemo } from "preact/hooks";
import { duration, seconds } from "../format.js";
import { leaderTerms } from "../leader-terms.js";
import { Table } from "../table.js";
import { PlainButton, Section } from "../components.js";
import type { RunViewProperties } from "../view.js";

/** A click on the start of a term shows this much time before and after it in the timeline. */
const marginNs = 1e9;

export function Leaders({ run, viewModel }: RunViewProperties) {
  const { groups } = run.payload;
  const terms = useMemo(() => leaderTerms(groups, run.endNs), [run]);

  const showInTimeline = (timeNs: number): void => {
    viewModel.show(timeNs - marginNs, timeNs + marginNs);
    viewModel.jumpTo("timeline");
  };
  const about =
    groups.length === 0
      ? "no status samples in this run"
      : "sampled from each node's status; two at once are not yet an error";

  return (
    <Section id="leaders" title="Leaders" about={about}>
      {terms.length > 0 && (
        <Table
          cssClass="fit"
          rows={terms}
          limit={{ rows: 10, noun: "change" }}
          columns={[
            {
              name: "first seen",
              cssClass: "number",
              cell: ({ fromNs }) => <PlainButton onClick={() => showInTimeline(fromNs)}>{seconds(fromNs)}</PlainButton>,
            },
            { name: "for", cssClass: "number", cell: ({ fromNs, toNs }) => duration(toNs - fromNs) },
            { name: "group", cell: ({ group }) => group },
            { name: "node", cssClass: "value", cell: ({ node }) => node },
            { name: "ballot", cssClass: "value", cell: ({ ballot }) => ballot },
          ]}
        />
      )}
    </Section>
  );
}
