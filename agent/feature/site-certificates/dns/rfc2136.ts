import { randomInt } from 'node:crypto'
import { connect, isIPv6 } from 'node:net'
import { beginsWith, parseTsigKey, responseCode, shorts, signed, soaQuery, txtUpdate } from './messages.ts'
import { type AddRecord, challengeName, type DnsSettings, enclosingZones, requestTimeoutMs } from './provider.ts'

const notAuthorized = 9

/** Dynamic updates over TCP. Responses are not authenticated, because the CA verifies the record itself. */
export function rfc2136({ server = '', key }: DnsSettings): AddRecord {
  const url = URL.parse(`dns://${isIPv6(server) ? `[${server}]` : server}`)
  if (!url?.hostname || url.pathname || url.username)
    throw new Error('expected the DNS server (--dns-server) as HOST[:PORT]')
  const tsig = parseTsigKey(key)
  const ask = async (message: Buffer) => {
    const response = await exchange(url, signed(message, tsig, Date.now()))
    if (responseCode(response) === notAuthorized)
      throw new Error(`${url.host} rejected the TSIG key: check its name, algorithm and secret, and both clocks`)
    return response
  }
  return async (domain, value) => {
    const name = challengeName(domain)
    for (const zone of enclosingZones(name)) {
      const response = await ask(soaQuery(randomInt(65536), zone))
      // The server would ignore the update and report success (RFC 2136, section 3.4.2.2).
      if (zone === name && beginsWith('cname', response, zone))
        throw new Error(
          `${name} is a CNAME, so it cannot have a TXT record: delete it, or delegate it with an NS record`,
        )
      if (!beginsWith('soa', response, zone)) continue
      const update = async (action: 'add' | 'remove') => {
        const code = responseCode(await ask(txtUpdate(randomInt(65536), action, zone, name, value)))
        if (code !== 0)
          throw new Error(`${url.host} refused to update ${name} (RCODE ${code}): check the zone's update policy`)
      }
      await update('add')
      return { name, remove: () => update('remove') }
    }
    throw new Error(`${url.host} has no zone for ${domain}: give the zone's primary server`)
  }
}

function exchange({ host, hostname, port }: URL, message: Buffer): Promise<Buffer> {
  const { promise, resolve, reject } = Promise.withResolvers<Buffer>()
  const fail = (reason?: string) => reject(new Error(`the DNS server ${host} did not respond over TCP (${reason})`))
  const socket = connect({ host: hostname.replace(/[[\]]/g, ''), port: Number(port || 53) })
  const timer = setTimeout(fail, requestTimeoutMs, 'timeout')
  let received = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk])
    if (received.length >= 14 && received.length >= 2 + received.readUInt16BE(0)) resolve(received.subarray(2))
  })
  socket.on('error', ({ code }: NodeJS.ErrnoException) => fail(code)).on('close', () => fail('closed'))
  socket.write(Buffer.concat([shorts(message.length), message]))
  return promise.finally(() => {
    clearTimeout(timer)
    socket.destroy()
  })
}
