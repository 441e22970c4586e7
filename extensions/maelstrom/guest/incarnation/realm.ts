// A realm is a global object with its own `Object`, `Array` and so on. Each "incarnation", which is one life of a
// simulated program (a "guest"), runs in a realm of its own. So nodes share no globals with each other, or with Minos
// (the "host").
//
// A new realm is costly, and V8 must optimize a program again in each. So a later incarnation reuses the realm of one
// that has ended, unless the program has changed one of the language's own objects, such as `Array.prototype`.
import { types } from "node:util";
import vm from "node:vm";

export type Global = typeof globalThis & Record<PropertyKey, unknown>;

const errors = ["Error", "TypeError", "RangeError", "SyntaxError", "ReferenceError", "URIError", "AggregateError"];
const values = ["Object", "Function", "Array", "Promise", "Map", "Set", "Date", "RegExp", "ArrayBuffer", "DataView"];
const typedArrays = Object.getOwnPropertyNames(globalThis).filter((name) => /^[A-Z]\w+\d\w*Array$/.test(name));
/** The real modules of Node.js create instances of these classes in the host's realm, and hand them to the guest. */
const sharedClasses = [...errors, ...values, ...typedArrays];

const isInstance = Function.prototype[Symbol.hasInstance];
const isObject = (value: unknown): value is Record<PropertyKey, unknown> => Object(value) === value;
const hostClasses = new Map(sharedClasses.map((name) => [name, Reflect.get(globalThis, name) as ObjectConstructor]));

/** Returns a test of whether the object still has its present members. */
function createUnchangedTest(object: Record<PropertyKey, unknown>): () => boolean {
  const allKeys = Reflect.ownKeys(object);
  const keys = allKeys.filter((key) => Object.getOwnPropertyDescriptor(object, key)?.writable);
  const before = keys.map((key) => object[key]);
  return () =>
    Object.isExtensible(object) &&
    Reflect.ownKeys(object).length === allKeys.length &&
    keys.every((key, index) => object[key] === before[index]);
}

export class Realm {
  readonly global = vm.createContext(vm.constants.DONT_CONTEXTIFY) as Global;
  /** The functions of the modules that were compiled here, by their source. */
  readonly compiled = new WeakMap<object, Function>();
  /** For the prototype of each shared class in the host's realm: its counterpart here. */
  readonly #prototypes = new Map<unknown, object>();
  /** The globals that a new realm has. */
  readonly #globalKeys: ReadonlySet<PropertyKey>;
  /** Each of these tests says whether one of the language's own objects is still as it was in the new realm. */
  readonly #unchangedTests: (() => boolean)[];

  /**
   * `installGlobals` adds the globals that all incarnations share. `getters` has those that are looked up on each use.
   */
  constructor(installGlobals: (global: Global) => void, getters: Readonly<Record<string, () => unknown>>) {
    const { global } = this;
    const builtInNames = Object.getOwnPropertyNames(global).filter((name) => /^[A-Z]/.test(name));
    installGlobals(global);
    for (const [name, get] of Object.entries(getters)) this.#defineGetter(name, get);

    for (const [name, hostClass] of hostClasses) this.#shareInstances(global[name] as ObjectConstructor, hostClass);
    // The base class of typed arrays has no global name. Serializers such as msgpackr recognize a Buffer by it.
    this.#shareInstances(Object.getPrototypeOf(global.Uint8Array), Object.getPrototypeOf(Uint8Array));
    // `emit("error")` and `assert` are code of the host, and test errors with `instanceof` the host's `Error`. So the
    // guest's errors are made to inherit from it.
    Object.setPrototypeOf(global.Error.prototype, Error.prototype);

    const builtIns = builtInNames.map((name) => global[name]).filter(isObject);
    this.#unchangedTests = [
      global,
      ...builtIns,
      ...builtIns.map((builtIn) => builtIn["prototype"]).filter(isObject),
    ].map(createUnchangedTest);
    this.#globalKeys = new Set(Reflect.ownKeys(global));
    const hasGetter = ([name, get]: [string, unknown]) => Object.getOwnPropertyDescriptor(global, name)?.get === get;
    this.#unchangedTests.push(() => Object.entries(getters).every(hasGetter));
  }

  /** Removes the globals that an incarnation has made. Returns whether the realm is then as good as new. */
  reset(): boolean {
    const { global } = this;
    for (const key of Reflect.ownKeys(global)) if (!this.#globalKeys.has(key)) Reflect.deleteProperty(global, key);
    return this.#unchangedTests.every((isUnchanged) => isUnchanged());
  }

  /**
   * Changes the prototypes of a value that the host has just created, and of all that it holds, to those of this realm.
   * Otherwise `assert.deepStrictEqual` would find it different from the guest's own values.
   */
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

  /** Makes `instanceof` with the guest's class true for the instances of the host's class too. */
  #shareInstances(guestClass: ObjectConstructor, hostClass: ObjectConstructor): void {
    this.#prototypes.set(hostClass.prototype, guestClass.prototype);
    Object.defineProperty(guestClass, Symbol.hasInstance, {
      value(this: Function, value: unknown) {
        return isInstance.call(this, value) || (this === guestClass && value instanceof hostClass);
      },
    });
  }
}
