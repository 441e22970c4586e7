// The top of the report, which a reader sees without scrolling: the verdict and its reason, a row of tiles with
// numbers, the plan of the run, and the command that repeats it.
import { useState } from "preact/hooks";
import type { Validity, Violation } from "../../../../checker/index.js";
import { isRecorded } from "../../../payload.js";
import { figuresOf, isolationOf, kindsOf, meaningOf, ownerSentences } from "../../../verdict-labels.js";
import { signPaths, verdictNames, verdictTitles } from "../../../verdict-labels.js";
import { faultsAround, outageOf, planPhrases, promiseOf, versionsOf } from "../facts.js";
import { isConfirmed, type Span } from "../faults.js";
import { count, duration, plural } from "../format.js";
import { isVirtual, type Run } from "../run.js";
import { setTheme, type Theme } from "../palette.js";
import { jumpToTimeline, showViolation } from "../show-in-timeline.js";
import { Button, PlainButton } from "../components.js";
import type { RunViewProperties } from "../view.js";
import { areTransactions } from "../../../encoding/columns.js";
import { levelName } from "../transactions/levels.js";
import { notTestedSentences } from "./not-tested.js";

export function VerdictSign({ valid, size }: { readonly valid: Validity; readonly size: number }) {
  const { shape, mark } = signPaths[`${valid}`];
  return (
    <svg class="sign" width={size} height={size} viewBox="0 0 48 48" aria-hidden="true">
      <path d={shape} class="shape" />
      <path d={mark} class="mark" />
    </svg>
  );
}

interface SourcedProperties {
  /** The bold words that begin the paragraph. */
  readonly lead: string;
  readonly message: string;
  /** Where the statement comes from. Only an `https://` address becomes a link. */
  readonly source: string;
}

/** A statement about a violation, such as that it is a known bug, with its source. */
function SourcedStatement({ lead, message, source }: SourcedProperties) {
  const link = (
    <a href={source} rel="noreferrer">
      Source
    </a>
  );
  return (
    <p class="meanwhile value-text">
      <strong>{lead}</strong> {message} {source.startsWith("https://") ? link : source}
    </p>
  );
}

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

const themeLabels = { auto: "◐ auto", dark: "● dark", light: "○ light" } as const;
const nextThemes = { auto: "dark", dark: "light", light: "auto" } as const;

function ThemeButton() {
  const [theme, setShownTheme] = useState<Theme>("auto");
  const switchTheme = (): void => {
    setTheme(nextThemes[theme]);
    setShownTheme(nextThemes[theme]);
  };

  return (
    <Button class="theme" onClick={switchTheme}>
      {themeLabels[theme]}
    </Button>
  );
}

/** Lists why the verdict is unknown, with the advice for the first reason and whose problem it is, and then the run's warnings. */
function UnknownReasons({ run }: { readonly run: Run }) {
  const { unknown, owner, warnings } = run.payload.verdict;
  const [first, ...others] = unknown;
  const advice = first?.advice === undefined ? [] : { code: "advice", message: first.advice };
  const problem = owner === undefined ? [] : { code: "problem", message: ownerSentences[owner] };
  // Each `[]` stands for a missing item, and vanishes in `flat`.
  const reasons = [
    first ?? [],
    problem,
    advice,
    others,
    warnings.map((message) => ({ code: "warning", message })),
  ].flat();
  if (reasons.length === 0) return null;
  return (
    <ul class="reasons">
      {reasons.map(({ code, message }) => (
        <li key={message} class={code}>
          <span class="code">{code}</span> <span class="value-text">{message}</span>
        </li>
      ))}
    </ul>
  );
}

/**
 * The context of a violation: the guarantee that it breaks, the last faults, and the number of violations. Warnings,
 * and the reasons why other parts of the run could not be judged, follow as "caveats".
 */
function ViolationContext({ run, viewModel, violation }: RunViewProperties & { readonly violation: Violation }) {
  const { verdict } = run.payload;
  const show = ({ fromNs, toNs }: Span): void => {
    viewModel.showAround(fromNs, toNs);
    jumpToTimeline();
  };
  const reasonCount = verdict.unknown.length + verdict.warnings.length;
  return (
    <>
      <p class="meanwhile">
        {promiseOf(run, violation)}{" "}
        {verdict.violations.length > 1 && (
          <span>{plural(verdict.violations.length, "violation")} in all; this is the first. </span>
        )}
        {outageOf(run, violation)?.message}{" "}
        {faultsAround(run, violation).map(({ fault, message }) => (
          <PlainButton key={fault.record.fault} onClick={() => show(fault)}>
            {message}
          </PlainButton>
        ))}
      </p>
      {reasonCount > 0 && (
        <details class="caveats">
          <summary>{plural(reasonCount, "caveat")} about the rest of the run; the violation stands</summary>
          <UnknownReasons run={run} />
        </details>
      )}
      <p class="actions">
        <a class="button" href="#why">
          See why
        </a>
        <Button
          onClick={() => {
            showViolation(run, viewModel);
            jumpToTimeline();
          }}
        >
          Show it in the timeline
        </Button>
      </p>
    </>
  );
}

export function FirstScreen({ run, viewModel }: RunViewProperties) {
  const { verdict, plan, rerun } = run.payload;
  const [firstViolation] = verdict.violations;
  const [firstKind, ...otherKinds] = kindsOf(verdict);
  // The map keeps one entry for each title, so that a known bug is named once however many violations match it.
  const knownBugs = new Map([...verdict.violations, ...verdict.unknown].map(({ known }) => [known?.title, known]));
  const notTested = notTestedSentences(verdict);

  return (
    <header class="top">
      <div class="masthead">
        <span class="wordmark">Minos</span>
        <span class="value">{plan.name}</span>
        {!isRecorded(plan) && <span class="muted value">{run.payload.run.id}</span>}
        <ThemeButton />
      </div>
      <div class={`verdict verdict-${verdictNames[`${verdict.valid}`]}`}>
        <VerdictSign valid={verdict.valid} size={64} />
        <div>
          <h1>
            {verdictTitles[`${verdict.valid}`]}
            {firstKind !== undefined && <span class="class">: {firstKind}</span>}
            {otherKinds.length > 0 && (
              <span class="more-classes">
                {firstViolation === undefined ? ", " : ", then "}
                {otherKinds.join(", ")}
              </span>
            )}
          </h1>
          <p class="sentence value-text">
            {firstViolation === undefined ? meaningOf(verdict) : firstViolation.message}
          </p>
          {firstViolation?.documented !== undefined && (
            <SourcedStatement lead="The system documents this." {...firstViolation.documented} />
          )}
          {[...knownBugs.values()].map(
            (known) => known && <SourcedStatement lead="Known bug:" message={known.title} source={known.link} />,
          )}
          {firstViolation ? (
            <ViolationContext run={run} viewModel={viewModel} violation={firstViolation} />
          ) : (
            <UnknownReasons run={run} />
          )}
        </div>
      </div>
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
    </header>
  );
}
