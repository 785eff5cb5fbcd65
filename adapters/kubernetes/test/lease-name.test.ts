import { expect, it } from "vitest";
import { leaseName } from "../src/lease/lease.js";

/** What Kubernetes allows: lower-case letters, digits, hyphens and dots. */
const SUBDOMAIN = /^(?=.{1,253}$)[a-z\d]([-a-z\d]*[a-z\d])?(\.[a-z\d]([-a-z\d]*[a-z\d])?)*$/;

it("a key that Kubernetes allows in names is readable", () => {
  expect(leaseName("orders", "billing")).toBe("orders.billing");
  expect(leaseName("orders", "orders/$majority")).toMatch(/^orders\.orders-majority-[\da-f]{16}$/);
});

it("different keys have different names, which Kubernetes allows", () => {
  const long = "x".repeat(300);
  const keys = ["a", "A", "a/b", "a-b", "a b", "-", "--", "ä", ".", "a.", "42", long, `${long}x`, "/a/".repeat(40)];
  const hashed = keys.map((key) => leaseName("s".repeat(63), key).slice(64));
  const names = [...keys, ...hashed].map((key) => leaseName("s".repeat(63), key));
  expect(names.filter((name) => !SUBDOMAIN.test(name))).toEqual([]);
  expect(new Set(names).size).toBe(new Set([...keys, ...hashed]).size);
});
