// Imported first, so that a plugin's styles can override these.
import "./style/base.css";
import "./style/frame.css";
import "./style/content.css";
import "./style/forms.css";
import "./style/table.css";
import "./style/report.css";
import "./style/dashboard.css";
import { render } from "preact";
import { Connection, isLocal } from "./api/connection.js";
import { App } from "./app.js";
import { escapeInvisibleText } from "./escape-invisible.js";
import { countGesturesOnce } from "./gestures.js";
import { keepFocus } from "./keep-focus.js";
import { preloadBundles } from "./load-bundle.js";
import { readAgain, readAgainOnReturn } from "./read-again.js";

/**
 * The sessionStorage entry for the API key. Its name includes the path, because clusters behind one proxy share an
 * origin, and must not get each other's keys.
 */
const ITEM = `folio-key ${location.pathname}`;

/** Keeps the API key in sessionStorage, so that it survives a reload but is forgotten when the tab closes. */
function keepKeyForTab(connection: Connection): void {
  try {
    connection.setKey(sessionStorage.getItem(ITEM) ?? "");
    connection.onKey((key) => {
      if (key !== sessionStorage.getItem(ITEM)) connection.openWrites.changeCaller(key === "");
      if (key === "") sessionStorage.removeItem(ITEM);
      else sessionStorage.setItem(ITEM, key);
    });
  } catch {
    // The browser blocks storage, so the key stays in memory.
  }
  takeKeyFromLink(connection);
  addEventListener("hashchange", () => takeKeyFromLink(connection));
}

/**
 * Signs in with a key from the URL fragment, as in the link that `npm start` prints, and removes it from the URL. The
 * key is only used on localhost, because links end up in browser histories and chats.
 */
function takeKeyFromLink(connection: Connection): void {
  const [path = "", search] = location.hash.split("?");
  const query = new URLSearchParams(search);
  const key = query.get("key");
  if (key === null) return;
  query.delete("key");
  history.replaceState(null, "", String(query) === "" ? path : `${path}?${query}`);
  if (isLocal()) connection.setKey(key);
}

/**
 * Removes `?key=` from the address bar, so that others don't see it. Such a key is never used: unlike the fragment, the
 * query string is sent to the server, and may be logged on the way.
 */
function removeKeyFromQuery(): void {
  const url = new URL(location.href);
  if (!url.searchParams.has("key")) return;
  url.searchParams.delete("key");
  history.replaceState(null, "", url);
}

/**
 * Opens the page that `?page=` names, unless the URL has its own route. The redirect from /dashboard uses this, because
 * a fragment in a redirect would replace the one in the user's link.
 */
function takePageFromQuery(): void {
  const url = new URL(location.href);
  const page = url.searchParams.get("page");
  if (page === null) return;
  url.searchParams.delete("page");
  url.hash ||= `/${encodeURIComponent(page)}`;
  history.replaceState(null, "", url);
}

escapeInvisibleText();
keepFocus();
countGesturesOnce();
readAgainOnReturn();
removeKeyFromQuery();
takePageFromQuery();
// The page is at …/console/ and the API is next to it, under whatever path a proxy mounts the node.
const connection = new Connection(new URL("..", location.href).href);
keepKeyForTab(connection);
connection.onKey(readAgain);
render(<App connection={connection} />, document.body);
preloadBundles();
