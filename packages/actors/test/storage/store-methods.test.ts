import { STORE_METHODS, wrapStore } from "@rollcall/core/internal";
import type { Store } from "@rollcall/core/store";
import { expect, it } from "vitest";
import { storeBench } from "../support/store-bench.js";

const methodsOf = (store: Store) => STORE_METHODS.filter((name) => store[name] !== undefined);

it("the wrappers of a node keep each method of a hand-written store that its queue can use", () => {
  const all = Object.fromEntries(STORE_METHODS.map((name) => [name, async () => []]));
  const { queue } = storeBench(({ name }) => ({ name, ...all }) as unknown as Store);
  expect(methodsOf(queue.store)).toEqual(STORE_METHODS.filter((name) => name !== "collections" && name !== "snapshot"));
});

it("a wrapper calls the methods of a class on their instance, and adds none that it lacks", async () => {
  class Minimal {
    readonly name = "minimal";
    readonly #keys = ["a"];
    async keys() {
      return this.#keys;
    }
  }
  const wrapped = wrapStore(new Minimal() as unknown as Store);
  expect([methodsOf(wrapped), await wrapped.keys({ collection: "c", from: "", limit: 1 })]).toEqual([["keys"], ["a"]]);
});
