/** Rehearses `npm run release` against Verdaccio. Each test continues where the last one has ended. */
import { once } from "node:events";
import { copyFileSync, existsSync, readFileSync, renameSync } from "node:fs";
import { createServer, request as forward } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { linksIn } from "../../scripts/lib/link-check.ts";
import { type Manifest, REPOSITORY, readJson, workspacePackages } from "../../scripts/lib/workspace.ts";
import { freePort } from "../harness/ports.ts";
import { Child } from "../harness/processes/child.ts";
import { installManagers, MANAGERS, Terminal } from "./managers.ts";
import { ScratchRepository } from "./scratch-repository.ts";
import { Verdaccio } from "./verdaccio.ts";

const ADDRESS = "https://github.example/owner/rollcall";
/** The first run breaks at this package, which has published packages before it and unpublished ones after it. */
const REFUSED = "@rollcall/cluster";
const PACKAGES = workspacePackages();
const MANIFESTS = PACKAGES.map(({ manifest }) => manifest);
const TUTORIAL = readFileSync(join(REPOSITORY, "docs/start/tutorial.md"), "utf8");

/** The registry in the settings of the user who publishes. */
const configured = createServer((request, response) => {
  misdirected.push(`${request.method} ${request.url}`);
  response.writeHead(404).end();
});
const misdirected: string[] = [];
/**
 * Stands in front of Verdaccio, and adds what npm does: it refuses to publish beyond a quota (npm/cli #9313), lists the
 * members of an organisation (libnpmorg), and responds with 404 if the scope has no organisation (npm/cli #1637).
 */
const limiter = createServer((request, response) => {
  const asksForMembers = request.url === "/-/org/rollcall/user";
  if (members === undefined && (asksForMembers || request.method === "PUT")) {
    request.resume().on("end", () => response.writeHead(404).end('{"error":"Scope not found"}'));
    return;
  }
  if (asksForMembers) {
    response.end(JSON.stringify(members));
    return;
  }
  if (request.method === "PUT" && quota-- <= 0) {
    request.resume().on("end", () => response.writeHead(429).end('{"error":"rate limited exceeded"}'));
    return;
  }
  const { headers, method, url } = request;
  request.pipe(
    forward(`${verdaccio.url}${url}`, { method, headers }, (upstream) => {
      upstream.pipe(response.writeHead(upstream.statusCode ?? 502, upstream.headers));
    }),
  );
});
let quota = 0;
/** The roles in the organisation, by user. It is undefined while there is no organisation. */
let members: Record<string, string> | undefined;
const limitedUrl = () => `http://127.0.0.1:${(limiter.address() as AddressInfo).port}`;
let verdaccio: Verdaccio;
let scratch: ScratchRepository;
/** The commit from which each package was published. */
const commits = new Map<string, string>();

beforeAll(async () => {
  for (const server of [configured, limiter]) await once(server.listen(0, "127.0.0.1"), "listening");
  verdaccio = await Verdaccio.start(REFUSED);
  [scratch] = await Promise.all([ScratchRepository.create(), installManagers()]);
  await logIn("maintainer");
});
afterAll(async () => {
  for (const server of [configured, limiter]) server.close();
  await verdaccio?.[Symbol.asyncDispose]();
});

async function logIn(user: string): Promise<void> {
  const other = `//127.0.0.1:${(configured.address() as AddressInfo).port}/`;
  // Without a token, npm would refuse to publish there, and would send no request.
  const settings = [`registry=http:${other}`, `@rollcall:registry=http:${other}`, `${other}:_authToken=fake`];
  const token = await verdaccio.addUser(user);
  const forLimiter = token.replace(new URL(verdaccio.url).host, new URL(limitedUrl()).host);
  scratch.configureNpm(...settings, token, forLimiter, "fetch-retries=0");
}

const pack = () => scratch.release("pack", "--repository", ADDRESS, "--archives", scratch.archives);
const publish = () => scratch.publish(verdaccio.url);
const publishFirst = () => scratch.release("first", "--registry", limitedUrl(), "--repository", ADDRESS);
const read = (file: string) => readFileSync(join(scratch.folder, file), "utf8");

/** Notes the commit of the packages that are new in the registry. */
async function notePublished(commit: string): Promise<void> {
  for (const { name } of MANIFESTS) {
    if (!commits.has(name) && (await verdaccio.packument(name))) commits.set(name, commit);
  }
}

it("a release refuses to run without a registry or archives, and before the changesets are versions", async () => {
  await expect(scratch.release("publish", "--archives", scratch.archives)).rejects.toThrow("--registry needs a URL");
  await expect(scratch.release("publish", "--registry", verdaccio.url)).rejects.toThrow("--archives needs a folder");
  for (const step of [pack, publish])
    await expect(step()).rejects.toThrow("No version contains .changeset/first-release.md");
});

it("the first release keeps the versions of the manifests, and has its changeset as changelog", async () => {
  const text = read(".changeset/first-release.md").split("---\n\n")[1];
  await scratch.release("version");
  expect(workspacePackages(scratch.folder)).toEqual(PACKAGES);
  for (const { folder, manifest } of PACKAGES) {
    expect(read(`${folder}/CHANGELOG.md`)).toBe(`# ${manifest.name}\n\n## ${manifest.version}\n\n${text}`);
  }
  await expect(pack()).rejects.toThrow("Commit or remove these changes first");
});

it("the command for the first release publishes nothing if the scope belongs to another account", async () => {
  await scratch.commit();
  members = { stranger: "owner" };
  await expect(publishFirst()).rejects.toThrow("The scope @rollcall does not belong to maintainer");
});

it("the command for the first release does not advise waiting if the scope has no organisation", async () => {
  await scratch.commit();
  members = undefined;
  const failure = await publishFirst().catch(String);
  expect(failure).toMatch(/E404 is not a rate limit.+the organisation rollcall exists/s);
  expect(failure).not.toContain("Wait");
});

it("the command for the first release stops at E429, and then continues with the refused package", async () => {
  members = { maintainer: "owner" };
  const commit = await scratch.commit();
  for (const published of [1, 2]) {
    quota = 1;
    await expect(publishFirst()).rejects.toThrow(
      new RegExp(`code E429.+ ${PACKAGES.length - published} of \\d+ packages are left.+Wait`, "s"),
    );
    await notePublished(commit);
    expect(commits.size).toBe(published);
  }
});

it("nothing is published if an archive is missing or is of another package", async () => {
  const commit = await scratch.commit();
  await pack();
  const archiveOf = (name: string) => join(scratch.archives, `${name}.tgz`);
  renameSync(archiveOf("entities"), archiveOf("kept"));
  await expect(publish()).rejects.toThrow("entities.tgz is missing");
  copyFileSync(archiveOf("topics"), archiveOf("entities"));
  await expect(publish()).rejects.toThrow("entities.tgz contains @rollcall/topics@");
  renameSync(archiveOf("kept"), archiveOf("entities"));
  await notePublished(commit);
  expect(commits.size).toBe(2);
});

it("a publish stops at the first package that the registry refuses", async () => {
  const commit = await scratch.git("rev-parse", "HEAD");
  await expect(publish()).rejects.toThrow("E403 is not a rate limit");
  await notePublished(commit);
  expect(commits.has("@rollcall/core")).toBe(true);
  expect([REFUSED, "@rollcall/entities", "@rollcall/create-discovery"].filter((name) => commits.has(name))).toEqual([]);
});

it("a second run of a later commit publishes the rest, and tags each version at its own commit", async () => {
  await logIn("admin");
  const commit = await scratch.commit();
  await expect(publish()).rejects.toThrow(new RegExp(`contains .+, and not .+ of ${commit}`));
  await pack();
  await publish();
  await notePublished(commit);
  expect(commits.size).toBe(MANIFESTS.length);
  const tags = MANIFESTS.map(({ name, version }) => [`${name}@${version}`, commits.get(name)]);
  expect(await scratch.remoteTags()).toEqual(Object.fromEntries(tags));
  await scratch.git("fetch", "--tags");
  expect(await scratch.git("tag", "--points-at", "HEAD")).toContain(REFUSED);
});

it("a third run has nothing to do", async () => {
  expect(await publish()).toContain(`Published 0 of ${MANIFESTS.length} packages, and pushed 0 tags.`);
});

it("the registry in the user's settings has got no request", () => {
  expect(misdirected).toEqual([]);
});

it("each package was published after the packages that it depends on", async () => {
  const timeOf = async ({ name, version }: Manifest) =>
    Date.parse((await verdaccio.packument(name))?.time[version] ?? "");
  for (const manifest of MANIFESTS) {
    const needed = { ...manifest.dependencies, ...manifest.peerDependencies };
    for (const other of MANIFESTS.filter(({ name }) => name in needed)) {
      expect(await timeOf(other), `${other.name} before ${manifest.name}`).toBeLessThan(await timeOf(manifest));
    }
  }
});

it("each package names its repository, and its README links to files of its commit", async () => {
  for (const { folder, manifest } of PACKAGES) {
    const { readme = "", versions = {} } = (await verdaccio.packument(manifest.name)) ?? {};
    const repository = { type: "git", url: `git+${ADDRESS}.git`, directory: folder };
    expect(versions[manifest.version]?.repository).toEqual(repository);
    const relative = (text: string) => linksIn(text).filter(({ target }) => !target.startsWith("#"));
    expect(relative(readme), manifest.name).toEqual([]);
    const links = readme.matchAll(new RegExp(`${ADDRESS}/(?:blob|raw)/${commits.get(manifest.name)}/([^#)\\s]+)`, "g"));
    const found = [...links].filter(([, file = ""]) => existsSync(join(REPOSITORY, file)));
    expect(found, manifest.name).toHaveLength(relative(read(`${folder}/README.md`)).length);
  }
});

describe.concurrent.each(MANAGERS.filter(({ name }) => name === "npm" || name === "pnpm"))("with $name", (manager) => {
  it("the tutorial installs from the registry, passes its test, and sells a seat once", async (test) => {
    const terminal = new Terminal(manager);
    terminal.write(".npmrc", `@rollcall:registry=${verdaccio.url}/\n`);
    terminal.write("package.json", '{ "type": "module" }');
    // Step 3 of the tutorial offers SQLite in place of PostgreSQL, and SQLite needs no server.
    const lines = [...TUTORIAL.matchAll(/^npm install (.+)$/gm)].map(([, names]) => names);
    for (const names of [...lines, "@rollcall/sqlite"]) await terminal.type(`${manager.add} ${names}`);
    const rules = join(terminal.folder, "node_modules/@rollcall/management/prometheus/rollcall.rules.yaml");
    test.expect(readFileSync(rules, "utf8")).toContain(`runbook_url: ${ADDRESS}/blob/`);

    for (const { code } of examplesIn(TUTORIAL)) terminal.write(/^\/\/ (\S+)/.exec(code)?.[1] ?? "", onLoopback(code));
    test.expect(await terminal.type("node --test")).toContain("pass 1");

    const [port, management] = [await freePort(), await freePort()];
    const env = { DATABASE_URL: "booking.db", PORT: `${port}`, MANAGEMENT_PORT: `${management}` };
    const options = { cwd: terminal.folder, baseEnv: terminal.env, env, onEnd: test.onTestFinished };
    const service = new Child(["node", "main.ts"], options);
    const post = (path: string) =>
      fetch(`http://127.0.0.1:${port}/${path}`, { method: "POST" }).then(
        (response) => response.text(),
        () => `${service}`,
      );
    await test.expect.poll(() => post("hold/premiere/A1/ada"), { timeout: 60_000 }).toBe("ok\n");
    test.expect(await post("hold/premiere/A1/bob")).toBe("not your seat\n");
    test.expect(await post("buy/premiere/A1/ada")).toBe("ok\n");
  });
});

it("a later release raises versions through Changesets, and publishes only those", async () => {
  scratch.write(".changeset/fix.md", '---\n"@rollcall/redis": patch\n---\n\nA fix.\n');
  await scratch.release("version");
  const { version } = readJson<Manifest>(join(scratch.folder, "adapters/redis/package.json"));
  const lock = readJson<{ packages: Record<string, Manifest> }>(join(scratch.folder, "package-lock.json"));
  expect(lock.packages["adapters/redis"]?.version).toBe(version);
  expect(read("adapters/redis/CHANGELOG.md")).toMatch(/A fix\.[\s\S]+The first release/);
  const raised = workspacePackages(scratch.folder).filter((pkg, at) => pkg.manifest.version !== MANIFESTS[at]?.version);
  const commit = await scratch.commit();
  await pack();
  expect(await publish()).toContain(`Published ${raised.length} of`);
  expect(await scratch.remoteTags()).toMatchObject({ [`@rollcall/redis@${version}`]: commit });
});

it("a feature in core raises all packages that share its version, and the oldest core that adapters accept", async () => {
  scratch.write(".changeset/feature.md", '---\n"@rollcall/core": minor\n---\n\nA feature.\n');
  await scratch.release("version");
  const manifestOf = (folder: string) => readJson<Manifest>(join(scratch.folder, folder, "package.json"));
  const { version } = manifestOf("packages/core");
  expect(version).toMatch(/^0\.\d+\.0$/);
  expect(version).not.toBe(readJson<Manifest>(join(REPOSITORY, "packages/core/package.json")).version);
  expect(read("packages/core/src/version.ts")).toContain(`"${version}"`);
  expect(manifestOf("packages/entities")).toMatchObject({
    version,
    dependencies: { "@rollcall/actors": version },
    peerDependencies: { "@rollcall/cluster": version },
  });
  expect(manifestOf("adapters/consul").dependencies).toMatchObject({ "@rollcall/core": `>=${version} <1` });
});

/** Moves the service of the tutorial to SQLite and to loopback. */
function onLoopback(code: string): string {
  return code
    .replaceAll("postgres", "sqlite")
    .replace("{ url: DATABASE_URL });", '{ path: DATABASE_URL });\n  settings.node.host = "127.0.0.1";')
    .replace("listen(Number(PORT))", 'listen(Number(PORT), "127.0.0.1")');
}
