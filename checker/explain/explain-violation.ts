// Builds the full explanation of an inconsistent key.
import type { Operation } from "../../history/index.js";
import type { EngineAnswer } from "../engines/engine.js";
import type { AnyModel } from "../common/model.js";
import { normaliseRegister } from "../engines/register/normalise.js";
import type { Violation } from "../common/verdict.js";
import { withDetails } from "./details.js";
import { explainModel } from "./explain-model.js";
import { explainRegister, type ExplainInput } from "./explain-register.js";
import { inWords } from "./in-words.js";

/**
 * Explains a violation. `found` is the engine's answer.
 * `asked` holds the original operations, if they were translated into register operations.
 */
export function explainViolation(
  model: AnyModel,
  input: ExplainInput,
  found: EngineAnswer & { readonly valid: false },
  asked: readonly Operation[] = input.operations,
): Violation {
  const { initial, operations, timeMs } = input;
  const normal = model.register ? normaliseRegister(operations, initial) : null;
  const unworded =
    normal === null ? model.open((opened) => explainModel(opened, input)) : explainRegister(input, normal, found);
  return withDetails(inWords(unworded, asked), { model, initial, operations, asked, timeMs, normal });
}
