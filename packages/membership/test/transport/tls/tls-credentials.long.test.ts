import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { inspect } from "node:util";
import { describe, expect, it, onTestFinished } from "vitest";
import { makeCredentials, readMaterial } from "../../../src/transport/tls/tls-credentials.js";
import { type TlsSettings, validateTls } from "../../../src/transport/tls-settings.js";
import { TestAuthority, type Wish } from "../../support/certificates.js";

const authority = await TestAuthority.create();
const other = await authority.issue();
const encrypted = await authority.issue({ passphrase: "open sesame" });

async function load(change: Partial<TlsSettings>, wish: Wish = {}) {
  const settings: TlsSettings = { ca: authority.certificate, ...(await authority.issue(wish)), ...change };
  validateTls(settings);
  return makeCredentials(await readMaterial(settings), settings, Date.now());
}

describe("credentials", () => {
  it("credentials are read from files, which errors name, or from the settings themselves", async () => {
    const folder = mkdtempSync(join(tmpdir(), "rollcall-tls-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const { certificate, key } = await authority.issue({ commonName: "from a file" });
    const [certificateFile, keyFile] = [join(folder, "node.pem"), join(folder, "node.key")];
    writeFileSync(certificateFile, certificate);
    writeFileSync(keyFile, key);
    const loaded = await load({ certificate: certificateFile, key: keyFile });
    expect(loaded.certificate.subject).toBe("CN=from a file");

    writeFileSync(keyFile, "no key");
    await expect(load({ certificate: certificateFile, key: keyFile })).rejects.toMatchObject({
      code: "TLS_MATERIAL_INVALID",
      message: expect.stringContaining(`settings.tls.key (${keyFile})`),
    });
  });

  it("credentials may have several trusted authorities, in one text or several", async () => {
    const { certificate } = await TestAuthority.create("another");
    const together = await load({ ca: `# two\n${authority.certificate}\n${certificate}\n` });
    const apart = await load({ ca: [authority.certificate, Buffer.from(certificate)] });
    for (const { authorities } of [together, apart]) {
      expect(authorities.map(({ subject }) => subject)).toEqual(["CN=test authority", "CN=another"]);
    }
  });

  it.each<[string, Partial<TlsSettings>, Wish, string, RegExp]>([
    [
      "a missing file",
      { key: "/nowhere/node.key" },
      {},
      "TLS_FILE_UNREADABLE",
      /settings\.tls\.key is "\/nowhere\/node\.key": there is no such file/,
    ],
    ["a folder instead of a file", { ca: tmpdir() }, {}, "TLS_FILE_UNREADABLE", /settings\.tls\.ca .*EISDIR/],
    [
      "an invalid certificate",
      { certificate: Buffer.from("hello") },
      {},
      "TLS_MATERIAL_INVALID",
      /settings\.tls\.certificate is not a certificate/,
    ],
    [
      "invalid authorities",
      { ca: Buffer.from("hello") },
      {},
      "TLS_MATERIAL_INVALID",
      /settings\.tls\.ca has no certificate/,
    ],
    [
      "a truncated certificate",
      { certificate: other.certificate.slice(0, 200) },
      {},
      "TLS_MATERIAL_INVALID",
      /settings\.tls\.certificate is not/,
    ],
    [
      "the key of another certificate",
      { key: other.key },
      {},
      "TLS_KEY_MISMATCH",
      /settings\.tls\.key is not the key of settings\.tls\.certificate/,
    ],
    [
      "an encrypted key without a passphrase",
      encrypted,
      {},
      "TLS_PASSPHRASE_WRONG",
      /there is no settings\.tls\.passphrase/,
    ],
    [
      "an encrypted key with a wrong passphrase",
      { ...encrypted, passphrase: "open" },
      {},
      "TLS_PASSPHRASE_WRONG",
      /does not fit/,
    ],
    ["an expired certificate", {}, { fromMs: -20_000, untilMs: -10_000 }, "TLS_EXPIRED", /has expired on 2/],
    [
      "a certificate that is valid from tomorrow",
      {},
      { fromMs: 1_000_000, untilMs: 2_000_000 },
      "TLS_EXPIRED",
      /is valid from 2/,
    ],
    ["a certificate without clientAuth", {}, { usages: ["serverAuth"] }, "TLS_MATERIAL_INVALID", /lacks clientAuth/],
    [
      "a certificate without serverAuth and clientAuth",
      {},
      { usages: ["clientAuth"] },
      "TLS_MATERIAL_INVALID",
      /lacks serverAuth/,
    ],
  ])("credentials with %s are refused, and the message has the remedy", async (_, change, wish, code, message) => {
    await expect(load(change, wish)).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
  });

  it("credentials need no clientAuth if only the answering side presents a certificate", async () => {
    await expect(load({ mutual: false }, { usages: ["serverAuth"] })).resolves.toBeDefined();
  });
});

describe("a certificate with intermediate authorities", () => {
  it("the node's certificate may have any position in the file, which may also contain the key", async () => {
    const intermediate = await authority.delegate("between");
    const { certificate, key } = await intermediate.issue({ commonName: "a node" });
    for (const parts of [
      [certificate, intermediate.certificate],
      [intermediate.certificate, certificate],
      [key, intermediate.certificate, certificate],
    ]) {
      const all = parts.join("\n");
      const loaded = await load({ certificate: all, key: parts.includes(key) ? all : key });
      expect(loaded.certificate.subject).toBe("CN=a node");
      expect(loaded.intermediates.map(({ subject }) => subject)).toEqual(["CN=between"]);
    }
  });
});

describe("a key in an unreadable form", () => {
  const { key } = other;
  const base64 = Buffer.from(key).toString("base64");
  const [, ...headless] = key.split("\n");

  it.each<[string, string]>([
    ["as base64 of PEM", base64],
    ["as base64 of DER", headless.slice(0, -2).join("")],
    ["without its BEGIN line", headless.join("\n")],
    ["without its BEGIN line, in one line", headless.join("")],
    ["without any mark of PEM", headless.slice(0, -2).join("\n")],
    ["as the first line alone", headless[0] ?? ""],
    ["as hexadecimal digits", Buffer.from(key).toString("hex")],
    ["in base64url", Buffer.from(key).toString("base64url")],
    ["with a character that paths cannot have", `${base64}\0`],
    ["as the JSON answer of a vault", JSON.stringify({ data: { key } })],
  ])("a key given %s does not appear in the error, whichever setting has it", async (_, given) => {
    for (const name of ["key", "certificate", "ca"] as const) {
      const error = await load({ [name]: given }).catch((thrown: unknown) => thrown);
      expect(error).toMatchObject({ code: expect.stringMatching(/^TLS_/), message: expect.stringContaining(name) });
      const whole = inspect(error, { depth: 9, showHidden: true });
      for (let at = 0; at + 8 <= given.length; at += 8) {
        if (!given.startsWith("-----", at)) expect(whole).not.toContain(given.slice(at, at + 8));
      }
    }
  });

  it("a file of another type is recognised, and the error says how to convert it", async () => {
    const begins = (hex: string) => Buffer.from(hex.padEnd(40, "0"), "hex");
    for (const [bytes, why] of [
      [begins("308209a1020103"), /PKCS#12.*openssl pkcs12/],
      [begins("308209a106092a"), /PKCS#7.*openssl pkcs7/],
      [Buffer.from(other.certificate), /It has a CERTIFICATE in it/],
    ] as const) {
      await expect(load({ key: bytes })).rejects.toMatchObject({ message: expect.stringMatching(why) });
    }
  });
});

describe("a passphrase", () => {
  it("a passphrase may be in a file that ends with a line break", async () => {
    const file = join(mkdtempSync(join(tmpdir(), "rollcall-passphrase-")), "passphrase");
    onTestFinished(() => rmSync(dirname(file), { recursive: true }));
    writeFileSync(file, "open sesame\r\n");
    await expect(load({ ...encrypted, passphrase: { file } })).resolves.toBeDefined();
    await expect(load({ ...encrypted, passphrase: file })).rejects.toMatchObject({
      code: "TLS_PASSPHRASE_WRONG",
      message: expect.stringContaining("{ file }"),
    });
    await expect(load({ ...encrypted, passphrase: { file: `${file}.old` } })).rejects.toMatchObject({
      code: "TLS_FILE_UNREADABLE",
      message: expect.stringContaining("settings.tls.passphrase.file"),
    });
  });
});

describe("the validation of settings.tls", () => {
  const good = { ca: "ca.pem", certificate: "node.pem", key: "node.key" };

  it.each<[string, unknown]>([
    ["", null],
    ["", "ca.pem"],
    [".ca", { ...good, ca: undefined }],
    [".ca", { ...good, ca: [] }],
    [".ca", { ...good, ca: ["ca.pem", ""] }],
    [".certificate", { ...good, certificate: 7 }],
    [".key", { ...good, key: Buffer.alloc(0) }],
    [".passphrase", { ...good, passphrase: 7 }],
    [".passphrase", { ...good, passphrase: { path: "passphrase" } }],
    [".mutual", { ...good, mutual: "yes" }],
    [".minVersion", { ...good, minVersion: "TLSv1.1" }],
    [".serverName", { ...good, serverName: true }],
    [".verifyPeer", { ...good, verifyPeer: "orders.internal" }],
    [".verifyPeer", { ...good, verifyPeer: [] }],
    [".verifyPeer", { ...good, verifyPeer: "DNS:{hostname}" }],
    [".verifyPeer", { ...good, verifyPeer: ["DNS:a", "b"] }],
    [".reloadEveryMs", { ...good, reloadEveryMs: 0 }],
    [".renewWithinMs", { ...good, renewWithinMs: -1 }],
    [".warnBeforeExpiryMs", { ...good, warnBeforeExpiryMs: "1 day" }],
  ])("an invalid value is refused with the name of its setting: settings.tls%s", (name, settings) => {
    const validating = () => validateTls(settings as TlsSettings);
    expect(validating).toThrow(expect.objectContaining({ code: "INVALID_SETTING" }));
    expect(validating).toThrow(`settings.tls${name} has to be`);
  });

  it.each([
    ["verifypeer", "verifyPeer"],
    ["mutal", "mutual"],
    ["rejectUnauthorized", "mutual"],
    ["cert", "certificate"],
    ["keyFile", "key"],
    ["caFile", "ca"],
    ["reloadEvery", "reloadEveryMs"],
  ])("an unknown setting is refused with the nearest known name: %s", (typed, meant) => {
    const settings: object = { ...good, [typed]: false };
    expect(() => validateTls(settings as TlsSettings)).toThrow(`no settings.tls.${typed}; did you mean ${meant}?`);
    expect(() => validateTls({ ...good, [typed]: undefined })).not.toThrow();
  });

  it("settings with all options are accepted", () => {
    const all = {
      passphrase: "p",
      mutual: false,
      minVersion: "TLSv1.2",
      serverName: false,
      verifyPeer: ["DNS:*.a", "IP:{host}"],
    };
    expect(() =>
      validateTls({
        ...good,
        ...all,
        reloadEveryMs: Number.POSITIVE_INFINITY,
        renewWithinMs: 0,
        warnBeforeExpiryMs: 0,
      } as TlsSettings),
    ).not.toThrow();
  });
});
