import { expect, test } from 'bun:test'
import { TunnelReader } from '../../../../../mesh/tunnel/tunnel-io.ts'
import { linkedPeers } from '../../../../framework/test/peers.ts'
import { MeshWatch } from './mesh-watch.ts'
import { reportStream } from './peer-rpc.ts'
import { type NodeReport, reportsAndHeartbeats } from './report.ts'

// The other side of each test uses a bare tunnel, so that the wire format cannot change unnoticed.
const report = { version: '0.0.7', warnings: [], addresses: [], links: [] } as NodeReport
const line = `${JSON.stringify(report)}\n`

test('a report is sent as a line of JSON, followed by empty lines', async () => {
  const [s1, s2] = linkedPeers(2, 0).all
  reportStream.serve(s1!.tunnels, () => reportsAndHeartbeats(async () => report))
  const tunnel = await s2!.tunnels.open('s1', { purpose: 'node-reports' })
  const reader = new TunnelReader(tunnel)
  expect([String(await reader.chunk()), String(await reader.chunk())]).toEqual([line, '\n'])
  tunnel.destroy()
})

test("a peer's report is shown, and its tunnel is closed when the last watcher leaves", async () => {
  const [s1, s2] = linkedPeers(2, 0).all
  const closed = Promise.withResolvers<void>()
  s1!.tunnels.accept('node-reports', (tunnel) => {
    tunnel.on('close', closed.resolve)
    tunnel.write(Buffer.from(`${line}\n`))
  })
  const watch = new MeshWatch({ ...s2!, nodeName: 's2', ownReport: async () => ({ ...report, version: 'own' }) })
  for await (const view of watch.lines(new AbortController().signal)) if (String(view).includes('0.0.7')) break
  await closed.promise
})
