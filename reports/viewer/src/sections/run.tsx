// Who led which group, and where and how the run happened.
import { useMemo } from "preact/hooks";
import { jumpToTimeline } from "../around.js";
import { duration, seconds } from "../format.js";
import { Json, PlainButton, Section, Table } from "../parts.js";
import type { Viewed } from "../view.js";

export function Leaders({ run, viewModel }: Viewed) {
  const { groups } = run.payload;
  const changes = useMemo(
    () =>
      groups
        .flatMap(({ group, nodes }) =>
          nodes.flatMap(({ node, records }) =>
            records.flatMap(({ role, timeNs, ballot }, index) => {
              if (role !== "leader" || records[index - 1]?.role === "leader") return [];
              const end = records.slice(index).find((later) => later.role !== "leader");
              return [{ group, node, fromNs: timeNs, toNs: end?.timeNs ?? run.endNs, ballot }];
            }),
          ),
        )
        .sort((a, b) => a.fromNs - b.fromNs),
    [groups, run],
  );
  const show = (ns: number): void => {
    viewModel.show(ns - 1e9, ns + 1e9);
    jumpToTimeline();
  };
  const about =
    groups.length === 0
      ? "no status samples in this run"
      : "sampled from each node's status; two at once are not yet an error";
  return (
    <Section id="leaders" title="Leaders" about={about}>
      {changes.length > 0 && (
        <Table
          kind="fit"
          rows={changes}
          first={{ rows: 10, what: "change" }}
          columns={[
            {
              name: "from",
              cssClass: "number",
              of: ({ fromNs }) => <PlainButton onClick={() => show(fromNs)}>{seconds(fromNs)}</PlainButton>,
            },
            { name: "for", cssClass: "number", of: ({ fromNs, toNs }) => duration(toNs - fromNs) },
            { name: "group", of: ({ group }) => group },
            { name: "node", cssClass: "value", of: ({ node }) => node },
            { name: "ballot", cssClass: "value", of: ({ ballot }) => ballot },
          ]}
        />
      )}
    </Section>
  );
}

export function Environment({ run }: Pick<Viewed, "run">) {
  const { environment, plan } = run.payload;
  return (
    <Section id="environment" title="Run">
      <details>
        <summary>environment: versions, hashes, every option and where it came from</summary>
        <Json value={environment} />
      </details>
      <details>
        <summary>plan</summary>
        <Json value={plan} />
      </details>
    </Section>
  );
}
