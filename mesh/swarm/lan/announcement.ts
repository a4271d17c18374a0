import { createCipheriv, createDecipheriv, createHash } from 'node:crypto'
import { isIP } from 'node:net'
import type { PeerKey } from '../../link/links.ts'

/** What a node says of itself on the local network. A port is 0 where it does not listen. */
export interface Self {
  peer: PeerKey
  udpPort: number
  webSocketPort: number
}

export interface Announcement {
  /**
   * The sender's address. An IPv4 announcement counts only if it comes from there. An IPv6 announcement comes from a
   * link-local address, which cannot be dialled, and names another address of the same interface.
   */
  host: string
  /** Undefined: one who only asks who is there. */
  self?: Self
}

export const nonceBytes = 12
const tagBytes = 16
const keyBytes = 32
const plainBytes = 1 + 4 + 2 + 2 + keyBytes
/** An IPv6 announcement ends with its address, as text padded with spaces. */
const ipv6TextBytes = 39
/** Of every IPv4 announcement, whatever it says. */
export const announcementBytes = nonceBytes + plainBytes + tagBytes
const format = 1
/** The first byte of a removal notice, which is longer than any announcement. */
const noticeFormat = 2

/** The key that announcements are sealed with, from what members and holders of tokens know. */
export function announcementKey(secret: Uint8Array): Buffer {
  return createHash('sha256').update('skein multicast').update(secret).digest()
}

/** Nonce, AES-256-GCM, tag: to an outsider random bytes of one length. The nonce is 12 random bytes, new each time. */
export function encryptAnnouncement(key: Buffer, nonce: Uint8Array, { host, self }: Announcement): Buffer {
  const isIpv6 = isIP(host) === 6
  const plain = Buffer.alloc(plainBytes + (isIpv6 ? ipv6TextBytes : 0))
  plain[0] = format | (self === undefined ? 0 : 0x80)
  if (isIpv6) plain.write(host.padEnd(ipv6TextBytes), plainBytes, 'latin1')
  else Buffer.from(host.split('.').map(Number)).copy(plain, 1)
  if (self !== undefined) {
    plain.writeUInt16LE(self.udpPort, 5)
    plain.writeUInt16LE(self.webSocketPort, 7)
    plain.write(self.peer, 9, 'hex')
  }
  return encrypt(key, nonce, plain)
}

export function encryptNotice(key: Buffer, nonce: Uint8Array, notice: string): Buffer {
  return encrypt(key, nonce, Buffer.concat([Buffer.of(noticeFormat), Buffer.from(notice)]))
}

/** Undefined for anything but a notice that was encrypted with this key. */
export function decryptNotice(key: Buffer, datagram: Uint8Array): string | undefined {
  const plain = datagram.byteLength > announcementBytes + ipv6TextBytes ? decrypt(key, datagram) : undefined
  return plain?.[0] === noticeFormat ? plain.toString('utf8', 1) : undefined
}

function encrypt(key: Buffer, nonce: Uint8Array, plain: Buffer): Buffer {
  const cipher = createCipheriv('aes-256-gcm', key, nonce)
  const encrypted = Buffer.concat([cipher.update(plain), cipher.final()])
  return Buffer.concat([nonce, encrypted, cipher.getAuthTag()])
}

function decrypt(key: Buffer, datagram: Uint8Array): Buffer | undefined {
  const decipher = createDecipheriv('aes-256-gcm', key, datagram.subarray(0, nonceBytes))
  decipher.setAuthTag(datagram.subarray(-tagBytes))
  try {
    return Buffer.concat([decipher.update(datagram.subarray(nonceBytes, -tagBytes)), decipher.final()])
  } catch {
    return undefined
  }
}

/** Undefined for anything that was not sealed with this key, or sent by another host than it says. */
export function decryptAnnouncement(key: Buffer, datagram: Uint8Array, from: string): Announcement | undefined {
  const isIpv6 = from.includes(':')
  if (datagram.byteLength !== announcementBytes + (isIpv6 ? ipv6TextBytes : 0)) return undefined
  const plain = decrypt(key, datagram)
  if (plain === undefined || (plain[0]! & 0x7f) !== format) return undefined
  const host = isIpv6 ? plain.toString('latin1', plainBytes).trimEnd() : [...plain.subarray(1, 5)].join('.')
  if (isIpv6 ? isIP(host) !== 6 : host !== from) return undefined
  if ((plain[0]! & 0x80) === 0) return { host }
  const [udpPort, webSocketPort] = [plain.readUInt16LE(5), plain.readUInt16LE(7)]
  return { host, self: { peer: plain.toString('hex', 9, plainBytes), udpPort, webSocketPort } }
}
