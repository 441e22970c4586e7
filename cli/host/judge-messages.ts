// What a host and one of its judges tell each other. A judge has one run at a time: first its events, then the rest.
import type { HistoryEvent, KnownSecrets } from "../../history/index.js";
import type { PreparedRun } from "../../plan/index.js";
import type { Failure, JudgedFiles, JudgedRun, PortableRecord } from "../../run/index.js";

export interface RunToJudge extends Pick<PreparedRun, "plan" | "provenance" | "bugs"> {
  /** See `RunOptions.memory`. */
  readonly memory: string | null;
  readonly record: PortableRecord;
  readonly files: JudgedFiles;
  readonly secrets: KnownSecrets;
}

export type ToJudge =
  | { readonly type: "events"; readonly events: readonly HistoryEvent[] }
  | { readonly type: "run"; readonly run: RunToJudge };

export type Judgement =
  | { readonly type: "judged"; readonly judged: JudgedRun }
  | { readonly type: "failed"; readonly failure: Failure }
  /** The judge has written nothing, so the run can still be judged elsewhere. */
  | { readonly type: "unable"; readonly why: string };

export type FromJudge = Judgement | { readonly type: "note"; readonly text: string };
