import '../../../../../test/lab/needs-root.ts'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startLocalApi } from '../../../../../api/local/local-api.ts'
import {
  namespaces,
  nodes,
  persistentvolumeclaims,
  persistentvolumes,
} from '../../../../../api/schema/generated/resources.ts'
import { systemClock as clock } from '../../../../../mesh/clock/clock.ts'
import { createKeyring } from '../../../../../mesh/identity/keyring.ts'
import { LiveKeyring } from '../../../../../mesh/identity/keys/live-keyring.ts'
import { silentLogger as log } from '../../../../../mesh/logger/logger.ts'
import { MemoryStore } from '../../../../../mesh/store/test/memory.ts'
import { claim } from '../../../../../test/lab/script-pod.ts'
import { until } from '../../../../../test/lab/until.ts'
import { AdminRegistry, type ItemStreamCall } from '../../../../framework/admin-rpc.ts'
import { linesOf } from '../../../../framework/admin-socket/client.ts'
import { dataDirectoryAt } from '../../../../framework/data-directory.ts'
import type { Started } from '../../../../framework/feature.ts'
import { linkedPeers } from '../../../../framework/test/peers.ts'
import { TrafficAttribution } from '../../../../framework/traffic-attribution.ts'
import { openPayload } from '../../../../payload/payload.ts'
import { volumeFor } from '../../../../worker/volume/local-path/provisioner.ts'
import type { VolumeUser } from '../../../../worker/volume-users.ts'
import { parseAddress } from '../../destination/address.ts'
import type { Outcome, Update } from '../model/rpc.ts'
import { start } from '../start.ts'
import { announcedStores } from '../store/announcement.ts'

/** Nodes in this process, with real restic. s1 has a folder as its destination, s2 has none, and s3 is of an earlier release. */
export async function backupLab() {
  const root = mkdtempSync(join(tmpdir(), 'skein-vb-'))
  const destination = join(root, 'destination')
  mkdirSync(destination)
  const payload = await openPayload({ directory: join(root, 'payload'), log })
  const localApi = await startLocalApi({ store: new MemoryStore({ clock }), clock, log, peer: 'p' })
  const client = localApi.client('system:masters')
  for (const name of ['shop', 'kube-system'])
    await client
      .resource(namespaces)
      .patch(name, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }, { type: 'apply', fieldManager: 'test' })
  const keyring = await createKeyring('test', Date.now())
  const liveKeyring = new LiveKeyring(keyring)
  const { all, calls } = linkedPeers(3, 0)
  const membership = { members: [...all[0]!.members()], nodes: [...all[0]!.members()] }
  const time = { aheadMs: 0 }
  const users: VolumeUser[] = []
  const running: Started[] = []
  const startNode = async (index: number) => {
    const nodeName = `s${index + 1}`
    const directory = dataDirectoryAt(join(root, nodeName))
    for (const folder of [directory.run, directory.volumes]) mkdirSync(folder, { recursive: true })
    await client.resource(nodes).create({ metadata: { name: nodeName } })
    const attribution = new TrafficAttribution()
    const started = await start({
      directory,
      liveKeyring,
      payload,
      localApi,
      attribution,
      log,
      assignment: { nodeName },
      mesh: { ...all[index]!, consensus: { clock: { ...clock, nowMs: () => Date.now() + time.aheadMs } } },
      cluster: { membership },
      snapshots: { destinations: index === 0 ? [parseAddress(destination)] : [], status: () => undefined },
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
    const run = async <Request>(call: ItemStreamCall<Request, Update>, request: Request) => {
      const stream = admin.get(call.name)!.respond(request, new AbortController().signal) as AsyncIterable<Uint8Array>
      return (await Array.fromAsync(linesOf(stream))).flatMap((line): Outcome => JSON.parse(line).outcome ?? [])
    }
    return { started, admin, attribution, run, hasRestic: () => existsSync(join(directory.worker, 'backup/program')) }
  }
  const [s1, s2] = [await startNode(0), await startNode(1)]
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
    async close() {
      for (const started of running) await started.stop?.()
      await localApi.stop()
      rmSync(root, { recursive: true })
    },
  }
}
