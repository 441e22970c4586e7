// The member `weakerModels`, which the package `minos-checker` has too.
import type { Extension } from "../../library/extension.js";
import { checkWeaker, withModelsThatHold } from "./checker/check-weaker.js";
import { judgeWeakerIfSessionsKnown } from "./checker/judge-weaker.js";

export const piece = {
  name: "weaker-models",
  weakerModels: { check: checkWeaker, withModelsThatHold, judgeKey: judgeWeakerIfSessionsKnown },
} satisfies Extension;
