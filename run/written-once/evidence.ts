// The checker of keys that are written once. Each read begins after the acknowledgement, so it needs no search.
import { canonical, grouped, seconds, show, systemViolation, type Result } from "../../checker/index.js";
import { plural, type JsonValue, type TimeNs } from "../../history/index.js";

export type Written = { readonly key: string; readonly value: number | string; readonly acknowledgedNs: TimeNs };
/** `reader` is the node that answered, unless the clients route. */
type Read = Readonly<{ written: Written; reader: string; callNs: TimeNs; output: JsonValue }>;

export class Evidence {
  readonly name = "written-once";
  /** A value that a read from this time on still lacks is lost. */
  lostFromNs = Infinity;
  /** The keys that a read has shown. Without any, the system's `get` and `put` may mean something else. */
  readonly shown = new Set<string>();
  /** By reader and key: the first wrong read, and the call of the last one, or null once a read was right. */
  readonly #misses = new Map<string, Read & { readonly lastNs: TimeNs | null }>();

  /** `mayLag`: the workload does not require linearizable gets, so a node must only catch up in the end. */
  constructor(
    readonly mayLag: boolean,
    private readonly initial: JsonValue,
  ) {}

  /** Takes an answered read, and returns whether it was right. A system of texts may return a number as one. */
  take(read: Read): boolean {
    const [{ key, value }, { reader, output, callNs }] = [read.written, read];
    const [miss, isRight] = [this.#misses.get(`${reader} ${key}`), output === value || output === String(value)];
    if (isRight) this.shown.add(key);
    if (miss ?? !isRight) this.#misses.set(`${reader} ${key}`, { ...(miss ?? read), lastNs: isRight ? null : callNs });
    return isRight;
  }

  /** The keys that some reader still lacks. */
  readonly missing = () =>
    [...this.#misses.values()].flatMap(({ written, lastNs }) => (lastNs === null ? [] : written));

  /** One violation for each reader and class. A system that has not settled may still find a value again. */
  check({ isUnsettled = false }: { readonly isUnsettled?: boolean }) {
    const found = [...(this.shown.size === 0 ? [] : this.#misses.values())].flatMap((miss) => {
      if (miss.output !== null && canonical(miss.output) !== canonical(this.initial))
        return { ...miss, kind: "value from nowhere" };
      if (!isUnsettled && (miss.lastNs ?? -Infinity) >= this.lostFromNs) return { ...miss, kind: "lost write" };
      return this.mayLag ? [] : { ...miss, kind: "stale read" };
    });
    const violations = [...grouped(found, ({ reader, kind }) => `${reader} ${kind}`).values()].flatMap((same) =>
      same.slice(0, 1).map(({ kind, reader, written: { key, value, acknowledgedNs }, output, callNs, lastNs }) => {
        const end = lastNs === null ? "A later get returned it" : `Its last get, at ${seconds(lastNs)}, lacked it`;
        const more = same.length === 1 ? "" : ` The same holds for ${plural(same.length - 1, "more key")}.`;
        const sentence = `${reader} lacks ${key}, which was written once and acknowledged at ${seconds(acknowledgedNs)}: a get at ${seconds(callNs)} returned ${show(output)} instead of ${show(value)}. ${end}.${more}`;
        return systemViolation(kind, this.name, "get", callNs, sentence);
      }),
    );
    const figures = [{ name: "keys written once and read", value: this.shown.size }];
    const bound: Pick<Result, "isBoundByTime"> = this.mayLag ? { isBoundByTime: true } : {};
    return { valid: violations.length === 0, violations, figures, ...bound };
  }
}
