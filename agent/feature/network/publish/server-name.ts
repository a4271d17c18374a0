/** The Host header in a client's first bytes. Undefined if more bytes are needed, and '' if there is none. */
import { plainName } from '../../../network/address/host-name.ts'

export function hostOfRequest(bytes: Buffer): string | undefined {
  const text = bytes.toString('latin1')
  const end = text.search(/\n\r?\n/)
  const [, host] = /\nhost:[ \t]*([\w.-]+)(?::\d*)?[ \t\r]*\n/i.exec(end < 0 ? text : text.slice(0, end + 1)) ?? []
  return host === undefined && end < 0 ? undefined : plainName(host ?? '')
}

/** Server Name Indication (RFC 6066) of a ClientHello (RFC 8446, 4.1.2), which may come in several records. */
export function nameOfHello(bytes: Buffer): string | undefined {
  const [handshake, recordHeadBytes] = [22, 5]
  const fragments: Buffer[] = []
  let at = 0
  while (at + recordHeadBytes <= bytes.length && bytes[at] === handshake) {
    const end = at + recordHeadBytes + bytes.readUInt16BE(at + 3)
    fragments.push(bytes.subarray(at + recordHeadBytes, end))
    at = end
  }
  const hello = Buffer.concat(fragments)
  if (hello.length < 4 || hello.length < 4 + hello.readUIntBE(1, 3))
    return (bytes[at] ?? handshake) === handshake ? undefined : ''
  try {
    return plainName(serverName(hello))
  } catch {
    // The read went past the end, so there is no such extension.
    return ''
  }
}

function serverName(hello: Buffer): string {
  // Past type, length, version and random; then session, cipher suites and compression, each with its length.
  let at = 38
  for (const lengthBytes of [1, 2, 1]) at += lengthBytes + hello.readUIntBE(at, lengthBytes)
  at += 2
  while (hello.readUInt16BE(at) !== 0) at += 4 + hello.readUInt16BE(at + 2)
  return hello.toString('latin1', at + 9, at + 9 + hello.readUInt16BE(at + 7))
}
