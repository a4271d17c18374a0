/** A `copied` volume with `--storage-network` and `--replica-dir`. Mirrors are in test/storage/mirrored.long.ts. */
import { afterEach, expect, test } from 'bun:test'
import { readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Lab } from '../lab/lab.ts'
import { claimed, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { SmallDisk } from '../lab/small-disk.ts'
import { until } from '../lab/until.ts'
import { create, logged, sizedClaim, storageClass } from '../storage/copied-volumes.ts'
import { hasCopyOf } from '../storage/stored-snapshots.ts'

let lab: Lab | undefined
let disk: SmallDisk | undefined
const second = `/tmp/skein-second-disk-${process.pid}`
afterEach(async () => {
  await lab?.close()
  await disk?.detach()
  for (const path of [second, `${second}.img`]) await rm(path, { recursive: true, force: true })
}, 120_000)

test('copies take the storage network to the second disk, and wait while that network is down', async () => {
  lab = await Lab.forTest('volh')
  const equipment = { images: ['busybox'], flags: ['--dht', 'none', '--site', 'room'] }
  const [s1, s2] = [await lab.publicServer('s1', 1, equipment), await lab.publicServer('s2', 2, equipment)]
  const ip = (server: Server, words: string) => server.host.output(['ip', ...words.split(' ')])
  await ip(s1, `link add storage type veth peer name storage netns ${s2.host.name}`)
  for (const [index, server] of [s1, s2].entries()) {
    await ip(server, `address add 192.168.50.${index + 1}/24 dev storage`)
    await ip(server, 'link set storage up')
  }
  disk = await SmallDisk.mount(second, 1024)

  await s1.up(['--storage-network', '192.168.50.0/24'])
  const writer = scriptPod('writer', 'head -c 4000000 /dev/urandom >/data/first; echo written; sleep 3600', {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
  })
  writer.spec!.nodeSelector = { 'kubernetes.io/hostname': 's1' }
  await create(s1, storageClass('often', { every: '2s' }), sizedClaim('data', '32Mi', 'often'), writer)
  await s2.start(['--join', await s1.token(), '--replica-dir', second])
  await logged(s1, 'writer', /written/, 100_000)
  await until('the second disk has a copy', () => hasCopyOf(s2, 'first'), 100_000)
  expect(readdirSync(join(second, '.images'))).toHaveLength(1)
  const sentBytes = async () => JSON.parse(await ip(s1, '-json -stats link show storage'))[0].stats64.tx.bytes as number
  expect(await sentBytes()).toBeGreaterThan(4_000_000)

  await ip(s2, 'link set storage down')
  await s1.kubectl(['exec', 'writer', '--', 'touch', '/data/later'])
  await until('the volume names the cause', async () =>
    (await s1.ask('volumes', 'show', 'default/data')).includes('no working interface in the storage network'),
  )
  expect(await hasCopyOf(s2, 'later')).toBe(false)
  await until('s1 warns', async () => JSON.stringify(await s1.status()).includes('storage-network-missing'))
  await ip(s2, 'link set storage up')
  await until('the copy catches up', () => hasCopyOf(s2, 'later'), 100_000)
}, 400_000)
