/** The bundles without which a page can't be shown. The large ones, for lists and charts, only load on demand. */
const PAGE_BUNDLES = ["findings", "dashboard", "month-end-page", "report-text", "samples", "shop-views"];
/** Leaves the network to the first page. */
const PRELOAD_AFTER_MS = 2000;

/** Fetches the other pages' bundles while the node that served this page is still there. */
export function preloadBundles(): void {
  const link = (name: string) =>
    Object.assign(document.createElement("link"), { rel: "modulepreload", href: `${name}.js` });
  setTimeout(() => document.head.append(...PAGE_BUNDLES.map(link)), PRELOAD_AFTER_MS);
}

/**
 * Explains a failed `import()` of a separate bundle. Those only come from the node that served the page, and a browser
 * may remember the failure until the page is reloaded.
 */
export function loadBundle<Bundle>(importing: Promise<Bundle>): Promise<Bundle> {
  return importing.catch((cause: unknown) => {
    throw new Error("This part of the console couldn't be loaded. Reload the page when its node is back.", { cause });
  });
}
