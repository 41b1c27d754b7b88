import { type IdPage, PageCollector, type UserFilter, type Window } from "../pages.js";
import type { User } from "../state.js";

interface Listed {
  readonly text: string;
  readonly active: boolean;
  readonly deleted: boolean;
}

/** A search yields to the event loop after this many users. */
const USERS_PER_TURN = 50_000;

/** An in-memory index for listing users. */
export class UserList {
  /** Indexed by user id. */
  readonly #users: (Listed | undefined)[] = [];

  /** Adds or updates a user. */
  put({ id, name, email, active, deleted }: User): void {
    // The line break keeps a search from matching across name and address.
    this.#users[id] = { text: plain(`${name}\n${email}`), active, deleted };
  }

  /** Adds a user from a scan, unless `put` has stored a newer state meanwhile. */
  putOlder(user: User): void {
    if (this.#users[user.id] === undefined) this.put(user);
  }

  async page(
    { search = "", active, deleted = false }: UserFilter,
    window: Window,
    pause: () => Promise<void>,
  ): Promise<IdPage> {
    const wanted = plain(search);
    const found = new PageCollector(window);
    for (let id = this.#users.length - 1; id > 0; id--) {
      if (id % USERS_PER_TURN === 0) await pause();
      const user = this.#users[id];
      if (user === undefined || user.deleted !== deleted || (active !== undefined && user.active !== active)) continue;
      if (!user.text.includes(wanted)) continue;
      found.add(id);
    }
    return found.page;
  }
}

/** Removes case and accents, so that Soren finds Søren. */
function plain(text: string): string {
  const letters = text.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");
  return letters.replaceAll("ß", "ss").replace(/[łøđæœı]/g, (letter) => PLAIN_LETTERS[letter] ?? letter);
}

/** Letters that Unicode doesn't decompose into a base letter and an accent. */
const PLAIN_LETTERS: Readonly<Record<string, string>> = { ł: "l", ø: "o", đ: "d", æ: "ae", œ: "oe", ı: "i" };
