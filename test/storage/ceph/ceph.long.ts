/**
 * Ceph as Rook runs it, on three servers of one network with default settings. The server that loses power is a real host.
 * The client is another computer on that network.
 */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { closeSync, copyFileSync, openSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import type { Node } from '../../../api/schema/generated/types/core-v1.ts'
import { output } from '../../lab/command.ts'
import { Lab } from '../../lab/lab.ts'
import type { RealServer } from '../../lab/real-server.ts'
import { manifest } from '../../lab/script-pod.ts'
import type { Server } from '../../lab/server.ts'
import { until, untilEqual } from '../../lab/until.ts'
import { CephClient, newKey, type Writer } from './client.ts'
import { type CephServer, configuration, manager, monitor, monitorAddress, osd, osdPreparation } from './manifests.ts'
import { cephPrograms } from './programs.ts'

setDefaultTimeout(3600_000)

const patienceMs = 600_000
const lanAddresses = [11, 12, 13].map((last) => `192.168.7.${last}`)
const realDisk = '/dev/ceph-disk'

let lab: Lab
let first: Server
let real: RealServer
let client: CephClient
const servers: CephServer[] = []
const writers: Writer[] = []
const openDisks: number[] = []

/** The kernel releases the loop device when this process and the OSD have closed it. */
async function withDisk({ name, directory }: Server): Promise<CephServer> {
  const [file, link] = [join(directory, 'disk.img'), join(directory, 'disk')]
  await output(['truncate', '--size=2G', file])
  const device = (await output(['losetup', '--find', '--show', file])).trim()
  openDisks.push(openSync(device, 'r'))
  await output(['losetup', '--detach', device])
  symlinkSync(device, link)
  return { name, index: servers.length, directory: join(directory, 'rook'), device: link }
}

const attachRealDisk = (device: string) =>
  real.machine.output(`truncate --size=2G /disk.img; sync; losetup ${device} /disk.img; ln -s ${device} ${realDisk}`)

const apply = (...objects: object[]) => first.kubectl(['apply', '-f', '-'], { stdin: manifest(...objects) })

/** Waits for all objects of a kind. A failure shows the pods' events and logs. */
async function untilAll(kind: string, condition: string): Promise<void> {
  const flags = ['--all', `--for=condition=${condition}`, `--timeout=${patienceMs / 1000}s`]
  await first.kubectl(['wait', kind, ...flags], { timeoutMs: 4 * patienceMs }).catch(async (error: Error) => {
    const logs = ['logs', '--selector=!none', '--all-containers', '--prefix', '--ignore-errors', '--tail=15']
    const details = [await first.kubectl(['get', 'pods,events']), await first.kubectl(logs).catch(String)]
    throw new Error([error.message, ...details].join('\n'))
  })
}

async function cephState() {
  const { quorum_names, osdmap, pgmap } = await client.ask<{
    quorum_names: string[]
    osdmap: { num_up_osds: number }
    pgmap: { pgs_by_state: { state_name: string }[] }
  }>('status')
  const isClean = pgmap.pgs_by_state.map(({ state_name }) => state_name).join() === 'active+clean'
  return { monitors: quorum_names.length, osds: osdmap.num_up_osds, isClean }
}

const untilWhole = () => untilEqual('Ceph is whole', cephState, { monitors: 3, osds: 3, isClean: true }, patienceMs)

async function untilMoreWrites(writer: Writer): Promise<void> {
  const before = writer.count
  await until('more writes are acknowledged', () => writer.count >= before + 50, patienceMs)
}

beforeAll(async () => {
  const { root, archive } = await cephPrograms()
  lab = await Lab.forTest('ceph')
  const segment = await lab.segment()
  const { router } = await segment.network('room', 7, 'plain')
  const flags = ['--dht', 'none']
  first = await lab.networkServer('s1', router, 7, 11, { flags, images: [] })
  const second = await lab.networkServer('s2', router, 7, 12, { flags, images: [] })
  real = await lab.realServer('s3', router, 7, 13, { flags, files: { '/var/lib/skein/images/ceph.tar': archive } })
  for (const server of [first, second]) {
    copyFileSync(archive, join(server.dataDirectory, 'images/ceph.tar'))
    servers.push(await withDisk(server))
  }
  servers.push({ name: real.name, index: 2, directory: '/var/lib/rook', device: realDisk })
  await Promise.all([first.up(), real.boot()])
  await attachRealDisk('/dev/loop5')
  await Promise.all([second, real].map(async (server) => server.up(['--join', await first.token()])))
  await until('three voters', async () => (await first.status())?.quorum?.voters.length === 3, patienceMs)

  const { items } = JSON.parse(await first.kubectl(['get', 'nodes', '-o', 'json'])) as { items: Node[] }
  const [admin, mon, mgr, osd] = [await newKey(root), await newKey(root), await newKey(root), await newKey(root)]
  const settings = { fsid: crypto.randomUUID(), monitors: items.map(monitorAddress), keys: { admin, mon, mgr, osd } }
  expect(settings.monitors).toEqual(lanAddresses)
  await apply(...configuration(settings))
  client = new CephClient(await segment.networkHost('client', router, 7, 50), root, settings)
})

afterAll(async () => {
  for (const writer of writers) writer.kill()
  for (const descriptor of openDisks) closeSync(descriptor)
  await lab?.close()
})

test("Ceph's daemons start on raw block PVCs, at addresses that a client outside the cluster reaches", async () => {
  await apply(...servers.map((server) => monitor(server, lanAddresses[server.index]!)), manager(servers[0]!))
  await untilAll('deployments', 'Available')
  await apply(...servers.flatMap(osdPreparation))
  await untilAll('jobs', 'Complete')
  await apply(...servers.map(osd))
  await untilAll('deployments', 'Available')
  await untilEqual('all OSDs are up', async () => (await cephState()).osds, 3, patienceMs)
  const { osds } = await client.ask<{ osds: { public_addr: string }[] }>('osd dump')
  expect(osds.map(({ public_addr }) => public_addr.split(':')[0])).toEqual(lanAddresses)
  console.log((await client.run('ceph version')).trim())
})

test('RBD images keep every acknowledged write through the power cut of one server', async () => {
  await client.createImage('replicated', 3, 'replicated_rule')
  // The other servers would hide a loss on that server's PVC, so this image has its only copy there.
  await client.run(`ceph osd crush rule create-replicated real-host ${real.name} osd`)
  await client.createImage('single', 1, 'real-host')
  await untilWhole()
  const [replicated, single] = [client.startWriter('replicated'), client.startWriter('single')]
  writers.push(replicated, single)
  await Promise.all(writers.map(untilMoreWrites))

  await real.powerOff()
  const beforeCut = writers.map(({ count }) => count)
  await untilMoreWrites(replicated)
  expect(await cephState()).toMatchObject({ monitors: 2, osds: 2 })
  expect(await client.wrongBlocks('replicated', replicated.count)).toEqual([])

  await real.start()
  // Disks can get other numbers at each boot.
  await attachRealDisk('/dev/loop6')
  await untilMoreWrites(single)
  await untilWhole()
  expect([await replicated.finish(), await single.finish()]).toEqual([0, 0])
  expect(await client.wrongBlocks('replicated', replicated.count)).toEqual([])
  // One block more shows that the check notices missing data.
  expect(await client.wrongBlocks('single', single.count + 1)).toEqual([single.count])
  await untilAll('deployments', 'Available')
  console.log(`blocks before the cut: ${beforeCut.join(', ')}; in all: ${replicated.count}, ${single.count}`)
})
