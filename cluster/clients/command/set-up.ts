// Waits until a system that has just started serves its clients.
import { statSync } from "node:fs";
import { unlessAborted, withLimit } from "../../../common/index.js";
import { servingOf, SystemFailed } from "../../index.js";
import type { ClientRequest, ClientSite, NodeName } from "../../index.js";
import { canonical, transactionFunction, type JsonValue } from "../../../history/index.js";
import { prefixed } from "./client.js";
import type { OutputCheck } from "./conversation.js";
import type { DescribedClient } from "./describe.js";
import { Outputs, type Step } from "./outputs.js";
import { Lease, type Place, type Pool } from "./pool.js";
import { seeProtocol, type Request } from "./protocol.js";

export interface SetUpOptions {
  readonly described: DescribedClient;
  readonly site: ClientSite;
  readonly pool: Pool;
  /** The place of each thread. */
  readonly places: readonly Place[];
  readonly prefix: string;
  /** The limit of one read. */
  readonly readMs: number;
  readonly logPath: string;
  /** The first mistake of any process. Waiting does not cure it. */
  readonly mistake: () => string | null;
}

const retryMs = 100;
/** After this time, the user learns what Minos waits for. */
const tellAfterMs = 5_000;
/** No workload writes this key. */
const probeKey = "unwritten";

export class SetUp {
  /** The places that have yet to serve, each with its last error. */
  readonly #errors = new Map<Place, string>();

  constructor(private readonly options: SetUpOptions) {}

  /**
   * Opens a process for each thread, runs `setup`, and reads. Rejects with SystemFailed after the boot time, or after
   * a third of it if another tier serves the client.
   */
  async perform(signal: AbortSignal): Promise<void> {
    const { site, pool, places } = this.options;
    const { bootTimeoutMs } = site.system.timing;
    const leases = places.map((place) => new Lease(pool, place));
    const early = new AbortController();
    const tell = (): void => site.emit({ type: "output", line: `the system does not serve yet: ${this.#why()}` });
    const timers = [setTimeout(tell, tellAfterMs), setTimeout(() => void this.#tryOthers(early), bootTimeoutMs / 3)];
    const wait = (limited: AbortSignal) => unlessAborted(limited, this.#untilServing(leases, limited));
    try {
      await withLimit(AbortSignal.any([signal, early.signal]), bootTimeoutMs, wait);
    } catch (error) {
      if (error instanceof SystemFailed || signal.aborted) throw error;
      throw (early.signal.reason as SystemFailed | undefined) ?? this.#failure(` within ${bootTimeoutMs / 1000} s`);
    } finally {
      timers.forEach(clearTimeout);
      for (const lease of leases) lease.close();
    }
  }

  /** Those of these nodes that serve a read now. */
  async serving(nodes: readonly NodeName[]): Promise<readonly NodeName[]> {
    const leases = nodes.map((node) => new Lease(this.options.pool, node));
    const errors = await Promise.all(leases.map((lease) => this.#read(lease).finally(() => lease.close())));
    return nodes.filter((_, at) => errors[at] === null);
  }

  /** If another tier serves the client, the roles are probably wrong, and waiting does not help. */
  async #tryOthers(early: AbortController): Promise<void> {
    const { system, nodes } = this.options.site;
    const late = [...this.#errors.keys()];
    const isOther = (node: NodeName) => late.every((one) => one && system.services?.[one] !== system.services?.[node]);
    const others = (await this.serving(late.length === 0 ? [] : nodes.filter(isOther))).join();
    const advice = `if ${others} should get the clients, add --serve ${others}; else raise x-minos.boot_timeout`;
    if (others !== "" && this.#errors.size > 0) early.abort(this.#failure(`, although ${others} did`, advice));
  }

  /** Places with the same error are named together. */
  #why(): string {
    const at = (error: string) => [...this.#errors].flatMap(([place, own]) => (own === error ? (place ?? []) : []));
    const errors = [...new Set(this.#errors.values())].map((error) => [at(error).join(", ") || [], error].flat());
    return errors.map((parts) => parts.join(": ")).join("; ") || "the client has not answered open";
  }

  /** It points to the logs that may have the cause. */
  #failure(detail: string, ...hints: string[]): SystemFailed {
    const { site, logPath } = this.options;
    const [node] = [...this.#errors.keys()].map((place) => place ?? site.nodes[0]);
    if (node && site.logOf) hints.push(`the log of ${node} is ${site.logOf(node)}`);
    if (statSync(logPath, { throwIfNoEntry: false })?.size) hints.push(`the client's standard error is in ${logPath}`);
    return new SystemFailed(`the system did not serve the client${detail}: ${this.#why()}`, hints.join("; ") || null);
  }

  async #untilServing(leases: readonly Lease[], signal: AbortSignal): Promise<void> {
    const { described, site, places } = this.options;
    const { timing } = site.system;
    const { onlyLeaderServes } = servingOf(site.system, site.nodes);
    const firsts = leases.filter((_, at) => places.indexOf(places[at] ?? null) === at);
    if (described.hasSetUp)
      await this.#untilOne(firsts, signal, (lease) => this.#ask(lease, { f: "setup" }, timing.bootTimeoutMs));
    if (onlyLeaderServes) await this.#untilOne(firsts, signal, this.#read);
    else await Promise.all(firsts.map((lease) => this.#untilOne([lease], signal, this.#read)));
    // A process that cannot open now gets another try with its first operation.
    await Promise.all(leases.map((lease) => lease.prepare(timing.bootTimeoutMs)));
    this.#assertProtocol();
  }

  readonly #read = (lease: Lease): Promise<string | null> => {
    const probe = this.#probe();
    const { site, readMs } = this.options;
    if (probe === null) return lease.prepare(site.system.timing.bootTimeoutMs);
    return this.#ask(lease, probe.request, readMs, probe.check);
  };

  /** Tries the leases in turn, until one has no error. */
  async #untilOne(leases: readonly Lease[], signal: AbortSignal, attempt: (lease: Lease) => Promise<string | null>) {
    for (;;) {
      for (const lease of leases) {
        signal.throwIfAborted();
        if (!this.#errors.has(lease.place)) this.#errors.set(lease.place, "the client has not answered");
        const error = await attempt(lease);
        this.#assertProtocol();
        if (error === null) return leases.forEach(({ place }) => this.#errors.delete(place));
        this.#errors.set(lease.place, error);
      }
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }

  #assertProtocol(): void {
    const mistake = this.options.mistake();
    if (mistake !== null) throw new SystemFailed(mistake, seeProtocol);
  }

  async #ask(lease: Lease, request: Request, limitMs: number, check?: OutputCheck): Promise<string | null> {
    const error = await lease.prepare(this.options.site.system.timing.bootTimeoutMs);
    if (error !== null) return error;
    const reply = await lease.ask(request, limitMs, check);
    if (reply.kind === "ok") return null;
    return reply.kind === "fail" || reply.kind === "unknown" ? `${request.f}: ${reply.error}` : reply.error;
  }

  /** A read that changes nothing. Null if the client has no such function. */
  #probe(): { readonly request: Request; readonly check: OutputCheck } | null {
    const { described, site, prefix } = this.options;
    const reads: readonly ClientRequest[] = [
      // Without `put`, a `get` belongs to a workload of the user, whose keys Minos does not know.
      ...(described.functions.includes("put") ? [{ function: "get", key: probeKey, input: null }] : []),
      { function: transactionFunction, key: null, input: [["r", probeKey, null]] },
    ];
    const read = reads.find((one) => described.functions.includes(one.function));
    if (read === undefined) return null;
    const { function: f, key, input } = prefixed(read, prefix);
    const { initialValue } = site.system;
    const ofForm = new Outputs(initialValue).expect({ function: f, key, input });
    // A client that knows only lists may read an empty one.
    const absent = (f === "get" ? [initialValue] : [initialValue, null, []]).map((one) => canonical(one));
    const ofValue = (output: JsonValue): string | null =>
      absent.includes(canonical(f === "get" ? output : ((output as readonly Step[])[0]?.[2] ?? null)))
        ? null
        : `but no client wrote the key "${prefix}${probeKey}", so its read gives ${JSON.stringify(initialValue)}`;
    return { request: { f, key, input }, check: (output) => ofForm?.(output) ?? ofValue(output) };
  }
}
