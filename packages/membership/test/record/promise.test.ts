import { expect, it } from "vitest";
import { promiseOf } from "../../src/record/promise.js";

it.for([
  { nodes: "processes with one address", hosts: "aa", containers: [undefined, undefined], suspends: true },
  { nodes: "containers of one kernel", hosts: "ab", containers: ["k x", "k y"], suspends: true },
  { nodes: "two processes in each container", hosts: "aabb", containers: ["k x", "k x", "k y", "k y"], suspends: true },
  { nodes: "containers of two kernels", hosts: "abc", containers: ["k x", "k y", "l z"], suspends: false },
  { nodes: "processes with one host name and two addresses", hosts: "ab", containers: ["k x", "k x"], suspends: false },
  { nodes: "a container and a process without Linux", hosts: "ab", containers: ["k x", undefined], suspends: false },
  { nodes: "entries that cannot be read", hosts: "ab", containers: [1, {}], suspends: false },
])("a cluster of $nodes promises to suspend itself: $suspends", ({ containers, hosts, suspends }) => {
  const members = [...hosts].map((host, at) => ({
    host,
    promise: { withoutRegistry: "auto", withinMs: 9_500, container: containers[at] },
  }));
  expect(promiseOf({ members })?.suspends).toBe(suspends);
});
