import type { CertificateExplanation, TlsExplanation } from "@rollcall/cluster";
import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { firstFindings } from "./excerpts.js";
import { enumerate } from "./text.js";

interface TlsNode extends TlsExplanation {
  readonly address: string;
}

/** What will keep nodes from connecting over TLS. Open connections hide it until one breaks or a node restarts. */
export function certificateFindings({ reports }: ClusterReport): Finding[] {
  const nodes = reports.flatMap(({ node, explanation }) =>
    explanation?.tls === undefined ? [] : { ...explanation.tls, address: addressOf(node) },
  );
  return [...expiries(nodes), ...unusedFiles(nodes), ...flawedFiles(nodes), ...distrusted(nodes)];
}

const named = (nodes: readonly TlsNode[]) => enumerate(nodes.map(({ address }) => address).sort());

function unusedFiles(nodes: readonly TlsNode[]): Finding[] {
  const affected = nodes.filter(({ reloadError }) => reloadError !== undefined);
  if (affected.length === 0) return [];
  const what = `${named(affected)} cannot use new TLS files: ${affected[0]?.reloadError?.message}`;
  const todo = "Correct the files before a node restarts with them, and before the certificate in use expires.";
  return [{ code: "TLS_RELOAD_FAILED", severity: "warning", what, todo }];
}

function flawedFiles(nodes: readonly TlsNode[]): Finding[] {
  const affected = nodes.filter(({ problems = [] }) => problems.length > 0);
  if (affected.length === 0) return [];
  const what = `New connections with ${named(affected)} may fail: ${affected[0]?.problems?.[0]?.message}`;
  return [
    {
      code: "TLS_FILES_FLAWED",
      severity: "warning",
      what,
      todo: "Correct the files in settings.tls. A node reads them without a restart.",
    },
  ];
}

function expiries(nodes: readonly TlsNode[]): Finding[] {
  const groups = new Map<
    string,
    { authority: string | undefined; hasExpired: boolean; dates: string[]; of: TlsNode[] }
  >();
  for (const node of nodes) {
    for (const { fingerprint, hasExpired } of node.expiring ?? []) {
      const authority = node.chain.find((each) => each.fingerprint === fingerprint);
      const key = `${authority?.fingerprint} ${hasExpired}`;
      const group = groups.getOrInsertComputed(key, () => ({
        authority: authority?.subject,
        hasExpired,
        dates: [],
        of: [],
      }));
      group.dates.push((authority ?? node.certificate).expires);
      group.of.push(node);
    }
  }
  const findings = [...groups.values()]
    .sort((a, b) => Number(b.hasExpired) - Number(a.hasExpired))
    .map(({ authority, hasExpired, dates, of }): Finding => {
      const which = authority === undefined ? "The certificate" : `The CA ${authority}`;
      return {
        code: hasExpired ? "CERTIFICATE_EXPIRED" : "CERTIFICATE_EXPIRING",
        severity: hasExpired ? "critical" : "warning",
        what: `${which} of ${named(of)} ${hasExpired ? "has expired" : "expires soon"}.`,
        todo: authority === undefined ? "Renew it." : "Replace the CA, and the certificates that it has signed.",
        more: `New connections fail from ${dates.sort()[0]} on.`,
      };
    });
  return firstFindings(findings, "Further certificates expire.", "See `tls` in the explanation of each node.");
}

function distrusted(nodes: readonly TlsNode[]): Finding[] {
  const refusing = (node: TlsNode) => nodes.filter((peer) => peer !== node && !mayTrust(peer, node));
  const affected = nodes.filter((node) => refusing(node).length > 0);
  const [first] = affected;
  if (first === undefined) return [];
  return [
    {
      code: "CERTIFICATE_UNTRUSTED",
      severity: "warning",
      what: `Not all members trust the certificate of ${named(affected)}, so new connections will fail.`,
      todo: "Add its CA to settings.tls.ca of every node.",
      more: `The CA of ${first.address} is ${first.certificate.issuer}. It is missing on ${named(refusing(first))}.`,
    },
  ];
}

/** True in doubt: long lists of CAs are shortened. */
function mayTrust({ authorities, authorityCount }: TlsNode, { certificate, chain }: TlsNode): boolean {
  if (authorities.length !== authorityCount) return true;
  const last = chain.at(-1) ?? certificate;
  const isInChain = ({ subject, keyFingerprint }: CertificateExplanation) =>
    [certificate, ...chain].some((each) => each.subject === subject && each.keyFingerprint === keyFingerprint);
  return authorities.some((each) => isInChain(each) || (last.issuer !== last.subject && last.issuer === each.subject));
}
