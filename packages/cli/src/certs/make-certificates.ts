import { access, chmod, mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { decodeText } from "@rollcall/core/internal";
import type { Terminal } from "../terminal/terminal.js";
import { Authority } from "./authority.js";
import { type CertsOptions, fileName } from "./certs-options.js";

const AUTHORITY_DAYS = 365;

/** An expected failure. Its message says what to do. */
class CertsError extends Error {}

/** @returns the exit code: 0 if all files are written, 1 if not; on a refusal no file has changed */
export async function makeCertificates(options: CertsOptions, { stdout, stderr }: Terminal): Promise<number> {
  const { days, folder, nodes } = options;
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await refuseToOverwrite(options);
    const { authority, isNew } = await openAuthority(folder, days);
    const untilItExpires = (authority.expires.getTime() - Date.now()) / DAY_MS;
    if (untilItExpires < days) {
      const left = Math.max(0, Math.floor(untilItExpires));
      const why = `the CA in ${folder} expires in ${left} days, before the certificates would`;
      throw new CertsError(`${why}: use a smaller --days, or delete ca.pem and ca.key to create a new CA`);
    }
    const made = await Promise.all(nodes.map(async (names) => ({ names, ...(await authority.issue(names, days)) })));
    if (isNew) {
      await put(join(folder, "ca.key"), authority.files.key);
      await put(join(folder, "ca.pem"), authority.files.certificate);
    }
    for (const { names, certificate, key } of made) {
      await put(join(folder, `${fileName(names)}.key`), key);
      await put(join(folder, `${fileName(names)}.pem`), certificate);
    }
    stdout.write(report(options, isNew));
    return 0;
  } catch (error) {
    const { code, message, path } = error as NodeJS.ErrnoException;
    if (!(error instanceof CertsError) && code === undefined) throw error;
    stderr.write(`rollcall certs: ${code === undefined ? message : `${path ?? folder}: ${message}`}\n`);
    return 1;
  }
}

const DAY_MS = 24 * 60 * 60 * 1_000;

async function refuseToOverwrite({ folder, nodes, overwrite }: CertsOptions): Promise<void> {
  if (overwrite) return;
  const files = nodes.flatMap((names) => [".pem", ".key"].map((ending) => join(folder, fileName(names) + ending)));
  const there = await Promise.all(files.map(isThere));
  const found = files.filter((_, at) => there[at]);
  if (found.length > 0) throw new CertsError(`${found.join(", ")} already exist: use --force to replace them`);
}

async function openAuthority(folder: string, days: number): Promise<{ authority: Authority; isNew: boolean }> {
  const certificateFile = join(folder, "ca.pem");
  const keyFile = join(folder, "ca.key");
  const [hasCertificate, hasKey] = await Promise.all([isThere(certificateFile), isThere(keyFile)]);
  if (!hasCertificate && !hasKey) {
    return {
      authority: await Authority.create("Rollcall try-out authority", Math.max(days, AUTHORITY_DAYS)),
      isNew: true,
    };
  }
  if (!hasCertificate || !hasKey) {
    const [there, missing] = hasKey ? [keyFile, certificateFile] : [certificateFile, keyFile];
    throw new CertsError(`${there} exists, but ${missing} is missing: restore it, or delete ${there} for a new CA`);
  }
  const [certificate, key] = await Promise.all([readPem(certificateFile), readPem(keyFile)]);
  try {
    return { authority: await Authority.open({ certificate, key }), isNew: false };
  } catch (error) {
    const why = `${certificateFile} and ${keyFile} cannot be used as a CA (${(error as Error).message})`;
    throw new CertsError(`${why}: delete them to create a new one`);
  }
}

/** Normalises line ends and the encoding: an editor may have saved the file with CR LF or in UTF-16. */
async function readPem(file: string): Promise<string> {
  const lines = decodeText(await readFile(file)).split(/\s*[\r\n]+\s*/);
  return lines.join("\n");
}

function isThere(file: string): Promise<boolean> {
  return access(file).then(
    () => true,
    () => false,
  );
}

/** Replaces the file atomically, because a running node may read it. Only its owner can read it. */
async function put(file: string, text: string): Promise<void> {
  const unfinished = `${file}.new`;
  await rm(unfinished, { force: true });
  await writeFile(unfinished, text, { mode: 0o600, flag: "wx" });
  // `mode` alone is subject to the umask.
  await chmod(unfinished, 0o600);
  await rename(unfinished, file);
}

function report({ days, folder, nodes }: CertsOptions, isNew: boolean): string {
  const files = nodes.map((names) => `  ${fileName(names)}.pem, ${fileName(names)}.key   for ${names.join(", ")}`);
  const [first = []] = nodes;
  const path = (name: string) => JSON.stringify(resolve(folder, name));
  return `Created in ${folder}, valid for ${days} days:
${files.join("\n")}
  ca.pem   ${isNew ? "the new authority" : "the existing authority"}: copy it to every node
  ca.key   the CA's key: do not copy it to the nodes

Settings for ${first.join(", ")}:

  settings.node.host = ${JSON.stringify(first[0])};
  settings.tls = {
    ca: ${path("ca.pem")},
    certificate: ${path(`${fileName(first)}.pem`)},
    key: ${path(`${fileName(first)}.key`)},
  };
`;
}
