import "reflect-metadata";
import { NestFactory } from "@nestjs/core";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, type WireType, wireType } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { RollcallModule } from "@rollcall/nestjs";
import { sqliteBackend } from "@rollcall/sqlite";
import { Exclude, Expose, instanceToPlain, Transform, Type } from "class-transformer";
import { expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../../harness/cleanup.ts";

/** A class with only public fields, like an entity of TypeORM. */
function classWith(decorate: (Class: new () => object) => void) {
  class User {
    name = "ada";
    secret = "the hash";
  }
  decorate(User);
  return User;
}

const onSecret = (decorator: PropertyDecorator) => classWith(({ prototype }) => decorator(prototype, "secret"));
const Excluding = onSecret(Exclude());

async function sessionWith(User: new () => object, types: readonly WireType[] = []) {
  class Session extends DistributedActor.with("take", "make", "store") {
    take(_user: object): void {}

    make(): object {
      return { user: new User() };
    }

    store(): void {
      this.context.storage.set("user", new User());
    }
  }
  const module = RollcallModule.forRoot({
    singleProcess: true,
    backend: sqliteBackend({ path: `${temporaryFolder("nest", onTestFinished)}/shop.db` }),
    configure: ({ actors }) => void Object.assign(actors, { types }),
  });
  const app = await NestFactory.createApplicationContext(module, { logger: false });
  onTestFinished(() => app.close());
  return entities(app.get<ClusterSystem>(ClusterSystem as never))
    .host("session", { actor: Session, store: true })
    .get("ada");
}

it.each([
  ["@Exclude() on a field", Excluding],
  ["@Exclude() on a field of its superclass", class Admin extends Excluding {}],
  ["@Exclude() for responses", onSecret(Exclude({ toPlainOnly: true }))],
  ["@Exclude() on itself", classWith(Exclude())],
  ["@Expose() for a group", onSecret(Expose({ groups: ["admin"] }))],
])("an object of a class with %s is refused as an argument, a result and a stored value", async (_, User) => {
  const session = await sessionWith(User);
  for (const call of [() => session.take(new User()), () => session.make(), () => session.store()]) {
    await expect(call()).rejects.toThrow(`wireType({ name: "${User.name}", class: ${User.name}, encode:`);
  }
});

it.each([
  ["no decorator", classWith(() => {})],
  ["@Expose()", onSecret(Expose())],
  ["@Type()", onSecret(Type(() => String))],
  ["@Transform()", onSecret(Transform(({ value }) => value.trim()))],
  ["@Exclude() for requests", onSecret(Exclude({ toClassOnly: true }))],
])("a DTO with %s passes", async (_, User) => {
  expect(await (await sessionWith(User)).make()).toStrictEqual({ user: { name: "ada", secret: "the hash" } });
});

it("the line that the error names keeps the field hidden", async () => {
  const type = wireType({
    name: "User",
    class: Excluding,
    encode: (value) => ({ ...value }),
    decode: (fields) => Object.assign(new Excluding(), fields),
  });
  expect(instanceToPlain(await (await sessionWith(Excluding, [type])).make())).toEqual({ user: { name: "ada" } });
});
