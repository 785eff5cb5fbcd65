import { expect, it, onTestFinished } from "vitest";
import { CredentialFiles } from "../src/credentials/credential-files.js";
import type { ExecCredentials } from "../src/credentials/exec-credentials.js";
import { kubeconfig } from "../src/credentials/kubeconfig.js";
import { folder, type KubeconfigParts, kubeconfigFile } from "./support/kubeconfig-file.js";

const SERVER = "https://api.test";
const EXEC = { command: "login" };

/** The command of a user prints a token with the number of times that it was rejected. */
async function load(parts: Partial<KubeconfigParts>) {
  const clusters: unknown[] = [];
  let rejections = 0;
  const exec = {
    async get(_command: unknown, _folder: string, cluster: unknown) {
      clusters.push(cluster);
      return { token: `printed-${rejections}` };
    },
    forget: () => rejections++,
  } as unknown as ExecCredentials;
  const file = await kubeconfigFile(await folder(onTestFinished), { server: SERVER, ...parts });
  const { source, ...connection } = await kubeconfig("k8s", new CredentialFiles("k8s"), exec, { kubeconfig: file });
  return { clusters, connection, source };
}

it.each<[object, object]>([
  [{ token: " own\n" }, { token: "own" }],
  [{ username: "me", password: "sesame" }, { auth: "me:sesame" }],
  [{ username: "me" }, { auth: "me:" }],
  [
    { "client-certificate-data": btoa("cert"), "client-key-data": btoa("key") },
    { cert: "cert", key: "key" },
  ],
  [{ token: "own", "auth-provider": { name: "gcp" } }, { token: "own" }],
])("the credentials %j take precedence over a command", async (user, credentials) => {
  const { clusters, connection } = await load({ user: { ...user, exec: EXEC } });
  expect([connection, clusters]).toStrictEqual([{ url: SERVER, ...credentials }, []]);
});

it("a command learns the cluster, and runs again when its credentials are renewed", async () => {
  const extensions = [
    { name: "other", extension: 1 },
    { name: "client.authentication.k8s.io/exec", extension: { audience: "a" } },
  ];
  const cluster = { "tls-server-name": "inner", "disable-compression": true, "insecure-skip-tls-verify": false };
  const { clusters, connection } = await load({ ca: "ca", cluster: { ...cluster, extensions }, user: { exec: EXEC } });
  expect(connection).toMatchObject({ token: "printed-0", ca: "ca", servername: "inner", insecure: false });
  expect(clusters).toEqual([
    { ...cluster, server: SERVER, "certificate-authority-data": btoa("ca"), config: { audience: "a" } },
  ]);
  expect(await connection.renew?.()).toMatchObject({ token: "printed-1" });
});

it("a user that acts as another one has the headers of impersonation, in UTF-8", async () => {
  const user = {
    as: "jö",
    "as-uid": "7",
    "as-groups": ["a", "b"],
    "as-user-extra": { "acme.test/(p)": ["c"], none: [] },
  };
  const { connection, source } = await load({ user });
  expect(connection.headers).toEqual({
    "impersonate-user": ["jÃ¶"],
    "impersonate-uid": ["7"],
    "impersonate-group": ["a", "b"],
    "impersonate-extra-acme.test%2F%28p%29": ["c"],
  });
  expect(source).toMatch(/user "me" as "jö"$/);
});

it.each<[Partial<KubeconfigParts>, string]>([
  [{ user: { as: 7 } }, 'user "me": as is invalid'],
  [{ user: { as: "a", "as-groups": "b" } }, "as-groups is invalid"],
  [{ user: { as: "a", "as-user-extra": { b: ["c", "d\n"] } } }, "as-user-extra is invalid"],
  [{ user: { "as-uid": "7" } }, "as-uid requires the field as"],
  [{ cluster: { "insecure-skip-tls-verify": "no" } }, "neither true nor false"],
  [{ ca: "ca", cluster: { "insecure-skip-tls-verify": true } }, "remove insecure-skip-tls-verify"],
  [{ server: "ftp://api.test" }, 'cluster "it" is not a URL: "ftp://api.test"'],
])("a kubeconfig with %j is refused", async (parts, part) => {
  const message = expect.stringContaining(part);
  await expect(load(parts)).rejects.toMatchObject({ code: "MISCONFIGURED", adapter: "k8s", message });
});

it.each([
  ["api.test:8080", "http://api.test:8080"],
  ["api.test/", "http://api.test"],
  ["http://api.test/proxy//", "http://api.test/proxy"],
])("the server %s is %s, and gets no credentials without TLS", async (server, url) => {
  expect((await load({ server, token: "own" })).connection).toStrictEqual({ url });
});
