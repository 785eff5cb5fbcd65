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
      { text: "Manual", link: "/guide/getting-started", activeMatch: "^/guide/" },
      { text: "Adapters", items: adapters, activeMatch: "^/adapters/" },
      { text: "Architecture", link: "/architecture" },
      { text: "Reference", link: "/reference/configuration", activeMatch: "^/(reference|api)/" },
      { text: "Decisions", link: "/decisions/", activeMatch: "^/decisions/" },
      { text: "Evidence", link: "/evidence/", activeMatch: "^/evidence/" },
    ],
    sidebar: [
      {
        text: "Manual",
        items: [
          { text: "Getting started", link: "/guide/getting-started" },
          { text: "Discovery", link: "/guide/node-discovery" },
          { text: "Tutorial", link: "/guide/tutorial" },
          { text: "Backends", link: "/guide/backends" },
          { text: "The development loop", link: "/guide/development" },
          { text: "Platforms", link: "/guide/platforms" },
          { text: "Actors", link: "/guide/actors" },
          { text: "Entities and storage", link: "/guide/entities" },
          { text: "Running safely", link: "/guide/running-safely" },
          { text: "Testing your cluster", link: "/guide/testing-your-cluster" },
          { text: "Troubleshooting", link: "/guide/troubleshooting" },
        ],
      },
      {
        text: "Discovery plugins",
        collapsed: true,
        items: [
          ...adapters,
          { text: "Discovery in detail", link: "/reference/discovery" },
          { text: "By URL", link: "/guide/discovery-by-url" },
          { text: "Write your own discovery", link: "/guide/write-your-own-discovery" },
          { text: "Load balancing", link: "/guide/load-balancing" },
          { text: "gRPC without a cluster", link: "/guide/grpc" },
        ],
      },
      {
        text: "Setup",
        collapsed: true,
        items: [
          { text: "Clients", link: "/guide/clients" },
          { text: "Installing", link: "/guide/installing" },
          { text: "Jest, bundlers, Bun, Deno", link: "/guide/projects" },
          { text: "Addresses", link: "/guide/addresses" },
          { text: "Docker", link: "/guide/docker" },
          { text: "Kubernetes", link: "/guide/kubernetes" },
          { text: "Amazon ECS", link: "/guide/ecs" },
          { text: "Fly.io, Railway, Render", link: "/guide/hosting" },
          { text: "Nomad", link: "/guide/nomad" },
          { text: "Machines", link: "/guide/machines" },
          { text: "systemd and PM2", link: "/guide/systemd-and-pm2" },
        ],
      },
      {
        text: "Membership",
        collapsed: true,
        items: [
          { text: "Forming clusters", link: "/guide/forming-clusters" },
          { text: "Dependency injection", link: "/guide/dependency-injection" },
          { text: "Membership and events", link: "/guide/membership-and-events" },
          { text: "Failure detection", link: "/guide/failure-detection" },
          { text: "Downing", link: "/reference/downing" },
          { text: "The cluster record", link: "/reference/cluster-record" },
          { text: "Leases and fencing", link: "/guide/leases" },
          { text: "Guarantees", link: "/guide/guarantees" },
        ],
      },
      {
        text: "Actors and topics",
        collapsed: true,
        items: [
          { text: "Calls and errors", link: "/guide/calls-and-errors" },
          { text: "The life of an actor", link: "/guide/actor-lifecycle" },
          { text: "Context and tracing", link: "/guide/context-and-tracing" },
          { text: "The receptionist", link: "/guide/receptionist" },
          { text: "Pools", link: "/guide/pools" },
          { text: "Singletons", link: "/guide/singleton" },
          { text: "Scheduled jobs", link: "/guide/scheduled-jobs" },
          { text: "Workers", link: "/guide/workers" },
          { text: "Ownership and moves", link: "/guide/moves" },
          { text: "Stored values", link: "/guide/storage" },
          { text: "Alarms", link: "/guide/alarms" },
          { text: "Storage failures", link: "/guide/storage-failures" },
          { text: "Lists", link: "/guide/lists" },
          { text: "Calls that count once", link: "/guide/calls-that-count-once" },
          { text: "Retries", link: "/guide/retries" },
          { text: "Topics", link: "/guide/topics" },
          { text: "Presence", link: "/guide/presence" },
        ],
      },
      {
        text: "Recipes",
        collapsed: true,
        items: [
          { text: "NestJS", link: "/guide/nestjs" },
          { text: "Fastify and Hono", link: "/guide/fastify-and-hono" },
          { text: "Next.js", link: "/guide/nextjs" },
          { text: "Socket.IO", link: "/guide/socket-io" },
          { text: "A chat", link: "/guide/chat" },
          { text: "GraphQL subscriptions", link: "/guide/graphql-subscriptions" },
          { text: "Caches", link: "/guide/shared-caches" },
          { text: "Documents with Yjs", link: "/guide/documents-with-yjs" },
          { text: "MCP sessions", link: "/guide/mcp-sessions" },
          { text: "Rate limits", link: "/guide/rate-limits" },
        ],
      },
      {
        text: "Operation",
        collapsed: true,
        items: [
          { text: "Rolling restarts", link: "/guide/leaving-and-rolling-restarts" },
          { text: "Management", link: "/guide/management" },
          { text: "Command line", link: "/guide/command-line" },
          { text: "Finding and repairing a key", link: "/guide/keys" },
          { text: "Environments", link: "/guide/environments" },
          { text: "Backups, restores and moves", link: "/guide/backups" },
          { text: "Metrics", link: "/guide/metrics" },
          { text: "Logging", link: "/guide/logging" },
          { text: "Upgrading", link: "/guide/upgrading" },
          { text: "Security", link: "/security" },
          { text: "Secrets", link: "/guide/security-secrets" },
          { text: "TLS", link: "/guide/security-tls" },
          { text: "Admission", link: "/guide/admission" },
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
          { text: "Storage", link: "/reference/storage" },
          { text: "Changelog", link: "/reference/changelog" },
          { text: "API", link: "/api/" },
        ],
      },
      {
        text: "Internals",
        collapsed: true,
        items: [
          { text: "Architecture", link: "/architecture" },
          { text: "The handshake", link: "/reference/handshake" },
          { text: "Private APIs", link: "/reference/private-apis" },
          { text: "Write your own store", link: "/guide/write-your-own-store" },
          { text: "Write your own extension", link: "/guide/write-your-own-extension" },
          { text: "Decisions", link: "/decisions/" },
          { text: "Evidence", link: "/evidence/" },
        ],
      },
    ],
  },
});
