import { generateKeyPairSync, randomBytes } from "node:crypto";
import { join } from "node:path";
import { apiServerArguments, LOOPBACK } from "./launch.js";

/** The file with which clients such as `kubectl` reach the demo's API server. */
export const KUBECONFIG = "kubeconfig";

/** The server creates this certificate, which also signs itself. */
const CERTIFICATE = "apiserver.crt";

/**
 * Arguments for a `kube-apiserver` on the loopback interface, which allows the token's owner everything.
 *
 * @param ports the port of the server, then that of its etcd
 */
export function demoApiServerArguments(folder: string, [port, etcd]: readonly number[]): readonly string[] {
  return [
    ...apiServerArguments(folder, Number(port), Number(etcd)),
    // Without an address to advertise, it would look for an interface to other machines.
    ...[`--advertise-address=${LOOPBACK}`, "--endpoint-reconciler-type=none"],
    ...["--authorization-mode=AlwaysAllow", "--service-cluster-ip-range=10.96.0.0/16"],
    // No controller creates service accounts, without which this plugin would reject every pod.
    "--disable-admission-plugins=ServiceAccount",
  ];
}

export function apiServerFiles(folder: string, [port]: readonly number[]): Readonly<Record<string, string>> {
  const token = randomBytes(16).toString("hex");
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const cluster = { server: `https://${LOOPBACK}:${port}`, "certificate-authority": join(folder, CERTIFICATE) };
  const name = "demo";
  const kubeconfig = {
    "current-context": name,
    contexts: [{ name, context: { cluster: name, user: name, namespace: "default" } }],
    clusters: [{ name, cluster }],
    users: [{ name, user: { token } }],
  };
  return {
    "tokens.csv": `${token},demo,1\n`,
    // The server reads EC keys in this form only.
    "accounts.key": privateKey.export({ type: "sec1", format: "pem" }).toString(),
    // JSON is valid YAML.
    [KUBECONFIG]: JSON.stringify(kubeconfig),
  };
}
