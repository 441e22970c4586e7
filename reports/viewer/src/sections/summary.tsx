// The summary of a run: a row of tiles with numbers, what it did not test, its plan, and the commands that it offers.
import { useState } from "preact/hooks";
import type { Validity } from "../../../../checker/index.js";
import { areTransactions } from "../../../encoding/columns.js";
import { isRecorded } from "../../../payload.js";
import type { OfferedCommand, StrengthStanding, Tally } from "../../../summary.js";
import { figuresOf, isolationOf } from "../../../verdict-labels.js";
import { Button, Section } from "../components.js";
import { Disclosure } from "../choices.js";
import { planPhrases, versionsOf } from "../facts.js";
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

export function Commands({ commands }: { readonly commands: readonly OfferedCommand[] }) {
  return commands.map(({ label, command }) => (
    <p key={label} class={`command ${label}`}>
      <span class="muted">{label}:</span> <code>{command}</code> <CopyButton text={command} />
    </p>
  ));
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
  const { operations, ok, fail, info } = run.payload.summary.counts;
  return {
    name: areTransactions(run.operations) ? "transactions" : "operations",
    value: count(operations),
    detail: `${count(ok)} ok · ${count(fail)} fail · ${count(info)} info`,
  };
}

function faultsFact({ payload: { plan, summary } }: Run): Fact | null {
  if (isRecorded(plan)) return null;
  const { confirmed, recorded } = summary.faults;
  const value = `${confirmed} of ${recorded}`;
  return { name: "faults confirmed", value, detail: "seen at their targets", isAlarming: confirmed < recorded };
}

function tallyFact(name: string, { judged, violated, unknown }: Tally, valid: Validity): Fact | null {
  if (judged === 0) return null;
  const isAlarming = violated + unknown > 0;
  const detail =
    valid === "unknown" && !isAlarming
      ? "none in violation, but the run is unknown"
      : `${count(violated)} in violation · ${count(unknown)} unknown`;
  return { name, value: count(judged), detail, isAlarming };
}

/** What was judged: several workloads, an isolation level, or a number of keys. */
function judgedFact({ payload: { verdict, summary }, operations }: Run): Fact | null {
  if (verdict.workloads !== undefined) return tallyFact("workloads judged", summary.workloads, verdict.valid);

  const { level, valid } = isolationOf(verdict) ?? {};
  if (level === undefined) return tallyFact("keys judged", summary.keys, verdict.valid);
  const detail = `across ${plural(operations.keys.length, "key")}`;
  return { name: "checked for", value: levelName(level), detail, isAlarming: valid !== true };
}

/** The tile "test strength": whether the run met its requirements, such as a minimum number of operations. */
function strengthFact({ payload: { summary, verdict } }: Run): Fact {
  const { standing, met, required } = summary.strength;
  const ofRequirements = `${met} of ${plural(required, "requirement")} met`;
  const details: Record<StrengthStanding, string> = {
    sufficient: ofRequirements,
    "too weak": met < required ? ofRequirements : "for the reasons above",
    "not shown": "the run is unknown",
    "not needed": "the violation stands without it",
    "not judged": plural(verdict.strength.length, "measure"),
  };
  return { name: "test strength", value: standing, detail: details[standing], isAlarming: standing === "too weak" };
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
  const { verdict, summary } = run.payload;
  const notTested = notTestedSentences(verdict);

  return (
    <>
      <Facts run={run} />
      {notTested.length > 0 && (
        <Disclosure name="not-tested" class="unseen" summary={<>What this run did not test ({notTested.length})</>}>
          <ul>
            {notTested.map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </Disclosure>
      )}
      <p class="plan">{[...planPhrases(run.payload), ...versionsOf(run)].join(" · ")}</p>
      <Commands commands={summary.commands} />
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
