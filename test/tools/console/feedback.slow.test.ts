import t from "tap";
import { freePorts } from "../../../cluster/free-ports.js";
import { startNode } from "../../../src/server/node/embedded/start-node.js";
import { ADMIN_KEY, agreedLeader, realCluster } from "../../cluster/harness/real-cluster.js";
import { fetch, until } from "../../cluster/harness/wait.js";
import { camera, noBrowser, openBrowser } from "./browser.js";
import { forceReset } from "./gestures.js";
import { requireAccessible } from "./keyboard.js";

const HOST = "127.0.0.1";
const DESK = { width: 1366, height: 768 };
const PHONE = { width: 390, height: 844 };
const TENANT = "acme-international-holdings";

t.test("the console says what is happening, on a laptop and a phone", { skip: noBrowser }, async (t) => {
  // The nodes are processes, because the failover demo kills one.
  const killed: number[] = [];
  const env = { DEMO_ENABLED: "true", ORDERS_ENABLED: "true" };
  const cluster = await realCluster(t, { env, onUnexpectedExit: ({ id }) => killed.push(id) });
  const home = cluster.rest(((await agreedLeader(cluster)) % 3) + 1);
  const call = async (path: string, body?: object) => {
    const headers = { "x-api-key": ADMIN_KEY, "content-type": "application/json" };
    const response = await fetch(`${home}/api/v1/${path}`, {
      headers,
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
    if (!response.ok) throw new Error(await response.text());
    return Object(await response.json());
  };
  await call("config/A", { format_template: "A{SEQ:4}", per_tenant: true, tenant_required: false });
  await call(`tenants/${TENANT}`, {});
  const draw = () => call("next", { prefix: "A", document_ref: "order-7", document_date: today });
  const today = (await call("cluster")).time.slice(0, "2026-12-18".length);
  const reportPage = `sequences/A/${today.slice(0, "2026-12".length)}`;
  await draw();

  const page = await (await openBrowser(t)).newPage({ viewport: DESK });
  page.on("pageerror", (error) => t.fail(error.message));
  await page.goto(`${home}/console/#/sequences?key=${ADMIN_KEY}`);
  const go = async (route: string) => {
    await page.goto("about:blank");
    await page.goto(`${home}/console/#/${route}`);
  };
  const dialog = page.getByRole("dialog");
  const press = (name: string) => page.getByRole("button", { name, exact: true }).last().click();
  const shoot = camera(page);
  const checkWidths = async (name: string) => {
    for (const size of [PHONE, DESK]) {
      await page.setViewportSize(size);
      await shoot(`${name}-${size.width}`);
      t.ok((await page.evaluate<number>("document.documentElement.scrollWidth")) <= size.width, `${name} fits`);
    }
  };
  /** Holds back the page's matching requests while `look` runs. */
  const whileHeld = async (url: RegExp, look: () => Promise<void>) => {
    let release = () => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    await page.route(url, (route) => released.then(() => route.continue()));
    await look().finally(release);
    await page.unrouteAll({ behavior: "wait" });
  };

  await t.test("a void asks for a name, which the report shows", async (t) => {
    await go("numbers?q=A0001");
    await press("Void");
    await dialog.getByLabel("Reason").fill("misprinted");
    await dialog.getByLabel("Your name").fill("Maria Lopez");
    await checkWidths("void");
    await press("Void");
    await page.getByText("A0001 voided by Maria Lopez: misprinted").waitFor();
    await press("Explain");
    t.equal(await dialog.getByLabel("Your name").inputValue(), "Maria Lopez", "the name is remembered");
    await go(reportPage);
    t.match(await page.getByRole("row", { name: "Maria Lopez" }).first().textContent(), /A0001.*void/);
  });

  await t.test("Activity shows the void between a document's two draws, with a link to its number", async (t) => {
    await draw();
    const activity = async (query: string) => {
      await go(`numbers?${query}`);
      await page.getByRole("table").or(page.getByText("No records match.")).waitFor();
      return page.locator('td[data-title="What"], td[data-title="Number"] a').allTextContents();
    };
    for (const query of [
      "kind=voided",
      "kind=voided&document_ref=order-7",
      "generated_by=Maria+Lopez&document_ref=order-7",
    ])
      t.same(await activity(query), ["Voided", "A0001"], query);
    t.same(await activity("document_ref=order-7&from=2999-01-01"), []);
    t.same(await activity("document_ref=order-7"), ["Drawn", "A0002", "Voided", "A0001", "Drawn", "A0001"]);
    await shoot("activity");
    await go("numbers?q=order-7");
    await page.locator("section.lives").getByText("A0001 voided by Maria Lopez").waitFor();
  });

  await t.test("on a phone, Activity's filters are folded, and name those in use", async (t) => {
    await page.setViewportSize(PHONE);
    t.teardown(() => page.setViewportSize(DESK));
    await go("numbers?document_ref=order-7");
    await page.getByRole("table").waitFor();
    t.notOk(await page.getByLabel("Person").isVisible());
    await shoot("activity-folded");
    await page.getByText("Filters: document order-7").click();
    await page.getByLabel("Person").fill("Maria Lopez");
    await press("Show");
    await page.getByText("Filters: document order-7, person Maria Lopez").waitFor();
  });

  await t.test("the header has one row on a laptop, with tenants and every page", async (t) => {
    for (const tenant of ["", TENANT]) {
      await go(`sequences?tenant=${tenant}`);
      await page.getByRole("button", { name: "switch tenant" }).waitFor();
      await page.getByRole("link", { name: "Cluster", exact: true }).waitFor();
      const [brand, session] = await Promise.all(
        [".brand", ".session"].map((part) => page.locator(part).boundingBox()),
      );
      t.ok(brand && session && session.y < brand.y + brand.height, tenant || "all tenants");
    }
  });

  await t.test("the header counts voters and learners separately", async (t) => {
    const status = await call("cluster");
    const [first, ...others] = status.nodes;
    const nodes = [{ ...first, reachable: false }, ...others, { ...first, id: 10_000, kind: "learner" }];
    await page.route("**/api/v1/cluster", (route) => route.fulfill({ json: { ...status, nodes } }));
    await go("sequences?tenant=");
    await t.resolves(page.getByRole("link", { name: "2 of 3 voters, 1 of 1 learners" }).waitFor());
    await checkWidths("learner");
    await page.unrouteAll({ behavior: "wait" });
  });

  await t.test("cards, reports and downloads show that they are working", async (t) => {
    await whileHeld(/v1\/(gaps|audit|unconfirmed)/, async () => {
      await go("sequences/A");
      for (const title of ["Gaps", "Recent numbers"])
        await page.locator("section", { hasText: title }).getByText("Loading …").waitFor();
      await page.getByText("Checking for unconfirmed numbers …").waitFor();
      await shoot("loading");
    });
    await page.getByRole("table", { name: "Gaps" }).waitFor();
    await checkWidths("sequence");
    await whileHeld(/\/report\?/, async () => {
      await go(reportPage);
      await page.getByText("Preparing the report …").waitFor();
    });
    // The count may only show for a moment, so record every text.
    await page.evaluate(`window.shown = [];
      new MutationObserver(() => shown.push(document.querySelector(".working")?.textContent))
        .observe(document.body, { subtree: true, childList: true, characterData: true })`);
    await Promise.all([page.waitForEvent("download"), press("Save for the auditor")]);
    t.match(await page.evaluate("shown.join()"), /Preparing the file ….*Downloading: \d+ kB …/);
    await page.locator(".working").waitFor({ state: "detached" });
  });

  await t.test("a draw doesn't restart a slow list of sites, which catches up afterwards", async (t) => {
    await call("config/S", { format_template: "S/{SITE}/{SEQ}", scope: "site" });
    let reads = 0;
    page.on("request", (request) => {
      if (request.url().includes("/validate?")) reads++;
    });
    await whileHeld(/\/validate\?/, async () => {
      await go("sequences/S");
      for (const issued of ["1", "2"]) {
        await call("next", { prefix: "S", site: "HQ" });
        await page.locator(".figures").getByText(issued, { exact: true }).waitFor();
      }
      t.equal(reads, 1);
    });
    await page.getByText("S/HQ/3").waitFor();
    await call("next", { prefix: "S", site: "HQ" });
    await page.getByText("S/HQ/4").waitFor();
  });

  await t.test("a reset asks before it outgrows the width, and says what force forgets", async (t) => {
    const fill = async (next: string) => {
      await go("sequences/A");
      await press("Set the next number");
      await dialog.getByLabel("Next number", { exact: true }).fill(next);
      await dialog.getByLabel("Reason").fill("from the old system");
    };
    await fill("260121");
    await press("Set number");
    await dialog.getByText("Nothing was changed.").waitFor();
    t.has(await call("status/A"), { next_counter: 3 });
    await dialog.getByLabel("Continue with the longer number A260121").check();
    await checkWidths("wider");
    await press("Set number");
    await dialog.waitFor({ state: "detached" });
    t.has(await call("next", { prefix: "A" }), { full_number: "A260121" });

    await fill("121");
    await forceReset(dialog);
    await dialog.getByText(/forgets all of the series' documents.*new series/).waitFor();
    await checkWidths("force");
    await press("Set number");
    await dialog.waitFor({ state: "detached" });
    t.has(await call("status/A"), { next_counter: 121 });
  });

  await t.test("after Kill the leader, one screen shows the nodes and a timeline of the failover", async (t) => {
    await go("dashboard");
    const reported = page.waitForResponse("**/demo/failover");
    await press("Run: Kill the leader");
    const { timeline } = await (await reported).json();
    const [dead = 0] = killed;
    const events = page.getByRole("list", { name: "Timeline of the failover" }).getByRole("listitem");
    await page.getByRole("heading", { name: `Node ${dead} unreachable` }).waitFor();
    await events.getByText(/in term/).waitFor();
    const electionMs = (timeline.elected_ms - timeline.killed_ms).toLocaleString("en");
    t.match(await events.allTextContents(), [
      `Node ${dead} died`,
      `Node ${timeline.new_leader_id} took over after ${electionMs} ms, in term`,
      /^Callers waited about [1-9][0-9,]* ms$/,
      `Node ${dead} isn't back yet`,
    ]);
    t.match(await page.getByRole("figure").textContent(), `Node ${dead} leadsNode ${timeline.new_leader_id} leads`);
    t.match(await page.getByRole("figure").textContent(), "Red marks the time from the kill request");
    const result = await page.locator(".demo-report").textContent();
    t.match(result, /draws resumed\. The demo drew [\d,]+ numbers.*drawn during the demo/);

    await cluster.restart(dead);
    await events.getByText(`Node ${dead} came back`).waitFor();
    t.match(await events.last().textContent(), /came back within [1-9]\d* s$/);
    await until(async () => {
      const { leader_id: leader, term } = await call("cluster");
      const card = (id: number) => `Node ${id} ${id === leader ? "leader" : "follower"}Term${term}Behind by0 entries`;
      return String(await page.locator(".node").allTextContents()) === String(cluster.ids.map(card));
    });
    await page.getByRole("heading", { name: /Commands per log entry: [1-9]/ }).waitFor();
    await page.evaluate("scrollTo(0, 0)");
    const { y = 0, height = Number.NaN } = (await page.locator("p.good-text, p.bad-text").boundingBox()) ?? {};
    t.ok(y + height <= DESK.height, "the result fits a laptop's screen");
    await requireAccessible(t, page, "the failover");
    await checkWidths("failover");
  });

  await t.test("if the page's node leads, the timeline starts with its handover", async (t) => {
    const leader = await agreedLeader(cluster);
    await page.goto(`${cluster.rest(leader)}/console/#/dashboard?key=${ADMIN_KEY}`);
    await page.reload();
    await page.getByRole("heading", { name: `Node ${leader} leader` }).waitFor();
    await press("Run: Kill the leader");
    const events = page.getByRole("list", { name: "Timeline of the failover" }).getByRole("listitem");
    await events.first().waitFor();
    const [, dead = 0] = killed;
    await cluster.restart(dead);
    await events.getByText(`Node ${dead} came back`).waitFor();
    t.match(await events.allTextContents(), [
      `Node ${leader} handed over to node ${dead} because it runs this demo`,
      `Node ${dead} died while it was the leader`,
      "took over",
      "Callers waited",
      "came back",
    ]);
    await checkWidths("handover");
    await go("dashboard");
    await t.resolves(page.getByText(/off-cycle ones are .* suppressed ones are/).waitFor(), "the types are explained");
  });

  await t.test("a revoked key is marked, and offers no actions", async (t) => {
    await call("keys", { name: "former", role: "administrator" });
    await go("cluster");
    const row = page.getByRole("table", { name: "Keys" }).getByRole("row", { name: "former" });
    await row.getByRole("button", { name: "Revoke" }).click();
    await press("Revoke");
    await row.getByText("Revoked", { exact: true }).waitFor();
    t.equal(await row.getByRole("button").count(), 0);
    await checkWidths("revoked");
  });

  await t.test("the sign-in dialog stays open after a wrong key, and says why", async (t) => {
    await press("Sign out");
    await page.getByRole("button", { name: "Sign in", exact: true }).first().click();
    const signIn = async (key: string) => {
      await dialog.getByLabel("Key", { exact: true }).fill(key);
      await press("Use this key");
    };
    const failure = dialog.getByText("This key isn't valid.");
    await signIn("wrong");
    await failure.waitFor();
    await checkWidths("wrong-key");
    t.equal(await page.getByRole("button", { name: "Sign out" }).count(), 0, "the wrong key isn't kept");
    // This is the response once keys are mandatory.
    const refusal = { status: 401, json: { code: "UNAUTHENTICATED", detail: "not valid" } };
    await page.route("**/api/v1/cluster", (route) =>
      route.request().headers()["x-api-key"] === "expired" ? route.fulfill(refusal) : route.continue(),
    );
    await Promise.all([page.waitForResponse((response) => response.status() === 401), signIn("expired")]);
    await failure.waitFor();
    await signIn(ADMIN_KEY);
    await page.getByText("Signed in as administrator").waitFor();
    await page.unrouteAll();
    await go("dashboard");
  });

  await t.test("the timeline gives the callers' pause, and says if draws never resumed", async (t) => {
    const course = { interval_ms: 50, killed_ms: 110, elected_ms: 260, old_leader_id: 1, new_leader_id: 2 };
    for (const [drawn, expected] of [
      [[5, 5, 2, 0, 0, 0, 4, 0, 5], "Callers waited about 200 ms"],
      [[5, 5, 2, 0, 0, 0, 0, 0, 0], "Draws didn't resume before the demo ended"],
    ] as const) {
      const json = { steps: [], success: false, summary: "", timeline: { ...course, drawn } };
      await page.route("**/demo/failover", (route) => route.fulfill({ json }), { times: 1 });
      await press("Run: Kill the leader");
      await t.resolves(page.getByText(expected).waitFor(), expected);
    }
  });

  await t.test("a node that is started as Add a node says becomes a voter", async (t) => {
    await go("cluster");
    await press("Add a node");
    const command = await dialog.getByText(/folio node$/).textContent();
    const [, contacts = ""] = /^NODE_ID=<id> JOIN=(\S+) HOST=<address> DATA_DIR=/.exec(command ?? "") ?? [];
    await checkWidths("add-node");
    await press("Close");
    const { peer } = (await freePorts(1, HOST))(1);
    const settings = { NODE_ID: 4, JOIN: contacts, HOST, PEER_PORT: peer, ADMIN_API_KEYS: ADMIN_KEY };
    const added = await startNode({ dataDir: t.testdir(), settings });
    t.teardown(() => added.close());
    await t.resolves(page.getByRole("heading", { name: "Node 4 follower" }).waitFor());
  });
});
