import t from "tap";
import { simulateCommand } from "./options.js";

t.test("the simulator rejects empty runs and non-numeric values, and names the option", async (t) => {
  for (const [option, value, expected] of [
    ["--seeds", "0", "at least 1"],
    ["--seeds", "", "whole number"],
    ["--seeds", "1e400", "whole number"],
    ["--minutes", "abc", "above 0"],
    ["--minutes", "0", "above 0"],
    ["--minutes", "Infinity", "above 0"],
    ["--nodes", "0", "at least 1"],
    ["--seed", "-1", "whole number"],
    ["--from", "1.5", "whole number"],
    ["--jobs", "0", "from 1"],
  ] as const) {
    let complaint = "";
    const command = simulateCommand(async () => {
      t.fail(`the simulator accepted ${option} ${value}`);
    })
      .exitOverride()
      .configureOutput({ writeErr: (text) => (complaint += text) });
    await t.rejects(command.parseAsync([`${option}=${value}`], { from: "user" }), {
      code: "commander.invalidArgument",
    });
    t.match(complaint, `option '${option} `);
    t.match(complaint, expected);
  }
});
