/** What the documentation says of numbers that are reserved, confirmed, released and declared void, as plainly as it can be written. */

type Standing = "issued" | "reserved" | "confirmed" | "released" | "void";

interface Slot {
  standing: Standing;
  /** The message id of the command that drew it for whom it belongs to. */
  owner: string;
  /** Of a reserved one, ms. */
  until: number;
  /** Once it is released it is drawn again. */
  comesBack: boolean;
}

interface Ticket {
  readonly count: number;
  readonly late: boolean;
  readonly until: number;
  numbers: number[];
  /** Whose numbers they are: a late one's are drawn by the command that confirms it. */
  owner: string;
  ended: { readonly as: "confirmed" | "released"; readonly document: string; readonly numbers: number[] } | undefined;
}

interface Paper {
  readonly owner: string;
  readonly numbers: readonly number[];
}

/** undefined: refused. */
type Numbers = number[] | undefined;

const NEXT: Readonly<Record<Standing, readonly Standing[]>> = {
  issued: ["confirmed", "released", "void"],
  reserved: ["confirmed", "released", "void"],
  confirmed: ["void"],
  released: ["void"],
  void: [],
};

/** One series that begins at 1. */
export class NaiveSlots {
  now = 0;
  reuses = false;
  current = 0;
  readonly slots = new Map<number, Slot>();
  readonly #tickets = new Map<string, Ticket>();
  readonly #papers = new Map<string, Paper>();

  standing(counter: number): Standing | "unreached" | "skipped" {
    const slot = this.slots.get(counter);
    if (slot === undefined) return counter > this.current ? "unreached" : "skipped";
    return slot.standing === "reserved" && slot.until <= this.now ? "released" : slot.standing;
  }

  draw(id: string, { count, contiguous, document }: { count: number; contiguous: boolean; document: string }): Numbers {
    const paper = this.#papers.get(document);
    if (paper !== undefined) {
      const own = paper.numbers.filter((counter) => this.#isOwn(counter, paper.owner));
      if (own.length > 0) return own.length === paper.numbers.length && own.length === count ? own : undefined;
    }
    const numbers = this.#take(id, count, contiguous, "issued", 0);
    if (document !== "") this.#papers.set(document, { owner: id, numbers });
    return numbers;
  }

  reserve(id: string, { count, late, limitMs }: { count: number; late: boolean; limitMs: number }): Numbers {
    const until = this.now + limitMs;
    const numbers = late ? [] : this.#take(id, count, false, "reserved", until);
    this.#tickets.set(id, { count, late, until, numbers, owner: id, ended: undefined });
    return numbers;
  }

  /** @param one of its numbers; undefined: all that wait still */
  settleTicket(
    id: string,
    {
      ticket: name,
      to,
      one,
      document,
    }: { ticket: string; to: "confirmed" | "released"; one?: number; document: string },
  ): Numbers {
    const ticket = this.#tickets.get(name);
    if (ticket === undefined) return undefined;
    if (one !== undefined) return this.#settleOneOf(ticket, to, one, document);
    const { ended } = ticket;
    if (ended !== undefined) return ended.as === to && ended.document === document ? ended.numbers : undefined;
    const isOver = ticket.until <= this.now;
    if (isOver && to === "confirmed") return undefined;
    if (ticket.late) return this.#endLate(id, ticket, to, document);
    const waiting = ticket.numbers.filter((counter) => this.#waits(counter, ticket));
    if (!isOver) {
      if (waiting.length === 0 || this.#hasNumbers(document)) return undefined;
      for (const counter of waiting) this.#become(counter, to);
      if (document !== "") this.#papers.set(document, { owner: ticket.owner, numbers: waiting });
    }
    ticket.ended = { as: to, document, numbers: waiting };
    return waiting;
  }

  /** Imports numbers that were all skipped. */
  fill(owner: string, numbers: number[], document: string): Numbers {
    if (this.#hasNumbers(document)) return undefined;
    for (const counter of numbers) this.slots.set(counter, { standing: "issued", owner, until: 0, comesBack: false });
    if (document !== "") this.#papers.set(document, { owner, numbers });
    return numbers;
  }

  /** Any number, whoever drew it. */
  settle(counter: number, to: "confirmed" | "released" | "void"): Numbers {
    const standing = this.standing(counter);
    if (standing === to) return [counter];
    if (standing === "unreached" || standing === "skipped" || !NEXT[standing].includes(to)) return undefined;
    this.#become(counter, to);
    return [counter];
  }

  #endLate(id: string, ticket: Ticket, to: "confirmed" | "released", document: string): Numbers {
    if (to === "confirmed") {
      if (this.#hasNumbers(document)) return undefined;
      ticket.numbers = this.#take(id, ticket.count, true, "confirmed", 0);
      ticket.owner = id;
      if (document !== "") this.#papers.set(document, { owner: id, numbers: ticket.numbers });
    }
    ticket.ended = { as: to, document, numbers: ticket.numbers };
    return ticket.numbers;
  }

  #settleOneOf(ticket: Ticket, to: "confirmed" | "released", counter: number, document: string): Numbers {
    if (!ticket.numbers.includes(counter)) return undefined;
    const isOwn = this.slots.get(counter)?.owner === ticket.owner;
    const standing = isOwn ? this.standing(counter) : "released";
    if (standing === "released") return to === "released" ? [counter] : undefined;
    if (standing === "confirmed" && to === "confirmed") {
      const paper = this.#papers.get(document);
      const isTheirs = paper?.owner === ticket.owner && paper.numbers.includes(counter);
      return document === "" || isTheirs ? [counter] : undefined;
    }
    if (standing !== "reserved" || this.#hasNumbers(document)) return undefined;
    this.#become(counter, to);
    if (document !== "") this.#papers.set(document, { owner: ticket.owner, numbers: [counter] });
    return [counter];
  }

  #become(counter: number, to: "confirmed" | "released" | "void"): void {
    const slot = this.slots.get(counter);
    if (slot !== undefined) Object.assign(slot, { standing: to, comesBack: to === "released" && this.reuses });
  }

  #take(owner: string, count: number, contiguous: boolean, standing: Standing, until: number): number[] {
    const free = [...this.slots]
      .filter(([counter, { comesBack }]) => comesBack && this.standing(counter) === "released")
      .map(([counter]) => counter)
      .sort((one, other) => one - other);
    const numbers = this.reuses && !contiguous ? free.slice(0, count) : [];
    while (numbers.length < count) numbers.push(++this.current);
    for (const counter of numbers) {
      this.slots.set(counter, { standing, owner, until, comesBack: standing === "reserved" && this.reuses });
    }
    return numbers;
  }

  #waits(counter: number, { owner }: Ticket): boolean {
    const slot = this.slots.get(counter);
    return slot !== undefined && slot.standing === "reserved" && slot.owner === owner;
  }

  #isOwn(counter: number, owner: string): boolean {
    const standing = this.standing(counter);
    return standing !== "released" && standing !== "void" && this.slots.get(counter)?.owner === owner;
  }

  #hasNumbers(document: string): boolean {
    const paper = this.#papers.get(document);
    return paper?.numbers.some((counter) => this.#isOwn(counter, paper.owner)) ?? false;
  }
}
