import { expect, it } from "vitest";
import { groupedRenewals } from "../src/renewals.js";

const { signal } = new AbortController();
const renewalOf = (number: number) => ({ key: `key ${number}`, acquisition: `${number}` });

it("renewals that gather share a statement, and each gets its own result", async () => {
  const sizes: number[] = [];
  const renew = groupedRenewals(async (renewals) => {
    sizes.push(renewals.length);
    return new Set(renewals.map(({ acquisition }) => acquisition).filter((acquisition) => acquisition !== "7"));
  });
  const results = await Promise.all(
    Array.from({ length: 600 }, (_, at) => renew(renewalOf(at), new AbortController().signal)),
  );
  expect(sizes).toEqual([1, 1, 500, 98]);
  expect(results.flatMap((isHeld, at) => (isHeld ? [] : at))).toEqual([7]);
});

it("a statement that fails rejects its renewals, and one that was given up is not sent", async () => {
  const sent: string[] = [];
  const renew = groupedRenewals(async (renewals) => {
    sent.push(...renewals.map(({ acquisition }) => acquisition));
    throw "down";
  });
  const signals = [signal, signal, AbortSignal.abort("given up"), signal];
  const results = await Promise.all(signals.map((each, at) => renew(renewalOf(at), each).catch(String)));
  expect([results, sent]).toEqual([
    ["down", "down", "given up", "down"],
    ["0", "1", "3"],
  ]);
});
