import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { build } from "esbuild";
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from "vitest";
import { DATABASES } from "../docs/support/tutorial-databases.ts";
import { Authority } from "../harness/certificates.ts";
import { freePort } from "../harness/ports.ts";
import { Child } from "../harness/processes/child.ts";
import { IN_TIME_MS } from "../harness/timeouts.ts";
import { Consumer } from "./consumer.ts";
import { checkEncryption } from "./encryption-checks.ts";
import { install } from "./npm.ts";
import { PACKED } from "./packed-packages.ts";
import { fileOfPage, replaced } from "./page-files.ts";

/** Other runtimes, as npm has them. Their install scripts put the program in its place. */
const RUNTIMES = { bun: "1.5.0", deno: "2.9.6" };

// Otherwise, the runtimes send crash reports and look for updates.
Object.assign(process.env, { DO_NOT_TRACK: "1", DENO_NO_UPDATE_CHECK: "1" });

const folder = mkdtempSync(join(tmpdir(), "rollcall-runtimes-"));
let consumer: Consumer;
beforeAll(async () => {
  const allowScripts = Object.fromEntries(Object.keys(RUNTIMES).map((name) => [name, true]));
  writeFileSync(join(folder, "package.json"), JSON.stringify({ private: true, dependencies: RUNTIMES, allowScripts }));
  await install(folder);
  const names = ["cluster", "entities", "management", "mongodb", "mysql", "postgres", "sqlite", "static", "testkit"];
  const used = PACKED.filter(({ shortName }) => names.includes(shortName));
  consumer = await Consumer.installing(used);
  for (const name of [
    "node.mts",
    "shutdown.mts",
    "certificates.mts",
    "disturbed.mts",
    "first-dial.mts",
    "simulated.mts",
    "refusal.mts",
  ])
    consumer.write(name, readFileSync(new URL(`programs/${name}`, import.meta.url), "utf8"));
  consumer.write("refuses.mts", 'import { refusal } from "./refusal.mts"; void refusal().then(console.log);');
  consumer.write("show.ts", fileOfPage("start/tutorial", "show.ts"));
}, 600_000);
afterAll(async () => {
  await consumer?.[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const programs = {
  node: [process.execPath],
  bun: [join(folder, "node_modules/.bin/bun")],
  deno: [join(folder, "node_modules/.bin/deno"), "run", "--allow-all"],
} as const;
type Runtime = keyof typeof programs;

/** A process that is one node. It is killed after the test if it still runs. */
function start(runtime: Runtime, ports: readonly number[]): Child {
  const command = [...programs[runtime], "node.mts", ...ports.map(String)];
  return new Child(command, { cwd: consumer.folder, onEnd: onTestFinished });
}

it.each(["bun", "deno"] as const)("%s loads one copy of a class for import and require", async (runtime) => {
  const same = 'ClusterSystem === require("@rollcall/cluster").ClusterSystem';
  consumer.write("both.cjs", `import("@rollcall/cluster").then(({ ClusterSystem }) => console.log(String(${same})));`);
  const [program, ...args] = programs[runtime];
  expect(await consumer.run(program, ...args, "both.cjs")).toBe("true\n");
});

it.each<[Runtime, Runtime]>([
  ["bun", "bun"],
  ["deno", "deno"],
  ["node", "bun"],
  ["deno", "node"],
])("a process of %s and one of %s form a cluster, call each other's actors, and leave", async (first, second) => {
  const ports = [await freePort(), await freePort()].sort() as [number, number];
  const nodes = [start(first, ports), start(second, ports.toReversed())];
  const answers = ports.map((port) => `hello, this is ${port}`).join("; ");
  expect(await Promise.all(nodes.map((node) => node.nextLine()))).toEqual([answers, answers]);
  for (const node of nodes) expect(await node.kill("SIGTERM")).toEqual({ code: 0, signal: null });
});

function output(runtime: Runtime, ...args: string[]): Promise<string> {
  const [program, ...options] = programs[runtime];
  return consumer.run(program, ...options, ...args);
}

it.each(["node", "bun", "deno"] as const)("%s runs a simulated cluster with values of Temporal", async (runtime) => {
  const times = "2030-10-27T02:30:00+01:00[Europe/Berlin] PT1.5S 1.5";
  expect(await output(runtime, "simulated.mts")).toBe(`${times}\n${times}\n`);
});

describe("host refuses a stored class with a changing field", () => {
  const REFUSAL = /changes its field #\w+ in pay.*onWritesUndone/;
  const banner =
    'import { createRequire as requireOf } from "node:module"; const require = requireOf(import.meta.url);';

  /** Bundles into a folder that has no packages. */
  async function bundle(format: "esm" | "cjs"): Promise<string> {
    const outfile = join(mkdtempSync(join(tmpdir(), "rollcall-bundle-")), format === "esm" ? "main.mjs" : "main.cjs");
    onTestFinished(() => rmSync(dirname(outfile), { recursive: true }));
    const entryPoints = [join(consumer.folder, "refuses.mts")];
    const js = format === "esm" ? banner : "";
    await build({
      entryPoints,
      outfile,
      format,
      bundle: true,
      minify: true,
      platform: "node",
      banner: { js },
      logLevel: "error",
    });
    return outfile;
  }

  it.each(["node", "bun", "deno"] as const)("on %s", async (runtime) => {
    expect(await output(runtime, "refuses.mts")).toMatch(REFUSAL);
  });

  it.each(["esm", "cjs"] as const)("in a minified bundle of the format %s", async (format) => {
    expect(await output("node", await bundle(format))).toMatch(REFUSAL);
  });

  it("in a single executable", async () => {
    const main = await bundle("esm");
    const [config, program] = [`${main}.json`, `${main}.exe`];
    writeFileSync(config, JSON.stringify({ main, mainFormat: "module", output: program }));
    await output("node", "--build-sea", config);
    expect(await consumer.run(program)).toMatch(REFUSAL);
  });
});

/** `settings.tls` with a new CA. */
async function tlsSettings(names?: string) {
  const authority = await Authority.create(onTestFinished, `CA ${randomUUID()}`);
  const { certificateFile, keyFile } = await authority.issue("booking", names);
  return { ca: authority.certificateFile, certificate: certificateFile, key: keyFile };
}

/** Saves the service of the tutorial. It stays on loopback, and has no load balancer that needs time. */
function writeService(database: string, settings: object): void {
  const code = replaced(fileOfPage("start/tutorial", "main.ts"), {
    "DATABASE_URL });": `DATABASE_URL }); settings.node.host = "127.0.0.1"; Object.assign(settings, ${JSON.stringify(settings)});`,
    "graceMs: 10_000": "graceMs: 60_000, drainMs: 0",
    "listen(Number(PORT))": 'listen(Number(PORT), "127.0.0.1")',
    postgres: database,
  });
  consumer.write("main.ts", code.replace("sqliteBackend({ url:", "sqliteBackend({ path:"));
}

async function startService(runtime: Runtime, DATABASE_URL: string) {
  const [PORT, MANAGEMENT_PORT] = [`${await freePort()}`, `${await freePort()}`];
  const env = { DATABASE_URL, PORT, MANAGEMENT_PORT };
  const child = new Child([...programs[runtime], "main.ts"], { cwd: consumer.folder, env, onEnd: onTestFinished });
  onTestFailed(() => console.error(`stderr of ${runtime}:\n${child.stderr}`));
  const status = async (target: string, method: string) =>
    (await fetch(`http://127.0.0.1:${target}`, { method })).status;
  const manage = (path: string) => status(`${MANAGEMENT_PORT}/${path}`, "GET");
  const post = (path: string) => status(`${PORT}/${path}`, "POST");
  const probe = () => Promise.all([manage("ready"), manage(""), post("")]);
  await expect.poll(probe, { timeout: IN_TIME_MS }).toEqual([200, 200, 404]);
  return { child, post };
}

const secret = "kq3Zr0vX8mTb1yLw5HdN7cEa2UfJ9sGp";
const PROTECTIONS = {
  "the generated secret": async () => ({}),
  "a secret": async () => ({ secret }),
  TLS: async () => ({ tls: await tlsSettings() }),
  "TLS with a secret": async () => ({ secret, tls: await tlsSettings() }),
};

it.for<[Runtime, string, keyof typeof PROTECTIONS]>([
  ["bun", "sqlite", "the generated secret"],
  ["bun", "postgres", "a secret"],
  ["bun", "postgres", "TLS"],
  ["bun", "mysql", "the generated secret"],
  ["bun", "mongodb", "the generated secret"],
  ["bun", "sqlite", "TLS with a secret"],
  ["deno", "sqlite", "the generated secret"],
  ["deno", "postgres", "a secret"],
  ["deno", "postgres", "TLS"],
  ["deno", "mysql", "the generated secret"],
  ["deno", "mongodb", "the generated secret"],
])(
  "on %s with %s and %s, the tutorial's service keeps its seats through a crash and a deploy",
  async ([runtime, name, protection], { skip }) => {
    const database = DATABASES.find((each) => each.name === name);
    if (!database?.isAvailable) return skip();
    const url = await database.start();
    writeService(name, await PROTECTIONS[protection]());
    const shows = Array.from({ length: 12 }, (_, index) => `show-${index}`);
    const holds = async ({ post }: typeof first, customer: string) => [
      ...new Set(await Promise.all(shows.map((show) => post(`hold/${show}/A1/${customer}`)))),
    ];
    const first = await startService(runtime, url);
    const ofNode = await startService("node", url);
    const second = await startService(runtime, url);
    expect([await holds(first, "ada"), await holds(ofNode, "bob")]).toEqual([[200], [409]]);

    await ofNode.child.kill("SIGKILL");
    await expect.poll(() => holds(second, "bob"), { timeout: IN_TIME_MS }).toEqual([409]);
    expect(await first.child.kill("SIGTERM")).toEqual({ code: 0, signal: null });
    expect(await holds(second, "bob")).toEqual([409]);
    expect(await second.child.kill("SIGTERM")).toEqual({ code: 0, signal: null });
  },
);

it("deno refuses TLS with a secret at the start", async () => {
  const settings = JSON.stringify(await PROTECTIONS["TLS with a secret"]());
  consumer.write(
    "refused.mjs",
    `${IMPORTS} await ClusterSystem.start("a", (settings) => void Object.assign(settings, ${settings}));`,
  );
  await expect(output("deno", "refused.mjs")).rejects.toThrow("works only as mutual TLS without a secret");
});

const IMPORTS = `import { ClusterSystem } from "@rollcall/cluster";
  import { gracefulShutdown } from "@rollcall/cluster/shutdown";`;
const OWN_SERVERS = {
  bun: ["Bun.serve({ ...address, fetch: () => new Response() })", "() => server.stop()"],
  deno: ["Deno.serve({ ...address, onListen() {} }, () => new Response())", "() => server.shutdown()"],
};

describe.each(["bun", "deno"] as const)("on %s", (runtime) => {
  checkEncryption(async (args, env = {}) => {
    const child = new Child([...programs[runtime], ...args], { cwd: consumer.folder, env, onEnd: onTestFinished });
    expect(await child.exited, child.stderr).toMatchObject({ code: 0 });
    return child.stdout;
  });

  it("a graceful shutdown finishes a running request, and ends an event stream", async () => {
    const outcome = JSON.parse(await output(runtime, "shutdown.mts"));
    expect(outcome).toMatchObject({ bytes: 10_000_000, cutRequests: 0, cutStreams: 1, isListening: false });
  });

  it("a graceful shutdown refuses the runtime's own server, and takes a function that closes it", async () => {
    const [serve, close] = OWN_SERVERS[runtime];
    const program = `${IMPORTS}
      const address = { hostname: "127.0.0.1", port: 0 };
      const server = ${serve};
      const system = await ClusterSystem.start("a", (settings) => void (settings.node.port = 0));
      try { gracefulShutdown(system, { servers: [server] }); } catch (error) { console.log(error.code); }
      await gracefulShutdown(system, { servers: [${close}], exit: false }).stop();`;
    consumer.write("own-server.mjs", program);
    expect(await output(runtime, "own-server.mjs")).toBe("INVALID_SETTING\n");
  });

  it("a node refuses a certificate of another CA in both directions, and a certificate for another name", async () => {
    const [own, other, misnamed] = [await tlsSettings(), await tlsSettings(), await tlsSettings("DNS:other.test")];
    const trusting = { ...other, ca: [own.ca, other.ca] };
    const dial = (...sides: object[]) =>
      output(runtime, "certificates.mts", ...sides.map((tls) => JSON.stringify(tls)));
    expect(await dial(own, own)).toBe("joined\n");
    expect(await dial(own, trusting)).toMatch(/^TLS_UNTRUSTED/);
    expect(await dial(trusting, own)).toMatch(/^CERTIFICATE_REFUSED/);
    const ca = [own.ca, misnamed.ca];
    expect(await dial({ ...own, ca }, { ...misnamed, ca, serverName: "other.test" })).toMatch(/^TLS_NAME_MISMATCH/);
  });
});
