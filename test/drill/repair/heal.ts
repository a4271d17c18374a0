/** After the faults have ended, the administrator finishes the procedures and follows the warnings until all is well. */

import { pvcText } from '../../../agent/feature/data/volumes/shared/summary.ts'
import type { ClusterHealth } from '../../../agent/feature/operations/cluster-health/shared/health.ts'
import type { Warning } from '../../../agent/framework/warning.ts'
import { readTicks } from '../applications/ticks.ts'
import type { Machine } from '../world/machine.ts'
import type { World } from '../world/world.ts'
import { follow } from './advice.ts'
import { isLasting } from './lasting-warnings.ts'
import { advance } from './tasks.ts'

/** Longer than the five minutes of disk pressure, back-offs and `workload-unavailable`, plus the standby check. It restarts when a task advances. */
const patienceMs = 540_000
const adviceIntervalMs = 20_000
const cronPatienceMs = 150_000

export async function heal(world: World): Promise<void> {
  const { round, tasks, log } = world
  const followedMs = new Map<string, number>()
  // The probes would take the CPU that real hosts need to recover.
  const pauseMs = world.realHosts.length > 0 ? 10_000 : 3000
  for (let endMs = Date.now() + patienceMs, last = ''; Date.now() < endMs; await world.sleep(pauseMs)) {
    const before = [...tasks.values()].flat().length
    await advance(world)
    if ([...tasks.values()].flat().length !== before) endMs = Date.now() + patienceMs
    const [outages, warnings] = [await findOutages(world), await readWarnings(world)]
    if (outages.length + warnings.size + tasks.size === 0)
      outages.push(
        ...((await world.bound?.missingHeartbeats()) ?? []),
        ...(await unsettledVolumes(world)),
        ...(await openIncidents(world)),
      )
    // Advice that deletes data has waited for this.
    if (outages.length === 0 && round.unhealed.outages.length > 0)
      for (const key of followedMs.keys()) if (key.startsWith('[volume-diverged')) followedMs.set(key, 0)
    round.unhealed = { outages, warnings: [...warnings.values()].map(({ text }) => text), tasks: [...tasks.keys()] }
    const waiting = [...tasks.keys(), ...warnings.keys(), ...outages].join('; ')
    if (waiting === '') return log('the cluster is healthy')
    if (waiting !== last) log(`waiting for: ${waiting}`)
    last = waiting
    const isDue = (key: string) =>
      Date.now() - (followedMs.get(key) ?? 0) > adviceIntervalMs && followedMs.set(key, Date.now())
    for (const [key, { warning, machine, text }] of warnings) {
      if (!followedMs.has(key)) log(`! ${text}`)
      if (isDue(key)) await follow(world, warning, machine)
    }
    if (tasks.size === 0 && round.lostDisks.size > 0 && isDue('compose')) await moveComposeProject(world)
  }
}

async function readWarnings(world: World): Promise<Map<string, { warning: Warning; machine: Machine; text: string }>> {
  const found = new Map()
  for (const machine of world.present.toReversed()) {
    for (const warning of (await machine.status())?.warnings ?? []) {
      const { code, subject, scope, line } = warning
      const text = `${machine.name}: ${line} [${code}]`
      world.round.reports.add(text)
      const key = `[${[code, subject, scope === 'node' && `on ${machine.name}`].filter(Boolean).join(' ')}]`
      if (!isLasting(world, warning)) found.set(key, { warning, machine, text })
    }
  }
  return found
}

/** Every server must serve the API and every Ingress, except those that are bound to another site. */
async function findOutages(world: World): Promise<string[]> {
  const { present, ledgers, clients, bound, outside } = world
  const probe = async (
    what: string,
    servers: Machine[],
    attempt: (machine: Machine) => Promise<string | undefined>,
  ) => {
    const problems = await Promise.all(servers.map(attempt))
    const [working, failing] = [servers.filter((_, at) => !problems[at]), servers.filter((_, at) => problems[at])]
    const where = working.length > 0 ? ` on ${failing.map(({ name }) => name)}` : ''
    return { working, outages: failing.length > 0 ? [`${what} fails${where} (${problems.find(Boolean)})`] : [] }
  }
  const isCronLate = world.has('cron') && Date.now() - (await clients.collectCronRuns()) > cronPatienceMs
  const isTickLate = bound && Date.now() - (readTicks(outside).at(-1)?.atMs ?? 0) > cronPatienceMs
  const api = probe('the API', present, (machine) => clients.putRegister(machine))
  const applications = ledgers.map(async (ledger) => {
    const { working, outages } = await probe(ledger.pvc, world.serversFor(ledger.pvc), (machine) =>
      clients.append(ledger, machine),
    )
    ledger.read = undefined
    // A Compose project listens only on its own server.
    if (!working[0] || (outages.length > 0 && ledger.owner !== 'compose')) return outages
    return (await clients.read(ledger, working[0])) ? [] : [`${ledger.pvc} cannot be read`]
  })
  return [
    ...(await api).outages,
    ...(await Promise.all(applications)).flat(),
    ...(isCronLate ? ['the CronJob does not run'] : []),
    ...(isTickLate ? ['the CronJob tick does not run'] : []),
    ...((await bound?.missingVotes()) ?? []),
    ...(await world.controls.check()),
  ]
}

async function openIncidents(world: World): Promise<string[]> {
  const { stdout, text } = await world.admin.read('skein health --output json')
  if (stdout === '') return [`skein health fails: ${text}`]
  const { incidents, unknown, risks = [], losses = [] } = JSON.parse(stdout) as ClusterHealth
  const open = incidents.filter(
    ({ details, remedy }) =>
      !details.every(({ code }) => isLasting(world, { code, remedy }) || code.endsWith('-moved')),
  )
  const left = [...losses, ...risks.filter(({ id }) => id === world.round.risk)]
  return [...open.map(({ title }) => title), ...left.map(({ text }) => text), ...unknown].map(
    (text) => `skein health reports: ${text}`,
  )
}

async function unsettledVolumes(world: World): Promise<string[]> {
  const { admin, round } = world
  round.volumes = await admin.volumes()
  if (!round.volumes) return ['skein volumes list fails']
  // The list does not query edge nodes.
  return round.volumes
    .filter(({ primary }) => world.named(primary)?.role !== 'edge')
    .filter(
      ({ state, copies }) =>
        !['ready', 'degraded', 'retained'].includes(state) || copies.some(({ state }) => state !== 'current'),
    )
    .map(
      (volume) =>
        `${pvcText(volume)} is ${volume.state}, with copies that are ${volume.copies.map(({ state }) => state)}`,
    )
}

/** The last step of "One server" in docs/tasks/disaster-recovery.md. */
async function moveComposeProject(world: World): Promise<void> {
  const { admin, ledgers, outside } = world
  const project = ledgers.find(({ owner, read, held }) => owner === 'compose' && !read && !world.named(held.primary))
  if (!project) return
  const machine = world.named((await admin.volumes())?.find((volume) => pvcText(volume) === project.pvc)?.primary)
  if (machine) await admin.run(`skein up ${outside.path('compose.yaml')} --timeout 1m`, machine)
}
