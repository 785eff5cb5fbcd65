import type * as Actors from "@rollcall/cluster/actors";
import type * as Entities from "@rollcall/entities";
import { describe, it } from "vitest";
import { FOURTH_RELEASE, releasesSince } from "./releases.ts";
import { DATABASES, startOnDatabase } from "./support/databases.ts";
import { load } from "./support/mixed-world.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const KEY = "Zoë/1";
const VALUE = { at: new Date(1e12), big: 2n ** 70n, tags: new Set(["ü"]), prices: new Map([[1, 0.5]]) };

/** Runs a node that waits for the alarm of the previous one, and stores a value and an alarm. @returns what it found */
async function takeTurn(packages: Packages, adapter: string, options: object, turn: number) {
  const { DistributedActor } = load<typeof Actors>(packages, "@rollcall/cluster/actors");
  const { entities } = load<typeof Entities>(packages, "@rollcall/entities");
  const woken = Promise.withResolvers<void>();

  class Diary extends DistributedActor.with("write") {
    write() {
      const { fence, storage } = this.context;
      const values = storage.names().map((name) => storage.get(name));
      storage.set(`turn-${turn}`, VALUE);
      this.#remind(`turn-${turn + 1}`);
      return { fence, values };
    }

    onAlarm(name: string): void {
      if (name === `turn-${turn}`) woken.resolve();
      else this.#remind(name);
    }

    #remind(name: string): void {
      this.context.storage.setAlarm(name, this.context.now() + 200);
    }
  }

  await using system = await startOnDatabase(packages, adapter, options);
  const diaries = entities(system).host("diary", { actor: Diary, store: true });
  if (turn > 0) await woken.promise;
  const keys: string[] = [];
  for await (const key of diaries.keys()) keys.push(key);
  return { keys, ...(await diaries.get(KEY).write()) };
}

for (const commit of releasesSince(FOURTH_RELEASE)) {
  const release = await findRelease(commit);

  describe(`a database that release ${commit} has created`, () => {
    for (const [adapter, create] of Object.entries(DATABASES)) {
      it.skipIf(!create).concurrent(
        `keeps its keys, values, alarms and fences in an upgrade and a rollback, with ${adapter}Backend`,
        async ({ expect, onTestFinished }) => {
          const options = (await create?.(onTestFinished)) ?? {};
          let lastFence = 0;
          for (const [turn, packages] of [release, TODAY, release].entries()) {
            const { fence, ...found } = await takeTurn(packages, adapter, options, turn);
            expect(found).toEqual({ keys: turn === 0 ? [] : [KEY], values: Array(turn).fill(VALUE) });
            expect(fence).toBeGreaterThan(lastFence);
            lastFence = fence;
          }
        },
      );
    }
  });
}
