import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { HANDSHAKE_MS } from "../../../src/transport/tls/own-checks.js";
import { TlsCredentialStore } from "../../../src/transport/tls/tls-credential-store.js";
import { type Credentials, readMaterial } from "../../../src/transport/tls/tls-credentials.js";
import type { TlsSettings } from "../../../src/transport/tls-settings.js";
import { type Issued, TestAuthority } from "../../support/certificates.js";

const DAY_MS = 86_400_000;
const authority = await TestAuthority.create("test authority", { untilMs: 30 * DAY_MS });
const [first, second, third] = [
  await authority.issue({ commonName: "first" }),
  await authority.issue({ commonName: "second" }),
  await authority.issue({ commonName: "third" }),
];

/** A credential store with virtual time and real files in a folder. */
async function keep(change: Partial<TlsSettings> = {}, wallClock = () => Date.now()) {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-store-"));
  // Windows keeps a file until the last read of it has ended.
  onTestFinished(() => rm(folder, { recursive: true, force: true, maxRetries: 5 }));
  const file = (name: string) => join(folder, name);
  const write = ({ certificate, key }: Issued) => {
    writeFileSync(file("node.pem"), certificate);
    writeFileSync(file("node.key"), key);
  };
  write(first);
  writeFileSync(file("ca.pem"), authority.certificate);
  const logged: string[] = [];
  const log = (level: string) => (details: object, message: string) =>
    void logged.push(`${level} ${(details as { code?: string }).code ?? ""} ${message}`);
  const clock = new VirtualClock();
  const schedule = vi.spyOn(clock, "schedule");
  const taken: Credentials[] = [];
  const settings: TlsSettings = {
    ca: file("ca.pem"),
    certificate: file("node.pem"),
    key: file("node.key"),
    ...change,
  };
  const store = new TlsCredentialStore({
    settings,
    clock,
    wallClock,
    logger: { debug: log("debug"), info: log("info"), warn: log("warn"), error: log("error") },
    findObjection: async () => undefined,
    onReload: (credentials) => taken.push(credentials),
  });
  onTestFinished(() => store.stop());
  /** Runs one check and waits until it has scheduled the next. */
  const look = async () => {
    await clock.advance(10_000);
    // The time limit of the handshake that checks new files is a timer, too.
    const isAsleep = () => clock.pending === 1 && schedule.mock.lastCall?.[0] !== HANDSHAKE_MS;
    await vi.waitUntil(isAsleep, { timeout: 20_000 });
  };
  const start = async () => {
    await store.load();
    void store.watch();
  };
  return { store, settings, file, write, look, start, logged, taken, clock };
}

const LONG = { timeout: 20_000 };
const subjects = (taken: Credentials[]) => taken.map(({ certificate }) => certificate.subject);

describe("certificate files", () => {
  it("changed files are read again, and a new pair is loaded once", async () => {
    const { write, look, start, logged, taken, store } = await keep();
    await start();
    await look();
    expect([taken, logged]).toEqual([[], []]);
    write(second);
    await look();
    await look();
    expect(subjects(taken)).toEqual(["CN=second"]);
    expect(logged).toEqual(["info  new certificate and CAs loaded"]);
    expect(store.explain()).toMatchObject({ reloads: 1, reloadError: undefined });
  });

  it("half replaced files are logged once and leave the old credentials in use until they are complete", async () => {
    const { file, look, start, logged, taken, store } = await keep();
    await start();
    writeFileSync(file("node.pem"), second.certificate.slice(0, 100));
    await look();
    expect(store.explain().reloadError).toMatchObject({ code: "TLS_MATERIAL_INVALID" });
    writeFileSync(file("node.pem"), second.certificate);
    await look();
    await look();
    expect(store.explain().reloadError).toMatchObject({
      code: "TLS_KEY_MISMATCH",
      message: expect.stringContaining("node.key"),
    });
    expect(subjects(taken)).toEqual([]);
    expect(store.credentials?.certificate.subject).toBe("CN=first");
    writeFileSync(file("node.key"), second.key);
    await look();
    expect(subjects(taken)).toEqual(["CN=second"]);
    expect(store.explain().reloadError).toBeUndefined();
    expect(logged.map((line) => line.split(" ").slice(0, 2).join(" "))).toEqual([
      "warn TLS_MATERIAL_INVALID",
      "warn TLS_KEY_MISMATCH",
      "info ",
    ]);
  });

  it("files that disappear and return unchanged leave no error", async () => {
    const { file, look, start, logged, taken, store } = await keep();
    await start();
    unlinkSync(file("node.key"));
    await look();
    await look();
    expect(store.explain().reloadError).toMatchObject({ code: "TLS_FILE_UNREADABLE" });
    writeFileSync(file("node.key"), first.key);
    await look();
    expect(store.explain().reloadError).toBeUndefined();
    expect(logged.filter((line) => line.startsWith("warn"))).toHaveLength(1);
    expect(subjects(taken).every((subject) => subject === "CN=first")).toBe(true);
  });

  it("files that an editor replaces by renaming are reloaded", async () => {
    const { file, look, start, taken } = await keep();
    await start();
    for (const [name, text] of [
      ["node.pem", second.certificate],
      ["node.key", second.key],
    ] as const) {
      writeFileSync(file(`${name}~`), text);
      renameSync(file(`${name}~`), file(name));
    }
    await look();
    expect(subjects(taken)).toEqual(["CN=second"]);
  });

  it("files that Kubernetes replaces through a symbolic link to a folder are reloaded each time", async ({ skip }) => {
    skip(process.platform === "win32", "needs Unix for symbolic links");
    const folder = mkdtempSync(join(tmpdir(), "rollcall-secret-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    let generation = 0;
    const swap = ({ certificate, key }: Issued) => {
      const name = `..${++generation}`;
      mkdirSync(join(folder, name));
      writeFileSync(join(folder, name, "tls.crt"), certificate);
      writeFileSync(join(folder, name, "tls.key"), key);
      symlinkSync(name, join(folder, "..data_tmp"));
      renameSync(join(folder, "..data_tmp"), join(folder, "..data"));
      if (generation > 1) rmSync(join(folder, `..${generation - 1}`), { recursive: true });
    };
    swap(first);
    for (const name of ["tls.crt", "tls.key"]) symlinkSync(join("..data", name), join(folder, name));
    const { look, start, taken } = await keep({ certificate: join(folder, "tls.crt"), key: join(folder, "tls.key") });
    await start();
    for (const next of [second, third]) {
      swap(next);
      await look();
    }
    expect(subjects(taken)).toEqual(["CN=second", "CN=third"]);
  });

  it("a new certificate that is not valid yet is loaded when it is, without another change", async () => {
    let now = Date.now();
    const { clock, write, start, logged, taken, store } = await keep({}, () => now);
    await start();
    write(await authority.issue({ commonName: "second", fromMs: 5_000 }));
    await clock.advance(10_000);
    await vi.waitFor(() => expect(store.explain().reloadError).toMatchObject({ code: "TLS_EXPIRED" }), LONG);
    await vi.waitFor(() => expect(clock.pending).toBe(1), LONG);
    expect(taken).toEqual([]);
    // The certificate's dates count from when it was issued, which is later than the start of the test.
    now = Date.now() + 5_000;
    // Errors shorten the interval between readings.
    await clock.advance(1_000);
    await vi.waitFor(() => expect(subjects(taken)).toEqual(["CN=second"]), LONG);
    expect(store.explain().reloadError).toBeUndefined();
    expect(logged.map((line) => line.split(" ")[0])).toEqual(["warn", "info"]);
  });

  it("the start waits for a certificate that is valid within a minute, and for no other", async () => {
    let now = Date.now();
    const { clock, store, logged, write } = await keep({}, () => now);
    write(await authority.issue({ commonName: "second", fromMs: 30_000 }));
    const loading = store.load();
    await vi.waitFor(() => expect(clock.pending).toBe(1), LONG);
    now += 30_000;
    await clock.advance(30_000);
    expect((await loading).certificate.subject).toBe("CN=second");
    expect(logged).toEqual(["warn  this node starts when its certificate is valid"]);

    const late = await keep();
    late.write(await authority.issue({ fromMs: 100_000 }));
    await expect(late.store.load()).rejects.toMatchObject({ code: "TLS_EXPIRED" });
  });

  it("an expired certificate in new files is not loaded", async () => {
    const { write, look, start, taken, store } = await keep();
    await start();
    write(await authority.issue({ fromMs: -20_000, untilMs: -10_000 }));
    await look();
    expect(taken).toEqual([]);
    expect(store.explain().reloadError).toMatchObject({ code: "TLS_EXPIRED" });
  });

  it("files are not loaded after the store was stopped, even by a check under way", async () => {
    const { store, file, write, start, taken, clock, settings } = await keep();
    await start();
    write(second);
    const reading = new Promise<void>((resolve) => {
      Object.defineProperty(settings, "certificate", {
        get: () => {
          store.stop();
          resolve();
          return file("node.pem");
        },
      });
    });
    await clock.advance(10_000);
    await reading;
    // Long enough to read the same files once more.
    await readMaterial({ ca: file("ca.pem"), certificate: file("node.pem"), key: file("node.key") });
    await clock.advance(60_000);
    expect([taken, clock.pending]).toEqual([[], 0]);
  });
});

describe("a certificate that expires soon", () => {
  it("the store warns once before a certificate expires and once after, and again for a new one", async () => {
    let now = Date.now();
    const { start, look, logged, write } = await keep({}, () => now);
    await start();
    expect(logged).toEqual([]);
    // The lifetime is two hours, and at most a fifth of it is left.
    now += 40 * 60_000;
    await look();
    await look();
    expect(logged).toEqual(["warn  the certificate expires soon: renew it"]);
    now += 21 * 60_000;
    await look();
    await look();
    expect(logged.slice(1)).toEqual([expect.stringContaining("error  the certificate has expired")]);
    now = Date.now();
    write(second);
    await look();
    now += 40 * 60_000;
    await look();
    expect(logged.slice(2)).toEqual([
      "info  new certificate and CAs loaded",
      "warn  the certificate expires soon: renew it",
    ]);
  });

  it("the store warns at once if little time is left at the start, and as early as the settings say", async () => {
    const { start, logged } = await keep({ warnBeforeExpiryMs: 2 * 3_600_000 });
    await start();
    expect(logged).toEqual(["warn  the certificate expires soon: renew it"]);
  });

  it("the store warns about a certificate that is not in a file", async () => {
    let now = Date.now();
    const { certificate, key } = first;
    const { start, logged, clock } = await keep({ ca: authority.certificate, certificate, key }, () => now);
    await start();
    now += 50 * 60_000;
    await clock.advance(60_000);
    expect(logged).toEqual(["warn  the certificate expires soon: renew it"]);
  });
});

describe("an authority", () => {
  it("the store warns by name about an authority that expires, in settings.tls.ca or in the chain", async () => {
    const root = await TestAuthority.create("the root", { fromMs: -5 * DAY_MS, untilMs: 10 * DAY_MS });
    const between = await root.delegate("the one between", { fromMs: -5 * DAY_MS, untilMs: 10 * DAY_MS });
    const { certificate, key } = await between.issue({ untilMs: 300 * DAY_MS });
    const shown = `${certificate}\n${between.certificate}`;
    let now = Date.now();
    const { start, clock, logged } = await keep({ ca: root.certificate, certificate: shown, key }, () => now);
    await start();
    expect(logged).toEqual([]);
    now += 8 * DAY_MS;
    await clock.advance(120_000);
    const names = ["CN=the one between", "CN=the root"];
    expect(logged).toEqual(names.map((name) => expect.stringContaining(`warn  the CA ${name} expires soon`)));
    now += 3 * DAY_MS;
    await clock.advance(120_000);
    expect(logged.slice(2)).toEqual(names.map((name) => expect.stringContaining(`error  the CA ${name} has exp`)));
  });

  it("the store does not warn about an authority that has a later certificate with the same key", async () => {
    const old = await TestAuthority.create("the root", { untilMs: 1_000 });
    const renewed = await old.renew({ untilMs: 300 * DAY_MS });
    const { certificate, key } = await old.issue({ untilMs: 300 * DAY_MS });
    const { start, logged } = await keep({ ca: [old.certificate, renewed.certificate], certificate, key });
    await start();
    expect(logged).toEqual([]);
  });

  it("the store names a missing issuer of the certificate", async () => {
    const between = await authority.delegate("the one between");
    const { start, logged } = await keep(await between.issue());
    await start();
    expect(logged).toEqual([expect.stringMatching(/^warn .*CN=the one between.* put its certificate behind/)]);
  });
});
