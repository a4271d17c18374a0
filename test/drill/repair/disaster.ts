/** The procedures of docs/tasks/disaster-recovery.md. */
import { readFileSync, rmSync } from 'node:fs'
import type { Listing } from '../../../agent/feature/data/backup/shared/snapshots.ts'
import type { Machine } from '../world/machine.ts'
import { RealMachine } from '../world/real-machine.ts'
import type { Action, World } from '../world/world.ts'
import { flagsOf, hasQuorum, joining, tokenFor } from './membership.ts'

/** Deletes the machine's keys and cluster state, and leaves it off. */
export async function uninstallState(world: World, machine: Machine): Promise<boolean> {
  await machine.powerOff()
  await world.unlock(machine)
  const cgroupRoot = machine instanceof RealMachine ? '' : ` --cgroup-root /${machine.server.host.name}`
  return world.admin.succeeds(`skein uninstall --state --discard-unmerged${cgroupRoot}`, machine)
}

/** Restores the newest snapshot of the bucket on a machine without cluster state. */
export function restoreCluster(world: World, machine: Machine): void {
  const { admin, bucket, outside } = world
  const restore = async () => {
    await machine.bootWithoutAgent()
    const credentials = `--snapshots-credentials ${outside.path('credentials')}`
    const keyCopy = outside.write(`key-of-${machine.name}`, readFileSync(outside.path('recovery-key'), 'utf8'))
    const restoreFrom = (url: string) =>
      admin.run(
        `skein backup restore ${url} --name ${machine.name} --recovery-key-file ${keyCopy} ${credentials} --take-over`,
        machine,
      )
    await machine.setCable('up')
    let result = await restoreFrom(bucket.url)
    // After a wrong clock, the administrator takes the newest snapshot with a possible date.
    if (result.text.includes('name the file')) {
      const listing = await admin.json<Listing>(`skein backup list ${bucket.url} ${credentials}`, machine)
      result = await restoreFrom(
        `${bucket.url}/${listing?.snapshots.find(({ taken }) => Date.parse(taken) < Date.now())?.name}`,
      )
    }
    rmSync(keyCopy)
    if (!result.ok) return false
    machine.isGone = false
    machine.flags = flagsOf(world, machine)
    machine.needsInstall = true
    await machine.boot()
    continueOn(world, machine)
    return true
  }
  world.round.isRestored = true
  world.tasks.set('restore the cluster', [restore])
}

export async function recoverCluster(world: World, survivor: Machine): Promise<boolean> {
  if (!(await world.admin.succeeds('skein recover --from-this-node --cluster-name skein', survivor))) return false
  world.round.isRestored = true
  await survivor.restartAgent('SIGTERM')
  continueOn(world, survivor)
  return true
}

function continueOn(world: World, home: Machine): void {
  const { admin, revoked, tasks } = world
  admin.home = home
  // The snapshot may have the keys from before a theft.
  for (const { name } of world.machines) revoked.delete(name)
  for (const machine of world.present)
    if (machine !== home && machine.isOn)
      tasks.set(`join ${machine.name}`, [() => hasQuorum(world), ...rejoining(world, machine)])
  tasks.set('repeat the changes since the snapshot', [
    () => admin.renewKubeconfig(),
    () => hasQuorum(world),
    ...[...revoked.keys()].map((user) => () => admin.succeeds(`skein user revoke ${user}`)),
    () => admin.succeeds('kubectl uncordon -l kubernetes.io/os'),
    () => admin.succeeds('kubectl -n shop scale statefulset --all --replicas 1'),
  ])
}

function rejoining(world: World, machine: Machine): Action[] {
  const { admin } = world
  const invite = async () => {
    if (!(await machine.status())?.node) {
      world.tasks.set(`reinstall ${machine.name}`, [() => uninstallState(world, machine), ...joining(world, machine)])
      return true
    }
    if (await admin.succeeds(`skein node admit ${machine.name} ${world.recoveryKeyFlag}`)) return true
    const token = await tokenFor(world, machine)
    return token !== undefined && admin.succeeds(`skein node rejoin ${token}`, machine)
  }
  return [invite, async () => (await admin.members())?.includes(machine.name) === true]
}
