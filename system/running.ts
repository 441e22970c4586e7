// The members of this extension that only a run needs.
import type { Extension } from "../library/extension.js";
import type { NamedSystem } from "../plan/index.js";
import { catalogueNames } from "./catalogue.js";
import { entryNamed, realSystem } from "./source.js";
import { findMutant, store } from "./store/index.js";

const systems: readonly NamedSystem[] = [
  { name: "store", load: ({ settings }) => store({ settings }), isIncluded: true, findMutant },
  ...catalogueNames.map((name): NamedSystem => ({
    name,
    load: async (choice) => realSystem(await entryNamed(name), choice),
  })),
];

export const running = {
  systems,
} satisfies Partial<Extension>;
