import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { type ActorServices, actorsOf } from "../../../src/internal.js";

const TOPIC = "$broken";

/** Uses everything that can call an extension. @param heard is called with the name of each function that was called */
function extend(services: ActorServices, heard: (what: string) => void): void {
  const send = services.connect(TOPIC, {
    receive: () => heard("receive"),
    connected: (nodeId) => {
      send(nodeId, "hello");
      heard("connected");
    },
    gone: () => heard("gone"),
  });
  services.onChange(() => heard("onChange"));
  services.onAdvertised("price", () => heard("onAdvertised"));
  services.onLeave(async () => heard("onLeave"));
  services.onStop(() => heard("onStop"));
  services.explainWith(TOPIC, () => heard("explain"));
}

describe("an extension whose functions all throw", () => {
  it("disturbs neither the cluster nor another extension, and is reported", async () => {
    const logged: string[] = [];
    const quiet = () => {};
    const logger = {
      debug: quiet,
      info: quiet,
      warn: quiet,
      error: (_: object, message: string) => logged.push(message),
    };
    await using world = new Simulation();
    const [a, b, c] = await world.startMany(3, { configure: (settings) => void Object.assign(settings, { logger }) });
    const heard = new Set<string>();
    extend(actorsOf(a), (what) => {
      throw new Error(`${what} is broken`);
    });
    // The same topic once more would replace the first one.
    actorsOf(a).onChange(() => heard.add("onChange"));
    actorsOf(a).onAdvertised("price", () => heard.add("onAdvertised"));
    actorsOf(a).onLeave(async () => void heard.add("onLeave"));
    actorsOf(a).onStop(() => heard.add("onStop"));
    extend(actorsOf(b), quiet);

    await world.join([b, c], a);
    await world.united([a, b, c]);
    actorsOf(b).advertise("price", "90");
    await world.clock.advance(2_000);
    await world.clock.settle(c.shutdown());
    await world.united([a, b]);
    expect(a.cluster.explain().actors?.extensions?.[TOPIC]).toEqual({
      problem: expect.stringContaining("explain is broken"),
    });
    await world.clock.settle(a.shutdown());

    expect([...heard].sort()).toEqual(["onAdvertised", "onChange", "onLeave", "onStop"]);
    for (const name of ["connected", "gone", "onChange", "onAdvertised", "onLeave", "onStop"]) {
      expect(logged).toContain(`the function ${name} of an extension failed`);
    }
  });
});

describe("an extension on a node whose peer goes down", () => {
  it("receives the messages that had arrived but were not read, and then hears that the peer is gone", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    const heard: unknown[] = [];
    actorsOf(a).connect("$last", {
      receive: (_, message) => {
        heard.push(message);
        if (message === "first") a.cluster.down(b.cluster.self);
      },
      gone: () => heard.push("gone"),
    });
    for (const message of ["first", "last"]) actorsOf(b).send(a.cluster.self, "$last", message);
    await world.clock.advance(1_000);
    expect(heard.slice(0, 3)).toEqual(["first", "last", "gone"]);
  });
});

describe("an extension whose functions are asynchronous and reject", () => {
  it("is reported, and does not end the process", async () => {
    const logged: object[] = [];
    await using world = new Simulation({
      configure: (settings) => {
        settings.logger = {
          ...settings.logger,
          error: (details, message) => void logged.push({ ...details, message }),
        };
      },
    });
    const [a, b] = await world.form(2);
    const fail = () => Promise.reject(new Error("the database is away"));
    actorsOf(a).connect(TOPIC, { receive: fail });
    actorsOf(a).explainWith(TOPIC, fail);
    actorsOf(b).connect(TOPIC, { receive: () => {} })(a.cluster.self.id, "hello");
    await world.clock.advance(100);
    expect(logged).toMatchObject([
      { message: expect.stringContaining("onMessage"), err: { message: "the database is away" } },
    ]);
    expect(a.cluster.explain().actors?.extensions?.[TOPIC]).toEqual({
      problem: expect.stringContaining("asynchronous"),
    });
  });
});
