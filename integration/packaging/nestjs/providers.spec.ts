import { Inject, Injectable, type LoggerService, Module, Scope } from "@nestjs/common";
import { LazyModuleLoader, NestFactory } from "@nestjs/core";
import { Test } from "@nestjs/testing";
import { ClusterSystem } from "@rollcall/cluster";
import { type ActorRef, DistributedActor } from "@rollcall/cluster/actors";
import type { EntityRefs } from "@rollcall/entities";
import {
  type Actors,
  actorsToken,
  closeFailedStart,
  InjectSingleton,
  provideActors,
  provideSingleton,
  RollcallModule,
} from "@rollcall/nestjs";
import { entitiesToken, provideEntities } from "@rollcall/nestjs/entities";
import { InjectTopic, provideTopic } from "@rollcall/nestjs/topics";
import type { Topic } from "@rollcall/topics";
import { Cart, Carts, Pool, PoolModule, ShopModule } from "./shop";
import { alone, close, started } from "./support";

@Injectable()
class Reader extends DistributedActor.with("read") {
  constructor(private readonly pool: Pool) {
    super();
  }

  read(): string {
    return this.pool.use("reader");
  }
}

it("an entity gets its key and its providers, even one that injects the entities", async () => {
  const module = await started(alone({ imports: [ShopModule] }));
  expect(await module.get(Carts).refs.get("a").readOther("b")).toBe("read b");
});

it("an entity gets the provider that a test overrides", async () => {
  const builder = alone({ imports: [ShopModule] }).overrideProvider(Pool);
  const module = await started(builder.useValue({ use: () => "mock" }));
  expect(await module.get(Carts).refs.get("a").read()).toBe("mock");
});

it("a test can replace the references to entities", async () => {
  const builder = alone({ imports: [ShopModule] }).overrideProvider(entitiesToken("cart"));
  const module = await started(builder.useValue({ get: () => ({ read: async () => "fake" }) }));
  expect(await module.get(Carts).refs.get("a").read()).toBe("fake");
});

it("onApplicationBootstrap can call a singleton and publish to a topic", async () => {
  @Injectable()
  class Starter {
    received: unknown;
    constructor(
      @InjectSingleton("reader") private readonly reader: ActorRef<Reader>,
      @InjectTopic("news") private readonly news: Topic<string>,
    ) {}

    async onApplicationBootstrap(): Promise<void> {
      const subscription = this.news.subscribe();
      await this.news.publish(await this.reader.read());
      for await (this.received of subscription) break;
    }
  }
  const providers = [Starter, ...provideSingleton("reader", Reader), ...provideTopic("news")];
  const module = await started(alone({ imports: [PoolModule], providers }));
  expect(module.get(Starter).received).toMatchObject({ value: "reader" });
});

it("spawned actors get their providers", async () => {
  const module = await started(alone({ providers: [Pool, ...provideActors("readers", Reader)] }));
  const reader = module.get<Actors<Reader>>(actorsToken("readers")).spawn({ name: "first" });
  expect([await reader.read(), String(reader)]).toEqual(["reader", expect.stringMatching(/\/first$/)]);
});

it("a process that only calls entities needs none of their providers", async () => {
  const module = await started(alone({ providers: provideEntities("cart", { actor: Cart, host: false }) }));
  await module.get(ClusterSystem).cluster.joined();
  expect(module.get<EntityRefs<Cart>>(entitiesToken("cart")).ownerOf("a")).toBeUndefined();
});

it("forRootAsync refuses an option that it does not have", () => {
  expect(() => RollcallModule.forRootAsync({ useClass: Pool } as never)).toThrow("has no option useClass");
});

it("forRootAsync takes its options from a provider, and warnings go to Nest's logger", async () => {
  @Module({ providers: [{ provide: "name", useValue: "orders" }], exports: ["name"] })
  class Config {}
  const lines: unknown[][] = [];
  const record = (...line: unknown[]) => lines.push(line);
  const logger: LoggerService = { log() {}, debug: record, warn: record, error: record };
  const rollcall = RollcallModule.forRootAsync({
    imports: [Config],
    inject: ["name"],
    useFactory: async (name: string) => ({
      name,
      singleProcess: true,
      configure(settings) {
        settings.logger.debug({}, "hidden");
        settings.logger.warn({ peer: "a\nb" }, "shown");
      },
    }),
  });
  const module = await started(Test.createTestingModule({ imports: [rollcall] }).setLogger(logger));
  expect(String(module.get(ClusterSystem).cluster.self)).toMatch(/^orders@/);
  expect(lines).toEqual([["shown | peer: a\\nb", "Rollcall"]]);
});

it("a standalone application saves its entities before it closes its pool", async () => {
  @Module({
    imports: [RollcallModule.forRoot({ singleProcess: true })],
    providers: [Pool, Carts, ...provideEntities("cart", Cart)],
  })
  class Worker {}
  const app = await NestFactory.createApplicationContext(Worker, { logger: false });
  await app.get(Carts).refs.get("a").read();
  await app.close();
  expect(app.get(Pool).events).toEqual(["read a", "save a", "destroy", "shutdown"]);
});

it("a module that was never initialized closes its node", async () => {
  const module = await alone({ imports: [ShopModule] }).compile();
  await close(module);
  expect(await module.get(ClusterSystem).terminated).toEqual({ reason: "left" });
});

describe("the start fails with advice", () => {
  it("if an actor depends on a request-scoped provider through another one", async () => {
    @Injectable({ scope: Scope.REQUEST })
    class CurrentUser {}
    const pool = { provide: Pool, inject: [CurrentUser], useFactory: () => new Pool() };
    const module = await alone({ providers: [CurrentUser, pool, ...provideSingleton("reader", Reader)] }).compile();
    await expect(module.init()).rejects.toThrow("Reader depends on a request-scoped provider");
  });

  it("if a provider of an actor is missing", async () => {
    const providers = provideActors("readers", Reader).slice(0, 1);
    await expect(Test.createTestingModule({ providers }).compile()).rejects.toThrow(
      /dependencies of the Reader \(\?\)/,
    );
  });

  it("if the first parameter of an entity is not its key", () => {
    @Injectable()
    class Keyless extends DistributedActor.with("read") {
      constructor(@Inject("name") readonly name: string) {
        super();
      }
      read(): void {}
    }
    expect(() => provideEntities("a", Keyless)).toThrow("The first parameter of Keyless is the key");
    expect(() => provideEntities("a", Reader as never)).toThrow("The first parameter of Reader is the key");
  });

  it("if an actor with providers has no decorator, or is undefined", () => {
    class Plain extends DistributedActor.with("read") {
      constructor(readonly pool: Pool) {
        super();
      }
      read(): void {}
    }
    expect(() => provideSingleton("a", Plain)).toThrow("Plain takes providers, so it needs @Injectable()");
    expect(() => provideEntities("a", undefined as never)).toThrow("import type");
  });

  it("if a lazy module provides an actor", async () => {
    @Module({ providers: provideSingleton("reader", Reader) })
    class Lazy {}
    const module = await started(alone({ imports: [PoolModule] }));
    await expect(module.get(LazyModuleLoader).load(() => Lazy)).rejects.toThrow("not loaded lazily");
  });

  it("if an option is misspelled", async () => {
    const imports = [RollcallModule.forRoot({ singleprocess: true } as never)];
    await expect(Test.createTestingModule({ imports }).compile()).rejects.toThrow(
      /no option singleprocess.*singleProcess/,
    );
  });
});

it("the node of an application whose start has failed can be closed", async () => {
  let system: ClusterSystem | undefined;
  const useFactory = (started: ClusterSystem) => {
    system = started;
    throw new Error("no database");
  };
  @Module({
    imports: [RollcallModule.forRoot({ singleProcess: true })],
    providers: [{ provide: "pool", inject: [ClusterSystem as never], useFactory }],
  })
  class Broken {}
  const starting = NestFactory.createApplicationContext(Broken, { abortOnError: false, logger: false });
  await expect(starting).rejects.toThrow("no database");
  await closeFailedStart();
  expect(system?.cluster.situation.code).toBe("STOPPED");
});

it("a second forRoot is refused before a node starts", async () => {
  const second = RollcallModule.forRoot({ singleProcess: true, name: "second" });
  await expect(alone({ imports: [second] }).compile()).rejects.toThrow("RollcallModule is imported 2 times");
});
