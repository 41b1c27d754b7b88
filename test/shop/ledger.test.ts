import t from "tap";
import { playShopLives } from "./ledger-lives.js";

t.test("stock, money, numbers and ids add up under retries, lost responses and restores", async (t) => {
  // test/shop/ledger.slow.test.ts plays further lives, and checks that they send every command.
  await playShopLives(t, 0, 7);
});
