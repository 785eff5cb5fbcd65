import { chmod, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type Clock, systemClock } from "@rollcall/core";
import { describe, expect, it, onTestFinished } from "vitest";
import { type ExecConfig, ExecCredentials } from "../src/credentials/exec-credentials.js";
import { kubernetesDiscovery, kubernetesLease } from "../src/index.js";
import { folder, kubeconfigFile } from "./support/kubeconfig-file.js";
import { secureStandIn } from "./support/secure-stand-in.js";
import { ADMIN_TOKEN } from "./support/stand-in.js";

type Options = { service: string; kubeconfig: string; clock: Clock };

const apiVersion = "client.authentication.k8s.io/v1";

/** A command that counts its runs in a file, and prints what `status` evaluates to. */
async function command(status: string): Promise<{ exec: ExecConfig; folder: string; runs: () => Promise<number> }> {
  const place = await folder(onTestFinished);
  const count = join(place, "count");
  await writeFile(count, "");
  const source = `#!${process.execPath}
require("node:fs").appendFileSync(${JSON.stringify(count)}, ".");
const run = require("node:fs").readFileSync(${JSON.stringify(count)}, "utf8").length;
const info = JSON.parse(process.env.KUBERNETES_EXEC_INFO);
const status = ${status};
console.log(JSON.stringify({ apiVersion: info.apiVersion, kind: "ExecCredential", status }));
`;
  await writeFile(join(place, "login.cjs"), source);
  await chmod(join(place, "login.cjs"), 0o755);
  const exec = { apiVersion, command: "./login.cjs", args: ["--shop"], env: [{ name: "SHOP", value: "a b" }] };
  return { exec, folder: place, runs: async () => (await readFile(count, "utf8")).length };
}

describe("credentials from a command", () => {
  it("the command gets its arguments, its variables and the cluster that it asks for", async () => {
    const { exec, folder } = await command(
      '{ token: [process.argv[2], process.env.SHOP, info.spec.cluster?.server] + "" }',
    );
    const cluster = { server: "https://k" };
    const credentials = new ExecCredentials();
    expect(await credentials.get(exec, folder, cluster)).toEqual({ token: "--shop,a b," });
    const informed = { ...exec, provideClusterInfo: true };
    expect(await credentials.get(informed, folder, cluster)).toEqual({ token: "--shop,a b,https://k" });
  });

  it("credentials are used until they expire", async () => {
    const lasting = await command('{ token: "t", expirationTimestamp: "2999-01-01T00:00:00Z" }');
    const expired = await command('{ token: "t", expirationTimestamp: "2001-01-01T00:00:00Z" }');
    const credentials = new ExecCredentials();
    for (const { exec, folder } of [lasting, lasting, expired, expired]) await credentials.get(exec, folder, {});
    expect(await lasting.runs()).toBe(1);
    expect(await expired.runs()).toBe(2);
  });

  it("if the server rejects the credentials, the command runs again and the request is repeated", async () => {
    const { server, access } = await secureStandIn();
    await using _ = server;
    const { exec, folder, runs } = await command(`{ token: run === 1 ? "revoked" : ${JSON.stringify(ADMIN_TOKEN)} }`);
    const kubeconfig = await kubeconfigFile(folder, { ...access, user: { exec } });
    await using discovery = kubernetesDiscovery({ service: "orders", kubeconfig });
    expect(await discovery.lookup()).toEqual([]);
    expect(await discovery.lookup()).toEqual([]);
    expect(await runs()).toBe(2);
  });

  it.each([
    ["lookup", (options: Options) => kubernetesDiscovery(options).lookup()],
    ["lease", (options: Options) => kubernetesLease(options).acquire("billing", { owner: "a" })],
  ])("a %s waits for a command that takes longer than a request may", async (_, ask) => {
    const { exec, folder } = await command("process.exit(7)");
    const kubeconfig = await kubeconfigFile(folder, { server: "https://127.0.0.1:9", user: { exec } });
    // On this clock, the command takes 20 s. It fails, so no request is sent.
    const clock: Clock = { now: () => 0, schedule: (ms, act) => systemClock.schedule(ms < 20_000 ? 0 : ms, act) };
    await expect(ask({ service: "orders", kubeconfig, clock })).rejects.toThrow("failed (7)");
  });

  it.each([
    ["discovery", kubernetesDiscovery],
    ["lease", kubernetesLease],
  ])("disposing a %s kills a command that ignores SIGTERM", async (_, create) => {
    const hang =
      'process.on("SIGTERM", () => {}), require("node:fs").writeFileSync(__dirname + "/pid", String(process.pid)), setTimeout(() => {}, 100_000).ref().x';
    const { exec, folder } = await command(`(${hang})`);
    const kubeconfig = await kubeconfigFile(folder, { server: "https://127.0.0.1:9", user: { exec } });
    const made = create({ service: "orders", kubeconfig });
    const asking = ("lookup" in made ? made.lookup() : made.acquire("billing", { owner: "a" })).catch(
      ({ code }) => code,
    );
    const pid = () => readFile(join(folder, "pid"), "utf8").then(Number);
    await expect.poll(pid).toBeGreaterThan(0);
    await made[Symbol.asyncDispose]();
    expect(await asking).toBe("DISPOSED");
    // Less than the 30 s after which the command would be killed anyway.
    await expect
      .poll(
        () =>
          pid()
            .then((id) => process.kill(id, 0))
            .catch(() => false),
        { timeout: 20_000 },
      )
      .toBe(false);
  });

  it("the error has what the command printed, without the secrets", async () => {
    const secrets = ["Pem1", "hunter2", "s3same", "opensesame", "eyJhbGciOiJSUzI1", "K7MDENG", "t0ken", "tail"];
    const said = `AccessDenied: no role/AWSReservedSSO_Admin_0a1b2c3d4e5f6a7b for hunter2, s3same and hunter2-tail
      -----BEGIN PRIVATE KEY-----\nPem1\n-----END PRIVATE KEY-----
      password=opensesame eyJhbGciOiJSUzI1 wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY {"id_token": "t0ken"}
      ${"at some place\n".repeat(100)} getting token: run aws sso login`;
    const args = ["-e", "console.error(process.env.SAID); process.exit(254)", "--", "--client-secret", "hunter2"];
    args.push("--use-key", "--token", "hunter2-tail");
    const env = Object.entries({ SAID: said, MY_PASSWORD: "s3same" }).map(([name, value]) => ({ name, value }));
    const exec = { apiVersion, command: process.execPath, args, env };
    const message = String(await new ExecCredentials().get(exec, ".", {}).catch(String));
    expect(message).toMatch(/\(254\): AccessDenied: no .* getting token: run aws sso login$/);
    for (const secret of secrets) expect(message).not.toContain(secret);
  });

  it.each<[string, Partial<ExecConfig>, RegExp]>([
    [
      "does not exist",
      { command: "no-such-login", installHint: "Install the shop's tools" },
      /Install the shop's tools/,
    ],
    ["needs a terminal", { interactiveMode: "Always" }, /needs a terminal/],
    ["has an old apiVersion", { apiVersion: "client.authentication.k8s.io/v1alpha1" }, /v1alpha1; use .*\/v1$/],
    [
      "fails",
      { command: process.execPath, args: ["-e", "console.error('log in first'); process.exit(3)"] },
      /\(3\): log in first/,
    ],
    [
      "is killed",
      { command: process.execPath, args: ["-e", "process.kill(process.pid)", "hunter2"] },
      /failed \(SIGTERM\)$/,
    ],
    ["prints something else", { command: process.execPath, args: ["-p", "1"] }, /did not print an ExecCredential/],
  ])("a command that %s is an error that says what to do", async (_, changed, said) => {
    const { exec, folder } = await command("{}");
    await expect(new ExecCredentials().get({ ...exec, ...changed }, folder, {})).rejects.toThrow(said);
  });
});
