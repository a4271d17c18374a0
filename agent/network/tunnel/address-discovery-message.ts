import type { Endpoint } from './shared.ts'

/**
 * Asks a DHT node for the public endpoint of a socket, like a STUN binding request. It uses dht-rpc's ping, which any
 * rendezvous answers. Request layout in bytes: version and type 1, flags 1 (internal command), id 2, the recipient's
 * address 6, command 1. The response has the sender's address at the same offset. Numbers are little-endian.
 */
const requestType = 0x03
/** First byte of an answer; datagrams of the tunnel begin with another. */
export const answerType = 0x13
const internalCommand = 4
const ping = 0
const answerBytes = 10

export function encodeAddressRequest(id: number, to: Endpoint): Buffer {
  const request = Buffer.alloc(11)
  request[0] = requestType
  request[1] = internalCommand
  request.writeUInt16LE(id, 2)
  request.set(to.address.split('.').map(Number), 4)
  request.writeUInt16LE(to.port, 8)
  request[10] = ping
  return request
}

/** Returns undefined if the bytes are not a response. */
export function decodeAddressResponse(bytes: Uint8Array): { id: number; observed: Endpoint } | undefined {
  if (bytes.length < answerBytes || bytes[0] !== answerType) return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const port = view.getUint16(8, true)
  if (port === 0) return undefined
  return { id: view.getUint16(2, true), observed: { address: bytes.subarray(4, 8).join('.'), port } }
}
