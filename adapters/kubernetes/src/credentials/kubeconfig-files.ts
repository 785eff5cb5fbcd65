import { delimiter, dirname, resolve } from "node:path";
import type { CredentialFiles } from "./credential-files.js";
import type { ExecConfig } from "./exec-credentials.js";

export interface Cluster {
  readonly server?: string;
  readonly "certificate-authority"?: string;
  readonly "certificate-authority-data"?: string;
  readonly "insecure-skip-tls-verify"?: boolean;
  readonly "tls-server-name"?: string;
  readonly "proxy-url"?: string;
  /** The adapter never asks for compression. */
  readonly "disable-compression"?: boolean;
  readonly extensions?: readonly { readonly name?: string; readonly extension?: unknown }[] | null;
}

export interface User {
  readonly token?: string;
  readonly tokenFile?: string;
  readonly "client-certificate"?: string;
  readonly "client-certificate-data"?: string;
  readonly "client-key"?: string;
  readonly "client-key-data"?: string;
  readonly exec?: ExecConfig | null;
  readonly "auth-provider"?: unknown;
  readonly username?: string;
  readonly password?: string;
  readonly as?: string;
  readonly "as-uid"?: string;
  readonly "as-groups"?: readonly string[] | null;
  readonly "as-user-extra"?: Readonly<Record<string, readonly string[]>> | null;
}

export interface Context {
  readonly cluster?: string;
  readonly user?: string;
  readonly namespace?: string;
}

export interface Kubeconfig {
  readonly "current-context"?: string | null;
  readonly clusters?: readonly { readonly name?: string; readonly cluster?: Cluster }[] | null;
  readonly users?: readonly { readonly name?: string; readonly user?: User }[] | null;
  readonly contexts?: readonly { readonly name?: string; readonly context?: Context }[] | null;
}

export interface KubeconfigFile {
  readonly config: Kubeconfig;
  /** Base of relative paths in the file. */
  readonly folder: string;
}

const USE = { what: "the kubeconfig", advice: "correct the path, or use the service account if this is a pod" };

/**
 * Reads kubeconfigs as client-go does (`Load` in `tools/clientcmd/loader.go`): missing files are skipped, unless all
 * are missing, and an empty file has no settings.
 *
 * @param paths one path, or several with the system's path delimiter between them
 * @param fail throws the error for an invalid file
 */
export async function readKubeconfigs(
  files: CredentialFiles,
  paths: string,
  fail: (what: string, path: string) => never,
): Promise<KubeconfigFile[]> {
  const found = await Promise.all(
    paths
      .split(delimiter)
      .filter((given) => given !== "")
      .map(async (given) => ({ given, path: resolve(given), text: await files.find(resolve(given), given) })),
  );
  const existing = found.filter(({ text }) => (text as { readonly code?: string }).code !== "ENOENT");
  return Promise.all(
    (existing.length > 0 ? existing : found).map(async ({ given, path, text }) => {
      const contents = typeof text === "string" ? text : await files.read(path, { ...USE, given });
      return { config: await parsed(contents, path, fail), folder: dirname(path) };
    }),
  );
}

async function parsed(text: string, path: string, fail: (what: string, path: string) => never): Promise<Kubeconfig> {
  // Imported on demand, because pods with a service account do not need it.
  const { parseDocument } = await import("yaml");
  const document = parseDocument(text, { uniqueKeys: false, merge: true, prettyErrors: true });
  const [error] = document.errors;
  if (error !== undefined) {
    // The parser's message would quote the file, which has secrets.
    const [{ line, col } = { line: 1, col: 1 }] = error.linePos ?? [];
    fail(`it is not YAML: line ${line}, column ${col} (${error.code.toLowerCase().replaceAll("_", " ")}).`, path);
  }
  const config: unknown = document.toJS() ?? {};
  return typeof config === "object" ? (config as Kubeconfig) : fail("it is not a kubeconfig.", path);
}
