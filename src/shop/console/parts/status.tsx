import type { OrderStatus } from "../shop.js";

export function Status({ status }: { readonly status: OrderStatus }) {
  return <span class={`status ${status}`}>{status}</span>;
}
