import t from "tap";
import { FolioClient } from "../../../src/client/fetch.js";
import { FolioTransactions } from "../../../src/client/transactions/folio-transactions.js";
import { desk } from "./desk.js";

// test/clients/transactions.ts has the cases of all clients.

t.test("isSaved must be a function", async (t) => {
  const { folio } = await desk();
  t.throws(() => new FolioTransactions(folio, { clientId: "billing", isSaved: true as never }), {
    message: "is_saved must be a function",
  });
});

t.test("isSaved has the option's deadline, or else the client's, and a late answer changes nothing", async (t) => {
  const { folio, problems, states } = await desk();
  const client = new FolioClient({ addresses: ["http://127.0.0.1:1"], deadlineMs: 7 });
  client.next = (prefix, options) => folio.next(prefix, { ...options, deadlineMs: 20_000 });
  client.release = (number) => folio.release(number);
  const answers: ((isSaved: boolean) => void)[] = [];
  for (const limits of [{}, { deadlineMs: 9 }]) {
    const draws = new FolioTransactions(client, {
      ...limits,
      clientId: "billing",
      isSaved: () => new Promise<boolean>((answer) => answers.push(answer)),
      onProblem: (problem) => void problems.push(problem),
    }).begin();
    await draws.next("N");
    await draws.rolledBack();
  }
  for (const answer of answers) answer(false);
  t.match(problems, [{ message: /no answer within 7 ms/ }, { message: /no answer within 9 ms/ }]);
  t.same(await states(), ["issued", "issued"]);
});
