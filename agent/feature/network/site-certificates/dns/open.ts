import { isIP } from 'node:net'
import { splitPort } from '../../../../network/address/host-name.ts'
import { acmeDns, cloudflare } from './http-providers.ts'
import { type AddRecord, type DnsSettings, dnsProviders } from './provider.ts'
import { rfc2136 } from './rfc2136.ts'

/** Makes no request. Throws if a setting is invalid, without quoting it. */
export function openProvider(settings: DnsSettings): AddRecord {
  const isAddress = (text: string) => isIP(splitPort(text, 53)?.host ?? '')
  if (!settings.checkServers.every(isAddress)) throw new Error('expected the DNS check servers as IP[:PORT]')
  if (settings.provider === 'rfc2136') return rfc2136(settings)
  if (settings.provider === 'acme-dns') return acmeDns(settings)
  if (settings.provider === 'cloudflare') return cloudflare(settings)
  throw new Error(`expected one of the DNS providers ${dnsProviders.join(', ')}`)
}
