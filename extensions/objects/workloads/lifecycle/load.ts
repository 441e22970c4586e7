// The load of the workload `lifecycle`. Entries are put, removed and listed at the load's rate. Changes of whole
// buckets follow the clock, so that a fast load does not flood a system with them, and a load of bursts has some too.
//
//   missing ── create ──► open ──► doomed ── drop ──► missing, under the same name or a new one
//                         ▲  │
//                         └──┘ change, resize, clear
//
// A clear or a drop without an answer may still happen at any time, and so would excuse each later loss. A bucket that
// has been shrunk has a lasting excuse too (extensions/objects/checkers/lifecycle-excuses.ts). Both lead to a new name.
import type { ClientReply, ClientRequest } from "../../../../cluster/index.js";
import type { Random } from "../../../../common/index.js";
import type { JsonValue } from "../../../../history/index.js";
import {
  keySuccessors,
  once,
  pickerOf,
  type LoadContext,
  type Task,
  type TaskSource,
} from "../../../../workloads/index.js";

/** The requests of one task. Each `yield` gives the reply to its request. */
type Steps = Generator<ClientRequest, void, ClientReply & { readonly nowMs: number }>;

/** The buckets take these roles in turn. Some are changed so seldom that their entries live through several faults. */
const roles = [
  { weight: 6, isResized: false },
  { weight: 6, isResized: true },
  { weight: 1.5, isResized: false },
  { weight: 0.5, isResized: false },
] as const;
/** The weight of a bucket that is missing, doomed or shrunk, which it should not be for long. */
const urgentWeight = 20;

/** The more permanent entries a bucket has, the more of its writes are removes. With this many, all are. */
const maxEntries = 24;
const expiringShare = 0.25;
/** The load extends at most this many entries of a bucket at a time. */
const maxRenewals = 2;
/** A shrunk bucket may have lost all its replicas, so the load leaves it behind after this many drops. */
const maxDropsOfShrunk = 8;

/** What the load knows to be in a bucket. A clear or a drop replaces this object, so late replies change only the old one. */
interface Content {
  readonly permanent: number[];
  readonly renewals: { readonly entry: number; readonly dueMs: number }[];
}

interface Bucket {
  readonly key: string;
  readonly role: (typeof roles)[number];
  /** The size of the bucket's group, which is its full number of replicas. */
  readonly members: number;
  state: "missing" | "open" | "doomed";
  content: Content;
  replicas: number;
  /** Whether a change of the whole bucket is under way. */
  isChanging: boolean;
  /** Whether a listing has not found the open bucket. Creating it again shows whether its entries are lost. */
  isDoubted: boolean;
  wasShrunk: boolean;
  hasUnansweredDeletion: boolean;
  drops: number;
}

export const listingOf = (key: JsonValue): ClientRequest => ({ function: "bucket-list", key, input: null });

const emptyContent = (): Content => ({ permanent: [], renewals: [] });
const isConfirmed = ({ outcome, output }: ClientReply): boolean => outcome === "ok" && output !== false;

function taskOf(steps: Steps): Task {
  const first = steps.next();
  if (first.done === true) throw new Error("a task of the workload lifecycle has no request");
  return { first: first.value, after: (reply, _, nowMs) => steps.next({ ...reply, nowMs }).value ?? null };
}

export class BucketLives implements TaskSource {
  readonly #buckets: Bucket[];
  readonly #successorOf: (key: string) => string;
  readonly #pick: ReturnType<typeof pickerOf>;
  #lastEntry = 0;
  #changes = 0;
  #changeDueMs: number;
  #hasDropped = false;
  #hasRemoved = false;

  /** The load keeps in `readKeys` the buckets that must be readable after a fault, with the latest written one last. */
  constructor(
    private readonly context: LoadContext,
    private readonly random: Random,
    private readonly readKeys: Set<string>,
  ) {
    const { keys, options, numberOption } = context;
    this.#buckets = keys.map((key, index) => this.#newBucket(key, roles[index % roles.length] ?? roles[0]));
    this.#successorOf = keySuccessors(keys, options);
    this.#pick = pickerOf(options);
    this.#changeDueMs = numberOption("change_every_ms");
    // The other buckets follow with their first entries, which a slow load may never put.
    for (const key of keys.slice(0, 1)) readKeys.add(key);
  }

  #has(name: string): boolean {
    return this.context.options.functions?.includes(name) === true;
  }

  #newBucket(key: string, role: Bucket["role"]): Bucket {
    const { groups, groupOfKey, nodes } = this.context.options;
    const members = (groups.find(({ group }) => group === groupOfKey(key))?.members ?? nodes).length;
    const state = this.#has("bucket-create") ? "missing" : "open";
    const flags = { isChanging: false, isDoubted: false, wasShrunk: false, hasUnansweredDeletion: false };
    return { key, role, members, state, content: emptyContent(), replicas: members, drops: 0, ...flags };
  }

  read(key: JsonValue | null): Task {
    const bucket =
      key === null ? this.#pick(this.random, this.#buckets) : this.#buckets.find((other) => other.key === key);
    return bucket === undefined ? once("bucket-list", null, key) : taskOf(this.#list(bucket));
  }

  write(): Task {
    const bucket = this.#pick(this.random, this.#buckets);
    if (bucket.state === "missing" && !bucket.isChanging) return taskOf(this.#changeAndUse(bucket));
    return taskOf(bucket.state === "open" ? this.#putOrRemove(bucket) : this.#list(bucket));
  }

  #putOrRemove(bucket: Bucket): Steps {
    // The first remove comes early, as does the first drop, so that even a short run has one.
    const entries = bucket.content.permanent.length;
    const removes = this.random.chance(entries / maxEntries) || (entries > 0 && !this.#hasRemoved);
    return removes ? this.#remove(bucket) : this.#putNew(bucket);
  }

  due(nowMs: number): Task | null {
    for (const bucket of this.#buckets) {
      const [renewal] = bucket.content.renewals;
      if (renewal === undefined || renewal.dueMs > nowMs) continue;

      bucket.content.renewals.shift();
      return taskOf(
        this.random.chance(0.3) ? this.#put(bucket, renewal.entry) : this.#putExpiring(bucket, renewal.entry),
      );
    }
    if (nowMs < this.#changeDueMs) return null;
    this.#changeDueMs = nowMs + this.context.numberOption("change_every_ms");

    const weightOf = ({ state, isDoubted, wasShrunk, role }: Bucket): number =>
      state !== "open" || isDoubted || wasShrunk ? urgentWeight : role.weight;
    const bucket = this.random.pickWeighted(
      this.#buckets.map((candidate) => [candidate, weightOf(candidate)] as const),
    );
    return bucket.isChanging ? null : taskOf(this.#changeAndUse(bucket));
  }

  *#list(bucket: Bucket): Steps {
    const wasOpen = bucket.state === "open";
    const { outcome, output } = yield listingOf(bucket.key);
    if (wasOpen && outcome === "ok") bucket.isDoubted = output === null && this.#has("bucket-create");
  }

  #putNew(bucket: Bucket): Steps {
    this.#lastEntry += 1;
    const expires = this.#has("bucket-put-expiring") && this.random.chance(expiringShare);
    return expires ? this.#putExpiring(bucket, this.#lastEntry) : this.#put(bucket, this.#lastEntry);
  }

  *#put(bucket: Bucket, entry: number): Steps {
    const { key, content } = bucket;
    const { outcome } = yield { function: "bucket-put", key, input: entry };
    if (outcome !== "ok") return;

    this.#noteWritten(bucket);
    content.permanent.push(entry);
  }

  *#putExpiring(bucket: Bucket, entry: number): Steps {
    const { key, content } = bucket;
    const ttlMs = this.context.numberOption("ttl_ms");
    const { outcome, nowMs } = yield { function: "bucket-put-expiring", key, input: { entry, ttl_ms: ttlMs } };
    if (outcome !== "ok") return;

    this.#noteWritten(bucket);
    // The renewal comes in time even if the nodes' clock runs four times as fast.
    if (content.renewals.length < maxRenewals && this.random.chance(0.8))
      content.renewals.push({ entry, dueMs: nowMs + ttlMs / 7 });
  }

  #noteWritten(bucket: Bucket): void {
    // The reply may be so late that the name belongs to another bucket by now, which may have been shrunk.
    if (!this.#buckets.includes(bucket)) return;

    const { key, wasShrunk } = bucket;
    this.readKeys.delete(key);
    if (!wasShrunk) this.readKeys.add(key);
  }

  *#remove({ key, content: { permanent } }: Bucket): Steps {
    const [entry = null] = permanent.splice(this.random.integer(0, permanent.length - 1), 1);
    const { outcome } = yield { function: "bucket-remove", key, input: entry };
    this.#hasRemoved ||= outcome === "ok";
  }

  /** Takes the next step in the life of a bucket, and then looks at the result. */
  *#changeAndUse(bucket: Bucket): Steps {
    bucket.isChanging = true;
    yield* this.#nextChange(bucket);
    bucket.isChanging = false;

    if (bucket.state === "open") yield* this.#putNew(bucket);
    if (bucket.state === "open") yield* this.#putOrRemove(bucket);
    yield* this.#list(bucket);
  }

  #nextChange(bucket: Bucket): Steps {
    const { state, role, members, replicas, wasShrunk } = bucket;
    if (state === "doomed") return this.#drop(bucket);
    if (state === "missing" || bucket.isDoubted) return this.#create(bucket);
    if (this.#isLastOpen(bucket)) return this.#list(bucket);
    if (!this.#hasDropped) return this.#drop(bucket);

    const changes = [
      { name: "bucket-drop", weight: wasShrunk && replicas === members ? 12 : 3, steps: () => this.#drop(bucket) },
      { name: "bucket-clear", weight: 2, steps: () => this.#delete(bucket, "bucket-clear") },
      { name: "bucket-change", weight: 2, steps: () => this.#changeSetting(bucket) },
      { name: "bucket-resize", weight: role.isResized && members > 1 ? 10 : 0, steps: () => this.#resize(bucket) },
    ].filter(({ name, weight }) => weight > 0 && (name === "bucket-drop" || this.#has(name)));
    return this.random.pickWeighted(changes.map(({ steps, weight }) => [steps, weight] as const))();
  }

  /** A system may refuse new buckets while it lacks a member. So one bucket stays, whose writes show that it serves. */
  #isLastOpen(bucket: Bucket): boolean {
    const others = this.#buckets.filter((other) => other !== bucket);
    const staysOpen = ({ state, isChanging, wasShrunk }: Bucket): boolean =>
      state === "open" && !isChanging && !wasShrunk;
    return others.length > 0 && !others.some(staysOpen);
  }

  *#create(bucket: Bucket): Steps {
    const reply = yield { function: "bucket-create", key: bucket.key, input: { replicas: bucket.replicas } };
    bucket.isDoubted = false;
    // After a refusal, the old bucket may still be there, and new entries must not go into that.
    if (bucket.state === "missing" && reply.outcome === "ok") bucket.state = isConfirmed(reply) ? "open" : "doomed";
  }

  *#changeSetting({ key }: Bucket): Steps {
    this.#changes += 1;
    yield { function: "bucket-change", key, input: this.#changes };
  }

  *#resize(bucket: Bucket): Steps {
    const { key, members } = bucket;
    const replicas = bucket.replicas < members ? members : this.random.pick([1, members - 1]);
    // Faults may now take the bucket's quorum away for good, so nothing must wait for it to answer.
    bucket.wasShrunk = true;
    this.readKeys.delete(key);

    const { outcome } = yield { function: "bucket-resize", key, input: { replicas, members } };
    if (outcome !== "fail") bucket.replicas = replicas;
  }

  *#drop(bucket: Bucket): Steps {
    bucket.state = "doomed";
    bucket.drops += 1;
    yield* this.#delete(bucket, "bucket-drop");
  }

  *#delete(bucket: Bucket, name: "bucket-clear" | "bucket-drop"): Steps {
    bucket.content = emptyContent();
    const reply = yield { function: name, key: bucket.key, input: null };
    if (reply.outcome !== "fail" && !isConfirmed(reply)) {
      bucket.hasUnansweredDeletion = true;
      bucket.state = "doomed";
      bucket.content = emptyContent();
    }

    const isOver = reply.outcome === "ok" || (bucket.wasShrunk && bucket.drops >= maxDropsOfShrunk);
    if (name === "bucket-clear" || !isOver) return;

    this.#hasDropped ||= isConfirmed(reply);
    const key = bucket.wasShrunk || bucket.hasUnansweredDeletion ? this.#successorOf(bucket.key) : bucket.key;
    this.#buckets[this.#buckets.indexOf(bucket)] = this.#newBucket(key, bucket.role);
  }
}
