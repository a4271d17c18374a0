import type { Invariant } from '../contracts.ts'
import type { Administrator } from '../world/administrator.ts'

const seenEvents = new WeakMap<Administrator, Set<string>>()

/** An event stays for an hour, but does not report the loss of a later round. */
async function newEvents(admin: Administrator): Promise<string[]> {
  const columns = '{{.reason}}:{{.involvedObject.namespace}}/{{.involvedObject.name}},{{.metadata.uid}},{{.count}};'
  const { stdout } = await admin.read(`kubectl get events -A -o go-template={{range(.items)}}${columns}{{end}}`)
  const [events, seen] = [stdout.split(';'), seenEvents.get(admin) ?? new Set<string>()]
  seenEvents.set(admin, new Set([...seen, ...events]))
  return events.filter((event) => !seen.has(event))
}

/** No acknowledged write is lost beyond the loss that the manual states, and each loss is reported. */
export const invariant: Invariant = async ({ ledgers, round, admin, log }) => {
  const affected = ledgers.filter(({ missing }) => missing.length > 0)
  const events = await newEvents(admin)
  // A restore may remove the records of losses.
  const listsLosses = affected.length > 0 && !round.isRestored && (await admin.health())?.losses
  return affected.flatMap((ledger) => {
    const { pvc, missing } = ledger
    const reports = [...round.reports, ...events].filter((text) => text.includes(pvc))
    const [first, last] = [missing[0]!, missing.at(-1)!].map(({ acknowledgedMs }) =>
      new Date(acknowledgedMs).toISOString(),
    )
    const loss = `${pvc} has lost ${missing.length} writes from ${first} to ${last}`
    const keptMs = ledger.keptUntilMs({
      lostDisks: round.lostDisks,
      isRewound: round.rewound.has(pvc),
      hasFailedOver: round.hasDiverged(pvc),
      isMirrorOutdated: round.outdatedMirrors.has(pvc),
    })
    if (missing.some(({ acknowledgedMs }) => acknowledgedMs < keptMs))
      return `${loss}, which the manual promises to keep`
    const isReported = reports.some(
      (text) =>
        /^skein volumes (promote|restore)|volume-diverged|volume-writes-lost|volume-restored|^FailedOver/.test(text) ||
        text.includes(`${pvc} restored from`),
    )
    const isUndetectable = round.isRolledBack && missing[0]!.acknowledgedMs > ledger.backedUpMs
    if (!isReported && !isUndetectable) return `${loss}, and no command, warning or event has said so`
    const isOfFailover = round.hasDiverged(pvc) && !round.rewound.has(pvc) && !round.isRolledBack
    if (listsLosses && isOfFailover && !round.losses.some(({ volume }) => volume === pvc))
      return `${loss}, and skein health has not listed it under "Lost"`
    log(`${loss}, as the manual allows`)
    return []
  })
}
