/** Follows the events of INV in a browser. An EventSource can't send a key, so the key is exchanged for a ticket. */
export async function follow(key, show, start = "latest") {
  let after = start;
  const retry = () => setTimeout(follow, 1000, key, show, after);
  try {
    const options = { method: "POST", headers: { "X-API-Key": key } };
    const { ticket } = await (await fetch("/api/v1/events/ticket", options)).json();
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
