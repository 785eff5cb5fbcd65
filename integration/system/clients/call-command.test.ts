import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import type { ManagementOptions } from "@rollcall/management";
import { expect, it } from "vitest";
import { rollcall, startCluster, withToken } from "../../../packages/cli/test/support/live-node.ts";

class Wallet extends DistributedActor.with("add", "totals", "close", "changes") {
  #cents = 0;

  add(cents: number): number {
    if (cents < 0) throw new RangeError("the amount is negative");
    this.#cents += cents;
    return this.#cents;
  }

  totals(): Map<string, bigint> {
    return new Map([["EUR", BigInt(this.#cents)]]);
  }

  close(): void {}

  async *changes(): AsyncGenerator<number> {}
}

const callable = { wallet: ["add", "totals", "changes", "toString"], order: ["pay"] };

async function start(options: ManagementOptions) {
  const { systems, urls } = await startCluster(1, options);
  entities(systems[0]).host("wallet", Wallet);
  return (line: string, token?: string) => rollcall(["call", ...line.split(" "), "--url", urls[0]], withToken(token));
}

it("rollcall call prints the result as JSON", async () => {
  const call = await start({ callable });
  expect(await call("wallet ada add [500]")).toEqual({ code: 0, out: "500\n", err: "" });
  expect(JSON.parse((await call("wallet ada totals --json")).out).result).toEqual([["EUR", "500"]]);
  expect((await call("--help")).out).toContain("rollcall call <type> <key> <method> [arguments]");
});

it("rollcall call needs the token, and is off by default", async () => {
  const call = await start({});
  expect(await call("wallet ada add [1]", "another-token-of-enough-length")).toMatchObject({ code: 3 });
  expect(await call("wallet ada add [1]")).toMatchObject({ code: 1, err: expect.stringContaining("names no method") });
});

it.each([
  ["wallet ada close", 1, "does not allow calls of wallet.close"],
  ["constructor ada add", 1, "does not allow"],
  ["wallet ada changes", 1, "returns a stream"],
  ["wallet ada toString", 1, "not a distributed method"],
  ["order 7 pay", 1, "neither hosts order"],
  ["wallet ada add [-1]", 1, "the amount is negative"],
  ["wallet ada add 5", 2, "not an array"],
  ["wallet ada add [", 2, "not JSON"],
  ["wallet ada", 2, "missing argument: <method>"],
])("rollcall call %s ends with %i and says why", async (line, code, why) => {
  const call = await start({ callable });
  expect(await call(line)).toEqual({ code, out: "", err: expect.stringContaining(why) });
});
