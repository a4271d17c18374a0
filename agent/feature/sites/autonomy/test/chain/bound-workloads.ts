/** A StatefulSet and a CronJob in a bound namespace. ../../workloads/test has a faster model with harsher faults. */

import { cronjobs, jobs, pods, statefulsets } from '../../../../../../api/schema/generated/resources.ts'
import { fenceWaitMs } from '../../../../../control/object/failover-timing.ts'
import { controllerOf, uidOf } from '../../../../../control/object/meta.ts'
import { guardPrefix } from '../../../fencing/protocol/records.ts'
import { personClient } from '../../merge/test/person.ts'
import { cut, judgedCutOff, opened, restartAgent } from '../simulator/faults.ts'
import { appOf, deploymentOf, namespace, onMain } from '../simulator/objects.ts'
import type { Shop } from './shop.ts'

export async function boundWorkloads(bound: Shop): Promise<void> {
  const { world, site: shop, servers } = bound
  const { containers, random } = world
  const records = (prefix: string) =>
    servers.flatMap(({ siteLogs }) => siteLogs?.own?.records.list(prefix).map(({ key }) => key) ?? [])
  const client = world.api.client('admin')
  const [sets, crons] = [client.resource(statefulsets, namespace), client.resource(cronjobs, namespace)]
  const [db, report] = ['db', 'report'].map((name) => deploymentOf({ name, replicas: 1, site: 'shop' }).spec!)
  await sets.create({ metadata: { name: 'db' }, spec: { selector: db!.selector, template: db!.template } })
  const untilDatabase = () =>
    world.eventually('the database runs', 200_000, () => (containers.running('db')[0] ? undefined : 'no pod'))
  await untilDatabase()
  let restarted: string | undefined
  const allowStops = containers.forbid(
    'no pod stops',
    ({ type, pod }) => type !== 'started' && uidOf(pod) !== restarted,
  )
  containers.limit('one pod for an ordinal', 'db', 1)
  const ticks: number[] = []
  containers.forbid('a tick runs once', ({ type, pod }) => {
    if (type === 'stopped' || appOf(pod) !== 'report') return false
    ticks.push(Number(controllerOf(pod)!.name.split('-')[1]))
    return new Set(ticks).size < ticks.length
  })
  await bound.bind()
  const template = { ...report!.template, spec: { ...report!.template.spec!, restartPolicy: 'Never' } }
  await crons.create({
    metadata: { name: 'report' },
    spec: {
      schedule: '* * * * *',
      concurrencyPolicy: 'Forbid',
      successfulJobsHistoryLimit: 1,
      jobTemplate: { spec: { template } },
    },
  })
  await world.wait(70_000, 130_000)

  cut(world, shop)
  await opened(world, shop)
  await judgedCutOff(world, shop)
  for (const time of ['first', 'second', 'third']) {
    restarted = uidOf(containers.running('db')[0]!)
    const person = personClient(shop.hosts[0]!.agent!.branchApi!, { name: 'admin', groups: ['system:masters'] })
    const spec = { template: { metadata: { annotations: { 'kubectl.kubernetes.io/restartedAt': time } } } }
    if (time !== 'second' && random.chance(0.5)) await person.resource(pods, namespace).delete('db-0')
    else await person.resource(statefulsets, namespace).patch('db', { spec }, { type: 'merge' })
    await world.eventually('the database restarts', 90_000, () =>
      containers.running('db').some((pod) => uidOf(pod) !== restarted) ? undefined : 'not yet',
    )
  }
  const dead = shop.hosts[1] && shop.hosts.find((host) => containers.running('db', [host])[0])
  if (dead) {
    await world.eventually('a Job ends', 90_000, () =>
      world.clock.nowMs() % 60_000 < 40_000 || world.clock.nowMs() % 60_000 > 45_000 ? 'early' : undefined,
    )
    dead.cutPower()
    await world.wait(fenceWaitMs())
    if (containers.running('db')[0]) world.fail('a successor waits for the fence', dead.name)
    await untilDatabase()
  }
  await restartAgent(random.pick(shop.hosts.filter((host) => host !== dead)))
  await world.wait(120_000, 180_000)
  if (new Set(records('jobs/')).size > 2 || shop.hosts.some(({ exited }) => exited.size > 3))
    world.fail('nothing grows', 'Jobs')
  for (let flaps = Number(process.env.FLAPS ?? 2); flaps > 0; flaps--) {
    world.setLine(shop, true)
    await world.wait(5000, 40_000)
    cut(world, shop)
    await world.wait(5000, 60_000)
  }
  world.setLine(shop, true)
  dead?.start()
  await world.eventually('main has the database', 400_000, () => {
    const isMerged = shop.hosts.every(({ agent }) => agent?.isOnMain)
    return isMerged &&
      onMain(world, pods)
        .map(uidOf)
        .includes(uidOf(containers.running('db')[0]!))
      ? undefined
      : 'not yet'
  })
  await world.wait(70_000)
  if (ticks.length !== ticks.at(-1)! - ticks[0]! + 1) world.fail('no tick is missed', ticks.join())
  if (onMain(world, jobs).length > 2) world.fail('duplicates are deleted', 'Jobs')

  allowStops()
  await Promise.all([sets.delete('db'), crons.delete('report')])
  await world.eventually('records are removed', 60_000, () => records('').find((key) => !key.startsWith(guardPrefix)))
}
