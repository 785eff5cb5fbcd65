import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";
import { abortable, JointLookups, Semaphore } from "../src/adapter/index.js";

/** A database with one connection, whose requests end when the test says so. */
function database(maxServices = 10) {
  const joint = new JointLookups<string>(maxServices);
  const connection = new Semaphore(1);
  const requests: { services: readonly string[]; end(error?: Error): void }[] = [];
  const read = (services: readonly string[]) =>
    new Promise<Map<string, string[]>>((resolve, reject) => {
      const at = requests.length;
      const found = services
        .filter((name) => name !== "empty")
        .map((name) => [name, [`${name}${at}`]] as [string, string[]]);
      requests.push({ services, end: (error) => (error ? reject(error) : resolve(new Map(found))) });
    });
  const aborts = new Map<string, AbortController>();
  const signalOf = (service: string) => aborts.getOrInsertComputed(service, () => new AbortController()).signal;
  const lookUp = (service: string) =>
    joint
      .lookUp(service, (work) => connection.take(signalOf(service), () => abortable(work(read), signalOf(service))))
      .catch(String);
  const respond = async (error?: Error) => {
    requests.at(-1)?.end(error);
    await setImmediate();
  };
  return { aborts, lookUp, respond, asked: () => requests.map(({ services }) => services.join()) };
}

it("one request serves all lookups that wait, and none gets a result from before its start", async () => {
  const { asked, lookUp, respond } = database();
  const lookups = ["a", "a", "b", "empty", "b"].map(lookUp);
  await respond();
  await respond();
  expect(await Promise.all(lookups)).toEqual([["a0"], ["a1"], ["b1"], [], ["b1"]]);
  expect(asked()).toEqual(["a", "a,b,empty"]);
});

it("a failed request fails only the lookup that has made it", async () => {
  const { asked, lookUp, respond } = database();
  const lookups = ["a", "b", "c", "d"].map(lookUp);
  for (const error of [undefined, new Error("aborted"), undefined]) await respond(error);
  expect(await Promise.all(lookups)).toEqual([["a0"], "Error: aborted", ["c2"], ["d2"]]);
  expect(asked()).toEqual(["a", "b,c,d", "c,d"]);
});

it("a request reads no more services than its limit", async () => {
  const { asked, lookUp, respond } = database(2);
  const lookups = ["a", "b", "c", "d"].map(lookUp);
  for (let request = 0; request < 3; request++) await respond();
  await Promise.all(lookups);
  expect(asked()).toEqual(["a", "b,c", "d"]);
});

it("the others share a request again if the lookup that reads them is aborted, and its request never ends", async () => {
  const { aborts, asked, lookUp, respond } = database();
  const lookups = ["a", "b", "c", "d"].map(lookUp);
  await respond();
  aborts.get("b")?.abort();
  await setImmediate();
  expect(asked()).toEqual(["a", "b,c,d", "c,d"]);
  await respond();
  await Promise.all(lookups);
});
