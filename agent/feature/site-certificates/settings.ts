/** What administrators have said about certificates, as objects of kube-system. */
import type { ConfigMap, Secret } from '../../../api/schema/generated/types/core-v1.ts'
import { isDnsName } from './names.ts'

export const settingsNamespace = 'kube-system'
/** A ConfigMap: its key `domains` has those that the cluster's own authority signs beside the private ones. */
export const authoritySettings = 'skein-site-authority'
export const issuerSecrets = { type: 'skein.local/acme-issuer', prefix: 'skein-issuer-' }

/** An account with an ACME server. */
export interface Issuer {
  name: string
  /** The URL of its directory. */
  server: string
  /** P-256, PEM. Secret. */
  accountKey: string
  /** Of the server's own certificate, where that is no public one. */
  caPem?: string
  /** What it is asked for; none: every public name. */
  domains: string[]
}

export function domainsIn(settings: ConfigMap | undefined): string[] {
  return domainsOf(settings?.data?.domains)
}

function domainsOf(text = ''): string[] {
  return text.toLowerCase().split(/[\s,]/).filter(isDnsName)
}

export function issuerOf({ metadata, data = {} }: Secret): Issuer {
  const text = (key: string) =>
    Buffer.from(data[key] ?? '', 'base64')
      .toString()
      .trim()
  return {
    name: metadata!.name!.replace(issuerSecrets.prefix, ''),
    server: text('server'),
    accountKey: text('account.key'),
    caPem: text('ca.crt') || undefined,
    domains: domainsOf(text('domains')),
  }
}

export function issuerSecretOf({ name, server, accountKey, caPem = '', domains }: Issuer): Secret {
  return {
    metadata: { name: issuerSecrets.prefix + name },
    type: issuerSecrets.type,
    stringData: { server, 'account.key': accountKey, 'ca.crt': caPem, domains: domains.join(' ') },
  }
}
