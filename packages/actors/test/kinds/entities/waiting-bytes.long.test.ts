import { DistributedActor, isSafeToRepeat, receptionKey } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";

const TEXT = "x".repeat(100_000);
/** Numbers of calls with that text: 3/8 and 3/4 of the limit, and the call that exceeds it. */
const [FOR_ONE_ACTOR, FOR_ALL_ACTORS] = [8, 15];

describe.each(["the owner", "another node"])("large calls from %s", (place) => {
  async function archive() {
    const simulation = new Simulation({
      configure: (settings) => {
        settings.actors.maxWaitingCallBytes = 2_000_000;
      },
    });
    const { clock } = simulation;
    const gate = Promise.withResolvers<void>();
    class Document extends DistributedActor.with("save", "block", "close") {
      readonly #key: string;

      constructor(key = "") {
        super();
        this.#key = key;
      }

      async onActivate(): Promise<void> {
        if (this.#key.startsWith("loading")) await gate.promise;
      }

      async onPassivate(): Promise<void> {
        await gate.promise;
      }

      save(_content: unknown): void {}

      block(): Promise<void> {
        return gate.promise;
      }

      close(): void {
        void this.context.stop();
      }
    }
    const [owner, other] = await simulation.form(2);
    const caller = place === "the owner" ? owner : other;
    entities(owner).host("document", Document);
    const documents = entities(caller).proxy("document", Document);
    await clock.advance(5_000);
    const plain = caller.resolve(Document, String(owner.spawn(Document)));
    for (const busy of [plain, documents.get("busy")]) busy.block().catch(() => {});
    await clock.settle(documents.get("stopping").close());
    const targets = {
      "a busy actor": () => plain,
      "a busy entity": () => documents.get("busy"),
      "an entity that starts": () => documents.get("loading"),
      "an entity that stops": () => documents.get("stopping"),
      "a singleton without a host": () => caller.singleton.proxy("absent", Document),
      "an empty pool": () => caller.pool(receptionKey<Document>("absent")),
    };
    /** Makes 30 calls. @returns those that were not refused */
    const flood = async (
      target: (index: number) => { save(content: unknown): Promise<void> },
      content: unknown = TEXT,
    ) => {
      const waiting = new Set<Promise<void>>();
      for (let index = 0; index < 30; index++) {
        const call = target(index).save(content);
        waiting.add(call);
        call.catch(
          (error) => isSafeToRepeat(error) && /maxWaitingCallBytes/.test(error.message) && waiting.delete(call),
        );
        await clock.advance(50);
      }
      return [...waiting];
    };
    const dispose = () => {
      gate.resolve();
      return simulation[Symbol.asyncDispose]();
    };
    return { clock, documents, flood, gate, targets, [Symbol.asyncDispose]: dispose };
  }

  it.each([
    "a busy actor",
    "a busy entity",
    "an entity that starts",
    "an entity that stops",
    "a singleton without a host",
    "an empty pool",
  ] as const)("that wait for %s are limited by their size, and free their room when they time out", async (name) => {
    await using world = await archive();
    expect(await world.flood(world.targets[name])).toHaveLength(FOR_ONE_ACTOR);
    await world.clock.settle(world.documents.get("healthy").save(TEXT));
    await world.clock.advance(6_000);
    expect(await world.flood(world.targets[name])).toHaveLength(FOR_ONE_ACTOR);
  });

  it("count each of their objects, which takes much more heap than a message has bytes for it", async () => {
    await using world = await archive();
    const objects = Array.from({ length: 10_000 }, () => ({}));
    expect((await world.flood(world.targets["a busy entity"], objects)).length).toBe(5);
  });

  it("for many slow keys share one limit, which leaves room for small calls to other keys", async () => {
    await using world = await archive();
    const waiting = await world.flood((index) => world.documents.get(`loading-${index}`));
    expect(waiting).toHaveLength(FOR_ALL_ACTORS);
    await world.clock.settle(world.documents.get("healthy").save("a line"));
    world.gate.resolve();
    await world.clock.settle(Promise.all(waiting));
  });

  it("keep their room when they pass to the next instance of their entity", async () => {
    await using world = await archive();
    const waiting = await world.flood(world.targets["an entity that stops"]);
    await world.flood(world.targets["a busy actor"]);
    world.gate.resolve();
    expect(await world.clock.settle(Promise.all(waiting))).toHaveLength(FOR_ONE_ACTOR);
  });

  it("can be larger than the limit if no other call waits", async () => {
    await using world = await archive();
    await expect(world.clock.settle(world.documents.get("healthy").save(TEXT.repeat(25)))).resolves.toBeUndefined();
  });
});
