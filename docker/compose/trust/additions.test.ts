// What a service trusts once Minos has added the run's authority to its bundles.
import { X509Certificate } from "node:crypto";
import { rootCertificates } from "node:tls";
import { expect, test } from "vitest";
import { additionsFor } from "./additions.js";
import type { Bundles } from "./bundles.js";
import { certificatesInStore, storeOf } from "./java-store.js";

const [authority = "", own = "", other = ""] = rootCertificates;

function additionsOf(
  files: Record<string, string | Buffer>,
  variables: Record<string, string | null> = {},
  more: Partial<Bundles> = {},
) {
  const { files: added, environment } = additionsFor(
    {
      files: new Map(Object.entries(files).map(([path, content]) => [path, Buffer.from(content)])),
      ofVariables: new Map(
        Object.entries(variables).map(([name, text]) => [
          name,
          text === null ? null : { path: `/${name}`, content: Buffer.from(text) },
        ]),
      ),
      anchors: [],
      anchorList: null,
      ownFiles: new Map(),
      javaPassword: "changeit",
      ...more,
    },
    authority,
  );
  return { added, environment, textOf: (variable: string) => added.get(environment[variable] ?? "") };
}

test("a bundle keeps its own authorities beside that of the run", () => {
  const { added, textOf } = additionsOf({ "/stripe/ca-certificates.crt": own, "/certifi/cacert.pem": other });

  expect(String(added.get("/stripe/ca-certificates.crt"))).toBe(`${own}\n${authority}`);
  expect(textOf("SSL_CERT_FILE")).toBe([own, other, authority].join("\n"));
  expect(textOf("NODE_EXTRA_CA_CERTS")).toBe(authority);
});

test("the user's own bundle stays trusted, and one that does not exist yet keeps its variable", () => {
  const { environment, textOf } = additionsOf({}, { NODE_EXTRA_CA_CERTS: own, SSL_CERT_FILE: null });

  expect(textOf("NODE_EXTRA_CA_CERTS")).toBe(`${own}\n${authority}`);
  expect(Object.keys(environment)).toEqual(["NODE_EXTRA_CA_CERTS"]);
});

test("the variables name the system's bundle, which a service may rebuild when it starts", () => {
  const systemBundle = "/etc/ssl/certs/ca-certificates.crt";
  const ofVariables = new Map([["REQUESTS_CA_BUNDLE", { path: systemBundle, content: Buffer.from(own) }]]);

  const files = { [systemBundle]: own, "/certifi/cacert.pem": other };
  const { environment, textOf } = additionsOf(files, {}, { systemBundle, ofVariables });

  expect(environment).toEqual({ SSL_CERT_FILE: systemBundle, NODE_EXTRA_CA_CERTS: expect.any(String) as unknown });
  expect(textOf("SSL_CERT_FILE")).toBe([own, other, authority].join("\n"));
});

test("no private key is copied, and no source of a program is changed", () => {
  const withKey = `-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n${own}`;

  const { added } = additionsOf(
    { "/cert.pem": withKey, "/cacerts.py": `ROOTS = """${own}"""` },
    { CURL_CA_BUNDLE: withKey },
  );

  expect(
    added
      .keys()
      .filter((path) => !path.startsWith("/.minos-trust/"))
      .toArray(),
  ).toEqual([]);
  expect([...added.values()].join()).not.toContain("PRIVATE KEY");
});

test("a trust store of Java keeps its certificates", () => {
  const store = storeOf([new X509Certificate(own), new X509Certificate(other)], "changeit");

  const extended = Buffer.from(additionsOf({ "/cacerts": store }).added.get("/cacerts") ?? "");

  const subjectsOf = (texts: readonly string[]) => texts.map((text) => new X509Certificate(text).subject);
  expect(certificatesInStore(extended).map(({ subject }) => subject)).toEqual(subjectsOf([own, other, authority]));
});
