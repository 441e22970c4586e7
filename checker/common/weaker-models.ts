// How the checker of linearizability reaches the weaker consistency models, which an extension judges. Without that
// extension, a history that promises such a model is unknown.
import { installedExtensions } from "../../common/index.js";
import type { JsonValue, Operation } from "../../history/index.js";
import type { Contradiction } from "../engines/register/columns.js";
import type { NormalisedRegister } from "../engines/register/normalise.js";
import type { Recorded } from "./judge-input.js";
import type { AnyModel } from "./model.js";
import type { RunLists } from "./packed-run.js";
import { resultOf, type CheckerResult, type WeakerModels } from "./verdict.js";

/** A history, and the facts about its run that the consistency models below linearizability need. */
export type WeakerInput = RunLists &
  Pick<Recorded, "initial" | "budget" | "clock" | "format" | "convergence" | "isUnsettled" | "onlyLeaderServes">;

/** Finds the consistency models below linearizability that a violated key still satisfies. */
export type WeakerModelsJudge = (
  model: AnyModel,
  operations: readonly Operation[],
  initial: JsonValue,
  timeMs: number,
  normalised: NormalisedRegister | Contradiction | null,
) => WeakerModels;

export interface WeakerModelsChecker {
  /** Judges a history by the consistency model `promise`. With `isPrefix`, its run is still going on. */
  readonly check: (input: WeakerInput, model: AnyModel, promise: string, isPrefix?: boolean) => CheckerResult;
  /** Adds `stillHolds` to a result that violates linearizability. */
  readonly withModelsThatHold: <Judged extends CheckerResult>(
    result: Judged,
    input: WeakerInput,
    model: AnyModel,
  ) => Judged;
  readonly judgeKey: WeakerModelsJudge;
}

const withoutExtension: WeakerModelsChecker = {
  check(_input, _model, promise) {
    const message = `${promise} needs the extension weaker-models, which is not installed`;
    return resultOf("consistency", [], undefined, [{ code: "not-applicable", message }]);
  },
  withModelsThatHold: (result) => result,
  judgeKey: () => ({ strongest: "not known", sequential: { holds: "unknown", witness: [] }, guarantees: [] }),
};

export const weakerModelsChecker = (): WeakerModelsChecker =>
  installedExtensions<{ weakerModels: WeakerModelsChecker }>()
    .map(({ weakerModels }) => weakerModels)
    .find((checker) => checker !== undefined) ?? withoutExtension;
