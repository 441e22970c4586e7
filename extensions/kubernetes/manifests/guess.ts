// Guesses which pod sets get faults and which get the requests of clients, from the evidence of facts.ts.
//
// The steps and the words are those for a compose file (docker/compose/file/guess.ts), but the evidence differs.
// Manifests state what a compose file only hints at: what is a job, what is replicated, and what takes requests. On the
// other hand, they have no `depends_on`, and a chart seldom holds anything unrelated. So every set that is not plainly a
// tool gets faults, whether or not Minos sees who uses it.
import {
  isImageNamedAfter,
  isInnerProxy,
  isPartOfApplication,
  narrowing,
  preferByCalls,
  reachableFrom,
  usesData,
  type ExplainedRoles,
} from "../../../docker/compose/index.js";
import type { SetFacts } from "./facts.js";
import { isCustom } from "./kinds.js";

/** Returns the sets that seem to be operators, the most likely one first. */
export function operatorsAmong(sets: readonly SetFacts[]): readonly SetFacts[] {
  const isNamedSo = (set: SetFacts): boolean => set.isNamedLike("operator") && !(set.isExposed && usesData(set, sets));
  const scoreOf = (set: SetFacts): number => 2 * Number(set.hasOperatorRights) + Number(isNamedSo(set));
  const operators = sets.filter((set) => !isCustom(set.object) && !set.hasLastingVolume && scoreOf(set) > 0);
  return operators.toSorted((a, b) => scoreOf(b) - scoreOf(a));
}

/** Returns why a set is no part of the system, or null if it may be a part. */
function whyOutsideSystem(set: SetFacts, all: readonly SetFacts[]): string | null {
  if (set.hasLastingVolume && set.members.length > 1) return null;

  if (set.isIdle) return "only waits for commands";

  // A toolbox or a backup often has the application's image, so only requests from outside show that it is more.
  const mayBeTool = !set.isExposed && set.isNamedLike("tool", "backup");
  if (!mayBeTool && isPartOfApplication(set, all)) return null;

  if (set.isNamedLike("tool")) return "named like a tool";
  if (set.isNamedLike("monitor")) return "named like a dashboard or a monitor";
  if (set.extendsKubernetes && !usesData(set, all)) return "an extension of Kubernetes";
  if (set.isNamedLike("backup")) return "named like a backup";
  if (set.isNamedLike("helper", "mock") && !usesData(set, all)) return "named like a helper or a stand-in";

  // A front end that calls nothing only delivers pages, and the browser then calls an API that is exposed too.
  const hasExposedApi = all.some((other) => other.isExposed && usesData(other, all));
  if (set.isNamedLike("pages") && set.uses.length === 0 && hasExposedApi) return "named like a front end";
  return set.isNamedLike("job") && !set.takesRequests ? "named like a tool, and without a Service" : null;
}

/** Whether the datastores only serve another set. A sentinel or a console that is named after one is no such set. */
function hasApplication(sets: readonly SetFacts[]): boolean {
  const isAddOn = (set: SetFacts): boolean =>
    sets.some((other) => other.isDatastore && other.image !== "" && isImageNamedAfter(set.image, other.image));
  return sets.some((set) => set.takesRequests && usesData(set, sets) && !isAddOn(set));
}

/** A client speaks one protocol, so each kind of evidence, strongest first, narrows the choice down to one tier. */
function chooseServers(sets: readonly SetFacts[], reasons: Map<string, string>): readonly SetFacts[] {
  const isFrontEnd = (set: SetFacts): boolean =>
    set.isNamedLike("frontEnd", "website") &&
    !usesData(set, sets) &&
    sets.some((api) => api.isExposed && usesData(api, sets));
  // Unlike a published port of a compose file, an Ingress is seldom there only for debugging. So it outweighs names.
  const isEntrance = (set: SetFacts): boolean => set.isExposed && !set.isDatastore && !isFrontEnd(set);

  const choice = narrowing(sets, reasons);
  const { prefer, winners } = choice;
  prefer((set) => set.takesRequests, "behind a Service", "behind no Service");
  preferByCalls(choice, sets, hasApplication(sets));
  prefer((set) => !set.isNamedLike("coordinator"), "in front of the coordinators", "named like a coordinator");
  prefer(
    (set, remaining) => set.isExposed || !remaining.some(isEntrance),
    "open to requests from outside",
    "not open to requests from outside",
  );
  prefer((set) => !set.isNamedLike("storage", "follower"), "in front of the backends", "named like a backend");
  prefer((set) => !set.isNamedLike("background"), "in front of the workers", "named like a worker");
  prefer((set) => !set.isDatastore, "in front of the databases and queues", "a database or a queue");
  prefer((set) => !isFrontEnd(set), "the API behind a front end", "named like a front end");
  prefer((set) => set.isExposed, "open to requests from outside", "not open to requests from outside");
  prefer((set) => set.routeRank, "on the main route from outside", "on a side route from outside");
  prefer(
    (set) => set.isNamedLike("balancer", "gateway") && !isInnerProxy(set, sets),
    "named like a proxy or a gateway",
    "behind a proxy or a gateway",
  );
  prefer((set) => reachableFrom(set, sets).length, "in front of the most services", "behind other services");
  prefer((set) => !set.hasLastingVolume, "in front of the pods that keep data", "keeps data for other pods");
  prefer((set) => set.members.length > 1, "replicas of one program", "not replicated");
  prefer((set, [first]) => set.tier === first?.tier, "first in the manifests", "another program than the servers'");
  return winners();
}

/** Guesses the roles of these sets, among which is no operator. The result has the names of sets, and not of pods. */
export function guessRoles(sets: readonly SetFacts[]): ExplainedRoles {
  const reasons = new Map<string, string>();
  for (const set of sets) {
    const reason = whyOutsideSystem(set, sets);
    if (reason !== null) reasons.set(set.name, reason);
  }

  // If every set was set aside, the system under test must itself look like a monitor.
  const choices = [sets.filter(({ name }) => !reasons.has(name)), sets.filter((set) => !set.isNamedLike("viewer"))];
  const system = choices.find((choice) => choice.length > 0) ?? sets;
  const servers = chooseServers(system, reasons);

  // A load balancer gets no faults. Clients reach the system through it, so it must reach both sides of a partition.
  const withoutBalancers = system.filter(
    (set) => !set.isNamedLike("balancer") || set.hasLastingVolume || isPartOfApplication(set, system),
  );
  const nodes = withoutBalancers.length > 0 ? withoutBalancers : system;
  return { nodes: nodes.map(({ name }) => name), servers: servers.map(({ name }) => name), reasons };
}
