import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";

const STYLE = `
:root {
  color-scheme: light dark;
  --text: light-dark(#1d1d20, #e7e7ea);
  --quiet: light-dark(#5c5c66, #a5a5af);
  --back: light-dark(#ffffff, #17181b);
  --raised: light-dark(#f5f5f7, #202125);
  --line: light-dark(#dedee3, #35363c);
  --accent: light-dark(#3451b2, #a8b1ff);
}
* { box-sizing: border-box; margin: 0; }
body {
  background: var(--back); color: var(--text); font: 15px / 1.45 system-ui, sans-serif; overflow-wrap: anywhere;
  display: flex; flex-direction: column; gap: 16px; height: 100dvh; margin: 0 auto; max-width: 880px; padding: 16px;
}
header { display: flex; flex-wrap: wrap; align-items: baseline; gap: 2px 16px; }
header p { margin-left: auto; }
h1 { font-size: 18px; }
h2 { font-size: 14px; font-weight: 600; }
ul { list-style: none; padding: 0; }
p, .count { color: var(--quiet); }
a { color: inherit; text-decoration: none; }
:focus-visible { outline: 2px solid var(--accent); outline-offset: 2px; }
.badge {
  background: light-dark(#3451b2, #a8b1ff); color: var(--back); border-radius: 4px; display: inline-block;
  font-weight: 700; min-width: 1.6em; padding: 0 0.4em; text-align: center;
}
.badge[data-name="B"] { background: light-dark(#1c6b3c, #86d3a0); }
.badge[data-name="C"] { background: light-dark(#8f4400, #f0b070); }
#processes { display: grid; grid-template-columns: repeat(3, minmax(0, 1fr)); gap: 8px; }
#processes section {
  background: var(--raised); border: 1px solid var(--line); border-radius: 8px; padding: 10px;
  /* A box that grew with its rooms would move the messages below it. */
  height: 148px; overflow-y: auto;
}
#processes ul { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(120px, 100%), 1fr)); gap: 4px; margin-top: 8px; }
#processes section > p { font-size: 13px; margin-top: 8px; }
#processes a {
  background: var(--back); border: 1px solid var(--line); border-radius: 6px; display: flex;
  justify-content: space-between; column-gap: 8px; padding: 2px 8px; white-space: nowrap;
}
#processes .count { overflow: hidden; text-overflow: ellipsis; }
#processes a[aria-current] { border-color: var(--accent); box-shadow: inset 0 0 0 1px var(--accent); font-weight: 600; }
#processes a.moving { align-items: baseline; border-style: dashed; column-gap: 2px; padding-right: 4px; }
#processes a.moving .count { font-size: 12px; }
main { display: flex; flex: 1; flex-direction: column; gap: 8px; min-height: 200px; }
main > div { display: flex; align-items: baseline; gap: 12px; }
main h2 { font-size: 17px; }
#messages { border: 1px solid var(--line); border-radius: 8px; flex: 1; overflow-y: auto; padding: 10px; }
#messages .waiting { color: var(--quiet); font-style: italic; }
#messages .refused { color: light-dark(#b3261e, #ffb4ab); }
form { display: flex; gap: 8px; }
input, button {
  background: var(--back); border: 1px solid var(--quiet); border-radius: 6px; color: inherit; font: inherit;
  min-width: 0; padding: 6px 10px;
}
#author { width: 110px; }
#draft { flex: 1; }
button { background: var(--accent); border-color: var(--accent); color: var(--back); font-weight: 600; }
button:disabled { opacity: 0.5; }
@media (max-width: 640px) {
  header p { flex-basis: 100%; }
}
@media (max-width: 480px) {
  #processes { font-size: 14px; gap: 6px; }
  #processes section { padding: 6px; }
  #processes h2 { font-size: 13px; }
  #processes a { column-gap: 4px; padding: 2px 5px; }
}
`;

/** The compiled script. It has no imports. */
const script = () => readFileSync(new URL("../page/main.js", import.meta.url), "utf8");

export interface ChatPage {
  readonly html: string;
  /** Lets the browser run the page's own script, and load nothing from elsewhere. */
  readonly policy: string;
}

export function chatPage(code = script()): ChatPage {
  const html = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Rooms</title>
<link rel="icon" href="data:,">
<style>${STYLE}</style>
</head>
<body>
<header><h1>Rooms in three processes</h1><p id="connection" role="status">Connecting…</p></header>
<nav id="processes" aria-label="Rooms"></nav>
<main>
<div><h2 id="room"></h2><p id="home"></p></div>
<ul id="messages" aria-label="Messages" tabindex="0"></ul>
<form id="form">
<input id="author" aria-label="Your name" maxlength="30" autocomplete="off">
<input id="draft" aria-label="Message" placeholder="Message" maxlength="500" autocomplete="off" autofocus>
<button id="send">Send</button>
</form>
</main>
<script type="module">${code}</script>
</body>
</html>
`;
  const hash = (text: string) => `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
  const sources = `script-src ${hash(code)}; style-src ${hash(STYLE)}; img-src data:; connect-src 'self'`;
  return {
    html,
    policy: `default-src 'none'; ${sources}; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
  };
}
