import t from "tap";
import { NOWHERE } from "../../../sequence/world.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

t.test("with_numbers names the number and document that each record was about at its time", async (t) => {
  const { world, callRest } = await startServerWithKeys(t);
  const read = async (query: string) => Object((await callRest("GET", `/audit/S?${query}`)).body).records;
  const settle = (verb: string, number: string) =>
    callRest("POST", `/${verb}`, { prefix: "S", full_number: number, reason: "typo" });
  const draw = (site: string, documentRef: string) => world.number("S", { documentRef, scope: { ...NOWHERE, site } });
  world.configured("S", { template: "{SITE}-{SEQ}", scope: "site", gapPolicy: "reuse" });
  draw("a", "draft");
  draw("b", "elsewhere");
  await settle("release", "a-1");
  draw("a", "heir");
  await settle("void", "a-1");
  await callRest("POST", "/reservations", { prefix: "S", site: "b", count: 2, ttl_seconds: 60 });

  t.match((await read("with_numbers=true")).slice(-4), [
    { kind: "released", first_full_number: "a-1", document_ref: "draft" },
    { kind: "drawn", first_full_number: "a-1", document_ref: "heir" },
    { kind: "voided", first_full_number: "a-1", document_ref: "heir" },
    { kind: "reserved", first_full_number: "b-2", last_full_number: "b-3" },
  ]);
  t.match(await read("kind=voided"), [{ first_full_number: undefined }], "nothing is added without the option");
  t.match(await read("document_ref=heir&with_numbers=true"), [{ kind: "drawn" }], "the filter keeps its result");
  await callRest("DELETE", "/sequences/S?force=true&reason=typo");
  t.same(await read("kind=voided&with_numbers=true"), await read("kind=voided"), "a deleted sequence stays readable");
});
