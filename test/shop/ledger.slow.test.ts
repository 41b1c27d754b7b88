import t from "tap";
import { playShopLives } from "./ledger-lives.js";

t.test("stock, money and numbers add up in random histories that cover every shop command", async (t) => {
  t.same(await playShopLives(t, 7, Number(process.env["FOLIO_SHOP_LIVES"] ?? 8)), []);
});
