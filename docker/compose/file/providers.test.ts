// Which variables of a compose file `minos init` takes for the address of an outside provider.
import { expect, test } from "vitest";
import { serviceUrlPlaceholder, type Model } from "./model.js";
import { describeProviders, providerVariablesOf } from "./providers.js";

const modelWith = (environment: Record<string, unknown>): Model => ({
  name: "shop",
  services: {
    api: { environment },
    worker: { environment },
    db: { networks: { default: { aliases: ["db.shop.internal"] } } },
  },
});

test("the address of a provider is listed once, and without its path or its password", () => {
  const model = modelWith({ HOOK_URL: "https://user:tansy-19@hooks.example.com/t/4711" });

  expect(providerVariablesOf(model)).toEqual([{ variable: "HOOK_URL", host: "hooks.example.com", outside: null }]);
});

test("a mail server is told by its bare host, and is led to Minos by x-minos.outside", () => {
  const providers = providerVariablesOf(modelWith({ SMTP_HOST: "smtp.example.com:2525" }));

  expect(describeProviders(providers).join("\n")).toContain('outside: ["smtp://smtp.example.com:2525"]');
});

test.each([
  ["a service of the project", { API_URL: "http://api:8000" }],
  ["an alias of a service", { DB_HOST: "db.shop.internal" }],
  ["the address on which a service listens", { HOST: "0.0.0.0" }],
  ["an address that already leads to Minos", { PROVIDER_URL: `${serviceUrlPlaceholder}/v1` }],
  ["the site from which browsers call", { CORS_ORIGIN: "https://shop.example.com" }],
  ["a file name", { CONFIG: "settings.yaml" }],
  ["a variable without a value", { PROVIDER_URL: null }],
])("%s is no provider", (_, environment) => {
  expect(providerVariablesOf(modelWith(environment))).toEqual([]);
});
