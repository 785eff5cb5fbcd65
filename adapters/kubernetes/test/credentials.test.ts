import { mkdir, rm, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { inspect } from "node:util";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { stringify } from "yaml";
import { connectionLoader } from "../src/credentials/load-connection.js";
import { checkOptions, type KubernetesDiscoveryOptions } from "../src/options.js";
import { folder, kubeconfigFile, kubeconfigText } from "./support/kubeconfig-file.js";

function load(options: Partial<KubernetesDiscoveryOptions> = {}) {
  return connectionLoader("kubernetes(orders)", checkOptions({ service: "orders", ...options }))();
}

function setEnvironment(variables: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

const IN_POD = { KUBERNETES_SERVICE_HOST: "10.96.0.1", KUBERNETES_SERVICE_PORT: "443" };

async function mounted(): Promise<string> {
  const directory = await folder(onTestFinished);
  for (const file of ["token", "ca.crt", "namespace"]) await writeFile(join(directory, file), `the ${file}\n`);
  return directory;
}

describe("the service account", () => {
  it("the service account is used inside a pod and read for each request", async () => {
    setEnvironment(IN_POD);
    const serviceAccountPath = await mounted();
    const loader = connectionLoader("k", checkOptions({ service: "orders", serviceAccountPath }));
    expect(await loader()).toMatchObject({
      ...{ url: "https://10.96.0.1:443", token: "the token", ca: "the ca.crt\n", namespace: "the namespace" },
    });
    await writeFile(join(serviceAccountPath, "token"), "another");
    expect((await loader()).token).toBe("another");
  });

  it("the service account is used with an IPv6 address", async () => {
    setEnvironment({ ...IN_POD, KUBERNETES_SERVICE_HOST: "fd00:96::1" });
    expect((await load({ serviceAccountPath: await mounted() })).url).toBe("https://[fd00:96::1]:443");
  });

  it("the service account needs no ca.crt and no namespace, as in client-go's rest.InClusterConfig", async () => {
    setEnvironment(IN_POD);
    const serviceAccountPath = await folder(onTestFinished);
    await writeFile(join(serviceAccountPath, "token"), "\uFEFFthe token\r\n");
    const found = await load({ serviceAccountPath });
    expect(found).toMatchObject({ token: "the token" });
    expect(found).not.toHaveProperty("ca");
    expect(found).not.toHaveProperty("namespace");
    setEnvironment({ POD_NAMESPACE: "shop" });
    expect((await load({ serviceAccountPath })).namespace).toBe("shop");
    expect((await load({ serviceAccountPath, namespace: "other" })).namespace).toBe("other");
  });

  it("the service account keeps its last token while the file is replaced", async () => {
    setEnvironment(IN_POD);
    const serviceAccountPath = await mounted();
    const loader = connectionLoader("k", checkOptions({ service: "orders", serviceAccountPath }));
    await loader();
    await writeFile(join(serviceAccountPath, "token"), "");
    expect((await loader()).token).toBe("the token");
    await rm(join(serviceAccountPath, "token"));
    expect((await loader()).token).toBe("the token");
    await writeFile(join(serviceAccountPath, "token"), "another");
    expect((await loader()).token).toBe("another");
  });

  it("the kubeconfig in KUBECONFIG is used in a pod, unless it is missing", async () => {
    const server = { server: "https://k:6443", token: "t", namespace: "shop" };
    const serviceAccountPath = await mounted();
    setEnvironment({ ...IN_POD, KUBECONFIG: await kubeconfigFile(await folder(onTestFinished), server) });
    expect(await load({ serviceAccountPath })).toMatchObject({ url: "https://k:6443", token: "t" });
    setEnvironment({ ...IN_POD, KUBECONFIG: "/nowhere/config" });
    expect((await load({ serviceAccountPath })).token).toBe("the token");
  });

  it("an empty token of the service account is an error that names the file", async () => {
    setEnvironment(IN_POD);
    const serviceAccountPath = await folder(onTestFinished);
    await writeFile(join(serviceAccountPath, "token"), "\n");
    const error = { code: "MISCONFIGURED", retryable: true, message: expect.stringMatching(/[/\\]token is empty/) };
    await expect(load({ serviceAccountPath })).rejects.toMatchObject(error);
  });

  it("a service account that is not mounted is an error with the likely cause", async () => {
    setEnvironment(IN_POD);
    await expect(load({ serviceAccountPath: "/nowhere" })).rejects.toMatchObject({
      ...{
        code: "MISCONFIGURED",
        retryable: true,
        message: expect.stringMatching(/[/\\]nowhere.*automountServiceAccountToken/),
      },
    });
  });
});

describe("kubeconfigs", () => {
  it("KUBECONFIG is used outside a pod, and the option kubeconfig overrides the service account", async () => {
    setEnvironment({ KUBERNETES_SERVICE_HOST: "" });
    const directory = await folder(onTestFinished);
    const file = await kubeconfigFile(directory, { server: "https://k:6443/prefix/", token: "t", namespace: "shop" });
    setEnvironment({ KUBECONFIG: file });
    const expected = { url: "https://k:6443/prefix", token: "t", namespace: "shop" };
    expect(await load()).toMatchObject(expected);
    setEnvironment(IN_POD);
    expect(await load({ kubeconfig: file })).toMatchObject(expected);
    expect(await load({ context: "here" })).toMatchObject(expected);
  });

  it("the first of several kubeconfigs that defines an entry counts", async () => {
    const directory = await folder(onTestFinished);
    const [one, two] = [join(directory, "one"), join(directory, "two")];
    await writeFile(one, stringify({ "current-context": "c", users: [{ name: "me", user: { token: "first" } }] }));
    await writeFile(
      two,
      stringify({
        contexts: [{ name: "c", context: { cluster: "it", user: "me" } }],
        clusters: [{ name: "it", cluster: { server: "https://127.0.0.1:8001" } }],
        users: [{ name: "me", user: { token: "second" } }],
      }),
    );
    expect(await load({ kubeconfig: one + delimiter + two })).toMatchObject({
      url: "https://127.0.0.1:8001",
      token: "first",
    });
  });

  it("missing files in KUBECONFIG are skipped and empty ones ignored, as in kubectl", async () => {
    setEnvironment({ KUBERNETES_SERVICE_HOST: "" });
    const directory = await folder(onTestFinished);
    const file = await kubeconfigFile(directory, { server: "https://k:6443", token: "t" });
    const [gone, empty, comment] = ["gone", "empty", "comment"].map((name) => join(directory, name)) as [
      string,
      string,
      string,
    ];
    await writeFile(empty, "");
    await writeFile(comment, "# moved\r\n");
    for (const files of [
      [gone, file],
      [file, gone],
      [empty, file],
      [comment, gone, file],
      ["", file, ""],
    ]) {
      setEnvironment({ KUBECONFIG: files.join(delimiter) });
      expect(await load()).toMatchObject({ url: "https://k:6443", token: "t" });
    }
    setEnvironment({ KUBECONFIG: [gone, `${gone}-too`].join(delimiter) });
    await expect(load()).rejects.toMatchObject({ code: "MISCONFIGURED", message: expect.stringContaining(gone) });
    setEnvironment({ KUBECONFIG: [directory, file].join(delimiter) });
    await expect(load()).rejects.toMatchObject({ code: "MISCONFIGURED", message: expect.stringContaining("EISDIR") });
  });

  it("the tokenFile of a kubeconfig takes precedence over its token, unless it is empty", async () => {
    const directory = await folder(onTestFinished);
    const file = join(directory, "token");
    for (const token of ["stale", ""]) {
      const parts = { server: "https://k:6443", user: { token, tokenFile: "token" } };
      const loader = connectionLoader(
        "k",
        checkOptions({ service: "orders", kubeconfig: await kubeconfigFile(directory, parts) }),
      );
      await rm(file, { force: true });
      if (token) expect((await loader()).token).toBe("stale");
      else await expect(loader()).rejects.toMatchObject({ code: "MISCONFIGURED" });
      for (const current of ["one", "two"]) {
        await writeFile(file, `${current}\n`);
        expect((await loader()).token).toBe(current);
      }
      await writeFile(file, "");
      expect((await loader()).token).toBe("two");
    }
  });

  it.each<[string, (text: string) => string | Buffer]>([
    ["a byte order mark", (text) => `\uFEFF${text}`],
    ["line breaks of Windows", (text) => text.replaceAll("\n", "\r\n")],
    ["UTF-16, as PowerShell on Windows writes it", (text) => Buffer.from(`\uFEFF${text}`, "utf16le")],
    ["blanks at the ends of lines", (text) => text.replaceAll("\n", "  \n")],
    ["quotes", (text) => text.replace(/: (\S+)\n/g, ': "$1"\n')],
  ])("a kubeconfig with %s is read, and so are the files in it", async (_, written) => {
    const directory = await folder(onTestFinished);
    const parts = { server: "https://K8s.example.org:6443", user: { tokenFile: "token", "client-key": "key" } };
    await writeFile(join(directory, "kubeconfig"), written(stringify(JSON.parse(kubeconfigText(parts)))));
    await writeFile(join(directory, "token"), written("the-token\n"));
    await writeFile(join(directory, "key"), written("-----BEGIN X-----\n"));
    const found = await load({ kubeconfig: join(directory, "kubeconfig") });
    expect(found).toMatchObject({ url: "https://k8s.example.org:6443", token: "the-token" });
    expect(found.key).toMatch(/^-----BEGIN X-----\s*$/);
  });

  it("a password in the server's URL is used and not shown", async () => {
    const directory = await folder(onTestFinished);
    const kubeconfig = await kubeconfigFile(directory, { server: "https://me:hu%40sh%@k:6443" });
    expect(await load({ kubeconfig })).toMatchObject({ url: "https://k:6443", auth: "me:hu@sh%" });
  });

  it.each<[string, string, Partial<KubernetesDiscoveryOptions>]>([
    ["in an invalid URL", kubeconfigText({ server: "me:hush-hush@k:port" }), {}],
    ["in a file that is not YAML", 'users: [{ user: { token: hush-hush } }]\n"hush-hush": [', {}],
    ["in place of a path", kubeconfigText({ server: "https://k", user: { tokenFile: "hush-hush" } }), {}],
    ["in place of a key file", kubeconfigText({ server: "https://k", user: { "client-key": "hush-hush" } }), {}],
    ["in place of a context", kubeconfigText({ server: "https://k" }), { context: "token:\n  hush-hush" }],
    [
      "that is a number",
      kubeconfigText({ server: "https://k" }).replace('"user":{}', '"user":{"token":777777777}'),
      {},
    ],
  ])("an error about a kubeconfig does not show a secret %s", async (_, text, options) => {
    const kubeconfig = join(await folder(onTestFinished), "kubeconfig");
    await writeFile(kubeconfig, text);
    const error: unknown = await load({ kubeconfig, ...options }).catch((thrown) => thrown);
    expect(error).toMatchObject({ code: "MISCONFIGURED" });
    expect(inspect(error, { depth: 9, showHidden: true })).not.toMatch(/hush|777777777/);
  });

  it("the content of a kubeconfig is rejected as the option kubeconfig, and not shown", () => {
    for (const kubeconfig of ["users:\n- user: { token: hush }", '{"users":[{"user":{"token":"hush"}}]}']) {
      expect(() => checkOptions({ service: "orders", kubeconfig })).toThrow(
        expect.objectContaining({ code: "INVALID_OPTION", message: expect.not.stringContaining("hush") }),
      );
    }
  });

  it("paths in a kubeconfig are relative to its folder, and their files are read for each request", async () => {
    const directory = await folder(onTestFinished);
    await mkdir(join(directory, "pki"));
    for (const file of ["ca", "cert", "key", "token"]) await writeFile(join(directory, "pki", file), `${file} 1`);
    const kubeconfig = await kubeconfigFile(directory, {
      server: "https://k:6443",
      cluster: { "certificate-authority": "pki/ca", "tls-server-name": "kubernetes" },
      user: { "client-certificate": "pki/cert", "client-key": "pki/key", tokenFile: "pki/token" },
    });
    const loader = connectionLoader("k", checkOptions({ service: "orders", kubeconfig }));
    const expected = { ca: "ca 1", cert: "cert 1", key: "key 1", servername: "kubernetes" };
    expect(await loader()).toMatchObject({ ...expected, token: "token 1" });
    await writeFile(join(directory, "pki", "token"), "token 2");
    expect(await loader()).toMatchObject({ ...expected, token: "token 2" });
  });

  it("insecure-skip-tls-verify turns off the check of the certificate", async () => {
    const parts = { server: "https://k:6443", cluster: { "insecure-skip-tls-verify": true } };
    const kubeconfig = await kubeconfigFile(await folder(onTestFinished), parts);
    expect(await load({ kubeconfig })).toMatchObject({ insecure: true });
  });

  it.each<[string, string, RegExp]>([
    ["that is not YAML", "a: [", /is not YAML/],
    ["that is a string", "hello", /is not a kubeconfig/],
    ["without a current context", "{}", /no current-context.*option context/],
    ["without the context", '{"current-context": "x"}', /no context "x"/],
    ["without a URL", kubeconfigText({ server: "k:port" }), /is not a URL: "k:port"/],
    [
      "with an auth-provider",
      kubeconfigText({ server: "https://k", user: { "auth-provider": {} } }),
      /use exec|by exec/,
    ],
    ["with a proxy", kubeconfigText({ server: "https://k", cluster: { "proxy-url": "http://p" } }), /proxy-url/],
    ["with a missing token file", kubeconfigText({ server: "https://k", user: { tokenFile: "pki/t" } }), /pki[/\\]t/],
  ])("a kubeconfig %s is an error that names the fault", async (_, text, said) => {
    const kubeconfig = join(await folder(onTestFinished), "kubeconfig");
    await writeFile(kubeconfig, text);
    const error = { code: "MISCONFIGURED", message: expect.stringMatching(said) };
    await expect(load({ kubeconfig })).rejects.toMatchObject(error);
    await expect(load({ kubeconfig })).rejects.toMatchObject({
      message: expect.stringContaining("kubernetes(orders): "),
    });
  });

  it("a missing kubeconfig is a retryable error", async () => {
    const error = { code: "MISCONFIGURED", retryable: true, message: expect.stringContaining(join("/nowhere/config")) };
    await expect(load({ kubeconfig: "/nowhere/config" })).rejects.toMatchObject(error);
  });
});
