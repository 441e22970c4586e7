// The first screen: the verdict, its reason, the plan, and the command that repeats the run.
import { useState } from "preact/hooks";
import type { Validity, Violation } from "../../../../checker/index.js";
import { isRecorded } from "../../../payload.js";
import { figuresOf, isolationOf, kindsOf, meaningOf } from "../../../verdict-labels.js";
import { signPaths, verdictNames, verdictTitles } from "../../../verdict-labels.js";
import { faultsAround, outageOf, planPhrases, promiseOf, versionsOf } from "../facts.js";
import { isConfirmed, type Span } from "../faults.js";
import { count, duration, plural } from "../format.js";
import { isVirtual, type Run } from "../load.js";
import { setTheme, type Theme } from "../palette.js";
import { jumpToTimeline, showViolation } from "../around.js";
import { Button, PlainButton } from "../parts.js";
import type { Viewed } from "../view.js";
import { areTransactions } from "../../../columns.js";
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

function Sourced({ lead, message, source }: Readonly<Record<"lead" | "message" | "source", string>>) {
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

function Copy({ text }: { readonly text: string }) {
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

/** When the run began. A simulation's start date is arbitrary, so it is not shown. */
function whenOf(run: Run): string {
  const { plan } = run.payload;
  if (isRecorded(plan)) return plan.clock.unit === "times" ? "by the file's clock" : "the file has no times";
  if (isVirtual(run)) return "of virtual time";
  return run.payload.run.startedAt.replace("T", " ").replace(/\.\d+Z$/, " UTC");
}

type Fact = readonly [name: string, value: string, detail: string, isAlarming?: boolean];

function judgedOf(run: Run): Fact {
  const { level, valid } = isolationOf(run.payload.verdict) ?? {};
  if (level !== undefined)
    return ["checked for", levelName(level), `across ${plural(run.operations.keys.length, "key")}`, valid !== true];
  const invalidKeys = run.keyRows.filter((key) => key.valid === false).length;
  const unknownKeys = run.keyRows.filter((key) => key.valid === "unknown").length;
  const detail = `${count(invalidKeys)} in violation · ${count(unknownKeys)} unknown`;
  return ["keys judged", count(run.keyRows.length), detail, invalidKeys + unknownKeys > 0];
}

function Facts({ run }: { readonly run: Run }) {
  const { plan, verdict, faults } = run.payload;
  const confirmed = faults.filter(isConfirmed).length;
  const weak = verdict.strength.filter(({ enough }) => !enough).length;
  const required = verdict.strength.filter(({ bound }) => bound !== null && bound.kind !== "not-asked").length;
  const share = `${confirmed} of ${faults.length}`;
  const broken: Fact = ["faults confirmed", share, "seen at their targets", confirmed < faults.length];
  const facts: readonly Fact[] = [
    [
      areTransactions(run.operations) ? "transactions" : "operations",
      count(verdict.counts.operations),
      `${count(verdict.counts.ok)} ok · ${count(verdict.counts.fail)} fail · ${count(verdict.counts.info)} info`,
    ],
    ...(isRecorded(plan) ? [] : [broken]),
    ...(run.keyRows.length === 0 && isolationOf(verdict) === undefined ? [] : [judgedOf(run)]),
    ...figuresOf(verdict).map(({ name, value, unit = "", detail = "" }): Fact => [name, `${value} ${unit}`, detail]),
    [
      "test strength",
      isRecorded(plan) ? "not judged" : weak === 0 ? "sufficient" : "too weak",
      isRecorded(plan)
        ? plural(verdict.strength.length, "measure")
        : `${required - weak} of ${plural(required, "requirement")} met`,
      weak > 0,
    ],
    ["length", run.payload.endNs > 0 ? duration(run.endNs) : "none", whenOf(run)],
  ];
  return (
    <dl class="facts">
      {facts.map(([name, value, detail, alarming]) => (
        <div key={name} class={alarming ? "alarming" : ""}>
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

function ThemeButton() {
  const [theme, set] = useState<Theme>("auto");
  const next = ({ auto: "dark", dark: "light", light: "auto" } as const)[theme];
  const change = (): void => [setTheme, set].forEach((apply) => apply(next));
  return (
    <Button class="theme" onClick={change}>
      {theme === "auto" ? "◐ auto" : theme === "dark" ? "● dark" : "○ light"}
    </Button>
  );
}

/** Why the verdict is unknown, and what to keep in mind. */
function UnknownReasons({ run }: { readonly run: Run }) {
  const { unknown, warnings } = run.payload.verdict;
  const [first, ...others] = unknown;
  const advice = first?.advice === undefined ? [] : { code: "advice", message: first.advice };
  const all = [first ?? [], advice, others, warnings.map((message) => ({ code: "warning", message }))].flat();
  if (all.length === 0) return null;
  return (
    <ul class="reasons">
      {all.map(({ code, message }) => (
        <li key={message} class={code}>
          <span class="code">{code}</span> <span class="value-text">{message}</span>
        </li>
      ))}
    </ul>
  );
}

/** The context of a violation: the promise, the last faults, the number of violations, and caveats. */
function Beside({ run, viewModel, violation }: Viewed & { readonly violation: Violation }) {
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

export function Top({ run, viewModel }: Viewed) {
  const { verdict, plan, rerun } = run.payload;
  const [first] = verdict.violations;
  const [primary, ...others] = kindsOf(verdict);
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
            {primary !== undefined && <span class="class">: {primary}</span>}
            {others.length > 0 && (
              <span class="more-classes">
                {first === undefined ? ", " : ", then "}
                {others.join(", ")}
              </span>
            )}
          </h1>
          <p class="sentence value-text">{first === undefined ? meaningOf(verdict) : first.message}</p>
          {first?.documented !== undefined && <Sourced lead="The system documents this." {...first.documented} />}
          {[...new Map(verdict.violations.map(({ known }) => [known?.title, known])).values()].map(
            (known) => known && <Sourced lead="Known bug:" message={known.title} source={known.link} />,
          )}
          {first ? <Beside run={run} viewModel={viewModel} violation={first} /> : <UnknownReasons run={run} />}
        </div>
      </div>
      <Facts run={run} />
      {notTestedSentences(verdict).length > 0 && (
        <details class="unseen">
          <summary>What this run did not test ({notTestedSentences(verdict).length})</summary>
          <ul>
            {notTestedSentences(verdict).map((text) => (
              <li key={text}>{text}</li>
            ))}
          </ul>
        </details>
      )}
      <p class="plan">{[...planPhrases(run.payload), ...versionsOf(run)].join(" · ")}</p>
      <p class="rerun">
        <span class="muted">rerun:</span> <code>{rerun}</code> <Copy text={rerun} />
      </p>
    </header>
  );
}
