import { NestFactory } from "@nestjs/core";
import { enableGracefulShutdown } from "@rollcall/nestjs";
import { AppModule } from "./app.module.js";

const app = await enableGracefulShutdown(NestFactory.create(AppModule), { graceMs: 5_000 });
await app.listen(process.env.PORT ?? 3000, "127.0.0.1");
