import type { Result } from '../world/administrator.ts'
import type { World } from '../world/world.ts'

/** Backs up all volumes, and notes which writes are now protected. */
export async function backUp(
  world: World,
  run = (line: string): Promise<Result> => world.admin.run(line),
): Promise<boolean> {
  const startMs = Date.now()
  const { ok, stdout } = await run('skein volumes backup')
  const { lostDisks, rewound } = world.round
  // A backup after a loss does not contain the lost writes.
  if (!ok || lostDisks.size + rewound.size > 0) return ok
  for (const ledger of world.ledgers) if (stdout.includes(ledger.pvc)) ledger.backedUpMs = startMs
  return true
}

/** "Put an earlier state into an existing PVC" in docs/tasks/backup.md. */
export function replaceWithBackup(
  world: World,
  pvc: string,
  run = (line: string): Promise<Result> => world.admin.run(line),
): void {
  const [{ admin }, [namespace, name]] = [world, pvc.split('/')]
  const scale = `kubectl -n ${namespace} scale ${namespace === 'shop' ? `statefulset/${name}` : 'deployment/ledger'} --replicas`
  const restore = `skein volumes restore ${pvc} --replace`
  world.round.rewound.add(pvc)
  world.tasks.set(`restore ${pvc}`, [
    () => admin.succeeds(`${scale} 0`),
    async () => (await run(restore)).ok || admin.succeeds(restore),
    () => admin.succeeds(`${scale} 1`),
  ])
}

/** The last step after a start from an old disk: a backup names the volumes whose last backup is newer. */
export async function findNewerBackups(world: World): Promise<boolean> {
  const { ledgers, admin, round } = world
  if (!ledgers.every(({ writes }) => Date.now() - writes.at(-1)!.acknowledgedMs < 10_000)) return false
  const { ok, text } = await admin.run('skein volumes backup')
  for (const [, pvc] of text.matchAll(/skein volumes restore (\S+) --replace/g)) replaceWithBackup(world, pvc!)
  return ok || round.rewound.size > 0
}
