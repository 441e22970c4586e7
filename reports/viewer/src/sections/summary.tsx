// The summary of a run: a row of tiles with numbers, what it did not test, its plan, and the command that repeats it.
import { useState } from "preact/hooks";
import { areTransactions } from "../../../encoding/columns.js";
import { isRecorded } from "../../../payload.js";
import { figuresOf, isolationOf } from "../../../verdict-labels.js";
import { Button, Section } from "../components.js";
import { planPhrases, versionsOf } from "../facts.js";
import { isConfirmed } from "../faults.js";
import { count, duration, plural } from "../format.js";
import { isVirtual, type Run } from "../run.js";
import { notTestedSentences } from "./not-tested.js";
import { levelName } from "../level-meanings.js";

function CopyButton({ text }: { readonly text: string }) {
  const [copied, setCopied] = useState(false);
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
    setTimeout(() => setCopied(false), 1500);
  };
  return (
    <Button class="copy" onClick={() => void copy().catch(() => undefined)}>
      {copied ? "copied" : "copy"}
    </Button>
  );
}

/** The small text in the tile "length": when the run began, or else what kind of clock measured its length. */
function describeStart(run: Run): string {
  const { plan } = run.payload;
  if (isRecorded(plan)) return plan.clock.unit === "times" ? "by the file's clock" : "the file has no times";
  if (isVirtual(run)) return "of virtual time";
  return run.payload.run.startedAt.replace("T", " ").replace(/\.\d+Z$/, " UTC");
}

/** One tile in the row of numbers below the verdict. */
interface Fact {
  readonly name: string;
  readonly value: string;
  /** The small text below the value. */
  readonly detail: string;
  /** Whether the tile is highlighted as a problem. */
  readonly isAlarming?: boolean;
}

function operationsFact(run: Run): Fact {
  const { operations, ok, fail, info } = run.payload.verdict.counts;
  return {
    name: areTransactions(run.operations) ? "transactions" : "operations",
    value: count(operations),
    detail: `${count(ok)} ok · ${count(fail)} fail · ${count(info)} info`,
  };
}

function faultsFact({ payload: { plan, faults } }: Run): Fact | null {
  if (isRecorded(plan)) return null;
  const confirmed = faults.filter(isConfirmed).length;
  const value = `${confirmed} of ${faults.length}`;
  return { name: "faults confirmed", value, detail: "seen at their targets", isAlarming: confirmed < faults.length };
}

/** What was judged: several workloads, an isolation level, or a number of keys. */
function judgedFact(run: Run): Fact | null {
  const { workloads } = run.payload.verdict;
  if (workloads !== undefined) {
    const violated = workloads.filter(({ valid }) => valid === false).length;
    const unknown = workloads.filter(({ valid }) => valid === "unknown").length;
    const detail = `${violated} in violation · ${unknown} unknown`;
    return { name: "workloads judged", value: count(workloads.length), detail, isAlarming: violated + unknown > 0 };
  }

  const { level, valid } = isolationOf(run.payload.verdict) ?? {};
  if (level !== undefined) {
    const detail = `across ${plural(run.operations.keys.length, "key")}`;
    return { name: "checked for", value: levelName(level), detail, isAlarming: valid !== true };
  }
  if (run.keyRows.length === 0) return null;

  const invalidKeys = run.keyRows.filter((key) => key.valid === false).length;
  const unknownKeys = run.keyRows.filter((key) => key.valid === "unknown").length;
  const detail = `${count(invalidKeys)} in violation · ${count(unknownKeys)} unknown`;
  return { name: "keys judged", value: count(run.keyRows.length), detail, isAlarming: invalidKeys + unknownKeys > 0 };
}

/** The tile "test strength": whether the run met its requirements, such as a minimum number of operations. */
function strengthFact({ payload: { plan, verdict } }: Run): Fact {
  const name = "test strength";
  const missed = verdict.strength.filter(({ enough }) => !enough).length;
  // A violation is certain however weak the test was.
  if (verdict.valid === false) return { name, value: "not needed", detail: "the violation stands without it" };

  const isAlarming = missed > 0;
  if (isRecorded(plan))
    return { name, value: "not judged", detail: plural(verdict.strength.length, "measure"), isAlarming };

  // `not-asked` marks a requirement that does not apply to this run.
  const required = verdict.strength.filter(({ bound }) => bound !== null && bound.kind !== "not-asked").length;
  const detail = `${required - missed} of ${plural(required, "requirement")} met`;
  return { name, value: isAlarming ? "too weak" : "sufficient", detail, isAlarming };
}

function Facts({ run }: { readonly run: Run }) {
  const figures = figuresOf(run.payload.verdict).map(({ name, value, unit = "", detail = "" }): Fact => ({
    name,
    value: `${value} ${unit}`,
    detail,
  }));
  const length: Fact = {
    name: "length",
    value: run.payload.endNs > 0 ? duration(run.endNs) : "none",
    detail: describeStart(run),
  };
  const facts = [operationsFact(run), faultsFact(run), judgedFact(run), ...figures, strengthFact(run), length];

  return (
    <dl class="facts">
      {facts
        .filter((fact) => fact !== null)
        .map(({ name, value, detail, isAlarming }) => (
          <div key={name} class={isAlarming ? "alarming" : ""}>
            <dt>{name}</dt>
            <dd>
              <strong>{value}</strong>
              <span>{detail}</span>
            </dd>
          </div>
        ))}
    </dl>
  );
}

export function SummaryOfRun({ run }: { readonly run: Run }) {
  const { verdict, rerun } = run.payload;
  const notTested = notTestedSentences(verdict);

  return (
    <>
      <Facts run={run} />
      {notTested.length > 0 && (
        <details class="unseen">
          <summary>What this run did not test ({notTested.length})</summary>
          <ul>
            {notTested.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </details>
      )}
      <p class="plan">{[...planPhrases(run.payload), ...versionsOf(run)].join(" · ")}</p>
      <p class="rerun">
        <span class="muted">rerun:</span> <code>{rerun}</code> <CopyButton text={rerun} />
      </p>
    </>
  );
}

/** The summary as a section of its own, for a page whose first screen belongs to a violation. */
export function Summary({ run }: { readonly run: Run }) {
  return (
    <Section id="summary" title="Summary">
      <SummaryOfRun run={run} />
    </Section>
  );
}
