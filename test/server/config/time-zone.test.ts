import t from "tap";
import { loadConfig } from "../../../src/server/config/config.js";

t.test("TIME_ZONE=local is the machine's zone, and UTC on the machine counts as unchosen", (t) => {
  const { TZ: real } = process.env;
  t.teardown(() => {
    if (real === undefined) Reflect.deleteProperty(process.env, "TZ");
    else process.env["TZ"] = real;
  });
  const on = (TZ: string) => {
    process.env["TZ"] = TZ;
    return loadConfig({ TIME_ZONE: "local" });
  };
  for (const zone of ["Asia/Tokyo", "Europe/London"]) {
    t.has(on(zone), { timeZone: zone, missingZone: "" }, zone);
    t.same(on(zone).explicitSeeds, [], "a cluster in another zone causes no warning");
  }
  // Windows reads other values of TZ differently.
  if (process.platform !== "win32") {
    t.has(on("Japan"), { timeZone: "Asia/Tokyo", missingZone: "" });
    for (const zone of ["UTC", "Etc/UTC", "GMT", "", "Mars/Olympus", "BST"]) {
      t.has(on(zone), { timeZone: "", missingZone: "" }, `the clock shows UTC with TZ=${zone}`);
    }
    for (const zone of ["JST-9", "GMT+3"]) t.match(on(zone).missingZone, /time zone has no name; expected/, zone);
  }
  t.end();
});

t.test("UTC is a chosen zone, and an empty TIME_ZONE is a missing one", (t) => {
  t.has(loadConfig({ TIME_ZONE: "UTC" }), { timeZone: "UTC", missingZone: "" });
  t.match(loadConfig({}).missingZone, /^TIME_ZONE is empty/);
  t.end();
});
