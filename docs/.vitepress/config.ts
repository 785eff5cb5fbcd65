import { defineConfig } from "vitepress";
import { adapterNames } from "./adapters";
import { breakLongNames, linkAdapters, markTextTables, showBraces, showIndentedCode } from "./markdown";
import { pagesIn } from "./pages";

const adapters = adapterNames().map((name) => ({ text: `@rollcall/${name}`, link: `/adapters/${name}` }));

export default defineConfig({
  title: "Rollcall",
  description: "Clustering for Node.js in TypeScript, with service discovery as plugins.",
  lang: "en",
  head: [["link", { rel: "icon", href: "/icon.svg" }]],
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
      { text: "Guide", link: "/guide/getting-started", activeMatch: "^/guide/" },
      { text: "Adapters", items: adapters, activeMatch: "^/adapters/" },
      { text: "Architecture", link: "/architecture" },
      { text: "Reference", link: "/reference/configuration", activeMatch: "^/(reference|api)/" },
      { text: "Decisions", link: "/decisions/", activeMatch: "^/decisions/" },
      { text: "Evidence", link: "/evidence/", activeMatch: "^/evidence/" },
    ],
    sidebar: [
      {
        text: "Start",
        items: [
          { text: "Getting started", link: "/guide/getting-started" },
          { text: "Installing", link: "/guide/installing" },
          { text: "Projects", link: "/guide/projects" },
          { text: "Forming clusters", link: "/guide/forming-clusters" },
          { text: "Addresses", link: "/guide/addresses" },
        ],
      },
      {
        text: "Discovery",
        items: [
          { text: "Node discovery", link: "/guide/node-discovery" },
          ...adapters,
          { text: "Write your own discovery", link: "/guide/write-your-own-discovery" },
          { text: "gRPC without a cluster", link: "/guide/grpc" },
          { text: "Third-party adapters", link: "/reference/third-party-adapters" },
        ],
      },
      {
        text: "Platforms",
        items: [
          { text: "One program for all", link: "/guide/platforms" },
          { text: "Docker Compose", link: "/guide/docker-compose" },
          { text: "Docker Swarm", link: "/guide/docker-swarm" },
          { text: "Kubernetes", link: "/guide/kubernetes" },
          { text: "Amazon ECS", link: "/guide/ecs" },
          { text: "Fly.io", link: "/guide/fly-io" },
          { text: "Railway", link: "/guide/railway" },
          { text: "Render", link: "/guide/render" },
          { text: "Nomad", link: "/guide/nomad" },
          { text: "Machines with several networks", link: "/guide/machines" },
          { text: "systemd and PM2", link: "/guide/systemd-and-pm2" },
        ],
      },
      {
        text: "Frameworks",
        items: [
          { text: "NestJS", link: "/guide/nestjs" },
          { text: "Fastify", link: "/guide/fastify" },
          { text: "Hono", link: "/guide/hono" },
          { text: "Next.js", link: "/guide/nextjs" },
        ],
      },
      {
        text: "Members",
        items: [
          { text: "Membership and events", link: "/guide/membership-and-events" },
          { text: "Failure detection", link: "/guide/failure-detection" },
          { text: "Choosing a downing strategy", link: "/guide/downing" },
          { text: "Guarantees", link: "/guide/guarantees" },
        ],
      },
      {
        text: "Operation",
        items: [
          { text: "Leaving and rolling restarts", link: "/guide/leaving-and-rolling-restarts" },
          { text: "Management over HTTP", link: "/guide/management" },
          { text: "Logging", link: "/guide/logging" },
          { text: "Metrics", link: "/guide/metrics" },
          { text: "Command line", link: "/guide/command-line" },
          { text: "Upgrading", link: "/guide/upgrading" },
          { text: "Troubleshooting", link: "/guide/troubleshooting" },
        ],
      },
      {
        text: "Security",
        items: [
          { text: "Overview", link: "/security" },
          { text: "Secrets", link: "/guide/security-secrets" },
          { text: "TLS", link: "/guide/security-tls" },
          { text: "Admission", link: "/guide/admission" },
        ],
      },
      {
        text: "Actors",
        items: [
          { text: "Actors", link: "/guide/actors" },
          { text: "Calls and errors", link: "/guide/calls-and-errors" },
          { text: "Context and tracing", link: "/guide/context-and-tracing" },
          { text: "The life of an actor", link: "/guide/actor-lifecycle" },
          { text: "The receptionist", link: "/guide/receptionist" },
        ],
      },
      {
        text: "Events for all nodes",
        items: [
          { text: "Topics", link: "/guide/topics" },
          { text: "Presence", link: "/guide/presence" },
          { text: "Socket.IO", link: "/guide/socket-io" },
          { text: "GraphQL subscriptions", link: "/guide/graphql-subscriptions" },
          { text: "Caches in several processes", link: "/guide/shared-caches" },
        ],
      },
      {
        text: "Work that runs once",
        items: [
          { text: "Singletons", link: "/guide/singleton" },
          { text: "Scheduled jobs", link: "/guide/scheduled-jobs" },
          { text: "Leases", link: "/guide/leases" },
          { text: "Fencing tokens", link: "/guide/fencing" },
          { text: "Moves", link: "/guide/moves" },
          { text: "Running safely", link: "/guide/running-safely" },
        ],
      },
      {
        text: "One owner for each key",
        items: [
          { text: "Entities", link: "/guide/entities" },
          { text: "Storage and alarms", link: "/guide/storage" },
          { text: "Documents with Yjs", link: "/guide/documents-with-yjs" },
          { text: "MCP sessions", link: "/guide/mcp-sessions" },
          { text: "Rate limits", link: "/guide/rate-limits" },
        ],
      },
      {
        text: "Development",
        items: [
          { text: "Testing your cluster", link: "/guide/testing-your-cluster" },
          { text: "Write your own store", link: "/guide/write-your-own-store" },
          { text: "Write your own extension", link: "/guide/write-your-own-extension" },
        ],
      },
      { text: "Architecture", link: "/architecture" },
      {
        text: "Reference",
        items: [
          { text: "Configuration", link: "/reference/configuration" },
          { text: "Error codes", link: "/reference/error-codes" },
          { text: "Downing", link: "/reference/downing" },
          { text: "The handshake", link: "/reference/handshake" },
          { text: "Limits", link: "/reference/limits" },
          { text: "Stored form", link: "/reference/stored-form" },
          { text: "Packages", link: "/reference/packages" },
        ],
      },
      { text: "API", collapsed: true, items: pagesIn("api") },
      { text: "Decisions", link: "/decisions/", collapsed: true, items: pagesIn("decisions") },
      { text: "Evidence", link: "/evidence/", collapsed: true, items: pagesIn("evidence") },
    ],
  },
});
