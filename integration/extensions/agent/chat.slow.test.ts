import { describe, expect, it } from "vitest";
import { chromium, openAgent, openScriptedAgent, startAgent } from "./support/agent.ts";
import { countTo } from "./support/services.ts";

async function firstEvent(url: string, lastId: number): Promise<string> {
  const { body } = await fetch(`${url}/events`, { headers: { "last-event-id": `${lastId}` } });
  let text = "";
  for await (const chunk of body ?? []) {
    text += Buffer.from(chunk);
    if (text.includes("}\n")) break;
  }
  return text;
}

it("the agent refuses a question that the page of another site sends", async () => {
  const { origin } = await startAgent({});
  const ask = async (site: string) =>
    (await fetch(`${origin}/chats/a/ask`, { method: "POST", headers: { "sec-fetch-site": site }, body: "Hi" })).status;
  expect([await ask("cross-site"), await ask("same-site"), await ask("same-origin")]).toEqual([403, 403, 200]);
});

describe.skipIf(chromium === undefined)("the agent", { timeout: 300_000 }, () => {
  it("streams the mock model's answer into view, and lets the user stop, approve and delete", async () => {
    const { ask, click, faults, page, shows, url } = await openAgent();
    const question = `<b>数えて</b> to 1000${", please".repeat(400)}`;
    await ask(question);
    await shows(question, expect.stringContaining(countTo(1)));
    await page.reload();
    await shows(question, expect.stringContaining(countTo(10)));
    const log = page.getByRole("log");
    const top = () => log.evaluate((shown) => shown.scrollTop);
    await expect.poll(top).toBeGreaterThan(0);
    await expect
      .poll(() => log.evaluate((shown) => shown.scrollHeight - shown.scrollTop - shown.clientHeight))
      .toBeLessThan(2);
    await log.evaluate((shown) => shown.scrollTo(0, 0));
    await click("Stop");
    await page.getByText("Stopped.").waitFor();
    expect(await top()).toBe(0);

    await click("Delete chat");
    await shows();
    await ask("Refund 7");
    await click("Approve");
    await shows("Refund 7", "Refund order 7?", "Approved.", "Order 7 was refunded with play money.", "Anything else?");
    expect(await firstEvent(url, 2)).toMatch(/id: \d+\ndata: {"type":"deleted"}/);
    expect(await firstEvent(url, 9_999)).toContain('id:\ndata: {"type":"deleted"}');
    expect(faults).toEqual([]);
  });

  it("says that a question exceeds the mock model's context, and answers the next one", async () => {
    const { ask, faults, page, shows } = await openAgent();
    const question = "長".repeat(4_000);
    await ask(question);
    await shows(question, expect.stringContaining("too long"));
    await ask("Count to 3");
    await shows(question, expect.stringContaining("too long"), "Count to 3", countTo(3));
    await page.reload();
    await shows(question, expect.stringContaining("too long"), "Count to 3", countTo(3));
    expect(faults).toEqual([]);
  });

  it("takes back half an answer after a crash, repeats a refund under one key, and forgets a deleted chat", async () => {
    const { ask, click, faults, nextCompletion, nextPayment, page, restart, shows, url } = await openScriptedAgent();
    await ask("Help");
    (await nextCompletion()).say("Half an");
    await shows("Help", "Half an");
    await restart("SIGKILL");
    const again = await nextCompletion();
    expect(again.body).toMatchObject({ model: "small", messages: [{ role: "user", content: "Help" }] });
    expect(again.headers.authorization).toBe("Bearer key");
    again.say("<i>Yes</i>").end("7", "<b>8</b>");

    await click("Approve");
    const { key } = await nextPayment();
    const post = async (action: string) => (await fetch(`${url}/${action}`, { method: "POST", body: key })).status;
    expect(await Promise.all(["approve", "deny", "ask", "delete"].map(post))).toEqual([409, 409, 409, 409]);
    await restart("SIGKILL");
    const repeated = await nextPayment();
    expect([repeated.key, repeated.order]).toEqual([key, "7"]);
    repeated.response.end();
    await page.getByRole("button", { name: "Deny" }).waitFor();
    expect(await post("approve")).toBe(409);
    await click("Deny");
    const last = (await nextCompletion()).say("Done");
    const [paid, denied] = ["Order 7 was refunded.", "The refund was denied."];
    expect(last.body.messages.map(({ content }) => content)).toEqual(["Help", "<i>Yes</i>", paid, denied]);
    await shows("Help", "<i>Yes</i>", "Refund order 7?", "Approved.", paid, "Refund order <b>8</b>?", denied, "Done");

    await click("Delete chat");
    await expect.poll(() => last.response.closed).toBe(true);
    await ask("Hello");
    expect((await nextCompletion()).say("Hi").body.messages).toEqual([{ role: "user", content: "Hello" }]);
    await shows("Hello", "Hi");
    expect(faults).toEqual([]);
  });
});
