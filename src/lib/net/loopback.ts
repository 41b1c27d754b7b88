// The console imports this file, so it uses none of Node's modules.

const LOOPBACK = /^(?:localhost|(?:::ffff:)?127(?:\.\d{1,3}){1,3}|::1|\[::1\])$/i;

/** Whether only this machine can reach the host. An IPv6 address may have brackets. */
export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host);
}

/** 127.0.0.2 is loopback too, but another server can listen there on the same port. */
const LOCALHOST = new Set(["localhost", "127.0.0.1", "[::1]"]);

/** Whether two URLs name the same server, as localhost:8080 and 127.0.0.1:8080 do. */
export function isSameServer(a: URL, b: URL): boolean {
  return a.host === b.host || (a.port === b.port && LOCALHOST.has(a.hostname) && LOCALHOST.has(b.hostname));
}
