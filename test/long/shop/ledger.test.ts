import t from "tap";
import { playShopLives } from "../../shop/ledger-lives.js";

t.test("the shop's books add up in further lives, which send every command", async (t) => {
  t.same(await playShopLives(t, 7, Number(process.env["FOLIO_SHOP_LIVES"] ?? 8)), []);
});
