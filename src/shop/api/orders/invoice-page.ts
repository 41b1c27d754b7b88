import { createHash } from "node:crypto";
import { decimalsOf } from "../../domain/orders/money.js";
import type { DocumentResponse, LineResponse } from "./responses.js";

const STYLE = `
body { font: 11pt/1.5 system-ui, sans-serif; max-width: 18cm; margin: 2cm auto; color: #111 }
h1 { font-size: 18pt; margin: 0 }
section { display: flex; justify-content: space-between; gap: 2cm; margin: 1cm 0 }
section p, header p { margin: 0; white-space: pre-line }
section p { flex: 1 }
table { width: 100%; border-collapse: collapse }
th, td { text-align: right; padding: .15cm .2cm; border-bottom: 1px solid #ccc }
th:first-child, td:first-child { text-align: left }
td + td { white-space: nowrap }
tr, tbody + tbody { break-inside: avoid }
tbody + tbody td { border: 0 }
strong { font-size: 13pt }
@page { margin: 2cm 1.5cm; @bottom-right { content: "Page " counter(page) " of " counter(pages); font: 9pt system-ui } }
@media screen { thead tr:first-child { display: none } }
@media print { body { margin: 0 } }
`;

/** The page may not run or load anything, in case users' text ever escapes as markup. */
const HEADERS = {
  "content-security-policy":
    `default-src 'none'; style-src 'sha256-${createHash("sha256").update(STYLE).digest("base64")}'; ` +
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  "content-type": "text/html; charset=utf-8",
  "referrer-policy": "no-referrer",
  "x-content-type-options": "nosniff",
} as const;

/** Trusted markup. All other text is escaped. */
class Html {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

type Part = string | number | Html | readonly Html[];

function html(markup: TemplateStringsArray, ...parts: readonly Part[]): Html {
  return new Html(markup.map((text, place) => text + markupOf(parts[place] ?? "")).join(""));
}

function markupOf(part: Part): string {
  if (part instanceof Html) return part.text;
  if (typeof part === "object") return part.map(({ text }) => text).join("");
  return String(part).replace(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
}

/** An invoice or a credit note to print. Browsers repeat thead and tfoot on each page, so the totals are in neither. */
export function documentPage(document: DocumentResponse): { readonly headers: typeof HEADERS; readonly page: string } {
  const { number, date, order_id: id, seller, customer, billing_address: address, currency } = document;
  const { invoice_number: credited, reason = "", lines, taxes, total_price: total } = document;
  const title = `${credited === undefined ? "Invoice" : "Credit note"} ${number}`;
  const money = (amount: number) => amount.toFixed(currency === "" ? 2 : decimalsOf(currency));
  const link = (kind: string, path: string, name: string) =>
    html` · ${kind} <a href="/api/v1/orders/${id}/${path}">${name}</a>`;
  const notes = document.credit_notes?.map((note) => link("credit note", `credit-notes/${note.id}`, note.number));
  const { text } = html`<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>${title}</title><style>${new Html(STYLE)}</style></head><body>
<header><h1>${title}</h1><p>${date} · Order ${id}${notes ?? link("for invoice", "invoice", credited ?? "")}</p>
${document.void === true ? html`<p><strong>Void</strong></p>` : ""}${reason === "" ? "" : html`<p>${reason}</p>`}</header>
<section><p>${seller}</p><p>${[customer?.name, address, customer?.email].filter(Boolean).join("\n")}</p></section>
<table><thead><tr><td colspan="6">${title}</td></tr>
<tr><th>Item</th><th>Quantity</th><th>Price</th><th>Discount</th><th>Tax</th><th>Amount</th></tr></thead>
<tbody>${lines.map((line) => lineRow(line, money))}</tbody>
<tbody>${taxes.map(({ tax_rate: rate, net, tax }) => {
    return html`<tr><td colspan="5">${rate}% tax on ${money(net)}</td><td>${money(tax)}</td></tr>`;
  })}
<tr><td colspan="5"><strong>Total</strong></td><td><strong>${money(total)} ${currency}</strong></td></tr></tbody></table>
<p>${taxes.length === 0 ? "" : document.taxes_included ? "Prices include taxes." : "Taxes are added to the prices."}</p>
</body></html>
`;
  return { headers: HEADERS, page: text };
}

function lineRow(line: LineResponse, money: (amount: number) => string): Html {
  const { name, quantity, unit_price: price, discount = 0, tax_rate: rate, amount } = line;
  return html`<tr><td>${name}</td><td>${quantity}</td><td>${price === undefined ? "" : money(price)}</td>
<td>${discount === 0 ? "" : money(discount)}</td><td>${rate === undefined ? "" : `${rate}%`}</td><td>${money(amount)}</td></tr>`;
}
