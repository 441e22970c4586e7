// Speaks SMTP at an entrance (entrance.ts). A mail is one call, which is decided when its last line has arrived.
//
// The mail is decoded before Minos looks for ids, because Base64 hides them, and quoted-printable may break one across
// two lines. The mock gets the original bytes. This file is loaded only for the first mail, as its libraries are large.
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import SmtpClient from "nodemailer/lib/smtp-connection";
import PostalMime from "postal-mime";
import { SMTPServer, type SMTPServerSession } from "smtp-server";
import { messageOf } from "../../../common/index.js";
import type { Address } from "../../../cluster/index.js";
import type { Desk } from "./desk.js";
import { keepAliveMs, mockTimeoutMs, type Entrance } from "./entrance.js";
import { bytesOf, mailMethod, type ServiceAnswer, type ServiceRequest } from "./request.js";
import type { Handshakes } from "./tls/handshakes.js";

/** Returns the function that serves a connection. */
export async function smtpServerOf(
  entrance: Entrance,
  desk: Desk,
  handshakes?: Handshakes,
): Promise<(socket: Socket) => void> {
  const { mock, tls } = entrance;
  // Some senders log in whenever a server offers that, so Minos offers it only if the mock does.
  const offersLogin = mock === undefined || (await withClient(mock, async ({ allowsAuth }) => allowsAuth));
  const sockets = new WeakMap<SMTPServerSession, Socket>();

  async function take(stream: AsyncIterable<Buffer>, session: SMTPServerSession): Promise<ServiceAnswer | null> {
    const request = await requestOf(entrance, await bytesOf(stream), session);
    const noteClosed = (): void => desk.noteClosed(request);
    sockets.get(session)?.once("close", noteClosed);
    return desk.take(request).finally(() => sockets.get(session)?.off("close", noteClosed));
  }

  const server = new SMTPServer({
    name: "minos",
    disabledCommands: [...(tls === "starttls" ? [] : ["STARTTLS"]), ...(offersLogin ? [] : ["AUTH"])],
    ...handshakes?.server,
    onSecure(secure, _, done) {
      if (secure instanceof TLSSocket) handshakes?.noteSecured(secure);
      done();
    },
    authOptional: true,
    allowInsecureAuth: true,
    disableReverseLookup: true,
    lenientAddressParsing: true,
    socketTimeout: keepAliveMs,
    onAuth: ({ username, password }, _, done) => done(null, { user: { user: username, pass: password } }),
    onData(stream, session, done) {
      const respond = (answer: ServiceAnswer | null): void => {
        if (answer === null) sockets.get(session)?.destroy();
        else if (answer.status < 300) done(null, String(answer.body));
        else done(Object.assign(new Error(String(answer.body)), { responseCode: answer.status }));
      };
      take(stream, session).then(respond, () => respond(null));
    },
  });
  // The connection of a sender that is killed breaks, which is no error of the service.
  server.on("error", () => undefined);

  return (socket) => {
    server.connect(socket);
    const connection = [...server.connections].at(-1);
    if (connection === undefined) return;
    sockets.set(connection.session, socket);

    // The library has no event for the start of a handshake.
    const upgrade = connection.upgrade.bind(connection);
    connection.upgrade = (...callbacks) => {
      upgrade(...callbacks);
      handshakes?.watch(socket);
    };

    // The library would greet only after 100 ms, to catch spammers. That would limit a worker to ten mails a second.
    connection.connectionReady();
    connection.connectionReady = () => undefined;
  };
}

async function requestOf(
  entrance: Entrance,
  bytes: Buffer | null,
  session: SMTPServerSession,
): Promise<ServiceRequest> {
  const { caller, service, mock } = entrance;
  const { mailFrom, rcptTo } = session.envelope;
  const envelope = { from: mailFrom && mailFrom.address, to: rcptTo.map(({ address }) => address) };
  const login = session.user as { user: string; pass: string } | undefined;
  const mail = bytes && (await PostalMime.parse(bytes).catch(() => null));

  const deliver = (client: SmtpClient) =>
    new Promise<ServiceAnswer>((resolve, reject) => {
      if (bytes === null) return reject(new Error("the mail is too large"));
      const send = (): void =>
        client.send(envelope, bytes, (error, sent) => (error ? reject(error) : resolve(answerOf(sent?.response))));

      if (login) client.login(login, (error) => (error ? reject(error) : send()));
      else send();
    });

  return {
    caller,
    service,
    method: mailMethod,
    target: envelope.to.toSorted().join(),
    headers: Object.fromEntries((mail?.headers ?? []).map(({ key, value }) => [key, value])),
    body: mail && [mail.subject, mail.text, mail.html, ...mail.attachments.map(({ filename }) => filename)].join("\n"),
    forward: mock && (() => withClient(mock, deliver).catch(answerOfError)),
  };
}

function answerOf(reply = ""): ServiceAnswer {
  const [, code = "451", text = ""] = /^(\d{3})[ -]?(.*)/.exec(reply) ?? [];
  return { status: Number(code), body: text };
}

/** An error has a `response` if it is the mock's own reply. */
const answerOfError = (error: { readonly response?: string }): ServiceAnswer =>
  answerOf(error.response || `451 Minos could not pass the mail on to the mock: ${messageOf(error)}`);

/** Each mail gets a connection of its own, because a held mail may reach the mock when its sender has long gone. */
function withClient<T>(mock: Address, use: (client: SmtpClient) => Promise<T>): Promise<T> {
  const client = new SmtpClient({ ...mock, secure: false, ignoreTLS: true, socketTimeout: mockTimeoutMs });
  const used = new Promise<T>((resolve, reject) => {
    client.on("error", reject);
    client.once("end", () => reject(new Error("it has closed the connection")));
    client.once("connect", () => void use(client).then(resolve, reject));
    client.connect();
  });
  return used.finally(() => client.close());
}
