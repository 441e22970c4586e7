// What a history records about the candidates of an election.
import { object, isInteger, isNumber, defineEvent } from "../../../history/index.js";

type CandidatePause = { readonly thread: number; readonly paused_ms: number };

/** The fault `client-pause` has stopped the candidate of this client thread for so long, and lets it go on now. */
export const candidatePaused = defineEvent<CandidatePause>({
  what: "candidate-paused",
  detail: object<CandidatePause>({ thread: isInteger, paused_ms: isNumber }),
});
