// Decides which ids each call to the outside service is an effect of.
//
// A call may hold other numbers that look like ids, so only those count that were submitted before it. Even a submitted id need not
// be what its call is about. So if the ids of a call stand in different places (../outside-service/places.ts), the call is
// taken to be about those in the place that fits best on its route. The others stand *aside*, and prove no violation:
//
//   {"order": 1100000042, "follows": 1100000041}     The second id had its own call, so the user is asked about `follows`.
//   {"order": 1100000042, "open": [1100000043]}      Some calls have no id in `open`, or its ids recur without any fault.
//   {"order": 1100000042, "crc": 1100000007}         The other values of `crc` are no ids, so this one is ignored.
//   "Order 1100000042, after order 1100000041"       The ids of this text recur without any fault, so the second stands aside.
//   {"orders": [1100000041, 1100000042]}             Each such list repeats an id without any fault, so that one stands aside.
import type { TimeNs } from "../../../history/index.js";
import type { Place } from "./events.js";
import { routeOf } from "./routes.js";
import type { Occurrence, TimedCall } from "./submissions.js";

/** Up to this many numbers that nobody submitted are taken for constants, such as the number of an account. */
const maxConstants = 5;

/** A call whose record has no places has all its ids in one. */
const placesIn = ({ places, ids }: TimedCall): readonly Place[] => places ?? [{ name: "", ids }];

/** How the calls of one route have used one place. */
class Usage {
  callCount = 0;
  /** Whether an id has stood here in two calls for different sets of ids, before any fault. */
  recursInCalm = false;
  /** How many calls before any fault have had no recurring id in this place. The first call is always one of them. */
  newInCalmCount = 0;
  /** For each id, all ids of the first call that had it here. */
  readonly firstCompany = new Map<number, string>();

  /** Whether an id has first stood here in a call for another set of ids. */
  recurs(id: number, company: string): boolean {
    return (this.firstCompany.get(id) ?? company) !== company;
  }

  add(ids: readonly number[], company: string, isCalm: boolean): void {
    this.callCount += 1;
    if (isCalm && ids.some((id) => this.recurs(id, company))) this.recursInCalm = true;
    else if (isCalm) this.newInCalmCount += 1;
    for (const id of ids) if (!this.firstCompany.has(id)) this.firstCompany.set(id, company);
  }
}

/** A place fits if most calls use it, if its ids do not recur by themselves, and if it has held many ids, in this order. */
const byFit = (one: Usage, other: Usage): number =>
  other.callCount - one.callCount ||
  Number(one.recursInCalm) - Number(other.recursInCalm) ||
  other.firstCompany.size - one.firstCompany.size;

/**
 * Whether the ids that recur in a place may be references. A text may name an id for any reason. The items of a list are
 * mostly of one kind, so an overlap of two batches is a duplicate, unless every list after the first has one.
 */
function mayHoldReferences({ name }: Place, { recursInCalm, newInCalmCount }: Usage): boolean {
  const isText = name !== "" && !name.includes("*");
  return recursInCalm && (isText || newInCalmCount === 1);
}

/** The effects of these calls, which were carried out. `submittedNsOf` is Infinity for a number that nobody has submitted. */
export function occurrencesOf(
  calls: readonly TimedCall[],
  submittedNsOf: (id: number) => TimeNs,
  firstFaultNs: TimeNs,
): (call: TimedCall) => readonly Occurrence[] {
  const usageByRouteAndPlace = new Map<string, Usage>();
  const strangersByPlace = new Map<string, Set<number>>();
  const usageOf = (call: TimedCall, { name }: Place): Usage =>
    usageByRouteAndPlace.getOrInsertComputed(`${routeOf(call)}\n${name}`, () => new Usage());
  const strangersAt = ({ name }: Place): Set<number> => strangersByPlace.getOrInsertComputed(name, () => new Set());
  const hasRandomNumbers = (place: Place): boolean => strangersAt(place).size > maxConstants;

  const submittedAmong = (ids: readonly number[], call: TimedCall): readonly number[] =>
    ids.filter((id) => submittedNsOf(id) < call.timeNs);
  const companyOf = (call: TimedCall): string =>
    submittedAmong(call.ids, call)
      .toSorted((one, other) => one - other)
      .join();
  const placesWithIds = (call: TimedCall): readonly Place[] =>
    placesIn(call)
      .map(({ name, ids }) => ({ name, ids: submittedAmong(ids, call) }))
      .filter(({ ids }) => ids.length > 0);

  for (const call of calls) {
    for (const place of placesIn(call))
      for (const id of place.ids) if (submittedNsOf(id) === Infinity) strangersAt(place).add(id);

    const company = companyOf(call);
    for (const place of placesWithIds(call)) usageOf(call, place).add(place.ids, company, call.timeNs < firstFaultNs);
  }

  return (call) => {
    const places = placesWithIds(call).toSorted(
      (one, other) => byFit(usageOf(call, one), usageOf(call, other)) || one.ids.length - other.ids.length,
    );
    const [main] = places;
    if (main === undefined) return [];

    const usage = usageOf(call, main);
    const company = companyOf(call);
    const mayRefer = mayHoldReferences(main, usage) && !hasRandomNumbers(main);
    const mainIds = new Set(main.ids.filter((id) => !(mayRefer && usage.recurs(id, company))));
    const mayBeChance = hasRandomNumbers(main) && main.ids.length > 1;

    const ids = submittedAmong(call.ids, call).filter((id) => call.repeated_ids?.includes(id) !== true);
    return ids.flatMap((id): readonly Occurrence[] => {
      if (mainIds.has(id)) return [{ id: String(id), call, mayBeChance }];

      const aside = places.find((place) => place.ids.includes(id) && !hasRandomNumbers(place));
      return aside === undefined ? [] : [{ id: String(id), call, asideIn: aside.name }];
    });
  };
}

/** The first id that stands aside in one call, and that another call of the route names among other ids, or alone. */
export function firstReferenceIn(occurrences: readonly Occurrence[]): Occurrence | undefined {
  if (occurrences.every(({ asideIn }) => asideIn === undefined)) return undefined;

  const mainIdsByCall = new Map<TimedCall | undefined, string>();
  for (const { id, call, asideIn } of occurrences)
    if (asideIn === undefined) mainIdsByCall.set(call, `${mainIdsByCall.get(call) ?? ""} ${id}`);

  const byRouteAndId = Map.groupBy(occurrences, ({ id, call }) => `${routeOf(call)}\n${id}`);
  return byRouteAndId
    .values()
    .filter((alike) => new Set(alike.map(({ call }) => mainIdsByCall.get(call))).size > 1)
    .flatMap((alike) => alike)
    .find(({ asideIn }) => asideIn !== undefined);
}
