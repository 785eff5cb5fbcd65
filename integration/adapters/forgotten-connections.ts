import { faultProxy } from "@rollcall/conformance";
import type { DefinedLease } from "@rollcall/core/lease";
import { expect } from "vitest";

/** Checks that one request fails at most when a router has forgotten all connections, and not one for each of them. */
export async function survivesForgottenConnections(
  port: number,
  open: (port: number) => DefinedLease | Promise<DefinedLease>,
): Promise<void> {
  await using door = await faultProxy({ port });
  await using lease = await open(door.port);
  const read = async () => lease.values?.read("forgotten");
  await expect.poll(() => Promise.all(Array.from({ length: 8 }, read))).toHaveLength(8);
  door.drop();
  await Promise.allSettled([read()]);
  expect(await read()).toBeUndefined();
}
