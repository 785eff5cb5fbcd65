/**
 * What starts a registry on the loopback interface. The integration tests start theirs with this file, too. Node.js
 * loads it for them without a build, so it imports no other file.
 */
import { accessSync, constants } from "node:fs";
import { delimiter, join } from "node:path";

export const LOOPBACK = "127.0.0.1";
/** The issuer of the tokens of service accounts. */
export const ISSUER = "https://kubernetes.default.svc";

/** @param cluster the peer URLs of all members, as `name=url,name=url` */
export function etcdArguments(folder: string, url: string, peerUrl: string, cluster: string): string[] {
  return [
    ...["--data-dir", join(folder, "data"), "--listen-client-urls", url, "--advertise-client-urls", url],
    ...["--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl, "--initial-cluster", cluster],
  ];
}

/** An agent that listens on these ports alone. */
export function consulConfiguration(ports: Readonly<Record<string, number | undefined>>): object {
  const closed = { serf_wan: -1, dns: -1, grpc: -1, grpc_tls: -1 };
  return { bind_addr: LOOPBACK, ports: { ...closed, ...ports }, disable_update_check: true };
}

/** A `kube-apiserver` that reads `tokens.csv` and `accounts.key` in the folder. */
export function apiServerArguments(folder: string, port: number, etcdPort: number): string[] {
  const key = join(folder, "accounts.key");
  return [
    ...[`--etcd-servers=http://${LOOPBACK}:${etcdPort}`, `--bind-address=${LOOPBACK}`, `--secure-port=${port}`],
    ...[`--cert-dir=${folder}`, `--token-auth-file=${join(folder, "tokens.csv")}`],
    ...[`--service-account-issuer=${ISSUER}`, `--service-account-key-file=${key}`],
    `--service-account-signing-key-file=${key}`,
  ];
}

/** BIND with the file `named.conf` in the folder. */
export function nameServerArguments(folder: string): string[] {
  return ["-g", "-n", "1", "-c", join(folder, "named.conf")];
}

/** A BIND configuration with a zone in the file `zone.db`. Any local process may update it. */
export function nameServerConfiguration(folder: string, port: number, zone: string, furtherOptions = ""): string {
  return `options {
  directory ${JSON.stringify(folder)};
  pid-file none;
  session-keyfile none;
  listen-on port ${port} { ${LOOPBACK}; };
  listen-on-v6 { none; };
  recursion no;
  dnssec-validation no;
  ${furtherOptions}
};
controls { };
zone "${zone}" { type primary; file "zone.db"; allow-update { ${LOOPBACK}; }; notify no; };
`;
}

/** The file of a program; undefined if no folder of the path has it. */
export function onPath(program: string, path = process.env.PATH ?? ""): string | undefined {
  const files = path.split(delimiter).map((folder) => join(folder, program));
  return files.find((file) => {
    try {
      accessSync(file, constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
