import { helmChart } from '../../fixtures/helm-chart.ts'
import { manifest } from '../../lab/script-pod.ts'
import { Random } from '../../random/random.ts'
import { storageClass } from '../../storage/copied-volumes.ts'
import { backUp } from '../repair/backups.ts'
import { addReceiver } from '../status/alerts.ts'
import { ports, serveRecorder } from '../world/services.ts'
import { marker } from '../world/site.ts'
import type { World } from '../world/world.ts'
import { bindNamespace, siteStack } from './bind.ts'
import { copyIntervalSeconds, Ledger } from './ledger.ts'
import { composeFile, connectionObjects, cronJob, type Engine, ledgerObjects } from './manifests.ts'
import { tickingCronJob } from './ticks.ts'

/** Creates the applications of the setup, starts their clients, and orders their first backup. */
export async function deploy(world: World): Promise<void> {
  const { admin, outside, ledgers, peers, present, bound } = world
  if (bound) await bindNamespace(world, bound)
  if (bound) await addReceiver(world)
  const random = new Random(world.setup.seed)
  const ledger = (
    name: string,
    engine: Engine,
    className: string | undefined,
    owner: Ledger['owner'] = 'kubectl',
    machine = random.pick(bound?.servers ?? peers),
  ) => {
    ledgers.push(new Ledger(name, `shop/${name}`, owner, className === undefined))
    return ledgerObjects(name, engine, className, machine)
  }
  const replicated = storageClass('replicated', {
    mode: 'copied',
    every: `${copyIntervalSeconds}s`,
    // The first copy stays in the primary's site.
    copies: world.sites.length > 1 ? '2' : '1',
    failover: world.has('automatic-failover') ? 'auto' : 'manual',
  })
  const labels = world.has('autonomy') ? { 'skein.local/autonomy': 'site' } : {}
  const replicatedName = bound ? 'mirrored' : 'copied'
  const objects = [
    ...(bound ? [] : [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', labels } }]),
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'marker' }, stringData: { MARKER: marker } },
    { ...replicated, allowVolumeExpansion: true },
    ...ledger('local', 'file', 'local-path'),
    ...ledger(replicatedName, 'file', bound ? undefined : 'replicated'),
    ...connectionObjects(replicatedName),
  ]
  if (bound) objects.push(tickingCronJob(outside), siteStack(world, bound))
  const edge = present.find(({ role }) => role === 'edge')
  if (edge) objects.push(...ledger('till', 'file', 'local-path', 'kubectl', edge))
  if (world.has('postgres'))
    objects.push(...ledger('pg-local', 'postgres', 'local-path'), ...ledger('pg-copied', 'postgres', 'replicated'))
  if (world.has('helm'))
    objects.push(helmChart('shop', 'chart', { values: { extra: ledger('chart', 'file', 'local-path', 'helm') } }))
  if (world.has('cron')) {
    await serveRecorder(outside)
    objects.push(cronJob('local', `http://${outside.address}:${ports.recorder}`))
  }
  await admin.require(
    `kubectl -n shop apply --validate=false -o jsonpath={.kind} -f ${outside.write('shop.json', manifest(...objects))}`,
  )
  if (world.has('compose')) {
    await admin.require(`skein up ${outside.write('compose.yaml', composeFile)}`, random.pick(peers))
    ledgers.push(new Ledger('project', 'project/data', 'compose'))
  }
  world.clients.start()
  if (bound && !world.has('last-release')) world.tasks.set('mirror the protected PVCs', [() => bound.isMirrored()])
  world.tasks.set('make the first backup', [
    async () => ledgers.every(({ writes }) => writes.length > 0),
    ...random.sample(['schedule --volumes', 'take'], 2).map((words) => () => admin.succeeds(`skein backup ${words}`)),
    () => backUp(world),
  ])
}
