/** The settings of site certificates: objects in kube-system, and cert-manager's annotations. */
import { createPrivateKey } from 'node:crypto'
import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import { customresourcedefinitions, ingresses } from '../../../../api/schema/generated/resources.ts'
import type { ConfigMap, Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import { decodeSecretData, type SettingKey, type SettingsData, SettingsSchema } from '../../../framework/settings.ts'
import { warningAbout } from '../../../framework/settings-checks.ts'
import type { Declaration } from '../../../framework/state/declaration.ts'
import { configMapSettings, secret, secretSettings } from '../../../framework/state/objects.ts'
import { ignoredAmong, issuerNamedBy, termsOf } from './annotations.ts'
import { openProvider } from './dns/open.ts'
import type { DnsSettings } from './dns/provider.ts'
import { isDnsName } from './names.ts'

/**
 * A ConfigMap whose key `domains` lists the domains that the cluster's own CA signs in addition to the private ones.
 */
export const authoritySettings = 'skein-site-authority'
export const issuerSecrets = { type: 'skein.local/acme-issuer', prefix: 'skein-issuer-' }

/** An account with an ACME server. */
export interface Issuer {
  name: string
  /** The URL of its directory. */
  server: string
  /** P-256, PEM. Secret. */
  accountKey: string
  /** The CA certificate for the server's TLS certificate, if that is not publicly trusted. */
  caPem?: string
  /** The domains that it is used for. If empty, every public name. */
  domains: string[]
  /** The namespaces that may use it, or `*`. The default is all for HTTP-01, and none for DNS-01. */
  namespaces?: string[]
  dns?: DnsSettings
  /** The ACME profile of its orders. By default the server chooses. */
  profile?: string
}

const wordsOf = (text = '') => text.split(/[\s,]/).filter(Boolean)
/** `checkDns` validates these keys together. */
const dnsKey: SettingKey<string> = { parse: (text) => text }

const domains: SettingKey<string[]> = {
  default: '',
  parse(text, reject) {
    const words = wordsOf(text.toLowerCase())
    if (!words.every(isDnsName)) {
      reject('expected domains without wildcards, such as shop.example.org, separated by commas or white space')
    }
    return words.filter(isDnsName)
  },
}

const authoritySchema = new SettingsSchema({ keys: { domains } })

const expectedServer = 'the https:// URL of an ACME directory'
const expectedKey = 'an unencrypted ECDSA P-256 private key as PEM'

const accountKey: SettingKey<string> = {
  parse(text, reject) {
    if (!isAccountKey(text)) reject(`expected ${expectedKey}`)
    return text
  },
}

/** An invalid value is returned as it is, so that the order which uses it fails with its own error. */
export const issuerSchema = new SettingsSchema({
  isSecret: true,
  keys: {
    server: {
      required: expectedServer,
      parse(text, reject) {
        if (URL.parse(text)?.protocol !== 'https:') reject(`expected ${expectedServer}`)
        return text
      },
    },
    'account.key': accountKey,
    'restricted-account.key': accountKey,
    'ca.crt': {
      parse(text, reject) {
        if (text !== '' && !text.includes('-----BEGIN CERTIFICATE-----')) reject('expected certificates as PEM')
        return text || undefined
      },
    },
    domains,
    namespaces: {
      parse(text, reject) {
        const names = wordsOf(text)
        if (!names.every((name) => /^(?:\*|[a-z0-9-]{1,63})$/.test(name)))
          reject('expected namespaces separated by commas, or *')
        return names
      },
    },
    profile: { parse: (text) => text || undefined },
    dns: dnsKey,
    'dns-server': dnsKey,
    'dns-key': dnsKey,
    'dns-check-servers': dnsKey,
  },
  checkCombination(data, reject) {
    if ((data['account.key'] ?? data['restricted-account.key']) === undefined)
      reject('account.key', `account.key is missing: expected ${expectedKey}`)
    checkDns(data, reject)
  },
})

function dnsSettingsIn(data: SettingsData): DnsSettings | undefined {
  const [provider, server, key, checkServers] = ['dns', 'dns-server', 'dns-key', 'dns-check-servers'].map(
    (name) => data[name]?.trim() || undefined,
  )
  if (!(provider ?? server ?? key ?? checkServers)) return undefined
  return { provider: provider ?? '', server, key: key ?? '', checkServers: wordsOf(checkServers) }
}

function checkDns(data: SettingsData, reject: (key: string, message: string) => void): void {
  const dns = dnsSettingsIn(data)
  if (dns === undefined) return
  try {
    openProvider(dns)
  } catch (error) {
    reject('dns', (error as Error).message)
  }
  for (const key of ['domains', 'namespaces']) {
    if (wordsOf(data[key]).length === 0)
      reject(key, `an issuer with DNS-01 must list its ${key}, because it can prove any name in a zone`)
  }
}

function isAccountKey(pem: string): boolean {
  try {
    return createPrivateKey(pem).asymmetricKeyDetails?.namedCurve === 'prime256v1'
  } catch {
    // The parser's message could quote the key.
    return false
  }
}

export function domainsIn(settings: ConfigMap | undefined): string[] {
  return authoritySchema.inspect(settings?.data).values.domains ?? []
}

export function issuerOf({ metadata, data }: Secret): Issuer {
  const { values } = issuerSchema.inspect(decodeSecretData(data))
  return {
    name: metadata!.name!.replace(issuerSecrets.prefix, ''),
    server: values.server ?? '',
    accountKey: values['restricted-account.key'] ?? values['account.key'] ?? '',
    caPem: values['ca.crt'],
    domains: values.domains ?? [],
    namespaces: values.namespaces,
    profile: values.profile,
    dns: dnsSettingsIn(decodeSecretData(data)),
  }
}

export function issuerSecretOf(issuer: Issuer): Secret {
  const { name, server, accountKey, caPem = '', domains, namespaces, dns, profile } = issuer
  return {
    metadata: { name: issuerSecrets.prefix + name },
    type: issuerSecrets.type,
    stringData: {
      server,
      [namespaces ? 'restricted-account.key' : 'account.key']: accountKey,
      'ca.crt': caPem,
      domains: domains.join(' '),
      ...(namespaces && { namespaces: namespaces.join(' ') }),
      ...(profile && { profile }),
      ...(dns && {
        dns: dns.provider,
        'dns-server': dns.server ?? '',
        'dns-key': dns.key,
        'dns-check-servers': dns.checkServers.join(' '),
      }),
    },
  }
}

/** If cert-manager is installed, the annotations are meant for it, and it allows more. */
const certificateAnnotations: ObjectCheck = {
  resources: [ingresses, { group: 'gateway.networking.k8s.io', resource: 'gateways' }],
  matches: ({ metadata }) => issuerNamedBy(metadata.annotations ?? {}) !== undefined,
  inspect({ metadata: { annotations = {} } }, exists) {
    if (exists(customresourcedefinitions, 'certificates.cert-manager.io')) return []
    const ignored = ignoredAmong(annotations).map((name) =>
      warningAbout(`metadata.annotations[${name}]`, 'has no effect without cert-manager'),
    )
    try {
      termsOf(annotations)
      return ignored
    } catch (error) {
      return [warningAbout('metadata.annotations', `${(error as Error).message}. No certificate is issued`), ...ignored]
    }
  },
}

export const state = (): Declaration[] => [
  secret('skein-order-NAME', {
    type: 'skein.local/acme-order',
    isManaged: true,
    about: 'An unfinished [ACME order](certificates.md#renewal-and-failures) and its back-off.',
  }),
  configMapSettings(authoritySettings, authoritySchema, {
    about: "Configures the cluster's [private CA](../tasks/ingress-and-tls.md#use-the-private-ca-for-internal-names).",
    keys: { domains: 'Additional domains that the CA may sign for, separated by commas or white space. No wildcards.' },
  }),
  secretSettings(issuerSecrets, issuerSchema, {
    about:
      'One ACME issuer for [TLS certificates](../tasks/ingress-and-tls.md#get-a-certificate-from-lets-encrypt). `skein certificate add-issuer` writes this object.',
    keys: {
      server: 'The `https://` URL of the ACME directory.',
      'account.key':
        'The account key: an unencrypted ECDSA P-256 private key in PEM format. This key or the next is required.',
      'restricted-account.key': 'Replaces `account.key` if `namespaces` is set.',
      'ca.crt': "The CA for the ACME server's own TLS certificate, if that CA is not publicly trusted.",
      domains: 'The domains that use this issuer. If empty, the issuer is used for every public name.',
      namespaces: 'The namespaces that may use this issuer, or `*`. Required with `dns`, as is `domains`.',
      profile: "The ACME profile of new orders, such as `tlsserver`. The default is the server's choice.",
      dns: 'The DNS-01 provider: `rfc2136`, `acme-dns` or `cloudflare`. Without it, the issuer uses HTTP-01.',
      'dns-server': "`HOST[:PORT]` of the zone's primary server, or the URL of the provider's API.",
      'dns-key': 'The TSIG key, the acme-dns accounts or the Cloudflare API token.',
      'dns-check-servers':
        "The IP addresses at which Skein waits for the record. The default is the zone's name servers.",
    },
  }),
  certificateAnnotations,
]
