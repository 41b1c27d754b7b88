import t from "tap";
import { blocksOf, programOf } from "./page.js";

/** Adds a field to the result, as a later version may. */
const LATER_VERSION = `
declare module "folio-numbers" {
  interface ImportedNumbers {
    readonly addedLater: string;
  }
}
declare const client: FolioClient;
export const returnsIt = async (): Promise<string> => (await client.importNumbers("", [], { reason: "" })).addedLater;
export const real = (): Importer => client;

declare const today: Omit<ImportedNumbers, "addedLater">;
// @ts-expect-error A double that spells out the whole result no longer compiles.
export const whole: Pick<FolioClient, "importNumbers"> = { importNumbers: async () => today };
`;

t.test("the test double in the upgrade guide still compiles after its result has gained a field", async (t) => {
  const [advice] = blocksOf("docs/upgrades.md", "ts");
  const { double } = (await programOf(t, `${advice}${LATER_VERSION}`, [])) as {
    readonly double: { importNumbers(prefix: string, numbers: readonly object[]): Promise<unknown> };
  };
  t.same(await double.importNumbers("INV", [{ fullNumber: "INV-1" }]), { takenOver: 1 });
});
