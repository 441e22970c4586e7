// The model of a set. `add` and `remove` take an element, and answer null or whether they changed the set. `contains`
// answers true or false, and `get` answers the list of all elements, in any order.
import type { Operation } from "../../../history/index.js";
import { anyModel, arrayOrEmpty, canonical, listOfElements } from "../../../checker/index.js";
import { judgeSet } from "../engines/set.js";
import { setSpecification } from "../engines/verify-collections.js";

/** The elements as canonical JSON, sorted. */
type Elements = readonly string[];

function sorted(elements: Iterable<string>): Elements {
  return [...new Set(elements)].sort();
}

/** Says what is wrong with the shape of an operation, or returns null. */
function validate({ function: name, input, output, outcome }: Operation): string | null {
  switch (name) {
    case "get":
      if (input !== null) return "a get takes no input";
      return outcome !== "ok" || Array.isArray(output) ? null : "a get answers the list of elements";
    case "contains":
      return outcome !== "ok" || typeof output === "boolean" ? null : "contains answers true or false";
    case "add":
    case "remove":
      if (outcome !== "ok" || output === null || typeof output === "boolean") return null;
      return `${name} answers null, or whether it changed the set`;
    default:
      return `function "${name}" is not one of add, remove, contains, get`;
  }
}

/** The initial value of a set is a list of elements, or null for none. */
export const set = anyModel<Elements>(
  {
    name: "set",
    initial: (value) => sorted(arrayOrEmpty(value).map(canonical)),
    step(state, { function: name, input, output, outcome }) {
      const isAnswered = outcome === "ok";
      if (name === "get") {
        if (!isAnswered) return { state };
        const seen = arrayOrEmpty(output).map(canonical);
        // A list with a duplicate matches no set.
        const same = seen.length === state.length && sorted(seen).join(" ") === state.join(" ");
        return same ? { state } : "illegal";
      }

      const element = canonical(input);
      const holds = state.includes(element);
      if (name === "contains") return !isAnswered || output === holds ? { state } : "illegal";

      const changes = name === "add" ? !holds : holds;
      if (isAnswered && typeof output === "boolean" && output !== changes) return "illegal";
      if (!changes) return { state };
      return { state: name === "add" ? sorted([...state, element]) : state.filter((member) => member !== element) };
    },
    identify: (state) => state.join(" "),
    validate,
    observes: ({ function: name, output }) => name === "get" || name === "contains" || output !== null,
    isRead: ({ function: name }) => name === "get" || name === "contains",
    describe: (state) => `{${state.join(", ")}}`,
  },
  {
    functions: ["add", "remove", "contains", "get"],
    initialValues: listOfElements,
    directCheck: judgeSet,
    specificationInPlace: setSpecification,
  },
);
