import type { ProductChange, ProductDetails } from "../../../generated/folio/inventory/v1/inventory.js";
import type { Rule } from "../levels.js";

interface FieldRule {
  /** The field's name in REST and in exported lists. */
  readonly name: string;
  /** Counts are whole numbers. Neither they nor amounts go below 0. */
  readonly kind: "text" | "count" | "amount";
  /** The maximum length of a text; default 200. */
  readonly lengthMax?: number;
  /** The description in OpenAPI and error messages. */
  readonly purpose: string;
  /** The label in the console. */
  readonly label: string;
  /** The field's column names in imported lists, in lower case without punctuation, likeliest first. */
  readonly columns: readonly RegExp[];
  /**
   * Further column names, which only apply to new products. Add names here: in `columns`, they would make a user's
   * regular import overwrite values that it has always left alone.
   */
  readonly columnsForNew?: readonly RegExp[];
  /**
   * The rule (../levels.ts) that introduced the field. Until the cluster reaches that level, commands with the field are
   * rejected, because older nodes would drop it.
   */
  readonly needs?: Rule;
}

export const TEXT_LENGTH_MAX = 200;

/** The fields that every product has. */
const BASICS = {
  productId: {
    name: "product_id",
    kind: "text",
    lengthMax: TEXT_LENGTH_MAX,
    purpose: "the product's id",
    label: "Product ID",
    columns: [
      /^(?:productid|productnumber|sku|itemnumber|itemno)$/,
      /^(?:variantsku|articleno|articlenumber|artikelnummer|artikelnr|artnr|produktnummer|referencia|reference|codigo|code)$/,
      /^(?:id|product|article|artikel|item|producto|produit)$/,
    ],
    columnsForNew: [/^reference#$/],
  },
  name: {
    name: "name",
    kind: "text",
    lengthMax: TEXT_LENGTH_MAX,
    purpose: "the name shown on invoices",
    label: "Name",
    columns: [
      /^(?:name|productname|title|itemname)$/,
      /^(?:bezeichnung|artikelbezeichnung|nombre|nom|naam|nome|description)$/,
    ],
  },
  available: {
    name: "available",
    kind: "count",
    purpose: "how many units can be sold",
    label: "Pieces",
    columns: [
      /^(?:available|quantity|qty|stock|instock|onhand|pieces)$/,
      /^(?:bestand|lagerbestand|menge|anzahl|stuck|cantidad|existencias|quantite|giacenza|voorraad)$/,
    ],
    columnsForNew: [/^(?:variantinventoryqty|inventoryquantity|stockquantity)$/],
  },
  price: {
    name: "price",
    kind: "amount",
    purpose: "the unit price",
    label: "Price",
    columns: [/^(?:price|unitprice|salesprice)$/, /^(?:preis|vk|verkaufspreis|precio|prix|prezzo|prijs)$/],
    columnsForNew: [
      /^(?:regularprice|variantprice|regularerpreis)$/,
      /^pricetaxincl(?:uded)?$/,
      /^pricetaxexcl(?:uded)?$/,
    ],
  },
} as const;

/** The optional fields. A new field goes here and into inventory.proto. */
const DETAILS = {
  location: {
    name: "location",
    kind: "text",
    lengthMax: TEXT_LENGTH_MAX,
    purpose: "where the product is stored",
    label: "Location",
    columns: [/^(?:location|shelf|bin|place)$/, /^(?:lagerort|lagerplatz|regal|ubicacion|emplacement)$/],
  },
  supplier: {
    name: "supplier",
    kind: "text",
    lengthMax: TEXT_LENGTH_MAX,
    purpose: "the product's supplier",
    label: "Supplier",
    columns: [/^(?:supplier|vendor|lieferant|proveedor|fournisseur|fornitore|leverancier)$/],
  },
  reorderLevel: {
    name: "reorder_level",
    kind: "count",
    purpose: "the stock level that triggers a reorder event (0 for none)",
    label: "Reorder level",
    columns: [/^(?:reorderlevel|reorderpoint|minimumstock|minstock|meldebestand|mindestbestand|stockminimo)$/],
    columnsForNew: [/^lowstock(?:amount|level)$/],
  },
} as const satisfies Record<keyof ProductDetails, FieldRule>;

type Key = Exclude<keyof ProductChange, "version">;
const RULES = { ...BASICS, ...DETAILS } satisfies Record<Key, FieldRule>;

/** A product's fields by their REST names. */
export type ProductFields = { readonly [K in Key as (typeof RULES)[K]["name"]]: NonNullable<ProductChange[K]> };

/** A product as REST returns it, including the fields that Folio maintains. */
export interface ProductResponse extends ProductFields {
  readonly updated_at: string;
  readonly version: number;
  readonly set_aside: number;
}

export interface ProductField extends FieldRule {
  readonly name: keyof ProductFields;
  /** The field's name in commands and in the state. */
  readonly key: Key;
  readonly isDetail: boolean;
}

/** The one list of product fields. Apply, REST, OpenAPI, import, export and the console's form all derive from it. */
export const PRODUCT_FIELDS: readonly ProductField[] = (Object.keys(RULES) as Key[]).map((key) => ({
  ...RULES[key],
  key,
  isDetail: key in DETAILS,
}));

export const EXPECTED = { count: "a non-negative integer", amount: "a non-negative number" } as const;

/** Reads a field of a product; "" or 0 if it has none. */
export function valueIn(product: Partial<ProductChange>, { key, kind }: ProductField): string | number {
  return product[key] ?? (kind === "text" ? "" : 0);
}

/** Converts REST field names to those of commands. Absent fields stay undefined. */
export function changeOf(sent: Partial<ProductResponse> & Pick<ProductResponse, "product_id">): ProductChange {
  const fields = Object.fromEntries(PRODUCT_FIELDS.map(({ key, name }) => [key, sent[name]]));
  return { ...fields, productId: sent.product_id, version: sent.version };
}

/** Builds an object with one value per field, under its REST name. */
export function byName<Value>(valueFor: (field: ProductField) => Value): Record<string, Value> {
  return Object.fromEntries(PRODUCT_FIELDS.map((field) => [field.name, valueFor(field)]));
}

/** What the API, the command line and the console say about a count of a product that has shares. */
export function sharesOnTop(counted: number, setAside: number): string {
  return `the stores' shares (${setAside}) come on top of the count (${counted}), so the total is ${counted + setAside}`;
}
