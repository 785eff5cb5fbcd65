import { expect, it } from "vitest";
import { SharedConnections, type ShareOptions } from "../src/adapter/index.js";
import { DiscoveryError } from "../src/index.js";

interface Pool {
  readonly of: string;
}

function adapter() {
  const closed: string[] = [];
  const sharing = new SharedConnections<Pool>({
    close: ({ of }) => closed.push(of),
    wasClosed: (error) => Object(error).message === "closed",
  });
  const discovery = (name: string, more: Partial<ShareOptions<Pool>> = {}) =>
    sharing.shareFor({ name, key: "url", own: { of: name }, create: () => ({ of: `shared by ${name}` }), ...more });
  return { closed, discovery };
}

const password = () => "secret";
class PrivateState {}

it.for([
  ["equal options", { tls: { ca: [Buffer.from("a")] }, password }, { password, tls: { ca: [Buffer.from("a")] } }, true],
  ["an option that is undefined or missing", { tls: undefined }, {}, true],
  ["a further option", {}, { tls: {} }, false],
  ["other bytes", [Buffer.from("a")], [Buffer.from("b")], false],
  ["a longer list", ["a"], ["a", "b"], false],
  ["two functions", [password], [() => "secret"], false],
  ["two objects of a class", [new PrivateState()], [new PrivateState()], false],
] as const)("two discoveries with %s share connections only if the keys are equal", ([, one, other, isShared]) => {
  const { discovery } = adapter();
  expect(discovery("a", { key: one }).current() === discovery("b", { key: other }).current()).toBe(isShared);
});

it("a discovery keeps the key that it had when it was created", () => {
  const { discovery } = adapter();
  const key = { url: new URL("mysql://db/a"), tls: { ca: "a" } };
  const changes = [
    () => {},
    () => Object.assign(key.url, { pathname: "/b" }),
    () => Object.assign(key.tls, { ca: "b" }),
  ];
  const shares = changes.map((change, at) => {
    change();
    return discovery(`d${at}`, { key });
  });
  expect(new Set(shares.map((share) => share.current())).size).toBe(3);
});

it("only discoveries with the very same client share connections", () => {
  const { discovery } = adapter();
  const client = {};
  const pools = [client, client, {}].map((each, at) => discovery(`d${at}`, { client: each }).current().of);
  expect(pools).toEqual(["shared by d0", "shared by d0", "shared by d2"]);
});

it("the last discovery that has used the shared connections closes them, and a later one gets new ones", async () => {
  const { closed, discovery } = adapter();
  const [a, b, unused] = [discovery("a"), discovery("b"), discovery("unused")];
  for (const each of [a, a, b]) each.current();
  await Promise.all([a.close(), a.close()]);
  expect(closed).toEqual(["a"]);
  await b.close();
  expect(closed).toEqual(["a", "b", "shared by a"]);
  expect(unused.current().of).toBe("shared by unused");
});

it("a closed discovery does not open shared connections again", async () => {
  const share = adapter().discovery("a");
  await share.close();
  expect(() => share.current()).toThrow(expect.objectContaining({ code: "DISPOSED" }));
});

it("a discovery that announces moves its requests to its own connections, and still reaches the shared ones", () => {
  const share = adapter().discovery("a");
  share.separate();
  expect([share.current().of, share.shared().of]).toEqual(["a", "shared by a"]);
});

it.for([
  { errors: ["closed", "closed", "closed"], isSeparate: false, outcome: "listing" },
  { errors: ["closed", "closed", "closed", "closed"], isSeparate: false, outcome: "closed" },
  { errors: ["forbidden"], isSeparate: false, outcome: "forbidden" },
  { errors: ["closed"], isSeparate: true, outcome: "closed" },
])("a lookup is sent again only after a shared connection was closed: %j", async ({ errors, isSeparate, outcome }) => {
  const share = adapter().discovery("a");
  if (isSeparate) share.separate();
  const left = [...errors];
  const read = async () => (left.length > 0 ? Promise.reject(new Error(left.shift())) : "listing");
  expect(await share.lookUp(read).catch(({ message }) => message)).toBe(outcome);
});

it("lookups are not repeated while each new connection is closed, too", async () => {
  const share = adapter().discovery("a");
  const attemptsOf = async (fails: boolean) => {
    let attempts = 0;
    const read = async () => {
      share.current();
      attempts++;
      if (fails) throw new Error("closed");
    };
    await Promise.allSettled([share.lookUp(read)]);
    return attempts;
  };
  expect([await attemptsOf(true), await attemptsOf(true), await attemptsOf(false), await attemptsOf(true)]).toEqual([
    4, 1, 1, 4,
  ]);
});

it("an error of the shared connections names the discovery whose lookup has failed", async () => {
  const details = { adapter: "redis(orders)", retryable: true, cause: "cause" };
  const error = new DiscoveryError("MISCONFIGURED", "redis(orders): the function has failed.", details);
  await expect(
    adapter()
      .discovery("redis(stock)")
      .lookUp(() => Promise.reject(error)),
  ).rejects.toMatchObject({
    ...details,
    adapter: "redis(stock)",
    code: "MISCONFIGURED",
    message: "redis(stock): the function has failed.",
  });
});
