import { isIP } from "node:net";
import { ConfigError, quoted } from "./parsers.js";
import { plainList } from "./unquote.js";

/** @throws ConfigError if the text is not origins, comma-separated, or "*"; "" is none at all */
export function parseOrigins(value: string): readonly string[] {
  return plainList(value).map((text) => {
    const origin = text === "*" ? text : originOf(text);
    if (origin !== undefined) return origin;
    throw new ConfigError(
      "ALLOWED_ORIGINS",
      `ALLOWED_ORIGINS holds ${quoted(text)}; expected origins without a path, comma-separated, such as https://erp.example, or *.`,
    );
  });
}

/** Normalizes an origin as browsers do: lower case, without the default port. */
function originOf(text: string): string | undefined {
  if (!URL.canParse(text)) return undefined;
  const { protocol, host, pathname, search, hash, username, password } = new URL(text);
  const isBare = ["", "/"].includes(pathname) && `${search}${hash}${username}${password}` === "";
  return isBare && host !== "" ? `${protocol}//${host}` : undefined;
}

const network = /^(?<address>[^/]+)(?:\/(?<bits>\d{1,3}))?$/;

/** @throws ConfigError if the text is not addresses and networks, comma-separated; "" is none at all */
export function parseProxies(value: string): readonly string[] {
  return plainList(value).map((text) => {
    const { address = "", bits = "0" } = network.exec(text)?.groups ?? {};
    const family = address.includes("%") ? 0 : isIP(address);
    if (family !== 0 && Number(bits) <= (family === 4 ? 32 : 128)) return text;
    throw new ConfigError(
      "TRUSTED_PROXIES",
      `TRUSTED_PROXIES holds ${quoted(text)}; expected addresses and networks, comma-separated, such as 10.0.0.5,172.16.0.0/12.`,
    );
  });
}
