import '../../../../../../test/lab/needs-root.ts'
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startLocalApi } from '../../../../../../api/local/local-api.ts'
import {
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
} from '../../../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../../../mesh/clock/clock.ts'
import { createKeyring, type Keyring } from '../../../../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../../../../mesh/identity/keys/live-keyring.ts'
import { silentLogger as log } from '../../../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../../../mesh/store/test/memory.ts'
import { linkPayload } from '../../../../../../test/lab/linked-payload.ts'
import { claim } from '../../../../../../test/lab/script-pod.ts'
import { until } from '../../../../../../test/lab/until.ts'
import { AdminRegistry, type ItemStreamCall } from '../../../../../framework/admin-rpc.ts'
import { dataDirectoryAt } from '../../../../../framework/data-directory.ts'
import type { Started } from '../../../../../framework/feature.ts'
import type { Peer } from '../../../../../framework/peer-rpc.ts'
import { linkedPeers } from '../../../../../framework/test/peers.ts'
import { TrafficAttribution } from '../../../../../framework/traffic-attribution.ts'
import { openPayload } from '../../../../../payload/payload.ts'
import { NodeTrash } from '../../../../../worker/volume/local-path/node-trash.ts'
import { volumeFor } from '../../../../../worker/volume/local-path/provisioner.ts'
import { VolumeTrash } from '../../../../../worker/volume/local-path/trash.ts'
import { trashAdmin } from '../../../../../worker/volume/local-path/trash-admin.ts'
import type { VolumeUser } from '../../../../../worker/volume-users.ts'
import { parseAddress } from '../../destination/address.ts'
import type { SnapshotStatus } from '../../scheduled/report.ts'
import { start as startEdge } from '../edge/start.ts'
import { backUpCall, type Outcome, type Update } from '../model/rpc.ts'
import { start } from '../start.ts'
import { announcedStores } from '../store/announcement.ts'

/** Nodes in this process, with real restic. s1 has a folder as its destination, s2 has none, s3 is still starting, and s4 is an edge node. */
export async function backupLab(keys: Partial<Keyring> = {}) {
  const root = mkdtempSync(join(tmpdir(), 'skein-vb-'))
  const destination = join(root, 'destination')
  mkdirSync(destination)
  const payload = await openPayload({ directory: await linkPayload(join(root, 'payload')), log })
  const localApi = await startLocalApi({ store: new MemoryStore({ clock }), clock, log, peer: 'p' })
  const client = localApi.client('system:masters')
  for (const name of ['shop', 'kube-system'])
    await client
      .resource(namespaces)
      .patch(name, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }, { type: 'apply', fieldManager: 'test' })
  const keyring = { ...(await createKeyring('test', Date.now())), ...keys }
  const liveKeyring = new LiveKeyring(keyring)
  const { all, calls } = linkedPeers(4, 0)
  const membership = {
    members: all[0]!.members().slice(0, 3),
    nodes: [...all[0]!.members()],
    awaited: [] as Peer[],
    onChange: () => () => {},
  }
  const time = { aheadMs: 0 }
  const snapshots: { status?: SnapshotStatus } = {}
  const users: VolumeUser[] = []
  const running: Started[] = []
  const startNode = async (index: number) => {
    const nodeName = `s${index + 1}`
    const directory = dataDirectoryAt(join(root, nodeName))
    for (const folder of [directory.run, directory.volumes]) mkdirSync(folder, { recursive: true })
    await client.resource(nodes).create({ metadata: { name: nodeName } })
    const attribution = new TrafficAttribution()
    const trash = new VolumeTrash(directory.volumes, { nodeName, clock, log })
    const ownClock = { ...clock, nowMs: () => Date.now() + time.aheadMs }
    const started = await (index === 3 ? startEdge : start)({
      directory,
      liveKeyring,
      payload,
      localApi,
      attribution,
      log,
      running: { admin: new AdminRegistry(trashAdmin(client, nodeName, new NodeTrash([trash]))) },
      assignment: { nodeName },
      mesh: { ...all[index]!, clock: ownClock, consensus: { clock: ownClock } },
      cluster: { membership },
      snapshots: {
        destinations: index === 0 ? [parseAddress(destination)] : [],
        status: () => snapshots.status,
        onStatus: () => () => {},
      },
      replicatedData: { started: new Promise(() => {}), serveBackups() {}, async checkRestore() {} } as never,
      volumeUsers: { of: () => users, retryMounts() {} },
      podStreams: {
        async exec(_pod, { command }) {
          const child = Bun.spawn(command)
          return { exit: child.exited.then((exitCode) => ({ exitCode })), resize() {}, close: () => child.kill() }
        },
      },
    })
    running.push(started)
    const admin = new AdminRegistry(started.admin)
    const items = async <Request, Item>(call: ItemStreamCall<Request, Item>, request: Request): Promise<Item[]> => {
      const stream = admin.get(call.name)!.respond(request, new AbortController().signal) as AsyncIterable<Item>
      return JSON.parse(JSON.stringify(await Array.fromAsync(stream)))
    }
    const run = async <Request>(call: ItemStreamCall<Request, Update>, request: Request): Promise<Outcome[]> =>
      (await items(call, request)).flatMap(({ outcome }) => outcome ?? [])
    const warnings = async () => (await started.warnings!()).map(({ code }) => code)
    const hasRestic = () => existsSync(join(directory.worker, 'backup/program'))
    return { started, admin, attribution, items, run, warnings, hasRestic, trash, tunnels: all[index]!.tunnels }
  }
  const [s1, s2, edge] = [await startNode(0), await startNode(1), await startNode(3)]
  await client.resource(nodes).create({ metadata: { name: 's3' } })
  await until(
    'the destination is announced',
    async () => announcedStores(await client.resource(nodes).get('s1')).length > 0,
  )
  return {
    root,
    destination,
    liveKeyring,
    client,
    membership,
    users,
    time,
    calls,
    s1,
    s2,
    edge,
    tunnelsOf: (index: number) => all[index]!.tunnels,
    snapshots,
    /** Creates a PVC in the namespace shop, and returns its folder. */
    async addVolume(name: string, node: string): Promise<string> {
      const created = await client.resource(persistentvolumeclaims, 'shop').create(claim(name))
      const path = join(dataDirectoryAt(join(root, node)).volumes, `pvc-${created.metadata!.uid}`)
      mkdirSync(path, { recursive: true })
      await client.resource(persistentvolumes).create(volumeFor(created, node, path, 'Delete'))
      await Bun.sleep(50)
      return path
    },
    async folderOf(name: string): Promise<string> {
      const { items } = await client.resource(persistentvolumes).list()
      return items.find(({ spec }) => spec?.claimRef?.name === name)!.spec!.local!.path
    },
    /** Makes a backup, and throws if that fails. */
    async backUp(claim: string) {
      const [{ backup, problem }] = (await s1.run(backUpCall, { claim })) as [Outcome]
      if (problem) throw new Error(problem)
      return backup!
    },
    /** The files of one type in the destination, the largest first. */
    stored(claim: string, type: string): string[] {
      const paths = new Bun.Glob(`*/${claim}/*/${type}/**`).scanSync({ cwd: destination, absolute: true })
      return [...paths].sort((a, b) => statSync(b).size - statSync(a).size)
    },
    async close() {
      for (const started of running) await started.stop?.()
      await localApi.stop()
      rmSync(root, { recursive: true })
    },
  }
}
