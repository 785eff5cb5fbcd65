import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { type Manifest, REPOSITORY, type WorkspacePackage, workspacePackages } from "../../scripts/lib/workspace.ts";
import { withAbsoluteLinks, withAbsolutePages } from "../../scripts/release/links.ts";
import { NpmRegistry } from "../../scripts/release/npm-registry.ts";
import { inPublishingOrder } from "../../scripts/release/order.ts";

const SOURCE = { repository: "https://github.example/a/b", commit: "c0ffee" };
const BLOB = "https://github.example/a/b/blob/c0ffee";

describe("a published README", () => {
  const published = (markdown: string) => withAbsoluteLinks(markdown, "packages/core", SOURCE);

  it.each([
    ["[a](../../docs/a.md#b) and [`b`](../join)", `[a](${BLOB}/docs/a.md#b) and [\`b\`](${BLOB}/packages/join)`],
    ['[a](src/index.ts "title")', `[a](${BLOB}/packages/core/src/index.ts "title")`],
    ["[name]: ../../LICENSE", `[name]: ${BLOB}/LICENSE`],
    ["![a](../../docs/a.svg)", "![a](https://github.example/a/b/raw/c0ffee/docs/a.svg)"],
  ])("has an absolute link in place of %s", (before, after) => {
    expect(published(before)).toBe(after);
  });

  it.each(["[a](#options)", "[a](https://example.org/a)", "`list[0](a)`", "```ts\nlist[0](a);\n```"])(
    "keeps %j",
    (markdown) => {
      expect(published(markdown)).toBe(markdown);
    },
  );
});

it("a published file names a page by its web address, and keeps the addresses of other sites", () => {
  const other = "https://example.org/docs/a.md";
  expect(withAbsolutePages(`docs/guide/a.md#b ${other}`, SOURCE)).toBe(`${BLOB}/docs/guide/a.md#b ${other}`);
});

describe("the order of publishing", () => {
  const pkg = (name: string, fields: Partial<Manifest> = {}): WorkspacePackage => ({
    shortName: name,
    folder: name,
    isAdapter: false,
    manifest: { name, version: "1.0.0", ...fields },
  });

  it("puts a package after its peers, and a scaffolder after the packages of its projects", () => {
    const packages = [
      pkg("create-a", { devDependencies: { b: "1" } }),
      pkg("b", { peerDependencies: { c: "1" } }),
      pkg("c"),
    ];
    expect(inPublishingOrder(packages)).toEqual(packages.toReversed());
  });

  it("names the packages that depend on each other", () => {
    const packages = [pkg("a", { dependencies: { b: "1" } }), pkg("b", { dependencies: { a: "1" } }), pkg("c")];
    expect(() => inPublishingOrder(packages)).toThrow("none can be published first: a, b.");
  });

  it("exists for the packages of this repository", () => {
    expect(inPublishingOrder(workspacePackages())).toHaveLength(workspacePackages().length);
  });
});

describe("a release", () => {
  const MANIFEST = { name: "@rollcall/a", version: "1.0.0" };

  /** A registry that gives these responses in turn, removes each from the array, and adds its socket to the set. */
  async function registryWith(responses: [status: number, body: object][], sockets = new Set()): Promise<NpmRegistry> {
    const server = createServer((request, response) => {
      sockets.add(request.socket);
      const [status, body] = responses.shift() ?? [500, {}];
      response.writeHead(status).end(JSON.stringify(body));
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    return new NpmRegistry(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  }

  it("waits until the registry lists the version of a dependency", async () => {
    const responses: [number, object][] = [
      [404, {}],
      [200, { versions: { "0.9.0": {} } }],
      [200, { versions: { "1.0.0": {} } }],
    ];
    await (await registryWith(responses)).untilListed(MANIFEST, 1);
    expect(responses).toEqual([]);
  });

  it("keeps no connection, which the registry could close while npm runs", async () => {
    const sockets = new Set();
    const registry = await registryWith(
      Array.from({ length: 3 }, () => [404, {}]),
      sockets,
    );
    for (let asked = 0; asked < 3; asked++) await registry.find(MANIFEST);
    expect(sockets.size).toBe(3);
  });

  it("does not take a failure of the registry for a missing package", async () => {
    await expect((await registryWith([[503, {}]])).find(MANIFEST)).rejects.toThrow("responds with 503");
  });
});

describe("the steps of the first release", () => {
  const read = (file: string) => readFileSync(join(REPOSITORY, file), "utf8");

  it("begin with the organisation on npm, because all package names depend on it", () => {
    expect(/^1\. .+/m.exec(read("RELEASING.md"))?.[0]).toContain("create the organisation `rollcall`");
  });

  // GitHub offers the settings of Pages only after the first push, and `actions/configure-pages` fails without them.
  it("do not run the workflow Site for a push to a repository without Pages", () => {
    expect(parse(read(".github/workflows/site.yml")).jobs.build.if).toContain("github.event.repository.has_pages");
  });

  it("name each package once in the loop of npm trust, and nothing else", () => {
    const loop = /^ *for .*\n.*npm trust[\s\S]*?done$/m.exec(read("RELEASING.md"))?.[0];
    const script = `npm() { echo "$3"; }; sleep() { :; }\n${loop}`;
    const named = execFileSync("sh", ["-c", script], { cwd: REPOSITORY, encoding: "utf8" }).trim().split("\n");
    const names = workspacePackages().map(({ manifest }) => manifest.name);
    expect(named.sort()).toEqual(names.sort());
  });
});
