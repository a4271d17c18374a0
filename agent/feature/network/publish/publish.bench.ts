/** What a published port costs: client, entrance, node and pod in this one thread, on a loopback of its own. Needs root. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import NoiseSecretStream from '@hyperswarm/secret-stream'
import { silentLogger } from '../../../../mesh/logger/logger.ts'
import { Namespace } from '../../../network/test/namespace.ts'
import { parseAllowList } from './allow-list.ts'
import { TunnelClient } from './tunnel-client.ts'
import { TunnelServer } from './tunnel-server.ts'

const namespace = new Namespace('publish')
namespace.stay()
// It lasts without its name while this process is in it.
namespace.remove()

const host = '127.0.0.1'
const listen = { host, port: 4000 }
const keyPair = NoiseSecretStream.keyPair()
let answer = Buffer.alloc(0)
createServer((socket) => socket.end(answer)).listen(8080, host)
await TunnelServer.open({
  listen,
  publicHost: host,
  allowed: [[keyPair.publicKey.toString('hex'), parseAllowList('2222')]],
  log: silentLogger,
})
const targets = new Map([[2222, { endpoints: [{ address: host, port: 8080 }] }]])
await new Promise<void>((resolve) =>
  new TunnelClient(listen, keyPair, resolve).offer({ targets, proxyEntries: new Map() }),
)

for (const [count, sizeBytes] of [
  [20, 10_000_000],
  [2000, 100],
  [2000, 100],
] as const) {
  answer = Buffer.alloc(sizeBytes)
  const before = process.cpuUsage()
  for (let done = 0; done < count; done++) {
    const client = connect(2222, host).resume()
    await once(client, 'close')
    if (client.bytesRead !== sizeBytes) throw new Error(`${client.bytesRead} bytes of ${sizeBytes} came`)
  }
  const { user, system } = process.cpuUsage(before)
  Bun.gc(true)
  const heldMb = (process.memoryUsage().heapUsed / 1e6).toFixed(1)
  console.log(
    `${count} connections of ${sizeBytes} bytes: ${((user + system) / 1e6).toFixed(2)} processor seconds; ${heldMb} MB held`,
  )
}
process.exit(0)
