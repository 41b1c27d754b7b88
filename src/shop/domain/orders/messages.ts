/**
 * The wording of everything that apply tells a caller. Reword freely: only an id and its values are stored. Renaming an
 * id or its placeholders changes what apply stores, so that needs a new level (../levels.ts).
 */
// biome-ignore format: one message a line
export const MESSAGES = {
  userNotFound: "there is no user {id}",
  userInactive: "user {id} is not active",
  userOutdated: "user {id} has changed: the current version is {version}",
  userEmailTaken: "the email address {email} is already in use",
  userEmailOfDeleted: "the email address {email} is in use by user {id}, who was deleted and can be restored",
  orderNotFound: "there is no order {id}",
  orderOutdated: "order {id} has changed: the current version is {version}",
  orderChanged: "order {id} was changed by another request: try again",
  orderKeyTaken: "this idempotency key was already used for a different order ({id})",
  orderOtherCurrency: "lines: expected a unit_price in {currency} on every line, because inventory prices are in {chosen}, like the shop's first order with lines. If they aren't, set ORDERS_CURRENCY",
  orderHoldNotExpired: "order {id} has no hold, or its hold hasn't expired yet",
  orderStillHeld: "order {id} is still holding stock: cancel it first",
  orderCancelled: "order {id} and its invoice {invoiceNumber} were cancelled: place a new order",
  orderDelivered: "order {id} was already delivered: issue a credit note for returned items",
  orderHasCredits: "order {id} has credit notes, so it can't be cancelled: credit the remaining items instead",
  orderFullyCredited: "order {id} was credited in full, so there is nothing left to cancel",
  creditKeyTaken: "this idempotency key was already used for a different credit note ({number})",
  creditOnlyInFull: "order {id} was placed without line items, so it can only be credited in full: omit lines",
  creditOfCancelled: "order {id} was cancelled: its invoice is void",
  creditNeedsInvoice: "order {id} has no invoice yet: cancel it instead",
  creditLimit: "order {id} has reached the limit of {max} credit notes",
  creditNotFound: "order {id} has no credit note {note}",
  creditNoLine: "order {id} has no line {line}",
  creditTooMany: "line {line} of order {id} has only {left} units left to credit",
  creditNothingLeft: "order {id} is already fully credited",
} as const;

export type MessageId = keyof typeof MESSAGES;
