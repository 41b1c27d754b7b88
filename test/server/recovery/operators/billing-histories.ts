import type { Test } from "tap";
import { Random } from "../../../simulation/engine/random.js";
import { endSkipping, finishRestore, importWhatFits, neverIssued } from "./after-restore.js";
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
    t.test(`no number repeats, and a complete list leaves no gap, in billing history ${seed}`, async (t) => {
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
  /** The numbered invoices in the order of their draws, each with the index of its form. */
  readonly #drawn = new Map<Invoice, number>();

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
    const ending = random.pick(["no list", "list", "list", "cut list", "cut list", "complete", "complete"] as const);
    const following = ending === "complete" ? await this.#nextNumbers() : [];
    await office.restore(Math.max(1, this.#numbered().length - keptNumbers));
    if (random.chance(0.25)) await this.#restoreAgain();
    // The application goes on selling, and its invoices wait.
    office.finalise();

    if (ending === "no list") return this.#continueWithoutList();
    if (ending === "complete") {
      await this.#finishComplete(keptForms, following);
      return this.#continueBilling([]);
    }
    const cut = ending === "cut list" ? this.#lastRows(keptNumbers) : [];
    // Only some tables record when a number was drawn.
    const recordsDraws = random.chance(0.5);
    const list = this.#numbered().filter(
      (one) => !cut.includes(one) && (!recordsDraws || (one.drawnAt ?? 0) >= backupTime),
    );
    const changes = this.#forms.slice(keptForms);
    const restartsLast = changes.length > 0 && cut.length === 0 && this.#hasRestarted() && random.chance(0.7);
    const rejected = await finishRestore(office, { list, changes, restartsLast });
    if (rejected.length > 0 && (changes.length === 0 || (restartsLast && rejected.some(this.#isInLastFormat))))
      throw new Violation(`reconcile doesn't agree about ${rejected.map(({ number }) => number)}`);
    if (random.chance(0.25)) {
      await this.#restoreAgain();
      await endSkipping(office);
    }
    return this.#continueBilling([...rejected, ...cut]);
  }

  /** Loses the restored cluster too, before it has drawn. */
  async #restoreAgain(): Promise<void> {
    await this.#office.backUp();
    await this.#office.restore(1);
  }

  /** The last of the lost rows, as long as an earlier row has the same counter. */
  #lastRows(keptNumbers: number): readonly Invoice[] {
    const counters = Array.from(this.#drawn, ([{ site, dated }, form]) => `${form} ${site} ${dated.slice(0, 7)}`);
    const lastNeeded = counters.findLastIndex((counter, at) => counters.indexOf(counter) === at);
    return [...this.#drawn.keys()].slice(Math.max(keptNumbers, lastNeeded + 1));
  }

  /** Draws in each site and month that has numbers. No invoice saves these, so nobody has seen them. */
  async #nextNumbers(): Promise<readonly string[]> {
    const numbers: string[] = [];
    for (const place of this.#places()) numbers.push(await this.#office.draw({ ...place, id: "", finalAt: 0 }));
    return numbers;
  }

  /** Redoes the lost draws and changes in their order. @param following what the lost cluster issued next */
  async #finishComplete(keptForms: number, following: readonly string[]): Promise<void> {
    const office = this.#office;
    for (const [at, form] of this.#forms.entries()) {
      if (at >= keptForms) await office.change(form);
      if (at >= keptForms - 1)
        await importWhatFits(
          office,
          this.#numbered().filter((one) => this.#drawn.get(one) === at),
        );
    }
    const rejected = await neverIssued(office, this.#numbered());
    if (rejected.length > 0) throw new Violation(`the import leaves out ${rejected.map(({ number }) => number)}`);
    await office.resumeComplete();
    const next = await this.#nextNumbers();
    if (next.join() !== following.join())
      throw new Violation(`a complete list continues with ${next}, not ${following}`);
  }

  /** @param unknown the invoices that Folio lacks, and which must not draw again */
  async #continueBilling(unknown: readonly Invoice[]): Promise<undefined> {
    const office = this.#office;
    for (const invoice of this.#numbered().filter((one) => !unknown.includes(one))) {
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
      for (const one of this.#numbered()) this.#drawn.set(one, this.#drawn.get(one) ?? this.#forms.length - 1);
    }
  }

  /** A counter that is too low only causes a repeat once it reaches an old number, so draw often in each. */
  async #billEverywhere(): Promise<void> {
    for (const place of this.#places()) {
      for (let left = 8; left > 0; left--) await this.#office.bill(place);
    }
  }

  #places() {
    return new Map(this.#numbered().map(({ site, dated }) => [site + dated.slice(0, 7), { site, dated }])).values();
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
