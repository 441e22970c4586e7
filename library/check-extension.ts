// Checks a user's extension, which may be written in plain JavaScript. Every member and every hook is optional, so a
// misspelt one would simply never be called, and the run would be valid without the user's check.
import { UsageError } from "../common/index.js";
import type { Observe, Observer } from "../run/index.js";
import type { Extension } from "./extension.js";

// The types make sure that these two lists stay complete.
const extensionMembers: Readonly<Record<keyof Extension, true>> = {
  name: true,
  needs: true,
  events: true,
  models: true,
  causes: true,
  requirements: true,
  weakerModels: true,
  capabilities: true,
  hostedServices: true,
  workloads: true,
  workloadOfSystem: true,
  secondSteps: true,
  faults: true,
  families: true,
  panels: true,
  retell: true,
  notTested: true,
  reached: true,
  observe: true,
  systems: true,
  backends: true,
  formats: true,
  sourceOf: true,
  signIn: true,
  detectors: true,
  modelsOfWorkloads: true,
  ofEvents: true,
  mode: true,
  experiments: true,
  commands: true,
  commandParts: true,
  verdictText: true,
  selfTest: true,
};

const observerHooks: Readonly<Record<keyof Observer, true>> = {
  afterBoot: true,
  backgroundRequests: true,
  wrapLoad: true,
  betweenTrials: true,
  beforeLoad: true,
  see: true,
  onStatus: true,
  prolongFinalReads: true,
  afterFinalReads: true,
  afterTeardown: true,
  hasWaitedInVain: true,
  awaits: true,
  checker: true,
};

function assertKnownMembers(subject: string, value: object, known: object): void {
  const unknown = Object.keys(value).find((member) => !Object.hasOwn(known, member));
  if (unknown === undefined) return;

  const names = Object.keys(known).toSorted().join(", ");
  throw new UsageError(`${subject} has the unknown member "${unknown}"`, `use only ${names}`);
}

function checkedObserve(name: string, observe: Observe): Observe {
  return (run) => {
    const observer = observe(run);
    if (observer === null) return null;

    if (typeof observer !== "object" || "then" in observer)
      throw new UsageError(
        `\`observe\` of the extension "${name}" has returned neither an observer nor null`,
        "return an object with hooks, and do not make `observe` async",
      );
    assertKnownMembers(`the observer of the extension "${name}"`, observer, observerHooks);
    return observer;
  };
}

/** Returns the extension with an `observe` that checks each observer. Both throw UsageError for an unknown member. */
export function checkedExtension(extension: Extension): Extension {
  const { name, observe } = extension;
  assertKnownMembers(`install(): the extension "${name}"`, extension, extensionMembers);

  return observe === undefined ? extension : { ...extension, observe: checkedObserve(name, observe) };
}
