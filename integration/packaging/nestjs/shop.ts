import { setTimeout as pause } from "node:timers/promises";
import {
  Controller,
  forwardRef,
  Get,
  Global,
  HttpException,
  Inject,
  Injectable,
  Module,
  NotFoundException,
  Optional,
  Param,
} from "@nestjs/common";
import { HealthCheckService, TerminusModule } from "@nestjs/terminus";
import { SubscribeMessage, WebSocketGateway, WebSocketServer } from "@nestjs/websockets";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { EntityRefs } from "@rollcall/entities";
import { RollcallHealthIndicator } from "@rollcall/nestjs";
import { InjectEntities, provideEntities } from "@rollcall/nestjs/entities";
import type { Server } from "socket.io";

/** Stands for a database pool, and records what happens to it. */
@Injectable()
export class Pool {
  readonly events: string[] = [];
  opening: Promise<unknown> = pause(20);
  #isOpen = false;

  use(what: string): string {
    if (!this.#isOpen) throw new Error(`The pool is closed for ${what}.`);
    this.events.push(what);
    return what;
  }

  async onModuleInit(): Promise<void> {
    await this.opening;
    this.#isOpen = true;
  }

  onModuleDestroy(): void {
    this.#isOpen = false;
    this.events.push("destroy");
  }

  async onApplicationShutdown(): Promise<void> {
    await pause(20);
    this.events.push("shutdown");
  }
}

export class SoldOut extends NotFoundException {
  readonly since = new Date(0);
}

class Unregistered extends NotFoundException {
  readonly connection = { close() {} };
}

@Injectable()
export class Carts {
  constructor(@InjectEntities("cart") readonly refs: EntityRefs<Cart>) {}
}

@Injectable()
export class Cart extends DistributedActor.with("read", "readOther", "fail") {
  @Inject(Pool) private readonly pool!: Pool;

  constructor(
    private readonly key: string,
    @Inject(forwardRef(() => Carts)) private readonly carts: Pick<Carts, "refs">,
    @Optional() @Inject("absent") private readonly suffix?: string,
  ) {
    super();
  }

  read(): string {
    return this.pool.use(`read ${this.key}${this.suffix ?? ""}`);
  }

  readOther(key: string): Promise<string> {
    return this.carts.refs.get(key).read();
  }

  fail(kind: string): void {
    if (kind === "built-in") throw new NotFoundException("No such cart.", { cause: new Error("private") });
    if (kind === "registered") throw new SoldOut({ left: 0 });
    if (kind === "unregistered") throw new Unregistered({ at: new Date(0), hidden() {} });
    throw new HttpException({ retry: [1, 2] }, 429);
  }

  async onPassivate(): Promise<void> {
    await pause(20);
    this.pool.use(`save ${this.key}`);
  }
}

@Controller()
export class ShopController {
  /** What a request to `/slow` waits for. */
  gate: () => Promise<unknown> = async () => {};

  constructor(
    private readonly carts: Carts,
    private readonly health: HealthCheckService,
    private readonly rollcall: RollcallHealthIndicator,
  ) {}

  @Get("slow")
  async slow(): Promise<string> {
    await this.gate();
    return await this.carts.refs.get("slow").read();
  }

  @Get("fail/:key/:kind")
  fail(@Param("key") key: string, @Param("kind") kind: string): Promise<void> {
    return this.carts.refs.get(key).fail(kind);
  }

  @Get("ready")
  ready() {
    return this.health.check([() => this.rollcall.isReady()]);
  }
}

@WebSocketGateway({ namespace: "chat" })
export class ChatGateway {
  @WebSocketServer() server!: Server;

  @SubscribeMessage("say")
  say(_client: unknown, text: string): void {
    this.server.emit("said", text);
  }
}

@Global()
@Module({ providers: [Pool], exports: [Pool] })
export class PoolModule {}

@Module({
  imports: [PoolModule, TerminusModule.forRoot({ logger: false })],
  controllers: [ShopController],
  providers: [Carts, ...provideEntities("cart", Cart)],
})
export class ShopModule {}
