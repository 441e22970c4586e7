// Says which faults depend on the operations of the clients. A kind from `defineFault` is not among the built-in ones,
// and counts as needing them.
import { builtInKinds, type Fault } from "./index.js";

/** Whether a kind of fault waits for a write, for a call that a write causes, or for the traffic that it makes. */
export const needsLoad = (kind: string): boolean => builtInKinds().get(kind)?.worksWithoutLoad !== true;

/** Whether the end of a fault can be confirmed while the clients send nothing. */
export const endsWithoutLoad = (fault: Fault): boolean =>
  !needsLoad(fault.kind) || builtInKinds().get(fault.kind)?.endsWithoutLoad?.(fault) === true;
