import { basename } from "node:path";
import { describe, expect, it } from "vitest";
import { linkOnSite, pageOfReadme } from "../../docs/.vitepress/adapters.ts";
import { adapterNames, workspacePackages } from "../../scripts/lib/workspace.ts";

it("every adapter has a page on the site", () => {
  const adapters = workspacePackages().filter(({ isAdapter }) => isAdapter);
  expect(adapterNames()).toEqual(adapters.map(({ folder }) => basename(folder)).sort());
});

it("of the other packages, only the command line has a page on the site", () => {
  const pages = workspacePackages().flatMap(({ folder, isAdapter }) =>
    isAdapter ? [] : (pageOfReadme(`${folder}/README.md`) ?? []),
  );
  expect(pages).toEqual(["packages/cli.md"]);
});

describe("a link on the site", () => {
  it.each([
    ["index.md", "docs/start/concepts.md", "/start/concepts.md"],
    ["index.md", "docs/images/overview.svg", "images/overview.svg"],
    ["index.md", "adapters/consul/README.md", "/adapters/consul.md"],
    ["production/membership.md", "../../adapters/etcd/README.md#leases", "/adapters/etcd.md#leases"],
    ["adapters/etcd.md", "../../docs/production/membership.md#in-a-cluster", "/production/membership.md#in-a-cluster"],
    ["adapters/kubernetes.md", "../dns/README.md", "/adapters/dns.md"],
    [
      "storage/failures-and-backups.md",
      "../../packages/cli/README.md#rollcall-store",
      "/packages/cli.md#rollcall-store",
    ],
    ["packages/cli.md", "../../docs/storage/failures-and-backups.md", "/storage/failures-and-backups.md"],
    ["adapters/etcd.md", "../../README.md#adapters", "/index.md#adapters"],
    ["adapters/etcd.md", "#leases", "#leases"],
    ["adapters/etcd.md", "https://etcd.io/docs", "https://etcd.io/docs"],
    ["production/membership.md", "../security.md#http", "../security.md#http"],
  ])("from %s to %s is %s", (page, link, expected) => {
    expect(linkOnSite(link, page)).toBe(expected);
  });

  it("fails the build if it leads from an adapter to a file that the site does not have", () => {
    expect(() => linkOnSite("src/index.ts", "adapters/etcd.md")).toThrow(
      "adapters/etcd/README.md links to src/index.ts.",
    );
  });
});
