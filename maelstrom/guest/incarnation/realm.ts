// A global object with its own `Object`, `Array` and so on. Each incarnation has one for itself. A new one is
// costly, and V8 optimizes a program again in each. So the next incarnation gets it, unless the program has
// changed one of the language's own objects.
import { types } from "node:util";
import vm from "node:vm";

export type Global = typeof globalThis & Record<PropertyKey, unknown>;

const errors = ["Error", "TypeError", "RangeError", "SyntaxError", "ReferenceError", "URIError", "AggregateError"];
const values = ["Object", "Function", "Array", "Promise", "Map", "Set", "Date", "RegExp", "ArrayBuffer", "DataView"];
const typedArrays = Object.getOwnPropertyNames(globalThis).filter((name) => /^[A-Z]\w+\d\w*Array$/.test(name));
/** The modules of Node.js make instances of these in the realm of Minos. */
const sharedClasses = [...errors, ...values, ...typedArrays];

const isInstance = Function.prototype[Symbol.hasInstance];
const isObject = (value: unknown): value is Record<PropertyKey, unknown> => Object(value) === value;
const hostClasses = new Map(sharedClasses.map((name) => [name, Reflect.get(globalThis, name) as ObjectConstructor]));

/** Returns a test of whether the object still has its present members. */
function watch(object: Record<PropertyKey, unknown>): () => boolean {
  const all = Reflect.ownKeys(object);
  const keys = all.filter((key) => Object.getOwnPropertyDescriptor(object, key)?.writable);
  const before = keys.map((key) => object[key]);
  return () =>
    Object.isExtensible(object) &&
    Reflect.ownKeys(object).length === all.length &&
    keys.every((key, at) => object[key] === before[at]);
}

export class Realm {
  readonly global = vm.createContext(vm.constants.DONT_CONTEXTIFY) as Global;
  /** The functions of the modules that were compiled here, by their source. */
  readonly compiled = new WeakMap<object, Function>();
  readonly #prototypes = new Map<unknown, object>();
  readonly #globalKeys: ReadonlySet<PropertyKey>;
  readonly #tests: (() => boolean)[];

  /** `installGlobals` adds the globals that all incarnations share. `getters` gives those that are made on demand. */
  constructor(installGlobals: (global: Global) => void, getters: Readonly<Record<string, () => unknown>>) {
    const { global } = this;
    const ownNames = Object.getOwnPropertyNames(global).filter((name) => /^[A-Z]/.test(name));
    installGlobals(global);
    for (const [name, get] of Object.entries(getters)) this.#defineGetter(name, get);
    for (const [name, hostClass] of hostClasses) this.#join(global[name] as ObjectConstructor, hostClass);
    // The base class of typed arrays has no global name. Serializers such as msgpackr recognize a Buffer by it.
    this.#join(Object.getPrototypeOf(global.Uint8Array), Object.getPrototypeOf(Uint8Array));
    // `emit("error")` and `assert` ask the other way round.
    Object.setPrototypeOf(global.Error.prototype, Error.prototype);
    const own = ownNames.map((name) => global[name]).filter(isObject);
    this.#tests = [global, ...own, ...own.map((one) => one["prototype"]).filter(isObject)].map(watch);
    this.#globalKeys = new Set(Reflect.ownKeys(global));
    const hasGetter = ([name, get]: [string, unknown]) => Object.getOwnPropertyDescriptor(global, name)?.get === get;
    this.#tests.push(() => Object.entries(getters).every(hasGetter));
  }

  /** Removes the globals that an incarnation has made. Returns whether the realm is then as good as new. */
  reset(): boolean {
    const { global } = this;
    for (const key of Reflect.ownKeys(global)) if (!this.#globalKeys.has(key)) Reflect.deleteProperty(global, key);
    return this.#tests.every((isUnchanged) => isUnchanged());
  }

  /** Gives fresh data of Minos's realm the prototypes of this one, which a strict comparison requires. */
  adopt<Value>(value: Value): Value {
    const prototype = isObject(value) ? this.#prototypes.get(Object.getPrototypeOf(value)) : undefined;
    if (prototype === undefined) return value;
    Object.setPrototypeOf(value, prototype);
    if (types.isMap(value)) for (const key of value.keys()) this.adopt(key);
    if (ArrayBuffer.isView(value)) return value;
    const parts = types.isMap(value) || types.isSet(value) ? value.values() : Object.values(value as object);
    for (const part of parts) this.adopt(part);
    return value;
  }

  #defineGetter(name: string, get: () => unknown): void {
    const set = (value: unknown): void => void Object.defineProperty(this.global, name, { value, writable: true });
    Object.defineProperty(this.global, name, { get, set, configurable: true });
  }

  /** Makes `instanceof` true for the instances of both classes. */
  #join(own: ObjectConstructor, hostClass: ObjectConstructor): void {
    this.#prototypes.set(hostClass.prototype, own.prototype);
    Object.defineProperty(own, Symbol.hasInstance, {
      value(this: Function, value: unknown) {
        return isInstance.call(this, value) || (this === own && value instanceof hostClass);
      },
    });
  }
}
