/** The file server's image on a real node. The tests with the kernel's client are in test/storage/file-server. */
import { afterEach, expect, test } from 'bun:test'
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileServerContainer } from '../../agent/feature/data/volumes/file-server/container.ts'
import records from '../fixtures/file-server-0.6.0.json'
import { Lab } from '../lab/lab.ts'
import { claim, claimed } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'
import { create, imagesOn, logged, sizedClaim, storageClass } from '../storage/copied-volumes.ts'

let lab: Lab | undefined
afterEach(() => lab?.close(), 120_000)

const serverPod = (name: string, port: number) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: {
    hostNetwork: true,
    containers: [fileServerContainer({ volumeName: name, serverId: name, exportId: 1, address: '127.0.0.1', port })],
    volumes: [claimed(name)],
  },
})

test('a node runs the file server without a registry, and only on a volume image', async () => {
  lab = await Lab.forTest('fsrv')
  const node = await lab.publicServer('s1', 1, { images: [], flags: ['--dht', 'none'] })
  await node.up()
  await create(node, storageClass('alone', {}), sizedClaim('image', '32Mi', 'alone'), serverPod('image', 20490))
  await create(node, claim('folder'), serverPod('folder', 20491))

  const { input: log } = await logged(node, 'image', /NFS SERVER INITIALIZED/, 60_000)
  expect(log).not.toMatch(/:CRIT :|cannot be preloaded/)
  const sockets = await node.host.output(['ss', '-Hlntup'])
  expect(sockets.split('\n').filter((line) => line.includes('skein-nfs'))).toEqual([
    expect.stringMatching(/^tcp .*127\.0\.0\.1\]?:20490 /),
  ])
  const [top] = imagesOn(node)
  expect(readdirSync(join(top!, 'data'))).toEqual([])
  expect(readdirSync(join(top!, '.file-server'))).toContainValues(['v4recov', 'spare-31'])

  // After an upgrade, the clients in an earlier release's recovery records must be able to reclaim their locks.
  await node.kubectl(['delete', 'pod', 'image'])
  for (const record of records) mkdirSync(join(top!, record), { recursive: true })
  await create(node, serverPod('image', 20490))
  await logged(node, 'image', /reclaim complete\(0\) clid count\(2\)/, 60_000)

  const status = () => node.kubectl(['get', 'pod/folder', '-o', 'jsonpath={.status}'])
  await until('the other pod is refused', async () => (await status()).includes('needs a copied or mirrored'), 60_000)
}, 300_000)
