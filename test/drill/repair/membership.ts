/** The procedures of docs/tasks/add-and-remove-servers.md, and "One server" of docs/tasks/disaster-recovery.md. */
import { pvcText } from '../../../agent/feature/data/volumes/shared/summary.ts'
import { until } from '../../lab/until.ts'
import type { Machine } from '../world/machine.ts'
import type { Action, World } from '../world/world.ts'
import { advance } from './tasks.ts'

/** Not the default, so that a migration that loses the setting is noticed. */
export const keptBackups = 12

export const flagsOf = (world: World, { site }: Machine): string[] =>
  site === world.bound?.site ? ['--site', site.name] : []

export const hasQuorum = async ({ admin, clients }: World): Promise<boolean> =>
  admin.machine !== undefined && !(await clients.putRegister(admin.machine))

export async function createCluster(world: World): Promise<void> {
  const { admin, outside, bucket } = world
  const [first, ...others] = world.machines as [Machine, ...Machine[]]
  first.flags = [...flagsOf(world, first), '--recovery-key-file', outside.path('written-key')]
  await first.boot()
  await first.server.ready()
  first.flags = flagsOf(world, first)
  outside.write('recovery-key', await first.server.takeRecoveryKey())
  await admin.renewKubeconfig()
  await admin.require(`skein backup schedule --keep ${keptBackups}`)
  const add = `skein backup add-destination ${bucket.url} --credentials ${outside.path('credentials')}`
  // Release 0.6.0 does not ask for the key.
  await admin.require(world.has('last-release') ? add : `${add} ${world.recoveryKeyFlag}`)
  for (const machine of others) world.tasks.set(`join ${machine.name}`, joining(world, machine))
  await until('all servers have joined', () => world.sleep(1000).then(() => advance(world)), 400_000)
}

/** Returns the file of a new join token. */
export async function tokenFor({ admin, outside }: World, { name, role }: Machine): Promise<string | undefined> {
  const { ok, stdout } = await admin.read(`skein token create${role === 'edge' ? ' --edge' : ''}`)
  return ok ? outside.write(`${name}.token`, stdout) : undefined
}

export function joining(world: World, machine: Machine, ...flags: string[]): Action[] {
  const start = async () => {
    const token = await tokenFor(world, machine)
    if (!token) return false
    machine.flags = [...flagsOf(world, machine), '--join', token, ...flags]
    machine.needsInstall = true
    machine.isGone = false
    await machine.powerOff()
    await machine.boot()
    return true
  }
  const isReady = async () => {
    // For example, a key rotation has revoked the token.
    if (machine.refusal && !machine.isBusy) await start()
    if (!(await machine.status())?.ready) return false
    machine.flags = flagsOf(world, machine)
    return true
  }
  const annotate = `kubectl annotate --overwrite node ${machine.name} skein.local/ingress-namespaces=shop`
  return [start, isReady, async () => machine.role === 'peer' || world.admin.succeeds(annotate)]
}

/** Promotes the copies of the volumes whose primary was on this server. */
export async function promoteCopies(world: World, name: string): Promise<boolean> {
  const volumes = await world.admin.volumes()
  let isDone = volumes !== undefined
  for (const volume of volumes ?? []) {
    const servers = world.serversFor(pvcText(volume)).map(({ name }) => name)
    const hasCopy = volume.copies.some(({ node, state }) => servers.includes(node) && state !== 'incomplete')
    if (volume.primary !== name || !hasCopy) continue
    const command = `skein volumes promote ${pvcText(volume)} --yes`
    const { ok, text } = await world.admin.run(command)
    // Nobody fences a server that has not rejoined since a restore or recovery, or the pods of a volume with manual failover.
    const isUnfenced = world.round.isRestored || volume.policy?.failover === 'manual'
    const isOutdated = volume.lacksThirdVote || volume.copies.some(({ state }) => state === 'outdated')
    const needsForce = isOutdated || (isUnfenced && text.includes('make sure that it is off and add --force'))
    if (ok) continue
    if (!(needsForce && (await world.admin.succeeds(`${command} --force`)))) isDone = false
    else if (isOutdated) world.round.outdatedMirrors.add(pvcText(volume))
  }
  return isDone
}

export async function giveUp({ admin }: World, name: string): Promise<boolean> {
  const { ok, text } = await admin.run(`skein node remove ${name} --drain --force --timeout 1s`)
  return ok || text.includes('no node is named')
}

/** A new server takes the place of a dead one. Warnings then say what its volumes need. */
export function replacing(world: World, dead: Machine, keepsName: boolean): Action[] {
  const first = [() => hasQuorum(world), () => promoteCopies(world, dead.name)]
  if (keepsName) return [...first, ...joining(world, dead, '--replace')]
  return [...first, () => giveUp(world, dead.name), () => addServer(world, dead)]
}

export async function addServer(world: World, { site, role }: Machine): Promise<boolean> {
  const machine = await world.addMachine(site, role)
  world.tasks.set(`join ${machine.name}`, joining(world, machine))
  return true
}
