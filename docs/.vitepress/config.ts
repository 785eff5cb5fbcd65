import { defineConfig } from "vitepress";
import { writeLlmsText } from "../../scripts/guides/llms.ts";
import { adapterNames, REPOSITORY } from "../../scripts/lib/workspace.ts";
import {
  breakLongNames,
  linkAdapters,
  linkDocstrings,
  markTextTables,
  nameRepositoryFiles,
  showBraces,
  showIndentedCode,
} from "./markdown";
import { sidebar } from "./sidebar";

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
      linkDocstrings(markdown);
      nameRepositoryFiles(markdown);
      linkAdapters(markdown);
      showBraces(markdown);
      breakLongNames(markdown);
      showIndentedCode(markdown);
      markTextTables(markdown);
    },
  },
  transformPageData({ relativePath, frontmatter }) {
    if (relativePath === "reference/settings.md") frontmatter.pageClass = "reference configuration";
    if (relativePath.startsWith("adapters/")) {
      frontmatter.pageClass = "reference configuration";
      // The tables of options need the width.
      frontmatter.aside = false;
    }
    if (relativePath.startsWith("api/")) frontmatter.pageClass = "reference";
  },
  buildEnd: ({ outDir }) => writeLlmsText(REPOSITORY, outDir),
  themeConfig: {
    search: { provider: "local" },
    outline: [2, 3],
    nav: [
      { text: "Start", link: "/start/concepts", activeMatch: "^/start/" },
      { text: "Adapters", items: adapters, activeMatch: "^/adapters/" },
      { text: "Actors", link: "/start/concepts", activeMatch: "^/(actors|storage)/" },
      { text: "Production", link: "/production/checklist", activeMatch: "^/(production|deploy)/" },
      { text: "Reference", link: "/reference/settings", activeMatch: "^/(reference|api)/" },
    ],
    sidebar: sidebar({
      Start: [{ text: "Changelog", link: "/CHANGELOG" }],
      Discovery: adapters,
      Reference: [
        { text: "Command line", link: "/packages/cli" },
        { text: "API", link: "/api/" },
      ],
    }),
  },
});
