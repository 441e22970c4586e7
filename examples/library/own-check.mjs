// An extension of your own: no node's snapshot may reach beyond the entries that the node has decided.
// Run it with: node own-check.mjs
import { faults, run, simulation, store, workloads } from "minos-suite";
import { checker, history, install } from "minos-suite/extension";

const { defineEvent, isInteger, isString, object } = history;
const { defineCause, unknownReason } = checker;

// The evidence goes into the history as events of this kind.
const position = defineEvent({
  what: "snapshot-position",
  detail: object({ node: isString, snapshot: isInteger, decided: isInteger }),
  mark: () => "none",
});

// A check that could not look must not say "valid".
const noPosition = defineCause("no-snapshot-position", {
  owner: "setup",
  code: "vacuous",
  meaning: "No node has reported how far its snapshot reaches.",
  advice: "let `status` return snapshotIndex and decidedIndex",
});

const withinLog = {
  name: "snapshots within the log",
  check({ events }) {
    const positions = position.in(events);
    if (positions.length === 0)
      return { valid: "unknown", unknown: [unknownReason(noPosition.name, "no node has reported a snapshot")] };

    const ahead = positions.find(({ detail }) => detail.snapshot > detail.decided);
    if (ahead === undefined) return { valid: true };

    const { node, snapshot, decided } = ahead.detail;
    const message = `${node} has a snapshot up to entry ${snapshot}, and has decided only ${decided} entries.`;
    return { valid: false, violations: [{ class: "snapshot ahead of log", message, timeNs: ahead.time }] };
  },
};

function observe({ recording }) {
  return {
    checker: withinLog,
    onStatus({ node, status }) {
      for (const { snapshotIndex: snapshot, decidedIndex: decided } of status?.groups ?? []) {
        if (snapshot !== undefined && decided !== undefined) recording.record(position.of({ node, snapshot, decided }));
      }
    },
  };
}

const panel = {
  id: "snapshots",
  title: "Snapshots",
  contentOf({ others }) {
    const lastByNode = new Map(position.in(others).map(({ detail }) => [detail.node, detail]));
    if (lastByNode.size === 0) return null;

    const rows = [...lastByNode.values()].map(({ node, snapshot, decided }) => [node, snapshot, decided]);
    const table = { columns: ["node", "snapshot", "decided"], rows };
    return { paragraphs: ["These are the last positions that the nodes have reported."], table };
  },
};

install({ name: "snapshots", events: [position], causes: [noPosition], observe, panels: [panel] });

const test = { system: await store(), on: simulation(), workload: workloads.register, nodes: 3, seed: 1 };
const { verdict, report } = await run({ ...test, nemesis: faults("kill"), load: { timeLimitMs: 15_000 } });
console.log(`${verdict.summary}\n${report}`);
