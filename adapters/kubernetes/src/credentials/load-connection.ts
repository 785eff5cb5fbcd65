import type { AccessOptions } from "../options.js";
import type { LoadConnection } from "./connection.js";
import { CredentialFiles } from "./credential-files.js";
import { ExecCredentials } from "./exec-credentials.js";
import { kubeconfig } from "./kubeconfig.js";
import { isInCluster, serviceAccount } from "./service-account.js";

/** Chooses the service account or a kubeconfig, by the options and the environment, each time it is called. */
export function connectionLoader(name: string, options: AccessOptions): LoadConnection & Disposable {
  const files = new CredentialFiles(name);
  const exec = new ExecCredentials();
  const load = async () => {
    const { kubeconfig: given, context } = options;
    const isFromAccount = given === undefined && context === undefined && isInCluster();
    return isFromAccount ? serviceAccount(files, options) : kubeconfig(name, files, exec, options);
  };
  return Object.assign(load, { [Symbol.dispose]: () => exec.close() });
}
