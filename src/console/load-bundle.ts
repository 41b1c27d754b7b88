/**
 * Explains a failed `import()` of a separate bundle. Those only come from the node that served the page, and a browser
 * may remember the failure until the page is reloaded.
 */
export function loadBundle<Bundle>(importing: Promise<Bundle>): Promise<Bundle> {
  return importing.catch((cause: unknown) => {
    throw new Error("This part of the console couldn't be loaded. Reload the page when its node is back.", { cause });
  });
}
