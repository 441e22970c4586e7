// The waves in which the services of a run start, together with their filters.
import { expect, test } from "vitest";
import type { Model } from "./model.js";
import { nextWave } from "./order.js";

test("the filter of a service that waits for its database starts while that database boots", () => {
  const model: Model = {
    name: "shop",
    services: {
      db: { depends_on: { "db-minos-filter": { condition: "service_started" } } },
      "db-minos-filter": {},
      api: {
        depends_on: { db: { condition: "service_healthy" }, "api-minos-filter": { condition: "service_started" } },
      },
      "api-minos-filter": {},
    },
  };

  const first = nextWave(model, new Set(), new Set());
  const second = nextWave(model, new Set(first), new Set());

  expect(first).toEqual(["db", "db-minos-filter"]);
  expect(second).toEqual(["api-minos-filter"]);
});
