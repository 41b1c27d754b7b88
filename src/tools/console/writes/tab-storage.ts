/**
 * A list that survives a reload, and is forgotten when the tab closes. Its name includes the path, because clusters
 * behind one proxy share an origin. If the browser blocks storage, nothing is kept.
 */
export function tabList<Item>(name: string) {
  const item = () => `${name} ${location.pathname}`;
  return {
    read(): readonly Item[] {
      try {
        return JSON.parse(sessionStorage.getItem(item()) ?? "[]");
      } catch {
        return [];
      }
    },
    write(items: readonly Item[]): void {
      try {
        if (items.length === 0) sessionStorage.removeItem(item());
        else sessionStorage.setItem(item(), JSON.stringify(items));
      } catch {
        // The page works without it.
      }
    },
  };
}
