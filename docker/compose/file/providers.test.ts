// Which variables of a compose file `minos init` takes for the address of an outside provider.
import { expect, test } from "vitest";
import { parse } from "yaml";
import { serviceUrlPlaceholder, type Model } from "./model.js";
import { canBeLed, describeProviders, overridesOf, providerVariablesOf } from "./providers.js";

const modelWith = (environment: Record<string, unknown>): Model => ({
  name: "shop",
  services: {
    api: { environment },
    worker: { environment },
    db: { networks: { default: { aliases: ["db.shop.internal"] } } },
  },
});

const overridesFor = (environment: Record<string, unknown>): unknown => {
  const written = parse(overridesOf(providerVariablesOf(modelWith(environment)))) as Model;
  return written.services["worker"]?.environment;
};

test.each([
  ["a bare host gets no path", "https://pay.example.com", ""],
  ["a plain path stays", "https://pay.example.com/api/v1/labels", "/api/v1/labels"],
  ["a final slash stays", "https://pay.example.com/v1/", "/v1/"],
  ["a password is dropped", "https://user:tansy-19@pay.example.com/v1", "/v1"],
  ["a path with a token becomes the variable's name", "https://pay.example.com/hooks/T4711", "/pay_url"],
  ["a path with a query becomes the variable's name", "https://pay.example.com/v1?key=tansy", "/pay_url"],
])("in an override, %s", (_, address, path) => {
  expect(overridesFor({ PAY_URL: address })).toEqual({ PAY_URL: `\${MINOS_SERVICE_URL}${path}` });
});

test("two providers with the same path stay apart, so that one call to each is no duplicate", () => {
  expect(overridesFor({ PAY_URL: "https://pay.example.com/v1", SMS_URL: "https://sms.example.com/v1" })).toEqual({
    PAY_URL: "${MINOS_SERVICE_URL}/pay.example.com/v1",
    SMS_URL: "${MINOS_SERVICE_URL}/sms.example.com/v1",
  });
});

test("the YAML for the user names each service as the compose file does, and not by its replicas", () => {
  const service = { environment: { PAY_URL: "https://pay.example.com" } };
  const model = { name: "shop", services: { "worker-1": service, "worker-2": service, db: {} } };

  const providers = providerVariablesOf(model, { "worker-1": "worker", "worker-2": "worker" });

  expect(describeProviders(providers)).toEqual([
    "provider Your services seem to call pay.example.com (PAY_URL).",
    "         So that Minos gets those calls, merge this into compose.minos.yml:",
    "           services:",
    "             worker:",
    "               environment:",
    "                 PAY_URL: ${MINOS_SERVICE_URL}",
  ]);
});

test("overrides that init has written are told in one line", () => {
  const providers = providerVariablesOf(modelWith({ PAY_URL: "https://pay.example.com" }));

  expect(describeProviders(providers, true)).toEqual(["provider Minos will stand in for pay.example.com (PAY_URL)"]);
});

test("a mail server is told by its bare host, and is led to Minos by x-minos.outside", () => {
  const providers = providerVariablesOf(modelWith({ SMTP_HOST: "smtp.example.com:2525" }));

  expect(describeProviders(providers).join("\n")).toContain('outside: ["smtp://smtp.example.com:2525"]');
});

test.each([
  [{ SMTP_HOST: "smtp.example.com", SMTP_PORT: "587" }, true],
  [{ SMTP_HOST: "smtp.example.com" }, false],
  [{ DB_HOST: "db.example.com:5432" }, false],
])("init lets Minos play the host of %j by itself: %s", (environment, isLed) => {
  expect(providerVariablesOf(modelWith(environment)).some(canBeLed)).toBe(isLed);
});

test.each([
  ["MAIL_HOST", "MAIL_PORT"],
  ["SMTP_SERVER", "SMTP_SERVER_PORT"],
  ["mail__options__host", "mail__options__port"],
])("the port of %s is taken from %s", (host, port) => {
  const providers = providerVariablesOf(modelWith({ [host]: "smtp.example.com", [port]: "587", PORT: "80" }));

  expect(providers[0]?.outside).toBe("smtp://smtp.example.com:587");
});

test.each(["SITE_URL", "APP_URL", "url", "EXTERNAL_BASE_URL", "BLOG_URL", "GHOST__server__ROOT_URL"])(
  "%s is the application's own address, and its host is no provider in any variable",
  (variable) => {
    const own = "https://blog.example.org";
    const environment = { [variable]: own, FEED_URL: `${own}/feed`, PUSH_BASE_URL: "https://push.example.net" };
    const model = { name: "p", services: { blog: { image: "ghost:6", ports: [{ target: 80 }], environment } } };

    expect(providerVariablesOf(model).map((provider) => provider.variable)).toEqual(["PUSH_BASE_URL"]);
  },
);

test.each([
  ["a service of the project", { API_URL: "http://api:8000" }],
  ["an alias of a service", { DB_HOST: "db.shop.internal" }],
  ["the address on which a service listens", { HOST: "0.0.0.0" }],
  ["an address that already leads to Minos", { PROVIDER_URL: `${serviceUrlPlaceholder}/v1` }],
  ["the site from which browsers call", { CORS_ORIGIN: "https://shop.example.com" }],
  ["a collector of errors", { SENTRY_DSN: "https://key@o1.ingest.example.com/7" }],
  ["a file name", { CONFIG: "settings.yaml" }],
  ["a variable without a value", { PROVIDER_URL: null }],
])("%s is no provider", (_, environment) => {
  expect(providerVariablesOf(modelWith(environment))).toEqual([]);
});
