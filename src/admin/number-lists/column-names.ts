/** What a list may say of a number. */
export const COLUMN_ROLES = ["number", "last", "counter", "date", "document", "site", "partition", "type"] as const;
export type ColumnRole = (typeof COLUMN_ROLES)[number];

/** Words without accents, blanks and punctuation, in the languages that accounts are kept in around here. */
const PAPER =
  "(?:sales|customer|tax|verkaufs|ausgangs)?(?:invoice|bill|document|doc|voucher|creditnote|creditmemo|deliverynote|packingslip|receipt|cheque|check|ticket|quote|quotation|rechnungs?|belegs?|bons?|quittungs?|schecks?|angebots?|dokumenten?|gutschrifts?|lieferscheins?|facture|recu|document|factura|documento|comprobante|recibo|fattura|ricevuta|factuur|faktury|faktura|paragonu?|fakturan?|doklad[uy]?|fatura|dokument(?:u)?|bilag|lasku)";
const NUMBER_WORD = "(?:numbers?|nums?|nos?|nrs?|nummern?|numeros?|numer[oy]?|cislo|numarasi|numero|n|#)";
const NUMBER = `(?:${NUMBER_WORD}|id)`;
const LINK = "(?:de|del|della|di|da|do|van|la)*";
const FIRST = "(?:from|first|start(?:ing)?|begin(?:ning)?|min|von|debut|erster?|du|premiere?|desde|dal?|van|od)";
const LAST = "(?:to|until|through|thru|last|end(?:ing)?|max|bis|fin|letzter?|au|derniere?|hasta|al?|tot|do)";
const PLAIN_NUMBER = `(?:full|range)?(?:${PAPER})?(?:${NUMBER})?${LINK}`;

const NAMES: Readonly<Record<Exclude<ColumnRole, "last">, readonly RegExp[]>> = {
  number: [
    new RegExp(`^(?:full)?${NUMBER}$`),
    new RegExp(`^(?:fullnumber|${PAPER})$`),
    new RegExp(`^${PAPER}${LINK}${NUMBER}$`),
    new RegExp(`^${NUMBER}${LINK}${PAPER}$`),
    /^(?:发票号码?|發票號碼|請求書番号|伝票番号|belegfeld1)$/,
  ],
  counter: [
    /^(?:counter|sequence|seq|sequencenumber|lfdnr|lfd|laufendenummer|laufnummer|zahler|compteur|contador|contatore|teller)$/,
  ],
  date: [
    /^(?:date|datum|fecha|data|dato|paivays|paivamaara|tarih|日期|日付|day|tag)$/,
    new RegExp(`^${PAPER}${LINK}(?:date|datum|dato|data|tarihi)$`),
    new RegExp(`^(?:date|fecha|data|datum)${LINK}${PAPER}$`),
    /^(?:invoicebilldate|transactiondate|dateofissue|issuedate|issued|issuedon|postingdate|ausstellungsdatum|buchungsdatum|dateemission|datewystawienia|datawystawienia)$/,
  ],
  document: [
    /^(?:documentref(?:erence)?|reference|referenz|ref|referencia|riferimento|externalref(?:erence)?)$/,
    /^(?:sales)?(?:order|auftrags?|bestell(?:ungs?)?|commande|pedido|ordine|zamowieni[ea]|objednavk[ay]|siparis)(?:numbers?|nums?|nos?|nrs?|nummer|id|ref)?$/,
    /^(?:numero|numer|no|n)(?:de|di|do)?(?:commande|pedido|ordine|zamowienia)$/,
  ],
  site: [/^(?:site|standort|filiale|niederlassung|branch|location|sede|sucursal|werk)$/],
  partition: [/^(?:partition)$/],
  type: [/^(?:type|documenttype|doctype|belegart|dokumentart|typ|tipo|typededocument)$/],
};

/** They hold whole numbers, too, but never those of documents. */
const OTHERS =
  /^(?:.*(?:amount|total|sum|price|balance|tax|vat|betrag|summe|preis|saldo|steuer|montant|prix|solde|importe|precio|importo|prezzo|bedrag|prijs|kwota|cena|castka|belopp|belob).*|net|gross|debit|credit|paid|open|qty|quantity|count|items?|pos|position|line|row|netto|brutto|soll|haben|mwst|ust|menge|anzahl|zeile|quantite|qte|tva|ht|ttc|cantidad|iva|year|month|period|jahr|monat|periode|zip|postcode|plz|phone|tel|telefon|fax|(?:customer|client|account|supplier|vendor|kunden?|konto|debitor|kreditor|lieferanten?|compte)(?:number|no|nr|num|nummer|id)?)$/;

/** "VAT invoice no" is not an amount of tax. */
const TAX_WORD = /vat|tax|steuer/;
const TAX_PAPER = new RegExp(`^${NUMBER}?(?:${PAPER}|inv)${NUMBER}?$`);
const IN_UTC = /[\s_([]+(?:UTC|GMT)[)\]]?$/i;

/** "Date (UTC)" */
export function namesUtc(name: string): boolean {
  return IN_UTC.test(name.normalize("NFKC"));
}

/** What a column of that name holds; undefined: nothing that is known by its name. */
export function roleOfName(name: string): ColumnRole | undefined {
  const plain = plainName(name.normalize("NFKC").replace(IN_UTC, ""));
  return COLUMN_ROLES.find((role) => role !== "last" && NAMES[role].some((pattern) => pattern.test(plain)));
}

const SURE = [
  new RegExp(`^(?:(?:first)?fullnumber|${PAPER}${LINK}${NUMBER_WORD}|${NUMBER_WORD}${LINK}${PAPER})$`),
  /^(?:发票号码?|發票號碼|請求書番号|伝票番号|belegfeld1)$/,
];
const GENERAL = new RegExp(`^${NUMBER}$`);

/**
 * How much a column's name says that the documents' numbers are there: 3 for "Invoice no.", 2 for "Invoice", 1 for "No." or
 * "Order", which may be something else; 0 says nothing, and -1 that they are not.
 */
export function rankOfName(name: string): number {
  const plain = plainName(name);
  if (SURE.some((pattern) => pattern.test(plain))) return 3;
  const role = roleOfName(name);
  if (role === "number") return GENERAL.test(plain) ? 1 : 2;
  if (role === "document") return 1;
  if (TAX_PAPER.test(plain.replace(TAX_WORD, ""))) return 0;
  return role === undefined && !OTHERS.test(plain) ? 0 : -1;
}

const FIRST_OF_RANGE = new RegExp(`^(?:${FIRST}${PLAIN_NUMBER}|${PLAIN_NUMBER}${FIRST})$`);
const LAST_OF_RANGE = new RegExp(`^(?:${LAST}${PLAIN_NUMBER}|${PLAIN_NUMBER}${LAST})$`);

/** The columns that may hold the first and the last of numbers that follow each other: From and To, Nr. von and Nr. bis. */
export function rangeIn(names: readonly string[]): { readonly first: number; readonly last: number } | undefined {
  const first = names.findIndex((name) => FIRST_OF_RANGE.test(plainName(name)));
  const last = names.findIndex((name) => LAST_OF_RANGE.test(plainName(name)));
  return first === -1 || last === -1 || first === last ? undefined : { first, last };
}

export function plainName(name: string): string {
  return name
    .normalize("NFKD")
    .toLowerCase()
    .replaceAll("ł", "l")
    .replaceAll("ı", "i")
    .replaceAll("ø", "o")
    .replaceAll("ß", "ss")
    .replace(/[^\p{L}\p{N}#]/gu, "");
}
