import { boundSiteLabel, siteLabel } from '../../../../../../api/object/site.ts'
import { cronjobs, namespaces, nodes, statefulsets } from '../../../../../../api/schema/generated/resources.ts'
import type { CronJobSpec } from '../../../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { Records } from '../../../../../../mesh/site-log/records.ts'
import { controllerOf, nameOf, uidOf } from '../../../../../control/object/meta.ts'
import type { RecordChange } from '../../../../../framework/state/site-logs.ts'
import { isOfJob } from '../facts.ts'
import { ToyNode } from './toy-node.ts'
import { namespace, ToyStore } from './toy-store.ts'

/** Two servers with a StatefulSet and a CronJob. Throws when what runs violates an invariant. */
export class ToyShop {
  nowMs = Date.parse('2026-01-01T00:00:00Z')
  serial = 1
  records = new Records()
  readonly main = new ToyStore(this)
  readonly nodes: [ToyNode, ToyNode]
  /** The Job that ran for each tick, by name. */
  readonly runs = new Map<string, { uid: string; pods: number }>()
  /** No server has lost power, and nobody has deleted a pod. */
  isUnharmed = true
  note = (_line: string): void => {}
  committed = (_changes: readonly RecordChange[]): void => {}

  constructor(
    readonly spec: Partial<CronJobSpec> = {},
    readonly completions = 1,
    paddingBytes = 0,
  ) {
    const labels = { [siteLabel]: 'shop', [boundSiteLabel]: 'shop' }
    const template = { spec: { containers: [{ name: 'main', image: 'x'.repeat(paddingBytes) }] } }
    this.main.create(namespaces, { metadata: { name: namespace, labels } })
    for (const name of 'ab') this.main.create(nodes, { metadata: { name, labels } })
    this.main.create(statefulsets, { metadata: { name: 'db' } })
    this.main.create(cronjobs, {
      metadata: { name: 'report' },
      spec: { schedule: '* * * * *', jobTemplate: { spec: { completions, template } }, ...spec },
    })
    this.nodes = [new ToyNode('a', this), new ToyNode('b', this)]
  }

  get running(): Pod[] {
    return this.nodes.flatMap(({ containers }) =>
      [...containers.values()].filter(({ phase }) => phase === 'Running').map(({ pod }) => pod),
    )
  }

  commit(changes: readonly RecordChange[]): boolean {
    if (this.records.apply(changes, this.serial++)) return false
    this.committed(changes)
    return true
  }

  setFence({ name }: ToyNode, isFenced: boolean): void {
    const key = `fences/${name}`
    this.commit([{ key, version: this.records.get(key)?.version ?? 0, value: isFenced ? { isComplete: true } : null }])
  }

  starting(pod: Pod, node: ToyNode): void {
    const { name, uid } = controllerOf(pod)!
    this.note(`${node.name} starts ${uidOf(pod)} of ${name} ${uid}`)
    if (this.running.some((other) => nameOf(other) === nameOf(pod))) throw new Error('an ordinal runs twice')
    if (!isOfJob(pod)) return
    const run = this.runs.get(name) ?? { uid, pods: 0 }
    this.runs.set(name, run)
    if (run.uid !== uid) throw new Error('a tick has two Jobs')
    // If main replaces a Job just as a branch starts it, the Job is adopted and retries its deleted pod.
    const isReplaced = this.spec.concurrencyPolicy === 'Replace' && !name.endsWith(`-${this.nowMs / 60_000}`)
    if (++run.pods > this.completions && this.isUnharmed && !isReplaced) throw new Error('a Job repeats its work')
    const overlaps = this.running.some((other) => isOfJob(other) && controllerOf(other)!.uid !== uid)
    if (overlaps && this.spec.concurrencyPolicy === 'Forbid') throw new Error('Jobs overlap')
  }

  stopping(pod: Pod): void {
    this.note(`${uidOf(pod)} is stopped`)
    if (this.isUnharmed && !(isOfJob(pod) && this.spec.concurrencyPolicy === 'Replace'))
      throw new Error('a pod was stopped')
  }

  /** Lets everything act in turn until nothing changes. Jobs succeed at once. */
  settle(): void {
    const live = this.nodes.filter(({ isOn }) => isOn)
    const { target } = live[0]!
    for (let round = 0, quiet = 0; quiet < 2; round++) {
      const before = this.serial + target.revision
      target.control()
      target.schedule(live[this.runs.size % live.length]!.name)
      for (const node of live) {
        node.catchUp()
        node.work()
        node.finishJobs()
        for (let steps = 0; node.reconcile(); steps++)
          if (steps > 2000 || round > 200) throw new Error('the site never rests')
      }
      quiet = before === this.serial + target.revision ? quiet + 1 : 0
    }
  }
}
