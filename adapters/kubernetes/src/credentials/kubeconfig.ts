import { homedir } from "node:os";
import { join, resolve } from "node:path";
import querystring from "node:querystring";
import { DiscoveryError } from "@rollcall/core";
import { looksSecret } from "@rollcall/core/adapter";
import type { CheckedOptions } from "../options.js";
import type { Connection } from "./connection.js";
import type { CredentialFiles, FileUse } from "./credential-files.js";
import type { ExecCredentials, ExecStatus } from "./exec-credentials.js";
import { type Cluster, type Context, type KubeconfigFile, readKubeconfigs, type User } from "./kubeconfig-files.js";

type Fail = (what: string) => never;

/**
 * Server and credentials of a kubeconfig context: token, token file, client certificate, password, or the output of a
 * command. Without the option `kubeconfig`, the files are those of kubectl. If several files define an entry, the first one counts.
 *
 * @throws DiscoveryError `MISCONFIGURED`, naming the file and the fault
 */
export async function kubeconfig(
  name: string,
  files: CredentialFiles,
  exec: ExecCredentials,
  options: Pick<CheckedOptions, "context" | "kubeconfig">,
): Promise<Connection> {
  const paths = options.kubeconfig ?? (process.env.KUBECONFIG || join(homedir(), ".kube", "config"));
  const where = looksSecret(paths) ? "the kubeconfig" : paths;
  const fail = (what: string, file = where): never => {
    throw new DiscoveryError("MISCONFIGURED", `${name}: ${file}: ${what}`, { adapter: name });
  };
  const configs = await readKubeconfigs(files, paths, fail);
  const { context, cluster, user } = choose(configs, options.context, fail);
  if (cluster["proxy-url"]) return fail("proxy-url is not supported; remove it and connect without a proxy.");
  const insecure = cluster["insecure-skip-tls-verify"] ?? undefined;
  // `no` and `"false"` are strings, which would turn the check off.
  if (typeof (insecure ?? false) !== "boolean")
    return fail("insecure-skip-tls-verify is neither true nor false; correct it.");
  const headers = impersonation(user, (what) => fail(`user ${shown(context.user)}: ${what}`));
  const common: Connection = {
    ...serverOf(cluster, (server) => fail(`the server of cluster ${shown(context.cluster)} is not a URL: ${server}.`)),
    ...(user.as && { headers }),
    ...(context.namespace && { namespace: context.namespace }),
    source: `kubeconfig ${where}, user ${shown(context.user ?? "")}${user.as ? ` as ${shown(user.as)}` : ""}`,
  };
  // kubectl reads credentials only for TLS (`ClientConfig` in client-go, `tools/clientcmd/client_config.go`).
  if (common.url.startsWith("http:")) {
    return { ...common, source: `${common.source}, whose credentials are sent only to a server with https://` };
  }
  const named = (field: string, given: string): FileUse => ({
    what: `the file for ${field} in ${where}`,
    advice: "correct the kubeconfig or the file",
    given,
  });
  // Inline data takes precedence over a file, as in kubectl.
  const pem = async <Field extends string>(
    field: Field,
    fields: { readonly [Name in Field | `${Field}-data`]?: string } & InFolder,
  ) => {
    const { [`${field}-data`]: data, [field]: file, folder } = fields as Readonly<Record<string, string | undefined>>;
    if (data) return Buffer.from(data, "base64").toString();
    return file ? files.read(resolve(folder as string, file), named(field, file)) : undefined;
  };
  const ca = await pem("certificate-authority", cluster);
  // kubectl refuses this combination, too.
  if (ca && insecure) {
    return fail(
      "insecure-skip-tls-verify accepts any certificate, although the cluster has a certificate-authority; remove insecure-skip-tls-verify.",
    );
  }
  const token = await tokenOf(user, files, fail, named);
  const hasOwn = token || user["client-certificate"] || user["client-certificate-data"];
  if (!hasOwn && user["auth-provider"]) {
    return fail(
      `user ${shown(context.user)} uses an auth-provider, which kubectl has replaced by exec; use only that.`,
    );
  }
  // Other credentials take precedence, as in kubectl (`UpdateTransportConfig` in client-go's exec plugin).
  const isPrinted = !hasOwn && !user.username && !!user.exec;
  const printed: ExecStatus = !isPrinted
    ? {}
    : await exec.get(user.exec, user.folder, clusterInfo(cluster, ca)).catch((error: Error) => {
        const message = `${name}: ${where}: user ${shown(context.user)}: ${error.message}.`;
        throw new DiscoveryError("MISCONFIGURED", message, { adapter: name, retryable: true, cause: error });
      });
  const connection = {
    ca,
    cert: printed.clientCertificateData ?? (await pem("client-certificate", user)),
    key: printed.clientKeyData ?? (await pem("client-key", user)),
    token: token ?? printed.token,
    servername: cluster["tls-server-name"],
    insecure,
  };
  return {
    ...Object.fromEntries(Object.entries(connection).filter(([, value]) => (value ?? "") !== "")),
    ...(user.username && { auth: `${user.username}:${user.password ?? ""}` }),
    ...common,
    ...(isPrinted && {
      renew: () => {
        exec.forget();
        return kubeconfig(name, files, exec, options);
      },
    }),
  };
}

/** The field `cluster` of `KUBERNETES_EXEC_INFO`; see `ExecClusterToCluster` in client-go (`tools/clientcmd/api`). */
function clusterInfo(cluster: Cluster, ca: string | undefined): object {
  const { extensions } = cluster;
  const extension = extensions?.find(({ name }) => name === "client.authentication.k8s.io/exec")?.extension;
  return {
    server: cluster.server,
    "tls-server-name": cluster["tls-server-name"],
    "insecure-skip-tls-verify": cluster["insecure-skip-tls-verify"],
    "disable-compression": cluster["disable-compression"],
    "certificate-authority-data": ca && Buffer.from(ca).toString("base64"),
    config: extension,
  };
}

/** Base of relative paths. */
interface InFolder {
  readonly folder: string;
}

function choose(configs: readonly KubeconfigFile[], wanted: string | undefined, fail: Fail) {
  const first = <Key extends "cluster" | "context" | "user">(key: Key, name: unknown) => {
    for (const { config, folder } of configs) {
      const entries = [config[`${key}s`] ?? []].flat() as { readonly name?: string; readonly [key: string]: unknown }[];
      const found = entries.find((entry) => entry?.name !== undefined && String(entry.name) === String(name));
      if (found !== undefined) return { ...(found[key] as Cluster & Context & User), folder };
    }
    return fail(`it has no ${key} ${shown(name)}; correct the name or the file.`);
  };
  const chosen = wanted ?? configs.map(({ config }) => config["current-context"]).find(Boolean);
  if (!chosen) return fail("it has no current-context; set one, or set the option context.");
  const context: Context = first("context", chosen);
  const cluster: Cluster & InFolder = first("cluster", context.cluster ?? "");
  const user: User & InFolder = context.user ? first("user", context.user) : { folder: "" };
  return { context, cluster, user };
}

/**
 * The token file takes precedence, because it can be rotated. The inline token is used if the file is unreadable; see
 * `AuthInfo.TokenFile` in client-go (`tools/clientcmd/api/v1/types.go`).
 */
async function tokenOf(
  { token, tokenFile, folder }: User & InFolder,
  files: CredentialFiles,
  fail: Fail,
  named: (field: string, given: string) => FileUse,
): Promise<string | undefined> {
  // YAML parses digits as a number and loses precision.
  if (token && typeof token !== "string") return fail("its token is a number; put quotes around it.");
  if (!tokenFile) return token?.trim();
  const path = resolve(folder, tokenFile);
  const found = await files.find(path, tokenFile);
  const current = (typeof found === "string" && found.trim()) || token?.trim();
  return current || (await files.read(path, named("tokenFile", tokenFile))).trim();
}

/** Separates credentials from the URL, because messages show the URL. */
function serverOf({ server }: Cluster, fail: (shown: string) => never): Pick<Connection, "auth" | "url"> {
  // As in kubectl, a host without a scheme means http, even if the cluster has a CA.
  const url = URL.parse(/^[^/]+\/?$/.test(server ?? "") ? `http://${server}` : (server ?? ""));
  if (url === null || !/^https?:$/.test(url.protocol)) return fail(shown(server));
  const { username, password } = url;
  url.username = url.password = "";
  // A percent sign that begins no escape stays as it is.
  const auth = [username, password].map((part) => querystring.unescape(part)).join(":");
  return { url: url.href.replace(/\/+$/, ""), ...(username && { auth }) };
}

/** Quotes a name for a message, unless it looks like a secret. */
function shown(text: unknown): string {
  return looksSecret(String(text)) ? "(hidden, because it may be a secret)" : JSON.stringify(text);
}

/**
 * The headers for a user that acts as another one; see "User impersonation" in "Authenticating".
 *
 * @param fail throws the error for an invalid field
 */
function impersonation(user: User, fail: (what: string) => never): Record<string, string[]> {
  const headers: Record<string, string[]> = {};
  const add = (field: string, header: string, values: unknown) => {
    if (!Array.isArray(values) || values.some((value) => typeof value !== "string" || /\p{Cc}/u.test(value))) {
      fail(`${field} is invalid; as and as-uid are strings, as-groups is a list, and as-user-extra a map of lists.`);
    }
    if (values.length === 0) return;
    if (!user.as) fail(`${field} requires the field as; add it.`);
    // Node.js writes headers in Latin-1, and the server reads UTF-8.
    headers[`impersonate-${header}`] = values.map((value) => Buffer.from(value).toString("latin1"));
  };
  add("as", "user", user.as ? [user.as] : []);
  add("as-uid", "uid", user["as-uid"] ? [user["as-uid"]] : []);
  add("as-groups", "group", user["as-groups"] ?? []);
  for (const [key, values] of Object.entries(user["as-user-extra"] ?? {})) {
    add("as-user-extra", `extra-${encodeURIComponent(key).replaceAll("(", "%28").replaceAll(")", "%29")}`, values);
  }
  return headers;
}
