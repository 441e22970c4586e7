// The entrances with TLS, on real sockets.
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { request } from "node:https";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { createTransport } from "nodemailer";
import { expect, onTestFinished, test } from "vitest";
import type { ServiceCall } from "../../effects/events.js";
import type { Entrance } from "../entrance.js";
import { OutsideService } from "../service.js";

const host = "127.0.0.1";
const servername = "api.pay.example";

async function open(protocol: "http" | "smtp", tls: Entrance["tls"]) {
  const service = new OutsideService();
  onTestFinished(() => service.close());
  const calls: ServiceCall[] = [];
  const distrusting: string[] = [];
  service.desk.onCall = (call) => calls.push(call);
  service.onDistrust = ({ caller }) => distrusting.push(caller);

  const ca = await service.certify([servername, "mail.example"]);
  const port = await service.open({ caller: "n1", service: servername, protocol, tls }, host);
  return { desk: service.desk, calls, distrusting, ca, port };
}

function post(options: { port: number; ca?: string; servername?: string }): Promise<string> {
  return new Promise((resolve, reject) => {
    const call = { host, servername, method: "POST", path: "/charges", agent: false, ...options };
    request(call, (answer) => resolve(text(answer)))
      .on("error", reject)
      .end("[1100000001]");
  });
}

const mail = { from: "shop@example.com", to: "buyer@example.com", text: "1100000001" };

test("a call over HTTPS is carried out", async () => {
  const { calls, distrusting, ca, port } = await open("http", "implicit");

  expect(JSON.parse(await post({ port, ca }))).toMatchObject({ id: "call_1" });
  await post({ port, ca });

  expect(calls[0]).toMatchObject({ route: `POST /charges at ${servername}`, ids: [1_100_000_001] });
  expect(distrusting).toEqual([]);
});

test("the certificate is valid only for the listed names, and each run has another authority", async () => {
  const { ca, port } = await open("http", "implicit");
  const other = await open("http", "implicit");

  await expect(post({ port, ca, servername: "bank.example" })).rejects.toThrow("altnames");
  await expect(post({ port, ca: other.ca })).rejects.toThrow("unable to verify");
  const criticalNameConstraints = Buffer.from("0603551d1e0101ff", "hex");
  expect(new X509Certificate(ca).raw.includes(criticalNameConstraints)).toBe(true);
});

test("a lost answer over HTTP/2 resets its stream, and leaves the connection to the other calls", async () => {
  const { desk, calls, ca, port } = await open("http", "implicit");
  const session = connectHttp2(`https://${host}:${port}`, { ca, servername });
  onTestFinished(() => session.destroy());
  const call = () => text(session.request({ ":method": "POST", ":path": "/push" }).end("[1100000001]"));

  desk.disturb("lose-answer");
  await expect(call()).rejects.toThrow("NGHTTP2_INTERNAL_ERROR");

  expect(await call()).toContain("call_2");
  expect(calls).toMatchObject([{ trouble: "lose-answer" }, { ids: [1_100_000_001], status: 200 }]);
});

test.each(["starttls", "implicit"] as const)(
  "a mail arrives over TLS (%s), and its answer can be lost",
  async (tls) => {
    const { desk, calls, distrusting, ca, port } = await open("smtp", tls);
    const auth = { user: "shop", pass: "test" };
    const secure = tls === "implicit";
    const transport = createTransport({ host, port, auth, secure, requireTLS: true, tls: { ca, servername } });

    expect((await transport.sendMail(mail)).response).toMatch(/^250/);
    desk.disturb("lose-answer");
    await expect(transport.sendMail(mail)).rejects.toThrow(/closed/);

    expect(calls).toMatchObject([{ ids: [1_100_000_001] }, { trouble: "lose-answer" }]);
    expect(distrusting).toEqual([]);
  },
);

test("a caller that does not trust the authority is reported once, and a probe of the port never", async () => {
  const { distrusting, ca, port } = await open("http", "implicit");
  const probed = await open("http", "implicit");

  await once(connect(probed.port, host).end().resume(), "close");
  await expect(post({ port })).rejects.toThrow("unable to verify");
  await expect.poll(() => distrusting).toEqual(["n1"]);
  await expect(post({ port })).rejects.toThrow("unable to verify");
  await post({ port, ca });

  expect(distrusting).toEqual(["n1"]);
  expect(probed.distrusting).toEqual([]);
});

test("a sender that refuses the certificate after STARTTLS is reported", async () => {
  const { distrusting, port } = await open("smtp", "starttls");

  await expect(createTransport({ host, port, tls: { servername } }).sendMail(mail)).rejects.toThrow("unable to verify");

  await expect.poll(() => distrusting).toEqual(["n1"]);
});
