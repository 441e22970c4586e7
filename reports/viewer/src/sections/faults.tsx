// The section "Faults". A fault passes four stages: Minos requests it, confirms at the target that it acts, requests
// its end (the heal), and confirms that it is over. The table shows the time of each stage. A row expands to the
// evidence, which is what Minos observed at each stage, such as that a killed process has exited.
import type { FaultRecord } from "../../../payload.js";
import { targetText } from "../faults.js";
import { duration, seconds } from "../format.js";
import { Table, type Column } from "../table.js";
import { Json, PlainButton, Section } from "../components.js";
import type { RunViewProperties } from "../view.js";

const faultSigns = { confirmed: "✓", "still on": "◐", "end unconfirmed": "◐", unconfirmed: "?", skipped: "∅" } as const;

type StageTime = "requestedNs" | "confirmedOnNs" | "healRequestedNs" | "confirmedOffNs";

/** A column with the time at which a stage was reached, and how long that was after the previous stage. */
function stageColumn(name: string, time: StageTime, previous?: StageTime): Column<FaultRecord> {
  const cell = (fault: FaultRecord) => {
    const ns = fault[time];
    const previousNs = previous === undefined ? null : fault[previous];
    if (ns === null) return <span class="muted">never</span>;
    return (
      <>
        {seconds(ns)}
        {previousNs !== null && <span class="muted delta"> +{duration(ns - previousNs)}</span>}
      </>
    );
  };
  return { name, cssClass: "number", cell };
}

function Evidence({ fault }: { readonly fault: FaultRecord }) {
  return (
    <div class="evidence">
      {fault.evidence.map(({ stage, timeNs, evidence }) => (
        <div key={stage + String(timeNs)}>
          <h4>
            {stage === "void" ? "skipped" : stage} <span class="muted">{seconds(timeNs, 4)}</span>
          </h4>
          <Json value={evidence} />
        </div>
      ))}
      <div>
        <h4>as planned</h4>
        <Json value={fault.spec} />
        <p class="muted value">{fault.targets.join(", ")}</p>
      </div>
    </div>
  );
}

export function Faults({ run, viewModel }: RunViewProperties) {
  const { faults } = run.payload;
  const show = ({ requestedNs, confirmedOffNs, healRequestedNs }: FaultRecord): void => {
    viewModel.showAround(requestedNs, confirmedOffNs ?? healRequestedNs ?? requestedNs);
    viewModel.jumpTo("timeline");
  };
  const about = faults.length === 0 ? "none" : "confirmed at the target, never by an API's answer";

  return (
    <Section id="faults" title="Faults" about={about}>
      {faults.length > 0 && (
        <Table
          rows={faults}
          cssClassOf={({ state }) => (state === "confirmed" ? "" : "alarming")}
          columns={[
            { name: "#", cssClass: "number", cell: ({ fault }) => fault },
            {
              name: "fault",
              isHead: true,
              cell: (fault) => <PlainButton onClick={() => show(fault)}>{fault.title}</PlainButton>,
            },
            { name: "target", cssClass: "value", cell: ({ targets }) => targetText(targets) },
            {
              name: "state",
              cell: ({ state }) => (
                <span class={`state state-${state.replace(" ", "-")}`}>
                  <span aria-hidden="true">{faultSigns[state]}</span> {state}
                </span>
              ),
            },
            stageColumn("requested", "requestedNs"),
            stageColumn("confirmed on", "confirmedOnNs", "requestedNs"),
            stageColumn("heal requested", "healRequestedNs"),
            stageColumn("confirmed off", "confirmedOffNs", "healRequestedNs"),
          ]}
          details={{ name: "evidence", cell: (fault) => <Evidence fault={fault} /> }}
        />
      )}
    </Section>
  );
}
