/** The sockets on which programs of this host listen, from sock_diag(7), or else the kernel's tables in /proc (proc_net(5)). */
import { closeSync, openSync, readSync } from 'node:fs'
import { formatAddress } from '../address/address.ts'
import { openSocket } from '../netlink/libc.ts'
import { flags } from '../netlink/message.ts'
import { families, NetlinkSocket } from '../netlink/socket.ts'
import type { Listener } from './node-report.ts'

type Protocol = 'TCP' | 'UDP'

/** TCP_LISTEN; and TCP_CLOSE, which is the state of a UDP socket that is not connected to one peer. */
const states = { TCP: 10, UDP: 7 }
const protocolNumbers = { TCP: 6, UDP: 17 }
const [ipv4, ipv6] = [2, 10]
const mappedPrefix = Buffer.from('00000000000000000000ffff', 'hex')
/** The kernel lacks their module, and would start modprobe for each further request. */
const withoutDiagnostics = new Set<Protocol>()

/** Listeners at specific IPv6 addresses matter only in a cluster with IPv6. */
function listenerAt(protocol: Protocol, address: Uint8Array, port: number, withIpv6: boolean): Listener[] {
  const bytes = mappedPrefix.equals(address.subarray(0, 12)) ? address.subarray(12) : address
  if (bytes.every((byte) => byte === 0)) return [{ protocol, port }]
  return withIpv6 || bytes.length === 4 ? [{ protocol, port, address: formatAddress(bytes) }] : []
}

export function parseSocketTable(text: string, protocol: Protocol, withIpv6 = false): Listener[] {
  return [...text.matchAll(/^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) \S+ ([0-9A-F]{2}) /gm)].flatMap(
    ([, hex = '', port = '', state = '']) =>
      Number.parseInt(state, 16) === states[protocol]
        ? // Both supported architectures are little-endian.
          listenerAt(protocol, Buffer.from(hex, 'hex').swap32(), Number.parseInt(port, 16), withIpv6)
        : [],
  )
}

/** Of the calling thread's network namespace. */
export function readListeners(withIpv6 = false): Listener[] {
  const read = (protocol: Protocol): Listener[] => {
    const queried = withoutDiagnostics.has(protocol) ? [] : queryListeners(protocol, withIpv6)
    if (queried.length > 0) return queried
    const listed = listenersInTables(protocol, withIpv6)
    if (listed.length > 0) withoutDiagnostics.add(protocol)
    return listed
  }
  // The columns are ENDPT, SOCK, STY, SST, HBKT and LPORT; state 10 is listening.
  const sctp = readTable('sctp/eps')
    .split('\n')
    .map((line) => line.trim().split(/ +/))
    .filter((columns) => columns[3] === '10')
  return [...read('TCP'), ...read('UDP'), ...sctp.map((columns) => ({ protocol: 'SCTP', port: Number(columns[5]) }))]
}

/** Empty if the kernel cannot answer. Unlike a table, the query does not walk the hash table of all connections. */
export function queryListeners(protocol: Protocol, withIpv6: boolean): Listener[] {
  const [byFamily, requestBytes, maxDumpBytes] = [20, 56, 32_768]
  let socket: NetlinkSocket | undefined
  try {
    socket = new NetlinkSocket(families.socketDiagnostics, openSocket, maxDumpBytes)
    return [ipv4, ipv6].flatMap((family) => {
      // The request is a struct inet_diag_req_v2, and each response a struct inet_diag_msg.
      const request = Buffer.alloc(requestBytes)
      request.set([family, protocolNumbers[protocol]])
      request.writeUInt32LE(1 << states[protocol], 4)
      return socket!
        .request('list sockets', byFamily, flags.dump, request)
        .flatMap(({ body }) =>
          listenerAt(protocol, body.subarray(8, family === ipv4 ? 12 : 24), (body[4]! << 8) | body[5]!, withIpv6),
        )
    })
  } catch {
    // The caller reads the tables instead.
    return []
  } finally {
    socket?.close()
  }
}

export function listenersInTables(protocol: Protocol, withIpv6: boolean): Listener[] {
  // The TCP tables list all listeners first, and then every connection, of which there may be a hundred thousand.
  const isEnough = (text: string) => protocol === 'TCP' && /:[0-9A-F]{4} 0[1-9BC] /.test(text)
  const name = protocol.toLowerCase()
  return [name, `${name}6`].flatMap((table) => parseSocketTable(readTable(table, isEnough), protocol, withIpv6))
}

/** Of the calling thread's network namespace. Empty where the kernel lacks the protocol. */
export function readTable(name: string, isEnough: (piece: string) => boolean = () => false): string {
  let descriptor: number
  try {
    descriptor = openSync(`/proc/thread-self/net/${name}`, 'r')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw error
  }
  try {
    const buffer = Buffer.allocUnsafe(16_384)
    let text = ''
    for (;;) {
      const piece = buffer.toString('latin1', 0, readSync(descriptor, buffer))
      text += piece
      if (piece === '' || isEnough(piece)) return text
    }
  } finally {
    closeSync(descriptor)
  }
}
