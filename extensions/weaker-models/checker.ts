// What the package `minos-checker` has of this extension: the weaker models for `check`.
import type { Extension } from "../../library/extension.js";
import { checkWeaker, withModelsThatHold } from "./checker/check-weaker.js";
import { judgeWeakerIfSessionsKnown } from "./checker/judge-weaker.js";

export const piece = {
  name: "weaker-models",
  weakerModels: { check: checkWeaker, withModelsThatHold, judgeKey: judgeWeakerIfSessionsKnown },
} satisfies Extension;
