import { claim, claimed, manifest, scriptPod } from '../../lab/script-pod.ts'
import type { Step } from '../contracts.ts'
import { situation } from '../prediction/situation.ts'
import type { RealMachine } from '../world/real-machine.ts'
import { image } from '../world/services.ts'

/** The drill has no driver, so the pod only waits for its volume. test/storage/iscsi has a real one. */
function manifestOf(node: string): string {
  const [metadata, labels] = [{ name: 'archive' }, { app: 'archive' }]
  const pvc = claim('archive', { storageClassName: '', volumeName: 'archive' })
  const csi = { driver: 'san.example.com', volumeHandle: 'archive' }
  const preference = { matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] }
  const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] } }
  const { spec } = scriptPod('', 'sleep 86400', { mounts: [], volumes: [claimed('archive')], affinity })
  spec!.containers[0]!.image = image
  const volume = { accessModes: pvc.spec!.accessModes, capacity: pvc.spec!.resources!.requests, csi }
  const set = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } }
  return manifest({ apiVersion: 'v1', kind: 'PersistentVolume', metadata, spec: volume }, pvc, {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata,
    spec: set,
  })
}

/** The primary has a pod with a CSI volume, and is isolated. It must reset itself before that pod moves. */
export const step: Step = situation<RealMachine>('real-hosts', async (pair) => {
  const { world, primary, standby } = pair
  const { admin, outside, round } = world
  const scope = `-n ${pair.ledgers[0]!.pvc.split('/')[0]}`
  const file = outside.write('archive.json', manifestOf(primary.name))
  const node = async () =>
    (await admin.read(`kubectl get pod/archive-0 ${scope} -o jsonpath={.spec.nodeName}`, standby)).stdout
  const within = async (what: string, holds: () => Promise<boolean>) => {
    for (const endMs = Date.now() + 200_000; !(await holds()); await world.sleep(3000))
      if (Date.now() > endMs) return void round.wrongOutcomes.push(what)
  }
  await admin.require(`kubectl create ${scope} -f ${file}`)
  await within('skein site check predicts no failover of the CSI volume', async () => {
    const { stdout } = await admin.read(`skein site check ${scope}`, standby)
    return (await node()) === primary.name && /archive .*down \d+ s/.test(stdout)
  })
  await primary.unplugged(async () => {
    const { reboots } = primary.server
    await primary.rebootBy('failure', async () => {
      await pair.expectServiceOn(standby)
      await within('the pod with the CSI volume did not move', async () => (await node()) === standby.name)
      if (primary.server.reboots === reboots) round.wrongOutcomes.push('the CSI volume was released without a reset')
    })
  })
  await admin.require(`kubectl delete ${scope} -f ${file} --timeout=120s`, standby)
})
