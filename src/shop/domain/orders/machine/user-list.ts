import { type IdPage, PageOfIds, type UserFilter, type Window } from "../pages.js";
import type { User } from "../state.js";

interface Listed {
  readonly text: string;
  readonly active: boolean;
  readonly deleted: boolean;
}

/** Between two looks at whatever else the node has to do. */
const USERS_PER_TURN = 50_000;

/** What lists of users go by, in memory. */
export class UserList {
  /** By id. */
  readonly #users: (Listed | undefined)[] = [];

  /** As it now stands. */
  put({ id, name, email, active, deleted }: User): void {
    // Neither of the two has a line break that a search could meet.
    this.#users[id] = { text: plain(`${name}\n${email}`), active, deleted };
  }

  /** From a row that may be older than what `put` has stored meanwhile. */
  putOlder(user: User): void {
    if (this.#users[user.id] === undefined) this.put(user);
  }

  async page(
    { search = "", active, deleted = false }: UserFilter,
    window: Window,
    pause: () => Promise<void>,
  ): Promise<IdPage> {
    const wanted = plain(search);
    const found = new PageOfIds(window);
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

/** As typed on a keyboard without those letters: Soren for Søren. */
function plain(text: string): string {
  const letters = text.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "");
  return letters.replaceAll("ß", "ss").replace(/[łøđæœı]/g, (letter) => PLAIN_LETTERS[letter] ?? letter);
}

/** Those that Unicode takes for letters of their own. */
const PLAIN_LETTERS: Readonly<Record<string, string>> = { ł: "l", ø: "o", đ: "d", æ: "ae", œ: "oe", ı: "i" };
