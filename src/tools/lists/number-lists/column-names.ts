// Recognises column names such as "Invoice no." or "Belegdatum", in the languages that are common in accounting. The
// cells decide which columns qualify for a role; a name only breaks a tie, or makes the reader ask the user. All
// patterns are matched against plainName().

export const COLUMN_ROLES = [
  "number",
  "last",
  "counter",
  "date",
  "document",
  "site",
  "partition",
  "type",
  "tenant",
] as const;
export type ColumnRole = (typeof COLUMN_ROLES)[number];

const INVOICE =
  "(?:sales|customer|tax|verkaufs|ausgangs)?(?:invoice|bill|rechnungs?|facture|factura|fattura|factuur|faktury|fakturan?|fatura|lasku)";
const DOCUMENT = "(?:sales)?(?:document|doc|belegs?|dokument(?:en|u)?|documento|comprobante|doklad[uy]?|bilag|piece)";
const OTHER_PAPER =
  "(?:sales)?(?:voucher|creditnote|creditmemo|deliverynote|packingslip|receipt|cheque|check|ticket|quote|quotation|bons?|quittungs?|schecks?|angebots?|gutschrifts?|lieferscheins?|recu|recibo|ricevuta|paragonu?)";
/** Any word for a kind of business document. */
const PAPER = `(?:${INVOICE}|${DOCUMENT}|${OTHER_PAPER})`;
const NUMBER = "(?:numbers?|nums?|nos?|nrs?|nummern?|numeros?|numer[oy]?|cislo|numarasi|n|#)";
const DATE = "(?:date|datum|dato|data|fecha|tarihi?)";
const OF = "(?:de|del|della|di|da|do|van|la|of)*";

function oneOf(...patterns: readonly string[]): RegExp {
  return new RegExp(`^(?:${patterns.join("|")})$`);
}

/** Both word orders: "invoice number" and "numéro de facture". */
function compound(subject: string, noun: string): string {
  return `${subject}${OF}${noun}|${noun}${OF}${subject}`;
}

const NUMBER_NAMES = {
  invoice: oneOf(compound(INVOICE, NUMBER), INVOICE, "(?:first)?fullnumber", "发票号码?|發票號碼|請求書番号"),
  document: oneOf(compound(DOCUMENT, NUMBER), "伝票番号|belegfeld1"),
  /**
   * The number of another kind of document, such as "Quote no.". The list may be about those, or only refer to them.
   */
  paper: oneOf(compound(OTHER_PAPER, `(?:${NUMBER}|id)?`)),
  /** Such as "No." or "Invoice ID", which may be a row number or a database key. */
  generic: oneOf(NUMBER, "id", PAPER, compound(PAPER, "id")),
};
export type NumberName = keyof typeof NUMBER_NAMES;

const DOCUMENT_DATE = oneOf(
  compound(`(?:${INVOICE}|${DOCUMENT}|invoicebill|issued?|ausstellungs|d?emission|emision|wystawienia)`, DATE),
  "issued(?:on|at)?",
);
const ORDER =
  "(?:sales)?(?:order|auftrags?|bestell(?:ungs?)?|commande|pedido|ordine|zamowieni[ea]|objednavk[ay]|siparis)";

const ROLE_NAMES: readonly (readonly [ColumnRole, RegExp])[] = [
  ...Object.values(NUMBER_NAMES).map((pattern) => ["number", pattern] as const),
  ["counter", oneOf("counter|sequence|seq|sequencenumber|lfdnr|lfd|laufendenummer|laufnummer|zahler")],
  ["counter", oneOf("compteur|contador|contatore|teller")],
  ["date", DOCUMENT_DATE],
  ["date", oneOf(DATE, "paivays|paivamaara|日期|日付|day|tag|transactiondate|postingdate|buchungsdatum")],
  ["document", oneOf("documentref(?:erence)?|reference|referenz|ref|referencia|riferimento|externalref(?:erence)?")],
  ["document", oneOf(ORDER, compound(ORDER, `(?:${NUMBER}|id|ref)`))],
  ["site", oneOf("site|standort|filiale|niederlassung|branch|location|sede|sucursal|werk")],
  ["partition", oneOf("partition")],
  ["type", oneOf("type|documenttype|doctype|belegart|dokumentart|typ|tipo|typededocument")],
];

const IN_UTC = /[\s_([]+(?:UTC|GMT)[)\]]?$/i;

/** Whether a name such as "Date (UTC)" gives the column's time zone. */
export function namesUtc(name: string): boolean {
  return IN_UTC.test(name.normalize("NFKC"));
}

/** Lowercases a name and strips its accents, spaces and punctuation. */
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

function withoutZone(name: string): string {
  return plainName(name.normalize("NFKC").replace(IN_UTC, ""));
}

function words(name: string): readonly string[] {
  return name.split(/[^\p{L}\p{M}#]+|(?<=\p{Ll})(?=\p{Lu})/u).map(plainName);
}

/** The role that a name stands for, if it is a known one. */
export function roleOfName(name: string): ColumnRole | undefined {
  const plain = withoutZone(name);
  return ROLE_NAMES.find(([, pattern]) => pattern.test(plain))?.[0];
}

/** The kind of document number that a column name refers to. */
export function numberName(name: string): NumberName | undefined {
  const plain = plainName(name);
  return (Object.keys(NUMBER_NAMES) as NumberName[]).find((kind) => NUMBER_NAMES[kind].test(plain));
}

const PAPER_NUMBER = oneOf(compound(PAPER, NUMBER));

/** Whether a text such as "Invoice no." can only be a column's name. A lone "Invoice" may be a type or a subtitle. */
export function namesPaperNumber(text: string): boolean {
  return PAPER_NUMBER.test(plainName(text));
}

/** Whether a name may be an abbreviation or a variant of "invoice". */
export function mentionsInvoice(name: string): boolean {
  return /inv|bill|rech|fa[ckt]t|fatur|^re(?:nr|nummer)$/.test(plainName(name));
}

const AMOUNT_WORD = oneOf(
  ".*(?:amount|total|price|balance|betrag|summe|preis|saldo|steuer)",
  "sum|tax|vat|montant|prix|solde|importe|precio|importo|prezzo|bedrag|prijs|kwota|cena|castka|belopp|belob",
);
const NUMBER_WORD = oneOf(NUMBER, "inv|id|.*nr|.*nummer");
const OTHER_FIGURE = oneOf(
  "net|gross|debit|credit|paid|open|qty|quantity|count|items?|pos|position|line|row|netto|brutto|soll|haben|mwst|ust",
  "menge|anzahl|zeile|quantite|qte|tva|ht|ttc|cantidad|iva|year|month|period|jahr|monat|periode",
  "zip|postcode|plz|phone|tel|telefon|fax",
  `(?:customer|client|account|supplier|vendor|kunden?|konto|debitor|kreditor|lieferanten?|compte)(?:${NUMBER}|id)?`,
);

/** Whether a name plainly says that its whole numbers are amounts, quantities or customers, and not documents' numbers. */
export function namesOtherFigure(name: string): boolean {
  const role = roleOfName(name);
  if (role !== undefined) return role !== "number" && role !== "counter" && role !== "document";
  const all = words(name);
  const isAmount = all.some((word) => AMOUNT_WORD.test(word));
  // "VAT invoice no" is not an amount of tax.
  const isNumber =
    all.some((word) => NUMBER_WORD.test(word)) || /^(?:vat|steuer)(?:invoice|rechnung)$/.test(all.join(""));
  return OTHER_FIGURE.test(plainName(name)) || (isAmount && !isNumber);
}

const QUALIFIER = oneOf(
  OF,
  "in|incl|excl|sub|grand|unit|due|sales|invoice|gesamt|eur|usd|gbp|chf|pln|czk|sek|nok|dkk|jpy",
);

/** Whether every word of a name refers to an amount or quantity. "Net amount (EUR)" does, and "Tax Doc" doesn't. */
export function namesOnlyFigure(name: string): boolean {
  const isFigureWord = (word: string) => [AMOUNT_WORD, OTHER_FIGURE, QUALIFIER].some((pattern) => pattern.test(word));
  return (
    namesOtherFigure(name) &&
    (roleOfName(name) !== undefined || OTHER_FIGURE.test(plainName(name)) || words(name).every(isFigureWord))
  );
}

/**
 * Whether a name such as "Document" or "External ID" might mean the document id, although it could mean something else.
 */
export function hintsAtDocument(name: string): boolean {
  return /^(?:document|doc|external)(?:id)?$/.test(plainName(name));
}

/** Whether a text such as "No." or "Invoice #" is only a label for the number that follows it. */
export function isNumberLabel(text: string): boolean {
  return ONLY_NUMBER.test(plainName(text)) || namesPaperNumber(text);
}

/** 2 for a name such as invoice_no, 1 for number, and 0 for id or any other. */
export function plainness(name: string): number {
  if (namesPaperNumber(name) || numberName(name) === "invoice") return 2;
  return isNumberLabel(name) ? 1 : 0;
}

const ONLY_NUMBER = oneOf(NUMBER);

/** Whether a name identifies the document's own date: "Invoice date", or "Receipt date" beside the number column "Receipt no.". */
export function namesDocumentDate(name: string, numberColumn: string): boolean {
  const plain = withoutZone(name);
  const subject = plain.replace(new RegExp(`^${DATE}${OF}|${DATE}$`), "");
  return (
    DOCUMENT_DATE.test(plain) || (subject !== plain && subject.length >= 3 && plainName(numberColumn).includes(subject))
  );
}

const OTHER_DATE =
  /due|paid|pay|settle|deliver|ship|order|quot|expir|valid|modif|updat|print|export|birth|fall?ig|faellig|zahl|liefer|leistung|auftrag|bestell|echeance|paiement|reglement|livraison|venc|pag[oa]|scadenz|verval|betaal|platnos|splatnos|forfall/;

/** Whether a name says that its date is another event's, such as "Due date". */
export function namesOtherDate(name: string): boolean {
  return OTHER_DATE.test(plainName(name));
}

const OTHER_SUBJECT = new RegExp(
  [
    "customer|client|contact|account|supplier|vendor|kunde|konto|debitor|kreditor|compte|compaux|user|person|name$",
    "^cust|payer|buyer|recipient|debtor|party|member|tenant|company|organi[sz]ation|owner|subscriber|(?:bill|sold)(?:ed)?to",
    "item|product|artikel|sku|unit|tracking|project|kost|descr|memo|notes?$|text$|libelle",
    "tax|gst|^vat|ustid|steuer|currency|devise|wkz|wahrung|moneda|valuta|terms|payment|bank|iban|sollhaben",
    "addr|postal|zip|city|country|^land|state|status|region|place|phone|mobile|mail",
  ].join("|"),
);

/** Whether a name says that the column describes a customer, an item, a tax or a payment, and not the document. */
export function namesOtherSubject(name: string): boolean {
  return namesOtherFigure(name) || (roleOfName(name) === undefined && OTHER_SUBJECT.test(plainName(name)));
}

const INTERNAL_ID = oneOf(
  `(?:transaction|entry|ecriture|journal|record|internal|estimate|purchaseorder|po)(?:${NUMBER}|id)?`,
  "sr|.*[gu]uid|beleglink|belegfeld2",
);

/**
 * Whether a name means the old system's internal key, or the number of another document. Such a column is unlikely to
 * hold the ids that callers will send to Folio.
 */
export function namesForeignId(name: string): boolean {
  const role = roleOfName(name);
  return role === "number" || role === "counter" || INTERNAL_ID.test(plainName(name));
}

const FIRST = "(?:from|first|start(?:ing)?|begin(?:ning)?|min|von|debut|erster?|du|premiere?|desde|dal?|van|od)";
const LAST = "(?:to|until|through|thru|last|end(?:ing)?|max|bis|fin|letzter?|au|derniere?|hasta|al?|tot|do)";
const RANGE_SUBJECT = `(?:full|range)?${PAPER}?(?:${NUMBER}|id)?`;
const FIRST_OF_RANGE = oneOf(compound(RANGE_SUBJECT, FIRST));
const LAST_OF_RANGE = oneOf(compound(RANGE_SUBJECT, LAST));

/** Finds a pair of names such as From and To, for the first and last number of a range. */
export function findRange(names: readonly string[]): { readonly first: number; readonly last: number } | undefined {
  const first = names.findIndex((name) => FIRST_OF_RANGE.test(plainName(name)));
  const last = names.findIndex((name) => LAST_OF_RANGE.test(plainName(name)));
  return first === -1 || last === -1 || first === last ? undefined : { first, last };
}
