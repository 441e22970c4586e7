// Records what the application promises of its effects, and each call that it makes to the outside service
// (extensions/applications/effects/events.ts). Of the calls before the load, only the routes are kept, because no id has been
// submitted by then (earlier-work.ts).
import { setTimeout as elapse } from "node:timers/promises";
import { effectsSettingsOf } from "../effects/workload.js";
import { ownOptionsOf, partsOf } from "../../../workloads/index.js";
import type { Observer, RunContext } from "../../../run/index.js";
import { EarlierWork } from "./earlier-work.js";
import { outsideServiceOf } from "./service.js";
import { callAbandoned, earlierWorkDone, effectsPromised, serviceCalled } from "../effects/events.js";
import { callClosed } from "../schedule/events.js";

export function collectServiceCalls({ test, cluster, recording }: RunContext): Observer | null {
  const { workload, plan, system } = test;
  const desk = outsideServiceOf(cluster)?.desk;
  const calling = partsOf(workload).find(({ awaitsEffects, awaitsTicks }) => awaitsEffects ?? awaitsTicks);
  if (desk === undefined && calling === undefined) return null;

  const { options } = plan.workload;
  const own = calling && (workload === calling ? options : ownOptionsOf(calling, options));
  const settings = own && effectsSettingsOf({ own, functions: system.functions });
  // An application may need a stated answer while it boots, for example to log in.
  if (desk !== undefined && settings !== undefined) desk.ledger.settings = settings.provider;

  const earlierWork = new EarlierWork();
  const judgesCalls = desk !== undefined && calling?.awaitsEffects === true && settings?.promise.source !== "client";
  if (judgesCalls) desk.onCall = (call) => earlierWork.see(call);

  return {
    async afterBoot(interrupted) {
      if (judgesCalls) await earlierWork.untilDone(elapse, AbortSignal.any([interrupted, recording.stop.signal]));
    },
    beforeLoad() {
      if (desk !== undefined) {
        desk.onCall = (detail) => recording.record(serviceCalled.of(detail));
        desk.onAbandoned = (detail) => recording.record(callAbandoned.of(detail));
        if (settings?.promise.exclusive === true)
          desk.openCalls.onClosed = (detail) => recording.record(callClosed.of(detail));
      }
      if (settings !== undefined && calling?.awaitsEffects === true)
        recording.record(effectsPromised.of(settings.promise));
      if (earlierWork.routes.size > 0)
        recording.record(earlierWorkDone.of({ routes: [...earlierWork.routes].toSorted() }));
    },
  };
}
