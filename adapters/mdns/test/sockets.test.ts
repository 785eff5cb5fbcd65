import { createSocket, Socket } from "node:dgram";
import { once } from "node:events";
import { type DiscoveryError, type Listing, sleep, systemClock } from "@rollcall/core";
import { encode } from "dns-packet";
import makeMdns from "multicast-dns";
import { beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { type MdnsDiscoveryOptions, mdnsDiscovery } from "../src/index.js";
import { fastClock } from "./support/fast-clock.js";
import { freeUdpPort } from "./support/raw-responder.js";

let port = 0;
beforeAll(async () => {
  port = await freeUdpPort();
});

function discovery(options: Partial<MdnsDiscoveryOptions> = {}) {
  const made = mdnsDiscovery({ service: "sockets", port, interfaces: ["127.0.0.1"], clock: fastClock(5), ...options });
  onTestFinished(() => made[Symbol.asyncDispose]());
  return made;
}

async function until(subscription: AsyncIterable<Listing>, holds: (listing: Listing) => boolean): Promise<Listing> {
  for await (const listing of subscription) if (holds(listing)) return listing;
  throw new Error("the subscription ended");
}

describe("real sockets", () => {
  it("two discoveries on one machine list each other's instance and its withdrawal", async () => {
    const [here, there] = [discovery(), discovery()];
    const announcement = await there.announce({ host: "127.0.0.1", port: 7001, id: "there", metadata: { zone: "a" } });
    const subscription = here.subscribe();
    const listing = await until(subscription, ({ length }) => length > 0);
    expect(listing).toEqual([{ host: "127.0.0.1", port: 7001, id: "there", metadata: { zone: "a" } }]);
    const gone = until(here.subscribe(), ({ length }) => length === 0);
    await announcement[Symbol.asyncDispose]();
    await gone;
  });

  it("a loopback address on the loopback interface is not reported", async () => {
    const problems: DiscoveryError[] = [];
    const request = { report: (problem: DiscoveryError) => problems.push(problem) };
    const announcement = await discovery().announce({ host: "127.0.0.1", port: 7001 }, request);
    await announcement[Symbol.asyncDispose]();
    expect(problems).toEqual([]);
  });

  it("packets that are not DNS are ignored", async () => {
    const there = discovery();
    await there.announce({ host: "127.0.0.1", port: 7001, id: "a" });
    const vandal = createSocket("udp4");
    vandal.bind(0, "127.0.0.1");
    await once(vandal, "listening");
    onTestFinished(() => void vandal.close());
    const abort = new AbortController();
    const looking = until(discovery().subscribe({ signal: abort.signal }), ({ length }) => length === 1);
    for (let n = 0; n < 50; n++) vandal.send(Buffer.alloc(n, n), port, "127.0.0.1");
    await looking;
  });

  it("a lookup that cannot send because of EHOSTUNREACH names the permission of macOS", async () => {
    const refusal = Object.assign(new Error("send EHOSTUNREACH 224.0.0.251"), { code: "EHOSTUNREACH" });
    const sending = vi.spyOn(Socket.prototype, "send").mockImplementation((...values: unknown[]) => {
      process.nextTick(values.at(-1) as (error: Error) => void, refusal);
    });
    onTestFinished(() => sending.mockRestore());
    await expect(discovery().lookup()).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringMatching(/EHOSTUNREACH.*macOS.*"Local Network"/),
    });
  });

  /** The number of answers to a query with a forged source. */
  async function answersFor(from: { readonly address: string; readonly port: number }): Promise<number> {
    const binding = vi.spyOn(Socket.prototype, "bind");
    onTestFinished(() => binding.mockRestore());
    await discovery().announce({ host: "127.0.0.1", port: 7001, id: "a" });
    const [socket] = binding.mock.contexts as [Socket];
    const sending = vi.spyOn(socket, "send").mockImplementation(() => {});
    const question = encode({ type: "query", questions: [{ type: "PTR", name: "_sockets._tcp.local" }] });
    socket.emit("message", question, { ...from, family: "IPv4", size: question.length });
    await sleep(systemClock, 0);
    return (sending.mock.calls as unknown[][]).filter(([, , , port]) => port === from.port).length;
  }

  it("a query from another port of the link is answered there", async () => {
    expect(await answersFor({ address: "127.0.0.1", port: 40_000 })).toBe(1);
  });

  it.each([
    ["port 0, which is no valid destination", { address: "127.0.0.1", port: 0 }],
    ["outside of the link (RFC 6762 section 5.5)", { address: "203.0.113.9", port: 40_000 }],
  ])("a query from %s is ignored", async (_, from) => {
    expect(await answersFor(from)).toBe(0);
  });

  it("a missing interface is a retryable error that names it", async () => {
    const looking = discovery({ interfaces: ["nosuch0"] }).lookup();
    await expect(looking).rejects.toMatchObject({
      code: "MISCONFIGURED",
      retryable: true,
      adapter: "mdns(sockets)",
      message: expect.stringContaining("nosuch0"),
    });
  });

  it("an announcement on a missing interface is rejected", async () => {
    const announcing = discovery({ interfaces: ["nosuch0"] }).announce({ host: "127.0.0.1", port: 1 });
    await expect(announcing).rejects.toMatchObject({ code: "MISCONFIGURED" });
  });

  it("a port that another program uses exclusively is reported with advice", async ({ skip }) => {
    skip(process.platform === "win32", "needs Unix for the error EADDRINUSE on the interface lo");
    const greedy = createSocket("udp4");
    greedy.bind(0, "0.0.0.0");
    await once(greedy, "listening");
    onTestFinished(() => void greedy.close());
    const looking = discovery({ port: greedy.address().port }).lookup();
    await expect(looking).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringMatching(/lo\/IPv4.*SO_REUSEADDR/),
    });
  });

  it("an announcement is repeated after the machine has slept", async () => {
    vi.useFakeTimers({ toFake: ["Date"] });
    onTestFinished(() => void vi.useRealTimers());
    await discovery({ interfacePollMs: 100 }).announce({ host: "127.0.0.1", port: 7001 });
    const observer = makeMdns({ port, interface: "127.0.0.1", bind: "0.0.0.0" });
    onTestFinished(() => observer.destroy());
    await once(observer, "ready");
    const probed = once(observer, "query");
    vi.setSystemTime(Date.now() + 3_600_000);
    const [{ questions }] = await probed;
    expect(questions[0]).toMatchObject({ type: "ANY", name: expect.stringContaining("._sockets._tcp.local") });
  });

  it("an announcement is repeated after the group membership was lost", async () => {
    const joining = vi.spyOn(Socket.prototype, "addMembership");
    onTestFinished(() => joining.mockRestore());
    await discovery({ interfacePollMs: 100 }).announce({ host: "127.0.0.1", port: 7001 });
    const [announcing] = joining.mock.contexts as Socket[];
    const observer = makeMdns({ port, interface: "127.0.0.1", bind: "0.0.0.0" });
    onTestFinished(() => observer.destroy());
    await once(observer, "ready");
    const probed = once(observer, "query");
    announcing?.dropMembership("224.0.0.251", "127.0.0.1");
    const [{ questions }] = await probed;
    expect(questions[0]).toMatchObject({ type: "ANY", name: expect.stringContaining("._sockets._tcp.local") });
  });

  it("an abort closes the sockets at once", async () => {
    const abort = new AbortController();
    const open = () => process.getActiveResourcesInfo().filter((kind) => kind === "UDPWrap").length;
    const before = open();
    const subscription = discovery().subscribe({ signal: abort.signal });
    const iterator = subscription[Symbol.asyncIterator]();
    const first = iterator.next();
    while (open() === before) await sleep(systemClock, 5);
    abort.abort();
    await first;
    while (open() > before) await sleep(systemClock, 1);
    expect((await iterator.next()).done).toBe(true);
  });
});
