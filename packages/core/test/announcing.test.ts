import { EventEmitter } from "node:events";
import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { type DiscoveryError, defineDiscovery, type Registration, type SessionRequest } from "../src/index.js";

const SELF = { host: "10.0.0.7", port: 7337, id: "n1" };

/** A discovery that logs its calls. */
function recorded(register: (request: SessionRequest) => Promise<Registration | undefined> = async () => undefined) {
  const log: string[] = [];
  const clock = new VirtualClock();
  const discovery = defineDiscovery({
    name: "x",
    clock,
    lookup: async () => [],
    async announce(self, request) {
      log.push(`announce ${self.host}:${self.port}`);
      request.signal.addEventListener("abort", () => log.push("abort"));
      const registration = await register(request);
      return {
        ...registration,
        async withdraw() {
          log.push("withdraw");
          await registration?.withdraw();
        },
      };
    },
    async dispose() {
      log.push("dispose");
    },
  });
  return { log, clock, discovery };
}

describe("announce", () => {
  it("the announcement has the requested instance, or the one that the registry returns", async () => {
    const { discovery } = recorded();
    expect((await discovery.announce(SELF)).instance).toEqual(SELF);
    const renamed = { ...SELF, id: "n1-2" };
    const other = recorded(async () => ({ instance: renamed, withdraw: async () => {} }));
    expect((await other.discovery.announce(SELF)).instance).toBe(renamed);
  });

  it.each([
    { host: "", port: 1 },
    { host: "a", port: 0 },
  ])("the invalid instance %j is rejected without a request", async (self) => {
    const { discovery, log } = recorded();
    await expect(discovery.announce(self)).rejects.toMatchObject({ code: "INVALID_ENDPOINT" });
    expect(log).toEqual([]);
  });

  it("an error of the registry rejects the announcement, and nothing is withdrawn", async () => {
    const { discovery, log } = recorded(async () => Promise.reject(new Error("403")));
    await expect(discovery.announce(SELF)).rejects.toMatchObject({ code: "UNAVAILABLE", message: "x: 403" });
    await discovery[Symbol.asyncDispose]();
    expect(log).toEqual(["announce 10.0.0.7:7337", "abort", "dispose"]);
  });

  it.each([undefined, {}])(
    "if the definition resolves with %j, the error says what is missing, and is reported once",
    async (registration) => {
      const problems: DiscoveryError[] = [];
      const announce = async () => registration as Registration;
      const discovery = defineDiscovery({ name: "x", lookup: async () => [], announce });
      const message = "x: the result of announce must be { withdraw }.";
      const announcing = discovery.announce(SELF, { report: (problem) => problems.push(problem) });
      await expect(announcing).rejects.toMatchObject({ code: "INVALID_OPTION", message });
      await discovery[Symbol.asyncDispose]();
      expect(problems).toEqual([]);
    },
  );

  it("an aborted signal prevents the request", async () => {
    const { discovery, log } = recorded();
    await expect(discovery.announce(SELF, { signal: AbortSignal.abort("no") })).rejects.toBe("no");
    expect(log).toEqual([]);
  });

  it("later errors of the definition go to the caller's `report`", async () => {
    const problems: DiscoveryError[] = [];
    let request: SessionRequest | undefined;
    const { discovery } = recorded(async (given) => {
      request = given;
      return undefined;
    });
    await discovery.announce(SELF, { report: (problem) => problems.push(problem) });
    request?.report({ code: "UNAVAILABLE" } as DiscoveryError);
    expect(problems).toEqual([{ code: "UNAVAILABLE" }]);
  });
});

describe("withdrawal", () => {
  const once = ["announce 10.0.0.7:7337", "abort", "withdraw"];

  it("renewals stop before the withdrawal, which happens once even if the announcement is disposed twice", async () => {
    const { discovery, log } = recorded();
    const announcement = await discovery.announce(SELF);
    await Promise.all([announcement[Symbol.asyncDispose](), announcement[Symbol.asyncDispose]()]);
    await announcement[Symbol.asyncDispose]();
    expect(log).toEqual(once);
  });

  it("an abort withdraws the announcement", async () => {
    const abort = new AbortController();
    const { discovery, log } = recorded();
    await discovery.announce(SELF, { signal: abort.signal });
    abort.abort();
    await promisesSettled();
    expect(log).toEqual(once);
  });

  it("disposing the discovery withdraws the announcement before the definition is closed", async () => {
    const { discovery, log } = recorded(async () => ({ withdraw: promisesSettled }));
    await discovery.announce(SELF);
    await discovery[Symbol.asyncDispose]();
    expect(log).toEqual([...once, "dispose"]);
  });

  it.each(["abort", "dispose"])("a registration that finishes after %s is withdrawn at once", async (how) => {
    let answer = () => {};
    const { discovery, log } = recorded(async () => {
      await new Promise<void>((resolve) => {
        answer = resolve;
      });
      return undefined;
    });
    const abort = new AbortController();
    const announcing = discovery.announce(SELF, { signal: abort.signal });
    const rejected = expect(announcing).rejects.toMatchObject(
      how === "abort" ? { name: "AbortError" } : { code: "DISPOSED" },
    );
    await promisesSettled();
    if (how === "abort") abort.abort();
    const disposing = how === "dispose" ? discovery[Symbol.asyncDispose]() : undefined;
    await rejected;
    expect(log).toEqual(["announce 10.0.0.7:7337", "abort"]);
    answer();
    await disposing;
    await promisesSettled();
    expect(log.slice(0, 3)).toEqual(once);
  });

  it("an abort between the registration and its result withdraws the announcement", async () => {
    const abort = new AbortController();
    const { discovery, log } = recorded();
    const rejected = expect(discovery.announce(SELF, { signal: abort.signal })).rejects.toBe("too late");
    for (let tick = 0; tick < 3; tick++) await Promise.resolve();
    abort.abort("too late");
    await rejected;
    await promisesSettled();
    expect(log).toEqual(once);
  });

  it("a failed withdrawal is reported and thrown, and the discovery can still be disposed", async () => {
    const problems: DiscoveryError[] = [];
    const { discovery, log } = recorded(async () => ({ withdraw: () => Promise.reject(new Error("503")) }));
    const announcement = await discovery.announce(SELF, { report: (problem) => problems.push(problem) });
    await expect(announcement[Symbol.asyncDispose]()).rejects.toMatchObject({ code: "UNAVAILABLE", message: "x: 503" });
    expect(problems.map(({ message }) => message)).toEqual(["x: 503"]);
    await discovery[Symbol.asyncDispose]();
    expect(log.at(-1)).toBe("dispose");
  });

  it("a withdrawal has the full time-out, also during dispose", async () => {
    const { discovery, clock } = recorded(async () => ({ withdraw: () => new Promise(() => {}) }));
    const announcement = await discovery.announce(SELF);
    let disposed = false;
    void discovery[Symbol.asyncDispose]().then(() => {
      disposed = true;
    });
    const late = expect(announcement[Symbol.asyncDispose]()).rejects.toMatchObject({ code: "TIMED_OUT" });
    await clock.advance(2_999);
    expect(disposed).toBe(false);
    await clock.advance(1);
    await late;
    expect(disposed).toBe(true);
    expect(clock.pending).toBe(0);
  });
});

describe("the result of register", () => {
  const self = { host: "10.0.0.7", port: 7337 };
  const connection = Object.assign(new EventEmitter(), { host: "db", port: 5432 });
  const registering = (result: unknown) =>
    defineDiscovery({
      name: "database",
      lookup: async () => [],
      registration: { register: async () => result, unregister: async () => {} },
    });

  it.each([
    "OK",
    1,
    { acknowledged: true },
    [{ affectedRows: 1 }],
    connection,
    { host: "a b", port: 1 },
    { host: "db" },
  ])("is no instance: %#", async (result) => {
    await using announcement = await registering(result).announce(self);
    expect(announcement.instance).toEqual(self);
  });

  it("is the instance if it has a host and a port", async () => {
    await using announcement = await registering({ ...self, id: "7" }).announce(self);
    expect(announcement.instance).toEqual({ ...self, id: "7" });
  });

  it('is not asked for with the host "auto"', async () => {
    await expect(registering("OK").announce({ ...self, host: "auto" })).rejects.toThrow("host must be an address");
  });
});
