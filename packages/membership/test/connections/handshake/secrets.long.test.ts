import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { checkSecret, readSecrets } from "../../../src/secrets.js";

const SECRET = "1bTfsDzM0BNVvRPLqeD9dRg+5PnhRmYFLFOxkMCcbTk=";

function save(contents: string | Uint8Array): string {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-secret-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "Secret 1");
  writeFileSync(file, contents);
  return file;
}

describe("a secret that is the path of a file", () => {
  it.each([
    "/run/secrets/rollcall",
    "/var/run/secrets/rollcall/secret",
    "/Users/anna/.config/rollcall",
    "/run/secrets/ROLLCALL_SECRET",
    "./config/secret.txt",
    "~/secrets/rollcall",
    "C:\\secrets\\rollcall.txt",
    "file:///run/secrets/rollcall",
  ])(
    "a path given as a secret is refused even if the file is missing, and the error shows the right form: %s",
    (path) => {
      for (const secret of [path, Buffer.from(path), [SECRET, path]]) {
        expect(() => checkSecret(secret)).toThrow(/is the path of a file.*\{ file/);
      }
    },
  );

  it("the path of an existing file is refused as a secret, whatever its name", () => {
    expect(() => checkSecret(save(SECRET))).toThrow(/is the path of a file/);
  });

  it("a random secret is not mistaken for a path", () => {
    for (let tries = 0; tries < 3_000; tries++) {
      const random = randomBytes(16 + (tries % 33)).toString("base64");
      expect(() => checkSecret(`/${random.slice(1)}`)).not.toThrow();
    }
  });
});

describe("a secret in a file", () => {
  it.each<[string, string | Uint8Array]>([
    ["alone", SECRET],
    ["with a line break", `${SECRET}\n`],
    ["with a byte order mark and a Windows line break", `\uFEFF${SECRET}\r\n`],
    ["in UTF-16, as Windows PowerShell writes it", Buffer.from(`\uFEFF${SECRET}\r\n`, "utf16le")],
  ])("a secret in a file has the same value %s", async (_, contents) => {
    const file = save(contents);
    expect(() => checkSecret({ file })).not.toThrow();
    expect(await readSecrets({ file })).toEqual([SECRET]);
    expect(await readSecrets(["another secret of the cluster", { file }])).toContain(SECRET);
  });

  it("a secret in UTF-16 without a byte order mark is refused, because it would be another secret", async () => {
    for (const bytes of [Buffer.from(SECRET, "utf16le"), Buffer.from(SECRET, "utf16le").swap16()]) {
      await expect(readSecrets({ file: save(bytes) })).rejects.toMatchObject({
        code: "INVALID_SETTING",
        message: expect.stringContaining("Save it as UTF-8"),
      });
    }
  });

  it("a secret in a file may be any bytes", async () => {
    const bytes = Uint8Array.from({ length: 32 }, (_, at) => 200 - at);
    const [read] = await readSecrets({ file: save(bytes) });
    expect(Buffer.from(read as Uint8Array)).toEqual(Buffer.from(bytes));
  });

  it("a missing file or a weak secret in it is refused without showing the secret", async () => {
    await expect(readSecrets({ file: "/nowhere/secret" })).rejects.toMatchObject({
      code: "INVALID_SETTING",
      message: expect.stringMatching(/settings\.secret\.file cannot be read: .*[/\\]nowhere[/\\]secret/),
    });
    await expect(readSecrets([{ file: save("hunter2\n") }])).rejects.toMatchObject({
      code: "INVALID_SETTING",
      message: expect.stringMatching(/settings\.secret\[0\]\.file names has 7 bytes(?!.*hunter2)/),
    });
    await expect(readSecrets({ file: SECRET })).rejects.not.toThrow(SECRET.slice(0, 8));
  });
});
