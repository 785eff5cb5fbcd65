import { normalizeListing } from "@rollcall/core/adapter";
import { describe, expect, it } from "vitest";
import { LeaseTable } from "../src/browse/lease-table.js";
import type { Lease } from "../src/wire/messages.js";

const lease = (name: string, more: Partial<Lease["instance"]> = {}): Lease => ({
  lease: name,
  ttlMs: 1000,
  instance: { host: "10.0.0.1", port: 7337, id: name, ...more },
});
const listed = (leaseTable: LeaseTable) => normalizeListing(leaseTable.instances, { name: "test" });
const ids = (leaseTable: LeaseTable) => listed(leaseTable).map(({ id }) => id);

describe("listed leases", () => {
  it("a new lease, a renewed one and one with changed content are distinguished", () => {
    const leaseTable = new LeaseTable(10);
    expect(leaseTable.heard(lease("a"), 0)).toBe("changed");
    expect(leaseTable.heard(lease("a"), 10)).toBe("renewed");
    expect(leaseTable.heard(lease("a", { metadata: { zone: "b" } }), 20)).toBe("changed");
    expect(leaseTable.instances).toEqual([{ host: "10.0.0.1", port: 7337, id: "a", metadata: { zone: "b" } }]);
  });

  it("a lease expires when its TTL has passed since the last heartbeat, and not before", () => {
    const leaseTable = new LeaseTable(10);
    leaseTable.heard(lease("a"), 0);
    leaseTable.heard(lease("a"), 500);
    expect(leaseTable.expiresAt).toBe(1500);
    expect(leaseTable.expire(1499)).toBe(false);
    expect(leaseTable.expire(1500)).toBe(true);
    expect(ids(leaseTable)).toEqual([]);
    expect(leaseTable.expiresAt).toBe(Infinity);
  });

  it("a late announcement does not restore a withdrawn lease", () => {
    const leaseTable = new LeaseTable(10);
    leaseTable.heard(lease("a"), 0);
    expect(leaseTable.left("a", 100)).toBe(true);
    expect(leaseTable.left("a", 100)).toBe(false);
    expect(leaseTable.heard(lease("a"), 101)).toBe("ignored");
    leaseTable.expire(70_000);
    expect(leaseTable.heard(lease("a"), 70_000)).toBe("changed");
  });

  it("the later of two leases with the same endpoint is listed, even if both are renewed", () => {
    const leaseTable = new LeaseTable(10);
    for (let now = 0; now < 5; now++) {
      leaseTable.heard(lease("old"), now);
      leaseTable.heard(lease("new"), now);
    }
    expect(ids(leaseTable)).toEqual(["new"]);
  });

  it("the later of two leases with the same id is listed", () => {
    const leaseTable = new LeaseTable(10);
    leaseTable.heard(lease("old", { id: "n" }), 0);
    leaseTable.heard(lease("new", { id: "n", port: 7338 }), 1);
    expect(listed(leaseTable).map(({ port }) => port)).toEqual([7338]);
  });

  it("the number of leases and tombstones is limited", () => {
    const leaseTable = new LeaseTable(2);
    expect(["a", "b", "c"].map((name) => leaseTable.heard(lease(name), 0))).toEqual(["changed", "changed", "full"]);
    expect(leaseTable.heard(lease("a"), 1)).toBe("renewed");
    for (const name of ["x", "y", "z"]) leaseTable.left(name, 2);
    leaseTable.left("b", 2);
    expect(["x", "y", "z"].map((name) => leaseTable.heard(lease(name), 3))).toEqual(["ignored", "ignored", "changed"]);
  });
});
