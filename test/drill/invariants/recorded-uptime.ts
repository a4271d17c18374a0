import type { Past } from '../../../agent/feature/operations/cluster-health/past.ts'
import type { Invariant } from '../contracts.ts'
import type { World } from '../world/world.ts'

const patienceMs = 30_000

async function violationsOf({ admin, ledgers }: World): Promise<string[]> {
  const { ok, stdout, text } = await admin.read('skein health --past -o json')
  if (!ok) return [`skein health --past failed: ${text}`]
  const { availability }: Past = JSON.parse(stdout)
  if (availability === undefined || availability.notes.length > 0) return []
  return ledgers
    .filter(({ pvc }) => pvc.startsWith('shop/'))
    .flatMap(({ name }) => {
      const own = availability.subjects.find(
        (one) => one.type === 'workload' && one.namespace === 'shop' && one.name === name,
      )
      if (own === undefined) return `the ledger ${name} has no record of its availability`
      const open = [...own.outages, ...own.unknown].find(({ until }) => until === undefined)
      return open ? `the ledger ${name} serves, but its record says ${JSON.stringify(open)}` : []
    })
}

/** Whatever has happened to the observers, each ledger has a record, and that record sees it serve again. */
export const invariant: Invariant = async (world) => {
  const { outages, tasks } = world.round.unhealed
  if (outages.length > 0 || tasks.length > 0) return []
  const endMs = Date.now() + patienceMs
  for (;;) {
    const violations = await violationsOf(world)
    if (violations.length === 0 || Date.now() > endMs) return violations
    await Bun.sleep(2000)
  }
}
