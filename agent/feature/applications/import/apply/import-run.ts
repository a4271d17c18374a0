import { type Api, Refusal } from '../model/api.ts'
import { keyOf, nameOf } from '../model/item.ts'
import { isPending, type Plan, type Stage, type Step } from '../model/plan.ts'
import type { ImportSummary } from '../shared/summary.ts'
import { ObjectWriter } from './objects.ts'
import type { ImportRecord } from './record.ts'
import { releaseKey, type VolumeMover } from './volumes.ts'

export interface RunOptions {
  api: Api
  plan: Plan
  record: ImportRecord
  volumes: VolumeMover
  report(line: string): void
}

const concurrentWrites = 8
const maxListed = 20

const linkKey = (step: Step): string => `linked ${keyOf(step)}`

/** Carries out a plan. A step that fails gets a `problem`; losing the node throws. */
export class ImportRun {
  readonly #steps: Step[]
  readonly #writer: ObjectWriter
  #isComplete = false

  constructor(private readonly options: RunOptions) {
    this.#steps = options.plan.steps
    this.#writer = new ObjectWriter(options.api, this.#steps)
  }

  async run(): Promise<ImportSummary> {
    await this.#write('configuration')
    await this.#moveVolumes()
    if (!this.#isBlocked) {
      // An operator that already runs here may start pods as soon as it sees a custom resource.
      for (const step of this.#steps) if (step.volume) this.options.record.add(releaseKey(step))
      await this.#write('custom resources')
      await this.#link()
    }
    if (!this.#isBlocked) {
      await this.#write('workloads')
      await this.#link()
      // Also after a failure: running workloads must not be left without their policies.
      await this.#write('admission')
      await this.#link()
    }
    this.#isComplete = !this.#isBlocked
    await this.#save()
    return this.#summary()
  }

  get #isBlocked(): boolean {
    return this.#steps.some(({ problem }) => problem)
  }

  #isLeft(step: Step): boolean {
    return isPending(step) && !this.options.record.has(keyOf(step))
  }

  async #write(stage: Stage): Promise<void> {
    const steps = this.#steps.filter((step) => step.stage === stage && isPending(step) && !step.problem)
    if (steps.length === 0) return
    await this.#save()
    const groups = Map.groupBy(
      steps,
      ({ type, source, isReallocated }) => `${type} ${!source.metadata.ownerReferences} ${isReallocated}`,
    )
    for (const group of groups.values()) {
      for (let start = 0; start < group.length; start += concurrentWrites) {
        const results = await Promise.allSettled(
          group.slice(start, start + concurrentWrites).map((step) => this.#writeOne(step)),
        )
        for (const result of results) if (result.status === 'rejected') throw result.reason
      }
    }
    await this.#save()
    this.options.report(`${stage}: imported ${steps.filter(({ problem }) => !problem).length} of ${steps.length}`)
  }

  #writeOne(step: Step): Promise<void> {
    return this.#attempt(step, keyOf(step), this.#writer.write(step))
  }

  async #attempt(step: Step, key: string, work: Promise<void>): Promise<void> {
    try {
      await work
      this.options.record.add(key)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      // Validation and webhooks may quote a Secret's values.
      step.problem = step.type === 'secrets' ? `was refused with status ${error.code}` : `was refused: ${error.message}`
    }
  }

  async #moveVolumes(): Promise<void> {
    const { volumes, report, record } = this.options
    const steps = this.#steps.filter(({ stage, problem }) => stage === 'volumes' && !problem)
    const isHere = (step: Step) => Number(volumes.isHere(step))
    // The other nodes' volumes are checked last, because those nodes may be copying at the same time.
    for (const step of steps.sort((a, b) => isHere(b) - isHere(a))) {
      await record.load()
      if (step.volume)
        await volumes.move(step, report).catch(({ message }: Error) => {
          step.problem = message
          // An outdated copy must also stop the other nodes from starting the workloads.
          if (volumes.isHere(step) && !record.has(releaseKey(step))) record.remove(keyOf(step))
        })
      if (step.problem || !this.#isLeft(step)) continue
      await this.#writeOne(step)
      await this.#save()
    }
  }

  async #link(): Promise<void> {
    for (const step of this.#steps) {
      const owners = this.#writer.ownersOf(step)
      if (owners.length === 0 || step.problem || this.options.record.has(linkKey(step))) continue
      if (![step, ...owners].some((one) => this.#isLeft(one)))
        await this.#attempt(step, linkKey(step), this.#writer.link(step))
    }
  }

  #save(): Promise<void> {
    return this.options.record.save(() => this.#summary())
  }

  #summary(): ImportSummary {
    const { id, version } = this.options.plan.saved
    const left = this.#steps.filter((step) => step.problem || this.#isLeft(step))
    const blocking = left.filter(({ problem, volume }) => problem || volume).slice(0, maxListed)
    return {
      id,
      source: version,
      state: this.#isComplete ? 'finished' : 'unfinished',
      objectCount: this.#steps.length,
      pendingCount: left.length,
      volumeCount: this.#steps.filter(({ volume }) => volume).length,
      pendingVolumeCount: left.filter(({ volume }) => volume).length,
      waitingFor: blocking.map((step) =>
        step.volume
          ? `the volume ${step.volume.claim || step.volume.name} on ${step.volume.node ?? 'any node'}`
          : nameOf(step),
      ),
      time: new Date().toISOString(),
    }
  }
}
