import { generateKeyPairSync, sign } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { get } from "node:https";
import { join } from "node:path";
import { apiServerArguments, ISSUER } from "../../../packages/cli/src/demo/registry/launch.ts";
import type { CertificateFiles } from "../certificates.ts";
import { freePort } from "../ports.ts";
import type { EtcdServer } from "./etcd.ts";
import { type FindProgramOptions, findProgram, type Program } from "./find-program.ts";
import type { GoTool } from "./install/go-tools.ts";
import { answers, ServerProcess } from "./server-process.ts";

/** The version of Kubernetes. Its parts are modules with the same version, except for a leading 0. */
const VERSION = "1.34.3";
/** Parts that its go.mod replaces by local folders, which do not exist when it is fetched as a module. */
const PARTS = [
  ...["api", "apiextensions-apiserver", "apimachinery", "apiserver", "cli-runtime", "client-go", "cloud-provider"],
  ...["cluster-bootstrap", "code-generator", "component-base", "component-helpers", "controller-manager", "cri-api"],
  ...["cri-client", "csi-translation-lib", "dynamic-resource-allocation", "endpointslice", "externaljwt", "kms"],
  ...["kube-aggregator", "kube-controller-manager", "kube-proxy", "kube-scheduler", "kubectl", "kubelet", "metrics"],
  ...["mount-utils", "pod-security-admission", "sample-apiserver"],
];

function goTool(name: "kube-apiserver" | "kubectl"): GoTool {
  const [major, minor] = VERSION.split(".");
  // kubectl rejects servers without a valid version.
  const stamps = [`gitVersion=v${VERSION}`, `gitMajor=${major}`, `gitMinor=${minor}`];
  return {
    name,
    module: "k8s.io/kubernetes",
    version: `v${VERSION}`,
    requires: PARTS.map((part) => `k8s.io/${part}@v0.${VERSION.slice(2)}`),
    package: `k8s.io/kubernetes/cmd/${name}`,
    linkerFlags: stamps.map((stamp) => `-X k8s.io/component-base/version.${stamp}`).join(" "),
  };
}

/** @throws Error if the API server is not available, with the reason */
export function findKubeApiServer(options?: FindProgramOptions): Promise<Program> {
  const sources = { conda: `kubernetes-server=${VERSION}`, go: goTool("kube-apiserver") };
  return findProgram({ program: "kube-apiserver", versionArguments: ["--version"], ...sources }, options);
}

/** @throws Error if kubectl is not available, with the reason */
export function findKubectl(options?: FindProgramOptions): Promise<Program> {
  const sources = { conda: `kubernetes-client=${VERSION}`, go: goTool("kubectl") };
  return findProgram({ program: "kubectl", versionArguments: ["version", "--client"], ...sources }, options);
}

export interface KubeApiServerOptions {
  /** The etcd server for its data. Several API servers may share it. */
  readonly etcd: EtcdServer;
  /** The port of a proxy in front of etcd. */
  readonly etcdPort?: number;
  /** The server's certificate. */
  readonly certificate: CertificateFiles;
  /** The file with the authority of accepted client certificates. */
  readonly clientAuthorityFile?: string;
  /** Further flags. */
  readonly flags?: readonly string[];
}

/** Logs each external request to list or watch the resources that the adapter uses. */
const AUDIT_POLICY = {
  apiVersion: "audit.k8s.io/v1",
  kind: "Policy",
  omitStages: ["ResponseStarted", "ResponseComplete", "Panic"],
  rules: [
    { level: "None", users: ["system:apiserver"] },
    {
      level: "Metadata",
      verbs: ["list", "watch"],
      resources: [
        { group: "discovery.k8s.io", resources: ["endpointslices"] },
        { group: "", resources: ["pods"] },
      ],
    },
    { level: "None" },
  ],
};

/** An API server without the other parts of Kubernetes, so no component runs pods or writes EndpointSlices. */
export class KubeApiServer implements AsyncDisposable {
  /** The token of a user with all permissions. */
  readonly adminToken = "the-administrator";
  readonly port: number;
  readonly process: ServerProcess;
  readonly #etcd: EtcdServer;
  readonly #signingKey: string;
  readonly #auditLog: string;

  private constructor(
    process: ServerProcess,
    port: number,
    etcd: EtcdServer,
    { signingKey, auditLog }: { signingKey: string; auditLog: string },
  ) {
    this.process = process;
    this.port = port;
    this.#etcd = etcd;
    this.#signingKey = signingKey;
    this.#auditLog = auditLog;
  }

  static async start(program: Program, options: KubeApiServerOptions): Promise<KubeApiServer> {
    const { etcd, certificate, clientAuthorityFile, flags = [] } = options;
    const port = await freePort();
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const signingKey = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
    let auditLog = "";
    const process = await ServerProcess.start("kube-apiserver", async (folder) => {
      const policyFile = join(folder, "audit-policy.json");
      auditLog = join(folder, "audit.log");
      await writeFile(policyFile, JSON.stringify(AUDIT_POLICY));
      await writeFile(join(folder, "accounts.key"), signingKey);
      await writeFile(join(folder, "tokens.csv"), 'the-administrator,admin,1,"system:masters"\n');
      return {
        command: [
          program.path,
          ...apiServerArguments(folder, port, options.etcdPort ?? etcd.port),
          ...["--authorization-mode=RBAC", "--service-cluster-ip-range=10.96.0.0/16,fd00:96::/108"],
          ...[`--tls-cert-file=${certificate.certificateFile}`, `--tls-private-key-file=${certificate.keyFile}`],
          ...[`--audit-policy-file=${policyFile}`, `--audit-log-path=${auditLog}`],
          ...(clientAuthorityFile === undefined ? [] : [`--client-ca-file=${clientAuthorityFile}`]),
          ...flags,
        ],
        ready: (_child, signal) => answers(() => ready(port, signal), signal),
      };
    });
    return new KubeApiServer(process, port, etcd, { signingKey, auditLog });
  }

  /**
   * Signs a token for a service account with any expiry. The server itself only issues tokens for at least ten
   * minutes. It accepts a token for one minute after its expiry.
   */
  signToken(
    account: { readonly namespace: string; readonly name: string; readonly uid: string },
    expires: Date,
  ): string {
    const { namespace, name, uid } = account;
    const seconds = (date: Date) => Math.floor(date.getTime() / 1000);
    const begun = seconds(expires) - 3600;
    const claims = {
      iss: ISSUER,
      aud: [ISSUER],
      sub: `system:serviceaccount:${namespace}:${name}`,
      iat: begun,
      nbf: begun,
      exp: seconds(expires),
      "kubernetes.io": { namespace, serviceaccount: { name, uid } },
    };
    const part = (content: object) => Buffer.from(JSON.stringify(content)).toString("base64url");
    const content = `${part({ alg: "RS256" })}.${part(claims)}`;
    return `${content}.${sign("sha256", Buffer.from(content), this.#signingKey).toString("base64url")}`;
  }

  /**
   * The number of requests to list or watch pods or EndpointSlices, including failed ones. TLS hides them from
   * proxies.
   */
  async requests(): Promise<number> {
    return (await readFile(this.#auditLog, "utf8")).split("\n").length - 1;
  }

  /** Makes etcd discard its history. */
  async compact(): Promise<void> {
    const { header } = await this.#ask("range", { key: "AA==" });
    await this.#ask("compaction", { revision: header?.revision, physical: true });
  }

  /** Does not stop etcd, which belongs to the caller. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }

  async #ask(what: string, question: object): Promise<{ header?: { revision?: string } }> {
    const url = `http://127.0.0.1:${this.#etcd.port}/v3/kv/${what}`;
    const response = await fetch(url, { method: "POST", body: JSON.stringify(question) });
    if (!response.ok) throw new Error(`etcd did not ${what}: ${await response.text()}`);
    return (await response.json()) as { header?: { revision?: string } };
  }
}

/** Does not verify the certificate. */
function ready(port: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const options = { rejectUnauthorized: false, agent: false, signal } as const;
    get(`https://127.0.0.1:${port}/readyz`, options, (response) => {
      response.resume();
      if (response.statusCode === 200) resolve();
      else reject(new Error(`The server is not ready: ${response.statusCode}`));
    }).on("error", reject);
  });
}
