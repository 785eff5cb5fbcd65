import { setTimeout as pause } from "node:timers/promises";
import type { INestApplication, ModuleMetadata } from "@nestjs/common";
import { ExpressAdapter } from "@nestjs/platform-express";
import { FastifyAdapter } from "@nestjs/platform-fastify";
import { Test, type TestingModule, type TestingModuleBuilder } from "@nestjs/testing";
import { ClusterSystem } from "@rollcall/cluster";
import { RollcallModule, type RollcallOptions } from "@rollcall/nestjs";
import { ShopModule, SoldOut } from "./shop";

export const PLATFORMS = ["express", "fastify"] as const;

const open = new Set<{ close(): Promise<void> }>();
afterEach(() => Promise.all([...open].map(close)));

export function close(app: { close(): Promise<void> }): Promise<void> {
  open.delete(app);
  return app.close();
}

export function alone({ imports = [], ...others }: ModuleMetadata): TestingModuleBuilder {
  return Test.createTestingModule({
    ...others,
    imports: [RollcallModule.forRoot({ singleProcess: true }), ...imports],
  });
}

export async function started(builder: TestingModuleBuilder): Promise<TestingModule> {
  const module = await (await builder.compile()).init();
  open.add(module);
  return module;
}

/** An application that does not listen yet, with a node that needs a second one. */
export async function shop(
  platform: (typeof PLATFORMS)[number],
  options: RollcallOptions = {},
  others: ModuleMetadata = {},
): Promise<INestApplication> {
  const rollcall = RollcallModule.forRoot({
    exceptions: [SoldOut],
    configure: (settings) => {
      settings.node.port = 0;
    },
    ...options,
  });
  const module = await Test.createTestingModule({ ...others, imports: [rollcall, ShopModule] }).compile();
  const app = module.createNestApplication(platform === "express" ? new ExpressAdapter() : new FastifyAdapter());
  open.add(app);
  return app;
}

export async function listen(app: INestApplication): Promise<string> {
  await app.listen(0, "127.0.0.1");
  return await app.getUrl();
}

export async function join(one: INestApplication, other: INestApplication): Promise<void> {
  const [a, b] = [one.get(ClusterSystem).cluster, other.get(ClusterSystem).cluster];
  a.join(b.self.address);
  await Promise.all([a.joined(), b.joined()]);
}

export async function get(url: string): Promise<[status: number, body: string]> {
  const response = await fetch(url);
  return [response.status, await response.text()];
}

export async function until(condition: () => unknown): Promise<void> {
  while (!condition()) await pause(5);
}
