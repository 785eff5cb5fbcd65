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
const Masking = onSecret(Transform(({ value }) => value.slice(-4), { toPlainOnly: true }));

/** A class whose field `part` has a `@Type()`, and holds plain data, as an ORM without classes returns it. */
function holderOf(type: Parameters<typeof Type>[0], part: unknown = { ...new Excluding() }) {
  class Holder {
    part = part;
  }
  Type(type)(Holder.prototype, "part");
  return Holder;
}

const Order = holderOf(() => Excluding);
const Page = holderOf(() => Order, [{ ...new Order() }]);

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
  ["@Exclude() for both directions", onSecret(Exclude({ toClassOnly: true, toPlainOnly: true }))],
  ["@Transform() for responses", Masking],
  ["@Transform() for responses in its superclass", class Admin extends Masking {}],
  ["a @Type() that hides a field", Order],
  ["a @Type() that masks a field", holderOf(() => Masking)],
  ["a @Type() in its superclass that hides a field", class Refund extends Order {}],
  ["a @Type() for an array whose elements have a @Type() that hides a field", Page],
  [
    "a @Type() that takes a hiding class from the declaration of the field",
    classWith(({ prototype }) => {
      Reflect.defineMetadata("design:type", Excluding, prototype, "part");
      Type()(prototype, "part");
    }),
  ],
  [
    "a cycle of types before a @Type() that hides a field",
    classWith((User) => {
      Type(() => User)(User.prototype, "friend");
      Type(() => Order)(User.prototype, "order");
    }),
  ],
])("an object of a class with %s is refused as an argument, a result and a stored value", async (_, User) => {
  const session = await sessionWith(User);
  for (const call of [() => session.take(new User()), () => session.make(), () => session.store()]) {
    await expect(call()).rejects.toThrow(`wireType({ name: "${User.name}", class: ${User.name}, encode:`);
  }
});

function endlessType(): new () => object {
  return classWith(({ prototype }) => {
    for (const field of ["left", "right"]) Type(endlessType)(prototype, field);
  });
}

class Overriding extends classWith(({ prototype }) => Type(() => Excluding)(prototype, "part")) {}
Type(() => Date)(Overriding.prototype, "part");

it.each([
  ["no decorator", classWith(() => {})],
  ["@Expose()", onSecret(Expose())],
  ["@Type()", onSecret(Type(() => String))],
  ["@Transform()", onSecret(Transform(({ value }) => value.trim()))],
  ["@Exclude() for requests", onSecret(Exclude({ toClassOnly: true }))],
  ["@Transform() for requests", onSecret(Transform(({ value }) => value.trim(), { toClassOnly: true }))],
  ["a @Type() for a date", onSecret(Type(() => Date))],
  ["a @Type() that only trims", onSecret(Type(() => onSecret(Transform(({ value }) => value.trim()))))],
  ["a @Type() that names no class", onSecret(Type())],
  ["a @Type() that needs the data", onSecret(Type((help) => help?.object.kind.type))],
  ["a @Type() that replaces a hiding one of its superclass", Overriding],
  [
    "a @Type() with a discriminator, which leaves each value its own class",
    onSecret(Type(() => Excluding, { discriminator: { property: "kind", subTypes: [] } })),
  ],
  ["a cycle of types", classWith((User) => Type(() => User)(User.prototype, "friend"))],
  ["a @Type() that creates classes without end", endlessType()],
])("a DTO with %s passes", async (_, User) => {
  expect(await (await sessionWith(User)).make()).toStrictEqual({ user: { name: "ada", secret: "the hash" } });
});

it("the error names each @Type() on the way to the hidden field", async () => {
  await expect((await sessionWith(Page)).make()).rejects.toThrow(
    /part the @Type\(\) Holder, which .* part the @Type\(\) User, which hides its field secret/,
  );
});

it.each<[string, new () => object, object]>([
  ["hidden", Excluding, { name: "ada" }],
  ["masked", Masking, { name: "ada", secret: "hash" }],
  ["hidden below @Type()", Page, { part: [{ part: { name: "ada" } }] }],
])("the line that the error names keeps the field %s", async (_, User, user) => {
  const type = wireType({
    name: "User",
    class: User,
    encode: (value) => ({ ...value }),
    decode: (fields) => Object.assign(new User(), fields),
  });
  expect(instanceToPlain(await (await sessionWith(User, [type])).make())).toEqual({ user });
});
