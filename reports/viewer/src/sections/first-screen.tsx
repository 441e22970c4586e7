// The top of the report, which a reader sees without scrolling. For a violation, it tells the story beside one picture,
// and the proof follows right below. For any other verdict, it gives the reason and the summary of the run.
import { useState } from "preact/hooks";
import type { Validity, Violation } from "../../../../checker/index.js";
import { isRecorded } from "../../../payload.js";
import type { Confirmation } from "../../../story/confirmation.js";
import { introductionOfLogLine } from "../../../story/phrases.js";
import type { Story } from "../../../story/story.js";
import { kindsOf, ownerSentences } from "../../../verdict-labels.js";
import { signPaths, verdictNames, verdictTitles } from "../../../verdict-labels.js";
import { Button, Drawing, PlainButton, Prose } from "../components.js";
import { Disclosure } from "../choices.js";
import { brokenPromiseOf, describeTrials, testedSystemOf } from "../facts.js";
import { plural } from "../format.js";
import { setTheme, type Theme } from "../palette.js";
import { isVirtual, type Run } from "../run.js";
import { showViolation } from "../show-in-timeline.js";
import { storyDrawingOf } from "../story-drawing.js";
import type { RunViewProperties, SectionProperties } from "../view.js";
import { SourcedStatement } from "./sourced.js";
import { Commands, SummaryOfRun } from "./summary.js";
import { Figure } from "./panels.js";

export function VerdictSign({ valid, size }: { readonly valid: Validity; readonly size: number }) {
  const { shape, mark } = signPaths[`${valid}`];
  return (
    <svg class="sign" width={size} height={size} viewBox="0 0 48 48" aria-hidden="true">
      <path d={shape} class="shape" />
      <path d={mark} class="mark" />
    </svg>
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

interface StoryProperties extends RunViewProperties {
  readonly story: Story;
}

/** A click on a lead shows the logs from this long before it until this long after it. */
const leadMarginNs = 1e8;

function Leads({ story, viewModel }: Omit<StoryProperties, "run">) {
  if (story.leads.length === 0) return null;
  const showInLogs = (timeNs: number): void => {
    viewModel.show(timeNs - leadMarginNs, timeNs + leadMarginNs);
    viewModel.jumpTo("logs");
  };

  return (
    <div class="leads">
      <h2>
        Leads <span class="muted">Unusual in this run, but not necessarily the cause</span>
      </h2>
      <ul>
        {story.leads.map(({ text, timeNs, evidence }) => (
          <li key={text}>
            <PlainButton title={text} onClick={() => showInLogs(timeNs)}>
              <span class="value">{text}</span>
            </PlainButton>
            <span class="muted">{evidence}</span>
          </li>
        ))}
      </ul>
    </div>
  );
}

const prose = (sentences: readonly string[]) => <Prose text={sentences.join(" ")} />;

/** The broken promise, and the faults that repeats have shown the failure to need. */
function ConfirmedSteps({ promise, steps, rate, log_lines: logLines }: Confirmation & { readonly promise: string }) {
  return (
    <div class="confirmed value-text">
      <p>{promise}</p>
      <h2>
        Confirmed{" "}
        <span class="muted">
          {steps.length === 0 ? "Without any fault, it" : "With these steps, it"} was broken in {rate}.
        </span>
      </h2>
      {steps.length > 0 && (
        <ol>
          {steps.map((step) => (
            <li key={step}>{prose([step])}</li>
          ))}
        </ol>
      )}
      {logLines.map((line) => (
        <p key={line} class="muted">
          {introductionOfLogLine(steps)} <code>{line}</code>
        </p>
      ))}
      <h2>What happened in this repeat</h2>
    </div>
  );
}

function StoryText({ circumstances, outcome, figure }: Story) {
  if (figure !== null) {
    return (
      <p class="circumstances value-text">
        <strong>{prose(outcome)}</strong> {prose(circumstances)}
      </p>
    );
  }

  return (
    <>
      <p class="sentence value-text">{outcome.join(" ")}</p>
      {circumstances.length > 0 && <p class="circumstances value-text">{circumstances.join(" ")}</p>}
    </>
  );
}

/** The remarks on the story, what is known about its violation from elsewhere, and where to look next. */
function StoryRemarks({ run, story, viewModel, violation }: StoryProperties & { readonly violation: Violation }) {
  const { verdict, plan, summary } = run.payload;
  const { documented, known } = violation;
  const isSuspicion = story.confirmation === null && story.faults.length > 0 && !isRecorded(plan) && !isVirtual(run);
  const suspicion = isSuspicion ? ["These faults are only suspects, until shrinking shows that they are needed."] : [];
  const remarks = [...describeTrials(violation), ...story.remarks, ...suspicion, ...summary.violations.notes];
  const reasonCount = verdict.unknown.length + verdict.warnings.length;

  const showTimeline = (): void => {
    showViolation(run, viewModel);
    viewModel.jumpTo("timeline");
  };
  const showLogs = (): void => {
    viewModel.showAround(story.fromNs, story.toNs);
    viewModel.jumpTo("logs");
  };

  return (
    <>
      {remarks.length > 0 && <p class="meanwhile value-text">{remarks.join(" ")}</p>}
      {documented && <SourcedStatement lead="The system documents this." {...documented} />}
      {known && <SourcedStatement lead="Known bug:" message={known.title} source={known.link} />}
      {reasonCount > 0 && (
        <Disclosure
          name="caveats"
          class="caveats"
          summary={<>{plural(reasonCount, "caveat")} about the rest of the run; the violation stands</>}
        >
          <UnknownReasons run={run} />
        </Disclosure>
      )}
      <p class="actions">
        <Button onClick={showTimeline}>Show it in the timeline</Button>
        {!isRecorded(plan) && !isVirtual(run) && <Button onClick={showLogs}>Show the logs of that time</Button>}
      </p>
      <Commands commands={summary.commands.filter(({ label }) => label === "next")} />
    </>
  );
}

/** The picture of the story, and its leads. */
function StoryEvidence({ run, story, viewModel }: StoryProperties) {
  const drawing = storyDrawingOf(run, story);
  if (drawing === null && story.leads.length === 0) return null;

  return (
    <div class="story-evidence">
      {drawing !== null && <Drawing {...drawing} />}
      <Leads story={story} viewModel={viewModel} />
    </div>
  );
}

/** The reason for a verdict without a violation, and the known bugs that explain why it is unknown. */
function Meaning({ run }: { readonly run: Run }) {
  const { verdict } = run.payload;
  // The map keeps one entry for each title, so that a known bug is named once however many reasons match it.
  const knownBugs = new Map(verdict.unknown.map(({ known }) => [known?.title, known]));

  return (
    <>
      <p class="sentence value-text">{run.payload.summary.headline}</p>
      {[...knownBugs.values()].map(
        (known) => known && <SourcedStatement lead="Known bug:" message={known.title} source={known.link} />,
      )}
      <UnknownReasons run={run} />
    </>
  );
}

export function FirstScreen({ run, story, viewModel }: SectionProperties) {
  const { verdict, plan } = run.payload;
  const [violation] = verdict.violations;
  const [firstKind, ...otherKinds] = kindsOf(verdict);
  const hasStory = story !== null && violation !== undefined;
  const system = testedSystemOf(run);
  const figure = story?.figure ?? null;
  const remarks = hasStory && <StoryRemarks run={run} story={story} viewModel={viewModel} violation={violation} />;
  // A sentence that tells the experiment holds for all repeats, so it stands above the steps, and not in the story of one.
  const title = violation?.experiment?.title;
  const { ofExperiment = [], ofRepeat = [] } = Object.groupBy(story?.outcome ?? [], (sentence) =>
    figure !== null && title !== undefined && sentence.startsWith(title) ? "ofExperiment" : "ofRepeat",
  );

  return (
    <header class="top">
      <div class="masthead">
        <span class="wordmark">Minos</span>
        {system !== null && <strong class="system value-text">{system}</strong>}
        <span class="value">{plan.name}</span>
        {!isRecorded(plan) && <span class="muted value">{run.payload.run.id}</span>}
        <ThemeButton />
      </div>
      <div class={`verdict verdict-${verdictNames[`${verdict.valid}`]}${figure === null ? "" : " of-id"}`}>
        <VerdictSign valid={verdict.valid} size={hasStory ? 40 : 64} />
        <div>
          <h1>
            {verdictTitles[`${verdict.valid}`]}
            {firstKind !== undefined && <span class="class">: {firstKind}</span>}
            {otherKinds.length > 0 && (
              <span class="more-classes">
                {hasStory ? ", and also " : ", "}
                {otherKinds.join(", ")}
              </span>
            )}
          </h1>
          {ofExperiment.length > 0 && (
            <p class="circumstances experiment value-text">
              <strong>{prose(ofExperiment)}</strong>
            </p>
          )}
          {hasStory && story.confirmation !== null && (
            <ConfirmedSteps {...story.confirmation} promise={brokenPromiseOf(run, violation)} />
          )}
          {hasStory ? <StoryText {...story} outcome={ofRepeat} /> : <Meaning run={run} />}
          {figure === null && remarks}
        </div>
        {hasStory && figure === null && <StoryEvidence run={run} story={story} viewModel={viewModel} />}
        {hasStory && figure !== null && (
          <>
            {story.advice.length > 0 && (
              <div class="story-advice">
                <h2>Advice</h2>
                <p class="value-text">{prose(story.advice)}</p>
              </div>
            )}
            <Figure {...figure} run={run} story={story} viewModel={viewModel} />
            <div class="below-ways">
              {remarks}
              <Leads story={story} viewModel={viewModel} />
            </div>
          </>
        )}
      </div>
      {!hasStory && <SummaryOfRun run={run} />}
    </header>
  );
}
