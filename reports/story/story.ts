// Tells the *story* of a run's first violation: a few plain sentences on what broke, and on what led to that. For example:
//
//   n1, the replaced leader, returned an old value of k16. A write through n2 had replaced that value 1.99 s before
//   the read began. At first, n1 was the leader, and n2 and n3 followed it. At 5.000 s, Minos paused n1 for 3.50 s.
//   n2 was first seen leading at 6.400 s.
//
// The page, the picture, the Markdown, the terminal and the page of a hunt all show this one story. It states only what
// was recorded, and never says that one thing has caused another. An extension may tell a story anew
// (`retell` in ../extension.ts).
import type { Violation } from "../../checker/index.js";
import type { ReportedKinds } from "../encode-payload.js";
import { logEntriesOf, type LogTable } from "../logs/entries.js";
import { brokenPromiseOf, outageOf } from "../viewer/src/facts.js";
import type { Span } from "../viewer/src/faults.js";
import type { Run } from "../viewer/src/run.js";
import {
  describeFailedWrites,
  describeIndeterminate,
  describeWrongAnswer,
  indeterminateWritesOf,
  nameInLogs,
} from "./answer.js";
import { describeMachine, describeReaction, describeRoles, groupOf } from "./cluster.js";
import type { Confirmation } from "./confirmation.js";
import { describeFaults } from "./fault-phrases.js";
import { leadsOf, type Lead } from "./leads.js";
import { sceneOf } from "./scene.js";

export interface Story extends Span {
  /** Says which promise the violation has broken. */
  readonly promise: string;
  /** What repeats have shown about the cause. Without it, the faults of the story are only suspects. */
  readonly confirmation: Confirmation | null;
  /** The roles of the nodes, the faults, and what the cluster did then. Empty if the history has none of that. */
  readonly circumstances: readonly string[];
  /** Which answer was wrong, or what else broke. */
  readonly outcome: readonly string[];
  /** What else a reader should know, such as indeterminate writes on the same key, or an overloaded machine. */
  readonly remarks: readonly string[];
  /** The picture that an extension shows in place of the operations, or null. A story with a figure is kept short. */
  readonly figure: StoryFigure | null;
  /** The figures of the next few violations, each with its index in the verdict. */
  readonly furtherFigures?: readonly (Pick<StoryFigure, "id" | "content"> & { readonly violation: number })[];
  /** The advice that stands apart from a story with a figure. Any other story has its advice in `outcome`. */
  readonly advice: readonly string[];
  /** The log lines and events that set this time apart from the rest of the run, the most unusual first. */
  readonly leads: readonly Lead[];
  /** The numbers of the faults that the story tells. */
  readonly faults: readonly number[];
  /** The group of replicas that it is about, or null if that is not known. */
  readonly group: number | null;
  /** The rows of the indeterminate writes on the violation's key. */
  readonly indeterminateWrites: readonly number[];
}

export interface StoryFigure<Content = unknown> {
  /** The page shows `content` by the component with this id in the extension's `viewer/index.tsx`. */
  readonly id: string;
  readonly content: Content;
  /** The heading and the paragraphs of the figure in an issue. A `text` gets escaped there. */
  readonly title: string;
  readonly paragraphs: readonly ({ readonly text: string } | { readonly markdown: string })[];
}

/** The sentences of a story, without its leads. The bug comes first, and the faults follow. */
export function sentencesOf({ circumstances, outcome, remarks, figure }: Story): readonly string[] {
  const told = [...outcome, ...circumstances];
  return figure === null ? [...told, ...remarks] : told;
}

/** The advice and the remarks that `sentencesOf` leaves out, so that a story with a figure stays short. */
export const notesOf = ({ figure, advice, remarks }: Story): readonly string[] =>
  figure === null ? [] : [...advice, ...remarks];

/** The sentences of a story by their subject, for a terminal, which gives each part a label. */
export type StoryParts = Pick<Story, "outcome" | "circumstances" | "advice" | "remarks"> &
  Partial<Pick<Story, "promise">>;

export function storyPartsOf(story: Story | null): StoryParts {
  const { outcome = [], circumstances = [], advice = [], remarks = [] } = story ?? {};
  return { outcome, circumstances, advice, remarks, ...(story !== null && { promise: story.promise }) };
}

/** Null if the run has no violation. */
export function storyOf(run: Run, logs: LogTable, faultKinds: ReportedKinds): Story | null {
  const violation: Violation | undefined = run.payload.verdict.violations[0];
  if (violation === undefined) return null;

  const scene = sceneOf(run, violation, faultKinds);
  const group = groupOf(scene);
  const indeterminateWrites = indeterminateWritesOf(scene);
  const circumstances = [...describeRoles(scene, group), ...describeFaults(scene), ...describeReaction(scene, group)];

  return {
    promise: brokenPromiseOf(run, violation),
    confirmation: null,
    fromNs: scene.fromNs,
    toNs: scene.toNs,
    circumstances,
    outcome: [...describeWrongAnswer(scene, group), outageOf(run, violation)?.message ?? []].flat(),
    remarks: [
      ...describeIndeterminate(scene, indeterminateWrites),
      ...describeFailedWrites(scene),
      ...describeMachine(scene),
      ...nameInLogs(violation, logs),
    ],
    figure: null,
    advice: [],
    leads: logs.coversRun ? leadsOf(scene, logEntriesOf(run, logs), logs) : [],
    faults: [...scene.disturbances.flat(), ...scene.backgrounds].map(({ record }) => record.fault),
    group: group?.group ?? null,
    indeterminateWrites,
  };
}
