import type { Test } from "tap";
import { Random } from "../../../simulation/engine/random.js";
import { endSkipping, finishRestore } from "./after-restore.js";
import { type Form, type Invoice, Office } from "./office.js";
import { Violation } from "./oracle.js";

// Random histories of an application around New Year, with backdated invoices, a backlog, and changes of the
// definition. A restore loses their end, and the operator follows the manual.

const TEMPLATES = ["A", "B", "C"].map((letter) => `${letter}/{SITE}/{YYYY}{MM}-{SEQ:4}`);
const UNUSED_TEMPLATE = "NEW/{SITE}/{YYYY}{MM}-{SEQ:4}";
const SITES = ["A", "B"];

/** Adds a test that plays the history of each seed. */
export function testBillingHistories(t: Test, first: number, last: number): void {
  for (let seed = first; seed <= last; seed++) {
    t.test(`no number repeats after the restore in billing history ${seed}`, async (t) => {
      const random = new Random(seed, "billing");
      const form = pickForm(random);
      const office = await Office.open(t, "2026-12-27", form);
      const failure = await new BillingHistory(office, random, form).play().catch((error: unknown) => {
        if (!(error instanceof Violation)) throw error;
        return [...office.lines, error.message].join("\n");
      });
      t.equal(failure, undefined);
    });
  }
}

function pickForm(random: Random): Form {
  return {
    template: random.pick(TEMPLATES),
    resetRule: random.pick(["never", "yearly", "monthly"] as const),
    scope: random.pick(["global", "site"] as const),
  };
}

class BillingHistory {
  readonly #office: Office;
  readonly #random: Random;
  /** Every form that the sequence has had, oldest first. */
  readonly #forms: Form[];

  constructor(office: Office, random: Random, form: Form) {
    this.#office = office;
    this.#random = random;
    this.#forms = [form];
  }

  async play(): Promise<undefined> {
    const [office, random] = [this.#office, this.#random];
    await this.#work(random.integer(2, 6));
    await office.backUp();
    const [backupTime, keptForms, keptNumbers] = [office.now, this.#forms.length, this.#numbered().length];
    await this.#work(random.integer(4, 12));
    await office.restore(Math.max(1, this.#numbered().length - keptNumbers));
    // The application goes on selling, and its invoices wait.
    office.finalise();

    if (random.chance(0.15)) return this.#continueWithoutList();
    // Only some tables record when a number was drawn.
    const recordsDraws = random.chance(0.5);
    const list = this.#numbered().filter(({ drawnAt = 0 }) => !recordsDraws || drawnAt >= backupTime);
    const changes = this.#forms.slice(keptForms);
    const restartsLast = changes.length > 0 && this.#hasRestarted() && random.chance(0.7);
    const rejected = await finishRestore(office, { list, changes, restartsLast });
    if (rejected.length > 0 && (changes.length === 0 || (restartsLast && rejected.some(this.#isInLastFormat))))
      throw new Violation(`reconcile doesn't agree about ${rejected.map(({ number }) => number)}`);

    for (const invoice of this.#numbered().filter((one) => !rejected.includes(one))) {
      const number = await office.draw(invoice);
      if (number !== invoice.number) throw new Violation(`a retry of ${invoice.number} gets ${number}`);
    }
    await office.numberWaiting();
    for (const form of this.#forms.toReversed()) {
      await office.change(form);
      await this.#billEverywhere();
    }
    return undefined;
  }

  async #continueWithoutList(): Promise<undefined> {
    await this.#office.change({ ...this.#forms.at(-1), template: UNUSED_TEMPLATE });
    await endSkipping(this.#office);
    await this.#office.numberWaiting();
    await this.#billEverywhere();
    return undefined;
  }

  async #work(steps: number): Promise<void> {
    const [office, random] = [this.#office, this.#random];
    for (let left = steps; left > 0; left--) {
      const fields = { site: random.pick(SITES), dated: office.day(random.pick([0, 0, 3, 35])) };
      const step = random.pick(["bill", "bill", "bill", "backlog", "timer", "wait", "change"] as const);
      if (step === "bill") for (let count = random.integer(1, 3); count > 0; count--) await office.bill(fields);
      else if (step === "backlog") office.finalise(fields);
      else if (step === "timer") await office.numberWaiting();
      else if (step === "wait") office.passDays(random.pick([1, 3, 6]));
      else {
        const form = pickForm(random);
        await office.change(form);
        this.#forms.push(form);
      }
    }
  }

  /** A counter that is too low only causes a repeat once it reaches an old number, so draw often in each. */
  async #billEverywhere(): Promise<void> {
    const places = new Map(this.#numbered().map(({ site, dated }) => [site + dated.slice(0, 7), { site, dated }]));
    for (const place of places.values()) {
      for (let left = 8; left > 0; left--) await this.#office.bill(place);
    }
  }

  #numbered(): readonly Invoice[] {
    return this.#office.invoices.filter(({ number }) => number !== undefined);
  }

  readonly #isInLastFormat = ({ number = "" }: Invoice): boolean => number[0] === this.#forms.at(-1)?.template[0];

  /** Whether the last change brought a new format, whose numbers began at 1. */
  #hasRestarted(): boolean {
    const isNew = this.#forms.filter(({ template }) => template === this.#forms.at(-1)?.template).length === 1;
    return isNew && this.#numbered().some((one) => this.#isInLastFormat(one) && one.number?.endsWith("-0001"));
  }
}
