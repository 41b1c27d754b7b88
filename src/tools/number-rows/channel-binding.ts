// channel_binding=require. pg only prefers channel binding, so an impostor could ask it for the plain password instead.

import { TLSSocket } from "node:tls";
import type pg from "pg";
import { setupFailure } from "./database-settings.js";

/**
 * Connects, but hangs up before pg can answer if the server asks for any other kind of login.
 * @throws CommandFailure then, and if the server skips the login or its own proof. The caller closes the client
 */
export async function connectWithBinding(client: pg.Client): Promise<pg.Client> {
  const { connection } = client;
  const login = { isRefused: false, isProven: false };
  const refuse = () => {
    login.isRefused = true;
    connection.stream.destroy();
  };
  connection.prependListener("authenticationCleartextPassword", refuse);
  connection.prependListener("authenticationMD5Password", refuse);
  connection.prependListener("authenticationSASL", ({ mechanisms }: { mechanisms: readonly string[] }) => {
    if (!(connection.stream instanceof TLSSocket && mechanisms.includes("SCRAM-SHA-256-PLUS"))) refuse();
  });
  // pg checks the proof in this message, and fails the login if it is wrong.
  connection.prependListener("authenticationSASLFinal", () => {
    login.isProven = true;
  });
  await client.connect().catch((error: unknown) => {
    if (!login.isRefused) throw error;
  });
  if (login.isProven && !login.isRefused) return client;
  throw setupFailure(
    `channel_binding=require needs a login with SCRAM over TLS, which ${client.host}:${client.port} didn't offer`,
  );
}
