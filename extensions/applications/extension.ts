// Tests applications: their effects, requests, elections and schedules, and rules of their own.
import { all } from "../../checker/index.js";
import type { Extension } from "../../library/extension.js";
import { running } from "./running.js";
import { election } from "./election/workload.js";
import { effects } from "./effects/workload.js";
import { schedule } from "./schedule/workload.js";
import { validateElectionOperation } from "./election/tenures.js";
import { oneLeader } from "./election/election.js";
import { effectsModel } from "./effects/checker.js";
import { oncePerPeriod, problemOfScheduleOperation } from "./schedule/schedule.js";
import {
  callAbandoned,
  earlierWorkDone,
  effectsAwaited,
  effectsPromised,
  insertsRepeated,
  lossesLocated,
  serviceCalled,
} from "./effects/events.js";
import { callClosed } from "./schedule/events.js";
import { hostDialled, hostDistrusted, hostListed, playedHostsChecker } from "./outside-service/played-hosts.js";
import { candidatePaused } from "./election/events.js";
import { firstIdCause, noHandoverCause, slowLeaderCause } from "./causes.js";
import { requestBroken, requestKindSeen } from "./requests/events.js";
import { linkOutOfReach, linksChecker } from "./requests/out-of-reach.js";
import { ruleJudged } from "./rule/events.js";
import { hitLanded, matrixJudged } from "./cells/events.js";
import { webhookDelivered, webhookDue } from "./webhooks/events.js";

export const extension = {
  name: "applications",
  workloads: { election, effects, schedule },
  models: [
    { checker: oneLeader, validate: validateElectionOperation },
    effectsModel,
    { checker: oncePerPeriod, validate: problemOfScheduleOperation },
  ],
  events: [
    effectsPromised,
    serviceCalled,
    effectsAwaited,
    lossesLocated,
    insertsRepeated,
    callAbandoned,
    earlierWorkDone,
    callClosed,
    hostListed,
    hostDialled,
    hostDistrusted,
    requestKindSeen,
    requestBroken,
    linkOutOfReach,
    candidatePaused,
    ruleJudged,
    hitLanded,
    matrixJudged,
    webhookDue,
    webhookDelivered,
  ],
  causes: [firstIdCause, slowLeaderCause, noHandoverCause],
  ofEvents: all(playedHostsChecker, linksChecker),
  ...running,
} satisfies Extension;
