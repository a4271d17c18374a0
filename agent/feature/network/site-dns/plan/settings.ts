import { siteNamePattern } from '../../../../../api/object/site.ts'
import { secrets } from '../../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../../api/schema/generated/types/core-v1.ts'
import { decodeSecretData, type Reject, SettingsSchema, settingsNamespace } from '../../../../framework/settings.ts'
import type { Declaration } from '../../../../framework/state/declaration.ts'
import { secretSettings } from '../../../../framework/state/objects.ts'
import type { SiteReference } from '../../../../framework/state/site-reference.ts'
import { parseAddress } from '../../../../network/address/address.ts'
import { isHostName, plainName, splitPort } from '../../../../network/address/host-name.ts'
import { parseTsigKey } from '../../../../network/dns-update/tsig-key.ts'
import { localZone } from '../shared/report.ts'

export const zoneSecrets = { type: 'skein.local/dns-zone', prefix: 'skein-dns-zone-' }

export const isNameOrWildcard = (name: string): boolean => isHostName(name.replace(/^\*\./, 'x.'))
export const isInZone = (name: string, zone: string): boolean => name === zone || name.endsWith(`.${zone}`)
const isLabelOrAll = (text: string) => text === '*' || siteNamePattern.test(text)

const checked = (isValid: (text: string) => boolean, expected: string) => (text: string, reject: Reject) =>
  isValid(text) ? text : reject(`expected ${expected}`)

const listOf = (isValid: (text: string) => boolean, expected: string) => (text: string, reject: Reject) => {
  const items = text.split(',').map((item) => plainName(item.trim()))
  return items.every(isValid) ? items : reject(`expected ${expected}, separated by commas`)
}

export const zoneSchema = new SettingsSchema({
  isSecret: true,
  keys: {
    zone: {
      required: 'the name of the DNS zone',
      parse: (text, reject) =>
        checked(isHostName, 'a domain such as shop.example.com, or local')(plainName(text), reject),
    },
    site: { required: 'the name of a site', parse: checked(isLabelOrAll, 'the name of a site') },
    server: {
      parse(text, reject) {
        const server = splitPort(text, 53)
        const isValid = server && (parseAddress(server.host) || isHostName(plainName(server.host)))
        return isValid ? { ...server, text } : reject('expected HOST or HOST:PORT')
      },
    },
    key: {
      parse(text, reject) {
        try {
          return parseTsigKey(text)
        } catch (error) {
          return reject((error as Error).message)
        }
      },
    },
    'owner-id': {
      parse: checked((text) => /^[\w./:-]{1,100}$/.test(text), 'up to 100 letters, digits, dots and dashes'),
    },
    'txt-prefix': {
      parse: checked(
        (text) => text.length <= 50 && isHostName(`${text.replace('%{record_type}', 'a').replaceAll('-.', 'x.')}x`),
        'the beginning of a DNS name in lower case, which may contain %{record_type}',
      ),
    },
    namespaces: { default: '*', parse: listOf(isLabelOrAll, '* or namespaces') },
    'allow-names': { parse: listOf(isNameOrWildcard, 'full host names') },
    addresses: {
      default: 'site',
      parse: checked((text) => ['site', 'public', 'all'].includes(text), 'site, public or all'),
    },
    state: { default: 'active', parse: checked((text) => ['active', 'removing'].includes(text), 'active or removing') },
  },
  checkCombination(data, reject) {
    const zone = plainName(data.zone?.trim() ?? '')
    const isLocal = zone === localZone
    if (data['allow-names']?.split(',').some((name) => !isInZone(plainName(name.trim()), zone)))
      reject('allow-names', 'expected full names in the zone, such as wpad.ZONE')
    for (const key of ['server', 'key', 'owner-id']) {
      if (isLocal && data[key] !== undefined) reject(key, `the zone local is served by mDNS and takes no ${key}`)
      if (!isLocal && data[key] === undefined) reject(key, `every zone except local needs its ${key}`)
    }
    if (!isLocal && data.site?.trim() === '*') reject('site', 'only the zone local can be in all sites: name one site')
  },
})

export type ZoneSettings = ReturnType<typeof zoneSchema.read>

/** A rename keeps the owner ID, so the site still owns its records. */
const zoneSites: SiteReference<Secret> = {
  kind: 'sites',
  what: 'DNS zone',
  warning: 'own',
  resource: secrets,
  find: (view) => view.list(secrets, settingsNamespace).filter(({ type }) => type === zoneSecrets.type),
  read({ data }) {
    const { site = '', zone } = decodeSecretData(data)
    return [{ site: site.trim(), text: zone }]
  },
  patch: (entries) => ({ data: { site: btoa(entries.at(-1)!.site) } }),
}

export const state = (): Declaration[] => [
  zoneSites,
  secretSettings(zoneSecrets, zoneSchema, {
    about:
      'A zone in which a site [publishes host names](../tasks/dns-and-publishing.md#publish-names-in-a-dns-server). `skein dns add` writes this object.',
    keys: {
      zone: 'The name of the zone, or `local` for mDNS.',
      site: 'The site whose nodes maintain the records. For `local` also `*`.',
      server: "The zone's primary server, as `HOST` or `HOST:PORT`. Required except for `local`.",
      key: 'The TSIG key, as `tsig-keygen` writes it or as `ALGORITHM:NAME:SECRET`. Required except for `local`.',
      'owner-id':
        'Marks the records of this cluster and site. It must be unique and never change. Required except for `local`.',
      'txt-prefix': 'Goes before the names of ownership records. It must never change.',
      namespaces: 'The namespaces that may publish names, separated by commas.',
      'allow-names': 'Reserved names that may be published, separated by commas.',
      addresses: 'Which addresses are published: `site`, `public` or `all`.',
      state: 'With `removing`, the site deletes its records and then this Secret.',
    },
  }),
]
