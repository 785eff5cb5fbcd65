import { defineConfig } from "vitepress";
import { adapterNames } from "../../scripts/lib/workspace.ts";
import { breakLongNames, linkAdapters, markTextTables, showBraces, showIndentedCode } from "./markdown";

const adapters = adapterNames().map((name) => ({ text: `@rollcall/${name}`, link: `/adapters/${name}` }));
/** The path of the site on its host, such as `/rollcall/` on GitHub Pages. It begins and ends with `/`. */
const base = process.env.ROLLCALL_SITE_BASE ?? "/";

export default defineConfig({
  title: "Rollcall",
  description: "Clustering for Node.js in TypeScript, with service discovery as plugins.",
  lang: "en",
  base,
  head: [["link", { rel: "icon", href: `${base}icon.svg` }]],
  cleanUrls: true,
  srcExclude: ["README.md"],
  markdown: {
    config(markdown) {
      linkAdapters(markdown);
      showBraces(markdown);
      breakLongNames(markdown);
      showIndentedCode(markdown);
      markTextTables(markdown);
    },
  },
  transformPageData({ relativePath, frontmatter }) {
    if (relativePath === "reference/configuration.md") frontmatter.pageClass = "reference configuration";
    if (relativePath.startsWith("adapters/")) {
      frontmatter.pageClass = "reference configuration";
      // The tables of options need the width.
      frontmatter.aside = false;
    }
    if (relativePath.startsWith("api/")) frontmatter.pageClass = "reference";
  },
  themeConfig: {
    search: { provider: "local" },
    outline: [2, 3],
    nav: [
      { text: "Manual", link: "/start/quick-start", activeMatch: "^/guide/" },
      { text: "Adapters", items: adapters, activeMatch: "^/adapters/" },
      { text: "Architecture", link: "/internals/architecture" },
      { text: "Reference", link: "/reference/configuration", activeMatch: "^/(reference|api)/" },
      { text: "Decisions", link: "/decisions/", activeMatch: "^/decisions/" },
      { text: "Evidence", link: "/evidence/", activeMatch: "^/evidence/" },
    ],
    sidebar: [
      {
        text: "Manual",
        items: [
          { text: "Getting started", link: "/start/quick-start" },
          { text: "Discovery", link: "/discovery/overview" },
          { text: "Tutorial", link: "/start/tutorial" },
          { text: "Backends", link: "/production/backends" },
          { text: "The development loop", link: "/start/development" },
          { text: "Platforms", link: "/deploy/platforms" },
          { text: "Actors", link: "/actors/basics" },
          { text: "Entities and storage", link: "/actors/entities" },
          { text: "Running safely", link: "/production/partitions" },
          { text: "Testing your cluster", link: "/start/testing" },
          { text: "Troubleshooting", link: "/production/troubleshooting" },
        ],
      },
      {
        text: "Discovery plugins",
        collapsed: true,
        items: [
          ...adapters,
          { text: "Discovery in detail", link: "/reference/discovery" },
          { text: "By URL", link: "/discovery/by-url" },
          { text: "Write your own discovery", link: "/discovery/write-your-own" },
          { text: "Load balancing", link: "/discovery/load-balancing" },
          { text: "gRPC without a cluster", link: "/discovery/grpc" },
        ],
      },
      {
        text: "Setup",
        collapsed: true,
        items: [
          { text: "Clients", link: "/actors/clients" },
          { text: "Installing", link: "/start/installing" },
          { text: "Jest, bundlers, Bun, Deno", link: "/reference/toolchains" },
          { text: "Addresses", link: "/deploy/addresses" },
          { text: "Docker", link: "/deploy/docker" },
          { text: "Kubernetes", link: "/deploy/kubernetes" },
          { text: "Amazon ECS", link: "/deploy/ecs" },
          { text: "Fly.io, Railway, Render", link: "/deploy/hosting" },
          { text: "Nomad", link: "/deploy/nomad" },
          { text: "Machines", link: "/deploy/machines" },
          { text: "systemd and PM2", link: "/deploy/systemd-and-pm2" },
        ],
      },
      {
        text: "Membership",
        collapsed: true,
        items: [
          { text: "Forming clusters", link: "/advanced/formation" },
          { text: "Dependency injection", link: "/discovery/dependency-injection" },
          { text: "Membership and events", link: "/advanced/membership" },
          { text: "Failure detection", link: "/advanced/failure-detection" },
          { text: "Downing", link: "/advanced/strategies" },
          { text: "The cluster record", link: "/internals/cluster-record" },
          { text: "Leases and fencing", link: "/advanced/leases" },
          { text: "Guarantees", link: "/production/guarantees" },
        ],
      },
      {
        text: "Actors and topics",
        collapsed: true,
        items: [
          { text: "Calls and errors", link: "/actors/calls" },
          { text: "The life of an actor", link: "/actors/lifecycle" },
          { text: "Context and tracing", link: "/actors/context-and-tracing" },
          { text: "The receptionist", link: "/actors/receptionist" },
          { text: "Pools", link: "/actors/pools" },
          { text: "Singletons", link: "/actors/singletons" },
          { text: "Scheduled jobs", link: "/actors/jobs" },
          { text: "Workers", link: "/actors/workers" },
          { text: "Ownership and moves", link: "/actors/moves" },
          { text: "Stored values", link: "/storage/values" },
          { text: "Alarms", link: "/storage/alarms" },
          { text: "Storage failures", link: "/storage/failures" },
          { text: "Lists", link: "/storage/lists" },
          { text: "Calls that count once", link: "/storage/counted-once" },
          { text: "Retries", link: "/storage/retries" },
          { text: "Topics", link: "/actors/topics" },
          { text: "Presence", link: "/actors/presence" },
        ],
      },
      {
        text: "Recipes",
        collapsed: true,
        items: [
          { text: "NestJS", link: "/recipes/nestjs" },
          { text: "Fastify and Hono", link: "/recipes/fastify-and-hono" },
          { text: "Next.js", link: "/recipes/nextjs" },
          { text: "Socket.IO", link: "/recipes/socket-io" },
          { text: "A chat", link: "/recipes/chat" },
          { text: "GraphQL subscriptions", link: "/recipes/graphql-subscriptions" },
          { text: "Caches", link: "/recipes/shared-caches" },
          { text: "Documents with Yjs", link: "/recipes/documents-with-yjs" },
          { text: "MCP sessions", link: "/recipes/mcp-sessions" },
          { text: "Rate limits", link: "/recipes/rate-limits" },
        ],
      },
      {
        text: "Operation",
        collapsed: true,
        items: [
          { text: "Rolling restarts", link: "/production/shutdown" },
          { text: "Management", link: "/production/management" },
          { text: "Command line", link: "/reference/commands" },
          { text: "Finding and repairing a key", link: "/production/keys" },
          { text: "Environments", link: "/production/environments" },
          { text: "Backups, restores and moves", link: "/storage/backups" },
          { text: "Metrics", link: "/production/metrics" },
          { text: "Logging", link: "/production/logging" },
          { text: "Upgrading", link: "/reference/upgrading" },
          { text: "Security", link: "/production/security" },
          { text: "Secrets", link: "/production/secrets" },
          { text: "TLS", link: "/production/tls" },
          { text: "Admission", link: "/production/admission" },
        ],
      },
      {
        text: "Reference",
        collapsed: true,
        items: [
          { text: "Configuration", link: "/reference/configuration" },
          { text: "Error codes", link: "/reference/error-codes" },
          { text: "Finding codes", link: "/reference/finding-codes" },
          { text: "Limits", link: "/reference/limits" },
          { text: "Packages", link: "/reference/packages" },
          { text: "Stored form", link: "/reference/stored-form" },
          { text: "Storage", link: "/storage/details" },
          { text: "Changelog", link: "/reference/changelog" },
          { text: "API", link: "/api/" },
        ],
      },
      {
        text: "Internals",
        collapsed: true,
        items: [
          { text: "Architecture", link: "/internals/architecture" },
          { text: "The handshake", link: "/internals/handshake" },
          { text: "Private APIs", link: "/internals/private-apis" },
          { text: "Write your own store", link: "/advanced/write-your-own-store" },
          { text: "Write your own extension", link: "/advanced/write-your-own-extension" },
          { text: "Decisions", link: "/decisions/" },
          { text: "Evidence", link: "/evidence/" },
        ],
      },
    ],
  },
});
