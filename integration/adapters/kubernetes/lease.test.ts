import type { DefinedLease } from "@rollcall/core/lease";
import { type KubernetesLeaseOptions, kubernetesLease } from "@rollcall/kubernetes";
import { describe, expect, it } from "vitest";
import { folder, kubeconfigFile } from "../../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { findServer } from "../../../scripts/lib/server-report.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { findKubectl } from "../../harness/servers/kube-apiserver.ts";
import { run } from "../../harness/servers/run.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { until } from "../../harness/until.ts";
import { survivesForgottenConnections } from "../forgotten-connections.ts";
import { atEnd, once } from "./support/at-end.ts";
import { findKubernetes, realServer } from "./support/real-server.ts";

const programs = await findServer("kubernetes", findKubernetes);
const kubectl = await findServer("kubectl", findKubectl);

const onEnd = atEnd();
const start = once(() => realServer(programs as NonNullable<typeof programs>).start(onEnd));

const LEASES = "apis/coordination.k8s.io/v1/namespaces";
/** A server that has just started takes seconds for its first answers. */
const PATIENT = { ttlMs: IN_TIME_MS, timeoutMs: IN_TIME_MS / 6 };

/** A namespace, and what is done there. */
async function place(onEnd: Cleanup) {
  const { writer, adminToken, ca, port, namespace, server } = await start();
  const where = await namespace();
  const kubeconfig = async (token: string, namespace = where) =>
    kubeconfigFile(await folder(onEnd), { server: `https://127.0.0.1:${port}`, ca, token, namespace });
  const lease = async (options: Partial<KubernetesLeaseOptions> = {}, token = adminToken): Promise<DefinedLease> => {
    const made = kubernetesLease({ service: "orders", kubeconfig: await kubeconfig(token), ...PATIENT, ...options });
    onEnd(() => made[Symbol.asyncDispose]());
    return made;
  };
  const path = `${LEASES}/${where}/leases`;
  return { where, writer, server, lease, path, kubeconfig, adminToken };
}

describe.skipIf(!programs)("a lease in Kubernetes", { concurrent: true, timeout: 3 * IN_TIME_MS }, () => {
  it("is an object that kubectl and other programs can read", async ({ onTestFinished }) => {
    const { lease, writer, path } = await place(onTestFinished);
    const held = await (await lease()).acquire("billing", { owner: "node-1" });
    const { spec, metadata } = await writer.send("GET", `${path}/orders.billing`);
    expect(spec).toMatchObject({ holderIdentity: "node-1", leaseDurationSeconds: 60, leaseTransitions: 0 });
    expect(metadata).toMatchObject({ annotations: { "rollcall/key": "billing", "rollcall/token": `${held?.token}` } });
    await held?.release();
    expect((await writer.send("GET", `${path}/orders.billing`)).spec).not.toHaveProperty("holderIdentity");
  });

  it("keeps a value and its version when another program adds a label", async ({ onTestFinished }) => {
    const { lease, writer, path } = await place(onTestFinished);
    const { values } = await lease();
    const version = await values?.replace("record", "first", { version: undefined });
    const object = await writer.send("GET", `${path}/orders.record`);
    const labels = { team: "shop" };
    await writer.send("PUT", `${path}/orders.record`, { ...object, metadata: { ...Object(object.metadata), labels } });
    await values?.replace("record", "second", { version });
    const { metadata } = await writer.send("GET", `${path}/orders.record`);
    expect(metadata).toMatchObject({ labels, annotations: { "rollcall/value": "second" } });
  });

  it("does not take the 404 of a wrong path for a missing value", async ({ onTestFinished }) => {
    const { adminToken: token, ca, port } = await start();
    const parts = { server: `https://127.0.0.1:${port}/wrong`, ca, token };
    const kubeconfig = await kubeconfigFile(await folder(onTestFinished), parts);
    await using lease = kubernetesLease({ service: "orders", kubeconfig, ...PATIENT });
    await expect(lease.values?.read("record")).rejects.toMatchObject({ code: "INVALID_RESPONSE" });
  });

  it("loses only one request to connections that a router has forgotten", async ({ onTestFinished }) => {
    const { adminToken: token, ca, port } = await start();
    await survivesForgottenConnections(port, async (door) => {
      const parts = { server: `https://127.0.0.1:${door}`, ca, token };
      return kubernetesLease({
        service: "orders",
        kubeconfig: await kubeconfigFile(await folder(onTestFinished), parts),
      });
    });
  });

  it("is taken with the rights of the user in the field as", async ({ onTestFinished }) => {
    const { lease, where: namespace, adminToken: token } = await place(onTestFinished);
    const { port, ca } = await start();
    const as = async (user: object) =>
      kubeconfigFile(await folder(onTestFinished), { server: `https://127.0.0.1:${port}`, ca, token, namespace, user });
    const nobody = await lease({ kubeconfig: await as({ as: "zoë" }) });
    const refusal = { code: "FORBIDDEN", message: expect.stringContaining('User "zoë" cannot get') };
    await expect(nobody.acquire("billing", { owner: "a" })).rejects.toMatchObject(refusal);
    const master = await lease({ kubeconfig: await as({ as: "zoë", "as-groups": ["system:masters"] }) });
    expect(await master.acquire("billing", { owner: "a" })).toBeDefined();
  });

  it("has growing tokens even if an administrator deletes the object", async ({ onTestFinished }) => {
    const { lease, writer, path } = await place(onTestFinished);
    const [a, b] = [await lease(), await lease()];
    const held = await a.acquire("billing", { owner: "a" });
    await writer.send("DELETE", `${path}/orders.billing`);
    const next = await b.acquire("billing", { owner: "b" });
    expect(next?.token).toBeGreaterThan(held?.token as number);
  });

  it("accepts any text as a key", async ({ onTestFinished }) => {
    const { lease } = await place(onTestFinished);
    const [a, b] = [await lease(), await lease()];
    for (const key of ["Room 42/ü", "room 42/ü", "-", ".", "x".repeat(3_000)]) {
      expect(await a.acquire(key, { owner: "a" })).toBeDefined();
      expect(await b.acquire(key, { owner: "b" })).toBeUndefined();
    }
  });

  it("does not believe the times in an object, which come from the clocks of others", async ({ onTestFinished }) => {
    const { lease, writer, path } = await place(onTestFinished);
    const old = "2001-01-01T00:00:00.000000Z";
    const spec = { holderIdentity: "operator", leaseDurationSeconds: 4, acquireTime: old, renewTime: old };
    const body = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", metadata: { name: "orders.billing" }, spec };
    await writer.send("POST", path, body);
    const waiting = await lease();
    const seenAt = performance.now();
    expect(await waiting.acquire("billing", { owner: "a" })).toBeUndefined();
    const acquire = async () => (await waiting.acquire("billing", { owner: "a" })) !== undefined;
    await until(acquire, "the lease is free");
    expect(performance.now() - seenAt).toBeGreaterThan(4_000);
    expect((await writer.send("GET", `${path}/orders.billing`)).spec).toMatchObject({ leaseTransitions: 1 });
  });

  it("says which rule is missing before it is needed", async ({ onTestFinished }) => {
    const { lease, server, where, writer } = await place(onTestFinished);
    const { metadata } = await writer.send("GET", `api/v1/namespaces/${where}/serviceaccounts/default`);
    const account = { namespace: where, name: "default", uid: metadata.uid as string };
    const poor = await lease({}, server.signToken(account, new Date(Date.now() + 600_000)));
    const rule = '{apiGroups: ["coordination.k8s.io"], resources: ["leases"], verbs: ["get", "create", "update"]}';
    const refused = { code: "FORBIDDEN", message: expect.stringContaining(rule) };
    await expect(poor.check?.()).rejects.toMatchObject(refused);
    await expect(poor.acquire("billing", { owner: "a" })).rejects.toMatchObject(refused);
    const nowhere = await lease({ namespace: "nowhere" });
    const advice = { code: "MISCONFIGURED", message: expect.stringContaining("option namespace") };
    await expect(nowhere.check?.()).rejects.toMatchObject(advice);
  });

  it.skipIf(!kubectl)("needs only the Role of the documentation", async ({ onTestFinished }) => {
    const { lease, server, where, kubeconfig, adminToken, writer, path } = await place(onTestFinished);
    const admin = await kubeconfig(adminToken);
    const call = (...args: string[]) => run([kubectl?.path as string, "--kubeconfig", admin, ...args]);
    for (const file of ["rbac.yaml", "lease-rbac.yaml"]) {
      await call("apply", "-f", new URL(`../../../docs/kubernetes/${file}`, import.meta.url).pathname);
    }
    const uid = (await call("get", "serviceaccount", "orders", "-o", "jsonpath={.metadata.uid}")).trim();
    const account = { namespace: where, name: "orders", uid };
    const allowed = await lease({}, server.signToken(account, new Date(Date.now() + 600_000)));
    // The server applies a new role only after some hundred milliseconds.
    const check = () =>
      allowed.check?.().then(
        () => true,
        () => false,
      ) ?? true;
    await until(check, "the role is sufficient");
    expect((await writer.send("GET", path)).items).toEqual([]);
    const held = await allowed.acquire("billing", { owner: "a" });
    expect(held).toBeDefined();
    await held?.release();
    expect((await writer.send("GET", `${path}/orders.billing`)).spec).not.toHaveProperty("holderIdentity");
  });
});
