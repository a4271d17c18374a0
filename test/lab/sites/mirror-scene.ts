/** A pod with two protected volumes loses no acknowledged write, whichever process or cable fails, also after a key rotation. */
import assert from 'node:assert/strict'
import type { VolumeSummary } from '../../../agent/feature/data/volumes/shared/summary.ts'
import { snapshotApiVersion, snapshotGroup } from '../../../agent/feature/data/volumes/snapshot/kinds.ts'
import type { ReplicatedVolume } from '../../../api/object/volume-kind.ts'
import type { Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { killMirror, mirrorPid } from '../faults/server.ts'
import { claim, claimed, manifest, scriptPod } from '../script-pod.ts'
import type { Server } from '../server.ts'
import { isServing, type Shop } from './shop.ts'
import { hasCurrentMirror } from './till.ts'
import { WriterClient, writerNodePort, writerObjects, writerPort } from './two-volume-writer.ts'

interface Cast {
  primary: Server
  standby: Server
  /** The server without a replica, through which the client writes. */
  bystander: Server
  podAddress: string
  /** Changes when the container is replaced, or when a standby is recorded as outdated. */
  history: string
}

/** Waits until the pod runs, and both volumes have a current mirror on the same standby. */
async function untilMirrored(shop: Shop, server: Server): Promise<Cast> {
  const { servers } = shop.cluster
  let cast!: Cast
  await shop.until('both volumes have a current mirror', async () => {
    await Bun.sleep(1000)
    const listed: VolumeSummary[] = JSON.parse(await server.ask('volumes', 'list', '-o', 'json')).summaries
    if (listed.filter((volume) => volume.namespace === 'retail' && hasCurrentMirror(volume)).length < 2) return false
    const { items } = JSON.parse(await server.kubectl(['-n', 'retail', 'get', 'pods,volumes', '-o', 'json']))
    const [pod, ...volumes] = items as [Pod, ...ReplicatedVolume[]]
    const [left, right] = volumes.flatMap(({ spec, status }) =>
      spec.claim.namespace === 'retail' ? status.mirror! : [],
    )
    assert.equal(left!.peer, right!.peer)
    const named = (name: string): Server => servers.find((one) => one.name === name)!
    const [primary, standby] = [named(pod.spec!.nodeName!), named(left!.peer)]
    cast = {
      primary,
      standby,
      bystander: servers.find((one) => one !== primary && one !== standby)!,
      podAddress: pod.status!.podIP!,
      history: `${pod.status!.containerStatuses![0]!.containerID} ${left!.fencings} ${right!.fencings}`,
    }
    return isServing(pod) && primary !== standby
  })
  return cast
}

async function restartAgents(
  shop: Shop,
  client: WriterClient,
  { primary, standby, bystander, history }: Cast,
): Promise<void> {
  const { failures } = client
  for (const server of [standby, primary]) {
    const pid = await mirrorPid(server)
    await server.end('SIGKILL')
    await client.untilWritten(3)
    await server.start()
    await server.ready()
    await client.untilWritten(3)
    assert.equal(await mirrorPid(server), pid, `the mirror process of ${server.name} was replaced`)
  }
  assert.equal(client.failures, failures, 'a write failed while an agent restarted')
  assert.equal((await untilMirrored(shop, bystander)).history, history)
}

/** Takes a VolumeSnapshot, and then replaces and retires the cluster's keys. Returns a check that the snapshot can be restored. */
async function rotateKeys(shop: Shop, server: Server): Promise<() => Promise<void>> {
  const kubectl = (line: string, ...objects: object[]): Promise<string> =>
    server.kubectl(['-n', 'retail', ...line.split(' ')], { stdin: manifest(...objects) })
  await kubectl('exec writer-0 -- cp /left/numbers /left/earlier')
  const earlier = await kubectl('exec writer-0 -- cat /left/earlier')
  await server.ask('volumes', 'definitions')
  const [metadata, spec] = [{ name: 'earlier' }, { source: { persistentVolumeClaimName: 'left' } }]
  await kubectl('create -f -', { apiVersion: snapshotApiVersion, kind: 'VolumeSnapshot', metadata, spec })
  await kubectl('wait volumesnapshot/earlier --for=jsonpath={.status.readyToUse}=true --timeout=120s')
  await kubectl('exec writer-0 -- rm /left/earlier')
  await server.ask('keys', 'rotate')
  await server.ask('keys', 'retire')
  return async () => {
    const dataSource = { apiGroup: snapshotGroup, kind: 'VolumeSnapshot', name: 'earlier' }
    const options = { mounts: [{ name: 'earlier', mountPath: '/data' }], volumes: [claimed('earlier')] }
    const reader = scriptPod('reader', 'cat /data/earlier', { ...options, restartPolicy: 'Never' })
    await kubectl('create --validate=false -f -', claim('earlier', { dataSource }), reader)
    await shop.until('the snapshot is restored', async () => (await kubectl('logs reader')) === earlier)
  }
}

/**
 * Needs three started servers on one network that protect new namespaces. Leaves the cable of one server pulled.
 * @param beforeCut returns a further check of the failover
 */
export async function playMirrorScene(
  shop: Shop,
  report: (step: string) => void,
  beforeCut: (primary: Server, bystander: Server) => Promise<() => Promise<void>>,
): Promise<void> {
  const { cluster, office } = shop
  for (const server of cluster.servers) await server.writeKubeconfig()
  await office.kubectl(['create', 'namespace', 'retail'])
  await office.kubectl(['-n', 'retail', 'create', '--validate=false', '-f', '-'], { stdin: manifest(...writerObjects) })
  let cast = await untilMirrored(shop, office)
  const { bystander } = cast
  await using client = new WriterClient(cluster.sites[0]!.uplink, `${shop.addressOf(bystander)}:${writerNodePort}`)
  await client.untilWritten(3)

  report('the keys are rotated')
  const restoreSnapshot = await rotateKeys(shop, bystander)

  report('each agent is killed')
  await restartAgents(shop, client, cast)

  report('a PVC grows')
  const kubectl = (line: string): Promise<string> => bystander.kubectl(['-n', 'retail', ...line.split(' ')])
  await kubectl('patch pvc left -p {"spec":{"resources":{"requests":{"storage":"96Mi"}}}}')
  await kubectl('wait pvc/left --for=jsonpath={.status.capacity.storage}=96Mi --timeout=120s')
  // Without CAP_SYS_RESOURCE, the pod restarts.
  await client.untilWritten(3)
  cast = await untilMirrored(shop, bystander)
  await kubectl('exec writer-0 -- dd if=/dev/urandom of=/left/large bs=1M count=48 conv=fsync')

  for (const role of ['standby', 'primary'] as const) {
    report(`the mirror process of the ${role} is killed`)
    assert(await killMirror(cast[role]))
    await client.untilWritten(3)
    cast = await untilMirrored(shop, bystander)
    assert.deepEqual(await client.missing(client.acknowledgedSince(0)), [])
  }

  report('the snapshot is restored')
  await restoreSnapshot()

  const afterCut = await beforeCut(cast.primary, bystander)
  report("the primary's cable is pulled")
  await using local = new WriterClient(cast.primary.host, `${cast.podAddress}:${writerPort}`)
  await local.untilWritten(1)
  await cluster.unplug(cast.primary)
  const cutMs = performance.now()
  await client.untilWritten(3)
  report('the pod has failed over')
  assert.deepEqual(local.acknowledgedSince(cutMs), [], 'the cut-off primary acknowledged writes')
  assert.deepEqual(await client.missing([client, local].flatMap((one) => one.acknowledgedSince(0))), [])
  await afterCut()
}
