import type { INestApplicationContext } from "@nestjs/common";
import { ModulesContainer } from "@nestjs/core";
import type { ShutdownServer } from "@rollcall/cluster/shutdown";
import type { AddWork } from "./application-work.js";

/** Where Nest keeps the servers of gateways. */
interface WithSockets {
  readonly socketModule?: { readonly socketsContainer: { getAll(): Map<unknown, { readonly server: object }> } } | null;
}

/** The servers of Socket.IO and `ws` that Nest has created, without their namespaces. */
export function gatewayServers(app: INestApplicationContext): ShutdownServer[] {
  const hosts = (app as WithSockets).socketModule?.socketsContainer.getAll().values() ?? [];
  const servers = [...hosts].map(({ server }) => Object(server));
  return servers.filter((server) => "handleUpgrade" in server || ("sockets" in server && "of" in server));
}

/** Nest does not wait for these hooks, and a shutdown causes a `handleDisconnect` for each client. */
export function watchGatewayHooks(app: INestApplicationContext, add: AddWork): void {
  for (const { providers } of app.get(ModulesContainer).values()) {
    for (const { instance, metatype } of providers.values()) {
      if (!metatype || !Reflect.get(Reflect, "getMetadata")("websockets:is_gateway", metatype)) continue;
      for (const hook of ["handleConnection", "handleDisconnect"]) watchHook(Object(instance), hook, add);
    }
  }
}

function watchHook(gateway: Record<string, unknown>, hook: string, add: AddWork): void {
  const original = gateway[hook];
  if (typeof original !== "function") return;
  const watched = (...args: unknown[]) => {
    const result: unknown = original.apply(gateway, args);
    if (typeof Object(result).then !== "function") return result;
    const { promise, resolve } = Promise.withResolvers<void>();
    add(promise, `${gateway.constructor.name}.${hook}`);
    return Promise.resolve(result).finally(resolve);
  };
  // Metadata is inherited, so Nest finds the exception filters of the hook.
  gateway[hook] = Object.setPrototypeOf(watched, original);
}
