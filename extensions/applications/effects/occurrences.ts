// Decides which ids each call to the outside service is an effect of.
//
// A call may hold other numbers that look like ids, so only those count that were submitted before it. Even a submitted id need not
// be what its call is about. So if the ids of a call stand in different places (../outside-service/places.ts), the call is
// taken to be about those in the place that has held the most ids on its route. The others stand *aside*, and prove no violation:
//
//   {"order": 1100000042, "follows": 1100000041}     The second id had its own call, so the user is asked about `follows`.
//   {"order": 1100000042, "crc": 1100000007}         The other values of `crc` are no ids, so this one is ignored.
import { getOrCreate } from "../../../checker/index.js";
import type { TimeNs } from "../../../history/index.js";
import type { Place } from "./events.js";
import { routeOf } from "./routes.js";
import type { Occurrence, TimedCall } from "./submissions.js";

/** Up to this many numbers that nobody submitted are taken for constants, such as the number of an account. */
const maxConstants = 5;

/** A call whose record has no places has all its ids in one. */
const placesIn = ({ places, ids }: TimedCall): readonly Place[] => places ?? [{ name: "", ids }];

/** The effects of these calls, which were carried out. `submittedNsOf` is Infinity for a number that nobody has submitted. */
export function occurrencesOf(
  calls: readonly TimedCall[],
  submittedNsOf: (id: number) => TimeNs,
): (call: TimedCall) => readonly Occurrence[] {
  const idsByRouteAndPlace = new Map<string, Set<number>>();
  const strangersByPlace = new Map<string, Set<number>>();
  const idsAt = (call: TimedCall, { name }: Place): Set<number> =>
    getOrCreate(idsByRouteAndPlace, `${routeOf(call)}\n${name}`, () => new Set());
  const strangersAt = ({ name }: Place): Set<number> => getOrCreate(strangersByPlace, name, () => new Set());

  for (const call of calls) {
    for (const place of placesIn(call)) {
      for (const id of place.ids) (submittedNsOf(id) === Infinity ? strangersAt(place) : idsAt(call, place)).add(id);
    }
  }
  const hasRandomNumbers = (place: Place): boolean => strangersAt(place).size > maxConstants;

  return (call) => {
    const ids = call.ids.filter((id) => submittedNsOf(id) < call.timeNs && call.repeated_ids?.includes(id) !== true);
    const places = placesIn(call)
      .map(({ name, ids: numbers }) => ({ name, ids: numbers.filter((id) => submittedNsOf(id) < call.timeNs) }))
      .filter((place) => place.ids.length > 0)
      .toSorted((one, other) => idsAt(call, other).size - idsAt(call, one).size || one.ids.length - other.ids.length);
    const [main] = places;
    if (main === undefined) return [];

    const mainIds = new Set(main.ids);
    const mayBeChance = hasRandomNumbers(main) && mainIds.size > 1;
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
