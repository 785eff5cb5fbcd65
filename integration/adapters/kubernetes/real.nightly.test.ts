import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { kubernetesDiscovery } from "@rollcall/kubernetes";
import { describe, expect, it, vi } from "vitest";
import { parse } from "yaml";
import { folder, kubeconfigFile } from "../../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { PODS, pod, running, SLICES, slice } from "../../../adapters/kubernetes/test/support/objects.ts";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { Authority } from "../../harness/certificates.ts";
import { findKubectl } from "../../harness/servers/kube-apiserver.ts";
import { run } from "../../harness/servers/run.ts";
import { until } from "../../harness/until.ts";
import { atEnd, once } from "./support/at-end.ts";
import { endpoint } from "./support/behaviour.ts";
import { findKubernetes, realServer } from "./support/real-server.ts";
import { failureOf, RegistryFixture } from "./support/registry-fixture.ts";

const programs = await findServer("kubernetes", findKubernetes);
const kubectl = await findServer("kubectl", findKubectl);

const onEnd = atEnd();
const start = once(() => realServer(programs as NonNullable<typeof programs>).start(onEnd));

/** A service account that may read the EndpointSlices of its namespace, and tokens with any lifetime. */
async function shortLived(fixture: RegistryFixture) {
  const { server, writer } = await start();
  const name = `short-${fixture.namespace}`;
  const { namespace } = fixture;
  const account = await writer.send("POST", `api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name } });
  const rbac = `apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}`;
  const rules = [{ apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: ["list", "watch"] }];
  await writer.send("POST", `${rbac}/roles`, { metadata: { name }, rules });
  await writer.send("POST", `${rbac}/rolebindings`, {
    metadata: { name },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name },
    subjects: [{ kind: "ServiceAccount", name, namespace }],
  });
  // The server applies a new role only after some hundred milliseconds.
  const resourceAttributes = { namespace, verb: "watch", group: "discovery.k8s.io", resource: "endpointslices" };
  const review = { spec: { user: `system:serviceaccount:${namespace}:${name}`, resourceAttributes } };
  const isAllowed = async () => {
    const { status } = await writer.send("POST", "apis/authorization.k8s.io/v1/subjectaccessreviews", review);
    return (status as { allowed: boolean }).allowed;
  };
  await until(isAllowed, () => `${review.spec.user} may watch`, 30_000);
  const uid = account.metadata.uid as string;
  /** The server accepts a token for one minute after its expiry. */
  return (forMs: number) => server.signToken({ namespace, name, uid }, new Date(Date.now() + forMs - 60_000));
}

describe.skipIf(!programs)("with a real API server", { concurrent: true }, () => {
  it("a subscription follows scaling from 0 to 50 and back, and a rolling update", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(await start(), onTestFinished);
    const subscriber = await fixture.subscribe();
    await subscriber.lists();
    const of = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => endpoint(from + index));
    await fixture.create(SLICES, slice("orders", "a"));
    for (let size = 1; size <= 50; size += 7) {
      await fixture.replace(SLICES, slice("orders", "a", { endpoints: of(0, size) }));
    }
    await fixture.replace(SLICES, slice("orders", "a", { endpoints: of(0, 50) }));
    await subscriber.lists(...of(0, 50).map(({ addresses }) => addresses[0] as string));
    // In each step, one pod is added, one terminates and one is removed.
    for (let step = 1; step <= 50; step++) {
      const endpoints = [
        ...of(step, 50),
        endpoint(step - 1, { ready: false, terminating: true }),
        ...of(100, 100 + step),
      ];
      await fixture.replace(SLICES, slice("orders", "a", { endpoints }));
    }
    await subscriber.lists(...of(100, 150).map(({ addresses }) => addresses[0] as string));
    expect(Math.min(...subscriber.listings.slice(-20).map((listing) => listing.length))).toBe(50);
    await fixture.replace(SLICES, slice("orders", "a"));
    await subscriber.lists();
  });

  it("a deleted pod is no longer listed when it starts to terminate", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(await start(), onTestFinished);
    const { writer } = fixture.server;
    for (const number of [1, 2]) {
      await fixture.create(PODS, pod(`orders-${number}`, { labels: { app: "orders" }, node: "node-1" }));
      await writer.setStatus(fixture.namespace, PODS, `orders-${number}`, running([`10.5.0.${number}`]));
    }
    const subscriber = await fixture.subscribe({ labelSelector: "app=orders" });
    await subscriber.lists("10.5.0.1", "10.5.0.2");
    const path = `api/v1/namespaces/${fixture.namespace}/pods/orders-1`;
    await writer.send("DELETE", path, { gracePeriodSeconds: 30 });
    await subscriber.lists("10.5.0.2");
    // The pod stays terminating, because there is no kubelet.
    expect((await writer.send("GET", path)).metadata).toHaveProperty("deletionTimestamp");
  });

  it.skipIf(!kubectl)("kubectl apply adds an instance, and kubectl delete removes it", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(await start(), onTestFinished);
    const kubeconfig = await fixture.kubeconfig({ token: fixture.server.adminToken });
    const manifest = join(await folder(onTestFinished), "slice.json");
    const object = slice("orders", "applied", { endpoints: [endpoint(1)] });
    await writeFile(manifest, JSON.stringify({ apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", ...object }));
    const call = (...args: string[]) =>
      run([kubectl?.path as string, "--kubeconfig", kubeconfig, "--namespace", fixture.namespace, ...args]);
    const subscriber = await fixture.subscribe();
    await call("apply", "-f", manifest);
    await subscriber.lists("10.1.0.1");
    await call(
      "patch",
      "endpointslice",
      "applied",
      "--type=json",
      "-p",
      '[{"op":"replace","path":"/endpoints/0/addresses/0","value":"10.1.0.2"}]',
    );
    await subscriber.lists("10.1.0.2");
    await call("delete", "endpointslice", "applied");
    await subscriber.lists();
  });

  it.skipIf(!kubectl)("the server accepts the manifests of the documentation", async ({ onTestFinished }) => {
    const { adminToken, ca, port, namespace } = await start();
    const parts = { server: `https://127.0.0.1:${port}`, ca, token: adminToken, namespace: await namespace() };
    const kubeconfig = await kubeconfigFile(await folder(onTestFinished), parts);
    const manifests = new URL("../../../docs/kubernetes/", import.meta.url).pathname;
    const call = (...args: string[]) => run([kubectl?.path as string, "--kubeconfig", kubeconfig, ...args]);
    const said = await call("apply", "--dry-run=server", "--validate=strict", "-f", manifests);
    expect(
      said
        .trim()
        .split("\n")
        .map((line) => line.replace(/ .*/, ""))
        .sort(),
    ).toEqual(
      [
        ...["deployment.apps/orders", "statefulset.apps/orders", "service/orders", "service/orders-http"],
        "poddisruptionbudget.policy/orders",
        ...[
          "role.rbac.authorization.k8s.io/orders-discovery",
          "rolebinding.rbac.authorization.k8s.io/orders-discovery",
          "role.rbac.authorization.k8s.io/orders-lease",
          "rolebinding.rbac.authorization.k8s.io/orders-lease",
        ],
        "serviceaccount/orders",
      ].sort(),
    );
  });

  // The server accepts the Deployment in any case, and refuses only its pods. No controller runs, so the test creates the pod.
  it.for(["deployment", "statefulset"])(
    'the Pod Security Standard "restricted" admits the pod of %s.yaml',
    async (name) => {
      const { writer } = await start();
      const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
      await writer.send("POST", "api/v1/namespaces", { metadata: { name: `restricted-${name}`, labels } });
      const namespace = `api/v1/namespaces/restricted-${name}`;
      await writer.send("POST", `${namespace}/serviceaccounts`, { metadata: { name: "orders" } });
      const manifest = await readFile(new URL(`../../../docs/kubernetes/${name}.yaml`, import.meta.url), "utf8");
      const { metadata, spec } = parse(manifest).spec.template;
      const create = (changes: object) =>
        writer.send("POST", `${namespace}/pods`, { metadata: { ...metadata, name }, spec: { ...spec, ...changes } });

      await expect(create({ securityContext: {} })).rejects.toThrow("violates PodSecurity");
      // The kubelet refuses `runAsNonRoot` for an image whose user is root or a name, unless the pod has a number.
      expect(await create({})).toMatchObject({ spec: { securityContext: { runAsUser: 1000 } } });
    },
  );

  it.skipIf(!kubectl)("the Role of the documentation is sufficient", async ({ onTestFinished }) => {
    const { adminToken, ca, port, namespace, server } = await start();
    const where = await namespace();
    const parts = { server: `https://127.0.0.1:${port}`, ca, token: adminToken, namespace: where };
    const kubeconfig = await kubeconfigFile(await folder(onTestFinished), parts);
    const call = (...args: string[]) => run([kubectl?.path as string, "--kubeconfig", kubeconfig, ...args]);
    await call("apply", "-f", new URL("../../../docs/kubernetes/rbac.yaml", import.meta.url).pathname);
    const uid = (await call("get", "serviceaccount", "orders", "-o", "jsonpath={.metadata.uid}")).trim();
    const token = server.signToken({ namespace: where, name: "orders", uid }, new Date(Date.now() + 60_000));
    const fixture = await RegistryFixture.begin(await start(), onTestFinished);
    const own = await fixture.kubeconfig({ token });
    const subscriber = await fixture.subscribe({ kubeconfig: own, namespace: where });
    await subscriber.lists();
    const created = {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      ...slice("orders", "one", { endpoints: [endpoint(1)] }),
    };
    await fixture.server.writer.send("POST", `apis/discovery.k8s.io/v1/namespaces/${where}/endpointslices`, created);
    await subscriber.lists("10.1.0.1");
  });

  it("the server accepts a client certificate that is embedded in a kubeconfig or in separate files", async ({
    onTestFinished,
  }) => {
    const { authority, writer } = await start();
    const fixture = await RegistryFixture.begin(await start(), onTestFinished);
    const { certificate, key, certificateFile, keyFile } = await authority.issue("alice");
    const rbac = `apis/rbac.authorization.k8s.io/v1/namespaces/${fixture.namespace}`;
    const rules = [{ apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: ["list", "watch"] }];
    await writer.send("POST", `${rbac}/roles`, { metadata: { name: "alice" }, rules });
    await writer.send("POST", `${rbac}/rolebindings`, {
      metadata: { name: "alice" },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "alice" },
      subjects: [{ apiGroup: "rbac.authorization.k8s.io", kind: "User", name: "alice" }],
    });
    await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
    const base64 = (text: string) => Buffer.from(text).toString("base64");
    for (const parts of [
      { "client-certificate-data": base64(certificate), "client-key-data": base64(key) },
      { "client-certificate": certificateFile, "client-key": keyFile },
    ]) {
      const subscriber = await fixture.subscribe({ kubeconfig: await fixture.kubeconfig({ parts }) });
      await subscriber.lists("10.1.0.1");
    }
  });

  it("a certificate of an untrusted authority causes an error that names the problem", async ({ onTestFinished }) => {
    const fixture = await RegistryFixture.begin(await start(), onTestFinished);
    const other = await Authority.create(onTestFinished);
    const kubeconfig = await fixture.kubeconfig({ token: fixture.server.adminToken, ca: other.certificate });
    const { code, message } = await failureOf(fixture.lookup({ kubeconfig }));
    expect([code, message]).toEqual(["MISCONFIGURED", expect.stringMatching(/certificate.*\bca of kubeconfig/)]);
  });

  describe("inside a pod", { concurrent: false }, () => {
    /** The files that Kubernetes mounts, with a token of this lifetime. */
    async function mounted(fixture: RegistryFixture, onTestFinished: (act: () => void | Promise<void>) => unknown) {
      const sign = await shortLived(fixture);
      const directory = await folder(onTestFinished);
      const write = (forMs: number) => writeFile(join(directory, "token"), `${sign(forMs)}\n`);
      await writeFile(join(directory, "ca.crt"), fixture.server.ca as string);
      await writeFile(join(directory, "namespace"), fixture.namespace);
      vi.stubEnv("KUBERNETES_SERVICE_HOST", "127.0.0.1");
      vi.stubEnv("KUBERNETES_SERVICE_PORT", String(fixture.proxy.port));
      onTestFinished(() => void vi.unstubAllEnvs());
      return { write, serviceAccountPath: directory };
    }

    const follow = (fixture: RegistryFixture, serviceAccountPath: string) =>
      fixture.supervised(kubernetesDiscovery({ service: "orders", serviceAccountPath, watchMs: 1_000 }));

    it("a token that is replaced before its expiry causes no interruption", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const { write, serviceAccountPath } = await mounted(fixture, onTestFinished);
      const endsAt = performance.now() + 15_000;
      await write(15_000);
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
      const subscriber = follow(fixture, serviceAccountPath);
      await subscriber.lists("10.1.0.1");
      await write(600_000);
      await new Promise((resolve) => setTimeout(resolve, endsAt + 1_000 - performance.now()));
      await fixture.create(SLICES, slice("orders", "two", { endpoints: [endpoint(2)] }));
      await subscriber.lists("10.1.0.1", "10.1.0.2");
      expect(subscriber.problems).toEqual([]);
    });

    it("an expired token causes an error until it is replaced, and the listing stays", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const { write, serviceAccountPath } = await mounted(fixture, onTestFinished);
      await write(15_000);
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
      const subscriber = follow(fixture, serviceAccountPath);
      await subscriber.lists("10.1.0.1");
      const { code, message } = await subscriber.fails();
      expect([code, message]).toEqual(["UNAUTHENTICATED", expect.stringContaining(serviceAccountPath)]);
      expect(message).not.toContain((await readFile(join(serviceAccountPath, "token"), "utf8")).trim());
      await fixture.create(SLICES, slice("orders", "two", { endpoints: [endpoint(2)] }));
      await write(600_000);
      await subscriber.lists("10.1.0.1", "10.1.0.2");
      expect(subscriber.listings.map((listing) => listing.length)).toEqual([1, 2]);
    });
  });
});

describe.skipIf(!programs)("a restarted real API server", () => {
  it.for(["kill", "stop"] as const)(
    "serves listings again after a %s, and no instance is dropped",
    async (how, { onTestFinished }) => {
      const own = await realServer(programs as NonNullable<typeof programs>).start(onTestFinished);
      const fixture = await RegistryFixture.begin(own, onTestFinished);
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
      const subscriber = await fixture.follow();
      await subscriber.lists("10.1.0.1");
      await own.server.process[how]();
      expect((await subscriber.fails()).code).toBe("UNAVAILABLE");
      await own.server.process.start();
      await fixture.create(SLICES, slice("orders", "two", { endpoints: [endpoint(2)] }));
      await subscriber.lists("10.1.0.1", "10.1.0.2");
      expect(subscriber.listings.map((listing) => listing.length)).toEqual([1, 2]);
    },
  );
});
