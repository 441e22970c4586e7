// The faults with their four times, and for each the evidence by which it was confirmed.
import type { FaultRecord } from "../../../payload.js";
import { targetText } from "../faults.js";
import { duration, seconds } from "../format.js";
import { jumpToTimeline } from "../around.js";
import { Json, PlainButton, Section, Table, type Column } from "../parts.js";
import type { Viewed } from "../view.js";

const faultSigns = { confirmed: "✓", "still on": "◐", unconfirmed: "?", skipped: "∅" } as const;

type StageTime = "requestedNs" | "confirmedOnNs" | "healRequestedNs" | "confirmedOffNs";

/** When a stage was reached, and how long after the one before. */
function stage(name: string, time: StageTime, before?: StageTime): Column<FaultRecord> {
  const of = (fault: FaultRecord) => {
    const ns = fault[time];
    const after = before === undefined ? null : fault[before];
    if (ns === null) return <span class="muted">never</span>;
    return (
      <>
        {seconds(ns)}
        {after !== null && <span class="muted delta"> +{duration(ns - after)}</span>}
      </>
    );
  };
  return { name, cssClass: "number", of };
}

function Evidence({ fault }: { readonly fault: FaultRecord }) {
  return (
    <div class="evidence">
      {fault.evidence.map(({ stage, timeNs, evidence }) => (
        <div key={stage + String(timeNs)}>
          <h4>
            {stage === "void" ? "skipped" : stage} <span class="muted">{seconds(timeNs, 4)}</span>
          </h4>
          {evidence === null ? <p class="muted">no evidence</p> : <Json value={evidence} />}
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

export function Faults({ run, viewModel }: Viewed) {
  const { faults } = run.payload;
  const show = ({ requestedNs, confirmedOffNs, healRequestedNs }: FaultRecord): void => {
    viewModel.showAround(requestedNs, confirmedOffNs ?? healRequestedNs ?? requestedNs);
    jumpToTimeline();
  };
  const about = faults.length === 0 ? "none" : "confirmed at the target, never by an API's answer";
  return (
    <Section id="faults" title="Faults" about={about}>
      {faults.length > 0 && (
        <Table
          rows={faults}
          cssClassOf={({ state }) => (state === "confirmed" ? "" : "alarming")}
          columns={[
            { name: "#", cssClass: "number", of: ({ fault }) => fault },
            {
              name: "fault",
              isHead: true,
              of: (fault) => <PlainButton onClick={() => show(fault)}>{fault.title}</PlainButton>,
            },
            { name: "target", cssClass: "value", of: ({ targets }) => targetText(targets) },
            {
              name: "state",
              of: ({ state }) => (
                <span class={`state state-${state.replace(" ", "-")}`}>
                  <span aria-hidden="true">{faultSigns[state]}</span> {state}
                </span>
              ),
            },
            stage("requested", "requestedNs"),
            stage("confirmed on", "confirmedOnNs", "requestedNs"),
            stage("heal requested", "healRequestedNs"),
            stage("confirmed off", "confirmedOffNs", "healRequestedNs"),
          ]}
          more={{ name: "evidence", of: (fault) => <Evidence fault={fault} /> }}
        />
      )}
    </Section>
  );
}
