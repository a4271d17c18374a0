import { randomInt } from 'node:crypto'
import { connect } from 'node:net'
import { isZoneApex, parseTsigKey, responseCode, shorts, signed, soaQuery, txtUpdate } from './messages.ts'
import { type AddRecord, challengeName, type DnsSettings, enclosingZones, requestTimeoutMs } from './provider.ts'

const notAuthorized = 9

/** Dynamic updates over TCP. Responses are not authenticated, because the CA verifies the record itself. */
export function rfc2136({ server = '', key }: DnsSettings): AddRecord {
  const url = URL.parse(`dns://${server}`)
  if (!url?.hostname || url.pathname || url.username) throw new Error('expected the DNS server as HOST[:PORT]')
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
      if (!isZoneApex(await ask(soaQuery(randomInt(65536), zone)), zone)) continue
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
