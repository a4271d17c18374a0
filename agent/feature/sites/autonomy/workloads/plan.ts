/** What a node does next for its site's StatefulSets and CronJobs. Pure. See DESIGN.md. */
import { pods } from '../../../../../api/schema/generated/resources.ts'
import { adoptionSteps } from './adoption.ts'
import { cleanupSteps } from './cleanup.ts'
import { type Facts, find, isOnMain, type Step } from './facts.ts'
import { fenceMarkSteps } from './fence-marks.ts'
import { ownPodSteps } from './own-pods.ts'
import { type PodRecord, subjectOf } from './records.ts'
import { retentionSteps } from './retention.ts'

/** The most urgent first. Plan again after each step. */
export function* plan(facts: Facts): Generator<Step> {
  for (const steps of [ownPodSteps, fenceMarkSteps, adoptionSteps, retentionSteps, cleanupSteps]) {
    for (const step of steps(facts)) if (!step.needsMain || isOnMain(facts)) yield step
  }
}

/** The next value of `Facts.seen`. */
export function seenNow({ records, store, seen }: Facts): Set<string> {
  const known = records
    .list<PodRecord>('pods/')
    .filter((record) => seen.has(record.value.uid) || find(store, pods, ...subjectOf(record), record.value.uid))
  return new Set(known.map(({ value }) => value.uid))
}
