import { Injectable } from "@nestjs/common";
import { Test } from "@nestjs/testing";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { EntityRefs } from "@rollcall/entities";
import { RollcallModule } from "@rollcall/nestjs";
import { entitiesToken, provideEntities } from "@rollcall/nestjs/entities";
import { sqliteBackend } from "@rollcall/sqlite";
import { isolateTests } from "@rollcall/testkit";

afterEach(isolateTests());

@Injectable()
class Counter extends DistributedActor.with("add") {
  add(): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    return count;
  }
}

async function addInNewApplication(): Promise<number> {
  const module = await Test.createTestingModule({
    imports: [RollcallModule.forRoot({ backend: sqliteBackend({ path: "isolation.db" }) })],
    providers: provideEntities("counter", { actor: Counter, store: true }),
  }).compile();
  await module.createNestApplication().listen(0, "127.0.0.1");
  return await module.get<EntityRefs<Counter>>(entitiesToken("counter")).get("a").add();
}

it.each(["first", "second"])("the applications of the %s isolated test share data that starts empty", async () => {
  expect([await addInNewApplication(), await addInNewApplication()]).toEqual([1, 2]);
});
