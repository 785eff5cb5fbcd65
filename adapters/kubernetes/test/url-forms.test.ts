import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { delimiter, join } from "node:path";
import { backendFromUrl, discoveryFromUrl } from "@rollcall/core";
import { expect, it, onTestFinished, vi } from "vitest";
import { HIDDEN, testUrlForms } from "../../../packages/core/test/support/url-forms.js";
import { kubernetesAdapter } from "../src/index.js";
import { folder, kubeconfigText } from "./support/kubeconfig-file.js";

const INSECURE = { "insecure-skip-tls-verify": true };
const KUBECONFIGS = {
  "bare.yaml": {},
  "shop.yaml": { namespace: "shop" },
  "default.yaml": { namespace: "default" },
  "named.yaml": { ca: "pem", cluster: { "tls-server-name": "kubernetes" } },
  "insecure.yaml": { cluster: INSECURE },
  "insecure-ca.yaml": { ca: "pem", cluster: INSECURE },
  "insecure-ca-file.yaml": { cluster: { ...INSECURE, "certificate-authority": "ca.crt" } },
  "proxy.yaml": { cluster: { "proxy-url": `http://me:${HIDDEN}@proxy.test` } },
};

/**
 * Makes lookups, because the adapter reads its credentials only then, and returns the description of the query. The
 * server closes each connection. Paths are relative to a folder with the files above, and with a service account of the
 * namespace `staging`.
 */
async function lookUp(url: string): Promise<string | undefined> {
  await using server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const directory = await folder(onTestFinished);
  const files = { token: HIDDEN, namespace: "staging\n", "ca.crt": "pem" };
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);
  for (const [name, parts] of Object.entries(KUBECONFIGS)) {
    const text = kubeconfigText({ server: `https://127.0.0.1:${port}`, token: HIDDEN, ...parts });
    await writeFile(join(directory, name), text);
  }
  const inFolder = (text: string) => text.replace(/[\w-]+\.yaml/g, (name) => join(directory, name));
  vi.stubEnv("KUBECONFIG", inFolder(process.env.KUBECONFIG ?? ""));
  vi.stubEnv("KUBERNETES_SERVICE_PORT", String(port));
  const whole = `${inFolder(url)}${url.includes("?") ? "&" : "?"}serviceAccountPath=${directory}`;
  const discovery = discoveryFromUrl(whole, [kubernetesAdapter]);
  onTestFinished(() => discovery[Symbol.asyncDispose]?.());
  // A node repeats a lookup that has failed, so a refusal has to last.
  await discovery.lookup().catch(() => {});
  await discovery.lookup().catch((error) => {
    if (error.code !== "UNAVAILABLE") throw error;
  });
  return discovery.describeQuery?.();
}

const inPod = (KUBECONFIG: string, POD_NAMESPACE = "") => ({
  KUBERNETES_SERVICE_HOST: "127.0.0.1",
  KUBECONFIG,
  POD_NAMESPACE,
});
const outside = (KUBECONFIG: string) => ({ KUBERNETES_SERVICE_HOST: "", KUBECONFIG });
const DEFAULT_NAMESPACE =
  'would use the namespace default, and not that of its pod. To keep the present leases, set the option namespace to "default"';
const ANY_CERTIFICATE = "although the cluster has a certificate-authority; remove insecure-skip-tls-verify";

testUrlForms("a lookup in Kubernetes", lookUp, [
  { url: "k8s:orders", env: inPod("") },
  { url: "k8s:orders", env: inPod("", "shop") },
  { url: "k8s:orders", env: inPod("missing.yaml") },
  { url: "k8s:orders", env: inPod("shop.yaml") },
  { url: "k8s:orders", env: inPod("default.yaml") },
  { url: "k8s:orders", env: inPod("bare.yaml", "default") },
  { url: "k8s:default/orders", env: inPod("bare.yaml") },
  { url: "k8s:orders", env: outside("bare.yaml") },
  { url: "k8s:orders", env: outside("named.yaml") },
  { url: "k8s:orders", env: outside("insecure.yaml") },
  { url: "k8s:orders", env: outside(`missing.yaml${delimiter}shop.yaml`) },
  { url: "k8s:orders", env: inPod("bare.yaml"), refused: DEFAULT_NAMESPACE },
  { url: "k8s:orders", env: inPod("bare.yaml", HIDDEN), refused: DEFAULT_NAMESPACE },
  { url: "k8s:orders?kubeconfig=bare.yaml", env: inPod(""), refused: DEFAULT_NAMESPACE },
  { url: "k8s:orders", env: outside("insecure-ca.yaml"), refused: ANY_CERTIFICATE },
  { url: "k8s:orders", env: outside("insecure-ca-file.yaml"), refused: ANY_CERTIFICATE },
  { url: "k8s:orders", env: inPod('"shop.yaml"'), refused: "has quotes around it, so this node would use the pod's" },
  { url: "k8s:orders", env: inPod("shop.yaml "), refused: "KUBECONFIG has white space around it" },
  { url: "k8s:orders", env: outside(`shop.yaml${delimiter} bare.yaml`), refused: "would use only the other files" },
  { url: "k8s:orders", env: outside("proxy.yaml"), refused: "proxy-url is not supported" },
  { url: "k8s:orders?context=other", env: outside("shop.yaml"), refused: 'it has no context "other"' },
]);

testUrlForms("backendFromUrl", (url) => backendFromUrl(url, [kubernetesAdapter]), [
  { url: '"kubernetes://shop/orders?portName=cluster"\r' },
  { url: "k8s:shop?labelSelector=app%3Dorders" },
  { url: "k8s:orders.shop", from: "gRPC", refused: "service must be a service's name" },
  { url: "k8s:shop/orders?namespace=other", refused: "contradicts" },
  { url: "k8s:shop/orders?insecure=true", refused: "has no option insecure" },
]);

it("a pod whose kubeconfig names no namespace keeps its leases with the option that the refusal names", async () => {
  for (const [name, value] of Object.entries(inPod("bare.yaml"))) vi.stubEnv(name, value);
  expect(await lookUp("k8s:orders?namespace=default")).toContain("in the namespace default");
});
