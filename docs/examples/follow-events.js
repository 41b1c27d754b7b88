/** Follows the events of INV in a browser. An EventSource can't send a key, so the key is exchanged for a ticket. */
export async function follow(key, show, start = "latest") {
  let after = start;
  const retry = () => setTimeout(follow, 1000, key, show, after);
  try {
    // Turn "latest" into a cursor first, or reopening the stream would skip the events in between.
    if (after === "latest") after = (await call("GET", "events?prefix=INV&after=latest", key)).next;
    const { ticket } = await call("POST", "events/ticket", key);
    const source = new EventSource(`/api/v1/events?prefix=INV&after=${after}&ticket=${ticket}`);
    source.onmessage = ({ data, lastEventId }) => {
      after = lastEventId;
      show(JSON.parse(data));
    };
    // The ticket has expired when the browser reconnects later: get another one.
    source.onerror = () => source.readyState === EventSource.CLOSED && retry();
  } catch {
    retry();
  }
}

async function call(method, path, key) {
  const response = await fetch(`/api/v1/${path}`, { method, headers: { "X-API-Key": key } });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}
