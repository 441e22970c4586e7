// Decides what the outside service makes of each call. This file has no sockets and no clock.
//
// A call has its effect if the user's mock accepts it, or at once if there is no mock. Few mocks know idempotency keys, so
// the ledger honours them itself: a repeat gets the first call's answer, and never reaches the mock.
//
// A PUT or a DELETE needs no key: the same body to the same address is a repeat too. That one does reach the mock, which
// knows its methods, and whose state may have changed in between.
import { jsonAnswer, ownAnswer, statesAnswer } from "./answers.js";
import { idempotencyKeyOf, type IdempotencyKey } from "./idempotency-keys.js";
import {
  asksForToken,
  addressOf,
  digestOf,
  digestOfBody,
  fieldsOf,
  mailMethod,
  type Field,
  type ServiceAnswer,
  type ServiceRequest,
} from "./request.js";
import { idsAt, isAmong, placesOf } from "./places.js";
import { ProviderIds } from "./provider-ids.js";
import { pathOf, resourceOf, routeOf, type Route, type RouteRules } from "./routes.js";
import { ShortNumbers } from "./short-numbers.js";
import { dueMsIn } from "../schedule/events.js";
import type { ServiceCall } from "../effects/events.js";

/** How the user's real provider behaves. */
export interface ProviderSettings {
  /** Whether a call with a known idempotency key only gets the first call's answer. Otherwise it is carried out again. */
  readonly honoursKeys: boolean;
  /** The names of idempotency keys, beside the usual ones. */
  readonly keyNames: readonly string[];
  readonly routes: RouteRules;
}

/** A call with all that Minos has read from it. */
export interface ReadCall {
  readonly request: ServiceRequest;
  readonly route: Route;
  readonly fields: readonly Field[];
  readonly key: IdempotencyKey | undefined;
  /** The same text for all calls that the service takes for one by their key. Undefined if the call has no key that counts. */
  readonly slot: string | undefined;
  readonly record: Omit<ServiceCall, "result">;
}

/** A call as the history records it, with the answer that belongs to it. */
export interface Decision {
  readonly call: ServiceCall;
  readonly answer: ServiceAnswer;
}

/** The history keeps this many characters of a path, a route and a key. */
const maxRecordedLength = 200;

/** A form that was accepted often leads to another page, with 302 or 303. The other redirections ask for a new call. */
const isSuccess = ({ status }: ServiceAnswer): boolean => status < 300 || status === 302 || status === 303;

function withBodyCompared(repeat: ServiceCall, firstDigest: string | undefined, { rule }: Route): ServiceCall {
  if (repeat.digest === firstDigest) return repeat;
  return { ...repeat, other_body: rule.same_body === true ? "forbidden" : "tolerated" };
}

export class Ledger {
  settings: ProviderSettings = { honoursKeys: true, keyNames: [], routes: {} };

  /** For each route and key, the call that was carried out, or that the mock is working on. */
  readonly #firstByKey = new Map<string, Promise<Decision>>();
  /** For each service and key, the digest of the first call that was carried out, on whichever route. */
  readonly #digestsByKey = new Map<string, string | undefined>();
  /** For each idempotent request that was carried out, its first answer. */
  readonly #answersByRequest = new Map<string, ServiceAnswer>();
  /** For each id and resource, the answer of the first call that was carried out. */
  readonly #answersById = new Map<number, Map<string, ServiceAnswer>>();
  /** The resources at which some id has had an effect, or has tried to. */
  readonly #resources = new Set<string>();
  /** For each route and key, the error with which a fault has answered, if the user says that the provider stores it. */
  readonly #errorsByKey = new Map<string, ServiceAnswer>();
  /** The route, the key and the id of each item that was carried out with a key of its own. */
  readonly #keyedItems = new Set<string>();
  readonly #providerIds = new ProviderIds();
  readonly #shortNumbers = new ShortNumbers();
  #ownAnswerCount = 0;

  read(request: ServiceRequest): ReadCall {
    const fields = fieldsOf(request);
    const route = routeOf(request, fields, this.settings.routes, this.#shortNumbers);
    const key = idempotencyKeyOf(request, this.settings.keyNames);
    const dueMs = dueMsIn(`${request.target} ${request.body ?? ""}`);
    const named = placesOf(request, fields).filter((place) => !isAmong(place, route.rule.ignore_ids_in));
    const places = named.length > 0 ? named : this.#providerIds.follow(request, fields);

    const record = {
      caller: request.caller,
      ...(request.service !== undefined && { service: request.service }),
      method: request.method,
      path: pathOf(request).slice(0, maxRecordedLength),
      route: route.name.slice(0, maxRecordedLength),
      ids: idsAt(places),
      places,
      ...(named.length === 0 && places.length > 0 && { is_followed: true }),
      ...(asksForToken(fields) && { is_login: true }),
      ...(request.body === null ? { unread_body: true } : { digest: digestOf(fields) }),
      ...(dueMs !== null && { due_ms: dueMs }),
      ...(key !== undefined && { idempotency_key: key.value.slice(0, maxRecordedLength) }),
      ...(key?.isStated === false && { assumed_key_in: key.source }),
    };

    if (route.hasEffects && record.ids.length > 0) this.#resources.add(resourceOf(request));
    const slot = key !== undefined && this.settings.honoursKeys ? `${route.name}\n${key.value}` : undefined;
    return { request, route, fields, key, slot, record };
  }

  /** Carries the call out, unless it is a lookup or repeats an earlier call. */
  async accept(read: ReadCall): Promise<Decision> {
    const { route, slot, record } = read;
    if (!route.hasEffects) return { call: { ...record, result: "lookup" }, answer: await this.#lookUp(read) };
    if (slot === undefined) return this.#carryOut(read);

    const earlier = this.#firstByKey.get(slot);
    if (earlier === undefined) return this.#carryOutFirst(read, slot);

    const first = await earlier;
    if (first.call.result === "rejected" && route.rule.stores_errors !== true) return this.accept(read);
    if (first.call.result === "rejected")
      return { call: { ...record, result: "rejected", is_stored_error: true }, answer: first.answer };

    const repeat = withBodyCompared({ ...record, result: "repeat" }, first.call.digest, route);
    const error = this.#errorsByKey.get(slot);
    if (error === undefined) return { call: repeat, answer: first.answer };
    return { call: { ...repeat, is_stored_error: true, trouble: "fail-after" }, answer: error };
  }

  /** Whether a call for one of these ids has been carried out at this resource before. */
  hasCarriedOut({ request, record }: ReadCall): boolean {
    return record.ids.some((id) => this.#answersById.get(id)?.has(resourceOf(request)) === true);
  }

  /** Notes that a call was carried out, and has got this error all the same. Some providers give it to each repeat. */
  noteError({ route, slot }: ReadCall, error: ServiceAnswer): void {
    if (slot !== undefined && route.rule.stores_errors === true) this.#errorsByKey.set(slot, error);
  }

  /** A call that the mock rejects leaves its key unused, unless errors are stored. So the application can try again. */
  #carryOutFirst(read: ReadCall, slot: string): Promise<Decision> {
    const decided = this.#carryOut(read).then(({ call, answer }) => {
      if (call.result === "rejected") {
        if (read.route.rule.stores_errors !== true) this.#firstByKey.delete(slot);
        return { call, answer };
      }

      // Some providers keep the keys of all their routes together, so two steps that share one get a warning.
      const keyOfService = `${call.service}\n${read.key?.value}`;
      const firstDigest = this.#digestsByKey.get(keyOfService) ?? call.digest;
      this.#digestsByKey.set(keyOfService, firstDigest);
      return { call: firstDigest === call.digest ? call : { ...call, other_body: "tolerated" as const }, answer };
    });
    this.#firstByKey.set(slot, decided);
    return decided;
  }

  async #carryOut(read: ReadCall): Promise<Decision> {
    const { request, route, record } = read;
    const answer = await this.#answerOf(read);
    if (!isSuccess(answer)) return { call: { ...record, result: "rejected" }, answer };

    if (route.isIdempotent) {
      // A user who calls a route idempotent vouches for its retries, even if each of them renders its body anew.
      const body = route.rule.idempotent === true ? "" : digestOfBody(request);
      const identity = JSON.stringify([route.name, record.ids, addressOf(request), body]);
      const firstAnswer = this.#answersByRequest.get(identity);
      if (firstAnswer !== undefined)
        return { call: { ...record, result: "repeat" }, answer: request.forward === undefined ? firstAnswer : answer };
      this.#answersByRequest.set(identity, answer);
    }

    this.#providerIds.learn(request, read.fields, record.places ?? [], answer);
    const resource = resourceOf(request);
    for (const id of record.ids) {
      const answers = this.#answersById.get(id) ?? new Map<string, ServiceAnswer>();
      if (!answers.has(resource)) answers.set(resource, answer);
      this.#answersById.set(id, answers);
    }

    const repeatedIds = this.#noteItems(read);
    return {
      call: { ...record, result: "carried-out", ...(repeatedIds.length > 0 && { repeated_ids: repeatedIds }) },
      answer,
    };
  }

  /** A retry may put its items into other batches. Returns the ids whose items were carried out before, with the same keys. */
  #noteItems({ route, key, slot, record: { ids } }: ReadCall): readonly number[] {
    if (slot === undefined || key?.parts.length !== ids.length) return [];

    const itemOf = (id: number, index: number): string => `${route.name}\n${key.parts[index]}\n${id}`;
    const repeatedIds = ids.filter((id, index) => this.#keyedItems.has(itemOf(id, index)));
    for (const item of ids.map(itemOf)) this.#keyedItems.add(item);
    return repeatedIds;
  }

  async #answerOf({ request, route: { rule }, record }: ReadCall): Promise<ServiceAnswer> {
    const isStated = statesAnswer(rule) && request.method !== mailMethod;
    if (request.forward !== undefined && !isStated) return request.forward();

    this.#ownAnswerCount += 1;
    return ownAnswer(request, rule, { id: record.ids[0], call: this.#ownAnswerCount });
  }

  /** Without a mock, a lookup finds an id once that has had an effect. One without an id, such as a health check, succeeds. */
  async #lookUp(read: ReadCall): Promise<ServiceAnswer> {
    const { request, route, record } = read;
    if (request.forward !== undefined || route.rule.effect === false) return this.#answerOf(read);

    // An address that ends with an id of the provider asks for what that id names, and that exists.
    const resource = resourceOf(request);
    const [id] = record.is_followed === true && resource.endsWith("/*/") ? [] : record.ids;
    const found = id === undefined ? jsonAnswer(200, { status: "ok" }) : this.#find(id, resource);
    if (found === undefined) return jsonAnswer(404, { status: "not-found" });
    return statesAnswer(route.rule) ? this.#answerOf(read) : found;
  }

  /** If ids are sent to `/charges`, a lookup at or below that path asks for a charge, and must not find an authorisation. */
  #find(id: number, asked: string): ServiceAnswer | undefined {
    const above = [...this.#resources].filter((resource) => asked.startsWith(resource));
    const [nearest = ""] = above.toSorted((one, other) => other.length - one.length);

    const answers = [...(this.#answersById.get(id) ?? [])];
    return answers.find(([resource]) => resource.startsWith(nearest))?.[1];
  }
}
