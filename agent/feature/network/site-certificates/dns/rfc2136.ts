import { isIPv6 } from 'node:net'
import { addition, deletion, txtData, types } from '../../../../network/dns-update/messages.ts'
import { PrimaryServer } from '../../../../network/dns-update/primary-server.ts'
import { parseTsigKey } from '../../../../network/dns-update/tsig-key.ts'
import { type AddRecord, challengeName, type DnsSettings, enclosingZones } from './provider.ts'

const ttlSeconds = 60

/** Dynamic updates over TCP. Responses are not authenticated, because the CA verifies the record itself. */
export function rfc2136({ server = '', key }: DnsSettings): AddRecord {
  const url = URL.parse(`dns://${isIPv6(server) ? `[${server}]` : server}`)
  if (!url?.hostname || url.pathname || url.username)
    throw new Error('expected the DNS server (--dns-server) as HOST[:PORT]')
  const [host, port] = [url.hostname.replace(/[[\]]/g, ''), Number(url.port || 53)]
  const primary = new PrimaryServer({ host, port, key: parseTsigKey(key), acceptsUnsigned: true })
  return async (domain, value) => {
    const name = challengeName(domain)
    for (const zone of enclosingZones(name)) {
      const type = (await primary.querySoa(zone))?.type
      // The server would ignore the update and report success (RFC 2136, section 3.4.2.2).
      if (zone === name && type === types.CNAME)
        throw new Error(
          `${name} is a CNAME, so it cannot have a TXT record: delete it, or delegate it with an NS record`,
        )
      if (type !== types.SOA) continue
      const update = async (change: Buffer) => {
        const code = await primary.update(zone, { prerequisites: [], changes: [change] })
        if (code !== 0)
          throw new Error(`${url.host} refused to update ${name} (RCODE ${code}): check the zone's update policy`)
      }
      const record = { name, type: types.TXT, ttl: ttlSeconds, data: txtData(value) }
      await update(addition(record))
      return { name, remove: () => update(deletion(record)) }
    }
    throw new Error(`${url.host} has no zone for ${domain}: give the zone's primary server`)
  }
}
