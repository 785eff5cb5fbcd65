import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { addressOf, findFaultyNetworks, nodeAt } from "../../harness/network/site.ts";
import { findRedis, type Redis } from "../../harness/servers/redis.ts";
import { quotedFor } from "./incidents/support/guide.ts";
import { comparable, Operator } from "./incidents/support/operator.ts";
import { Shop } from "./incidents/support/shop.ts";
import { Browser, type Chromium, findChromium } from "./page/support/browser.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const chromium = await findServer("chromium", findChromium);
const redis = await findServer("redis", findRedis);

/** With the addresses of this test. */
function documented(incident: string): string[] {
  return comparable(quotedFor(incident).map((what) => what.replaceAll("10.0.0.", "10.1.0.")));
}

// Each test leaves a healthy cluster behind.
describe.skipIf(!namespaces || !chromium || !redis)("the page, rollcall members and rollcall explain", () => {
  const ending = new AsyncDisposableStack();
  let shop: Shop;
  let operator: Operator;

  beforeAll(async () => {
    const onEnd = (act: () => void | PromiseLike<void>) => ending.defer(act);
    shop = await Shop.start(redis as Redis, onEnd);
    const { prefix } = shop.site.machine(3);
    const browser = await Browser.start(chromium as Chromium, prefix, onEnd);
    const { page } = await browser.open("http://127.0.0.1:7733/", { viewport: { width: 1280, height: 900 } });
    operator = new Operator(page, prefix);
  });
  beforeEach(() => operator.sees([], 3));
  afterAll(() => ending.disposeAsync());

  /** Plays an incident, and checks that no moment of it had another problem than the expected ones. */
  async function play(expected: readonly string[], incident: () => Promise<void>): Promise<void> {
    const heard = await operator.hearsDuring(incident);
    // The calls that a lost member has failed are reported for some seconds, even if it is replaced sooner.
    const isOfLoss = (what: string) => expected.length > 1 && /^Calls to .* (NODE_DOWN|TIMED_OUT)/.test(what);
    expect(heard.filter((what) => !comparable(expected).includes(what) && !isOfLoss(what))).toEqual([]);
  }

  const alarmingEvents = () => operator.page.locator("#events .bad").allTextContents();

  it("report no problem in a rolling restart, and show no event in red", async () => {
    await play(documented("rolling restart"), async () => {
      for (const number of [1, 2]) {
        await shop.process(number).kill("SIGTERM");
        await shop.startNode(number);
        await operator.sees([], 3, "rolling-restart");
      }
    });
    expect(await operator.page.locator("#events").textContent()).toContain(`${nodeAt(1)} has left`);
    expect(await alarmingEvents()).toEqual([]);
  });

  it("report no problem after a scale-down to one node", async () => {
    await play(documented("scale-down"), async () => {
      await Promise.all([1, 2].map((number) => shop.process(number).kill("SIGTERM")));
      await operator.sees([], 1, "scale-down");
      expect(await alarmingEvents()).toEqual([]);
      await Promise.all([1, 2].map((number) => shop.startNode(number)));
      await operator.sees([], 3);
    });
  });

  it("name a node with a wrong secret, until it has joined with the right one", async () => {
    const said = documented("wrong secret");
    // Until a member has dialled the node, only its host is known.
    await play([...said, ...said.map((what) => what.replace(":7337", ""))], async () => {
      await shop.startNode(4, { secret: "the secret of the nodes of another test" });
      await operator.sees(said, 3, "wrong-secret");
      await shop.process(4).kill("SIGTERM");
      await shop.startNode(4);
      await operator.sees([], 4);
      await shop.process(4).kill("SIGTERM");
    });
  });

  it("name a member that advertises a wrong address, until it has left", async () => {
    const said = documented("wrong address");
    await play(said, async () => {
      await shop.startNode(4, { host: addressOf(5), bindHost: addressOf(4) });
      await operator.sees(said, 4, "wrong-address");
      await shop.process(4).kill("SIGTERM");
      await operator.sees([], 3);
    });
  });

  it("report an outage of the registry once, until it is back", async () => {
    const heard = await operator.hearsDuring(async () => {
      await shop.registry.kill();
      await operator.sees(documented("registry down"), 3, "registry-away");
      await shop.startRegistry();
      await operator.sees([], 3);
    });
    // The members notice the outage and its end one after the other.
    expect(heard.filter((what) => !/^Discovery .* fails on|cannot register/.test(what))).toEqual([]);
  });

  it("say that a killed process has ended, until another one has joined at any address", async () => {
    const said = documented("kill");
    await play(said, async () => {
      await shop.process(1).kill();
      await operator.sees(said.slice(-1), 2, "kill");
      await shop.startNode(4);
      await operator.sees([], 3);
      await shop.startNode(1);
      await operator.sees([], 4);
      await shop.process(4).kill("SIGTERM");
    });
  });

  it("report a paused process once, also after it has woken up, until it is restarted", async () => {
    const said = documented("pause");
    await play(said, async () => {
      shop.process(2).signal("SIGSTOP");
      await operator.sees(said.slice(-1), 2, "pause");
      shop.process(2).signal("SIGCONT");
      await shop.process(2).exited;
      await operator.sees(said.slice(-1), 2, "pause-woken");
      await shop.startNode(2);
      await operator.sees([], 3, "pause-repaired");
    });
  });

  it("report a partition once, until the smaller side has been restarted", async () => {
    const said = documented("partition");
    await play(said, async () => {
      await shop.site.cut([1], [2, 3]);
      await operator.sees(said.slice(-1), 2, "partition");
      await shop.site.heal();
      await shop.process(1).kill();
      await shop.startNode(1);
      await operator.sees([], 3);
    });
  });
});
