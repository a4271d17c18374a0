import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { CommandError } from '../../../../framework/command.ts'
import { bytesText } from '../../../data/volumes/index.ts'
import { copyAtRest, inUseText, progressReporter } from '../data/copy.ts'
import { survey } from '../data/survey.ts'
import { findWriters, inodeOf } from '../data/writers.ts'
import { at, keyOf } from '../model/item.ts'
import { nodesNamedIn } from '../model/nodes.ts'
import type { Step } from '../model/plan.ts'
import { copiedVolume } from '../model/volume.ts'
import { dataPathOf, fingerprintFile } from '../source/save-volumes.ts'
import type { ImportRecord } from './record.ts'

export interface VolumePlaces {
  /** The saved cluster. */
  directory: string
  nodeName: string
  volumeDirectory: string
  /** Accepts an earlier copy that differs from the source. */
  keepCopies?: boolean
}

export interface VolumeState {
  /** Set if the data must be copied now. */
  from?: string
  /** Workloads may have used the copy, so it is final. */
  isReleased?: boolean
  sizeBytes?: number
  /** Of the source, if the existing copy is accepted for it. */
  fingerprint?: string
  problem?: string
}

/** Recorded before the first workload is created. From then on the import does not look at the copy. */
export const releaseKey = (step: Step): string => `released ${keyOf(step)}`

/** Recorded for the state of the source that was copied, or accepted with `--keep-copies`. */
const sourceKey = (step: Step, fingerprint: string): string => `source ${keyOf(step)} ${fingerprint}`

/** Brings the data of PVs to this node. It never writes into a directory that a pod could have used. */
export class VolumeMover {
  constructor(
    private readonly places: VolumePlaces,
    private readonly record: ImportRecord,
  ) {}

  isHere({ volume }: Step): boolean {
    return volume?.node === undefined || volume.node === this.places.nodeName
  }

  inspect(step: Step, writers: ReadonlyMap<string, string> = findWriters()): VolumeState {
    const { path, node, isCopied } = step.volume!
    const { nodeName, directory, keepCopies } = this.places
    const isDone = this.record.has(keyOf(step))
    if (this.record.has(releaseKey(step))) return { isReleased: true, ...this.#inspectReleased(step) }
    if (!this.isHere(step))
      return isDone
        ? {}
        : {
            problem: `belongs on ${node}: run skein import apply there, or add --node ${nodesNamedIn(step.source.spec)[0]}=${nodeName}`,
          }
    if (!isCopied) return isDone ? {} : { problem: inPlaceProblem(path, writers) }
    const target = this.#targetOf(step)
    const from = dataPathOf(step.volume!, directory)
    if (!from)
      return existsSync(target)
        ? {}
        : { problem: `${path} is not on this server: mount its disk, or bring the data with skein import save-volumes` }
    const { sizeBytes, writer, fingerprint } = survey(from, writers)
    if (writer) return { sizeBytes, problem: inUseText(from, writer) }
    if (
      from !== path &&
      !(existsSync(fingerprintFile(from)) && readFileSync(fingerprintFile(from), 'utf8') === fingerprint)
    )
      return {
        sizeBytes,
        problem: `${from} has lost files, owners, modes or times: move it away, and transfer it again as root with rsync -aHAXS --numeric-ids`,
      }
    if (!existsSync(target)) return { sizeBytes, from }
    if (keepCopies || survey(target).fingerprint === fingerprint) return { sizeBytes, fingerprint }
    return {
      sizeBytes,
      problem: `the earlier copy ${target} differs from the source: move it away to copy again, or add --keep-copies`,
    }
  }

  /** Points the step's PV to the copy. Throws if the data is not ready. */
  async move(step: Step, report: (line: string) => void): Promise<void> {
    const { from, problem, fingerprint } = this.inspect(step)
    if (problem) throw new CommandError(problem)
    const { name, claim, node, isCopied } = step.volume!
    if (!isCopied) return
    const target = this.#targetOf(step)
    if (fingerprint) this.record.add(sourceKey(step, fingerprint))
    if (from) {
      const copied = await copyAtRest(from, target, progressReporter(report))
      this.record.add(sourceKey(step, copied.fingerprint))
      report(`copied the volume ${claim || name}, ${bytesText(copied.sizeBytes)}`)
    }
    step.object = copiedVolume(step.object, step.source, node!, target)
  }

  /** After a trial or a return to the source, a report of success would invite deleting the only current data. */
  #inspectReleased(step: Step): VolumeState {
    const from = step.volume!.isCopied && this.isHere(step) && dataPathOf(step.volume!, this.places.directory)
    if (!from) return {}
    const { fingerprint } = survey(from)
    if (this.places.keepCopies || this.record.has(sourceKey(step, fingerprint))) return { fingerprint }
    return {
      problem: `${from} has changed since it was imported, and Skein's copy lacks those changes: see "Import again after a trial" in the manual, or add --keep-copies`,
    }
  }

  #targetOf({ present, volume }: Step): string {
    return at(present, 'spec.local.path') ?? join(this.places.volumeDirectory, volume!.name)
  }
}

function inPlaceProblem(path: string, writers: ReadonlyMap<string, string>): string | undefined {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false })
  if (!stats) return `${path} is not on this server: mount it or copy it to that path`
  const writer = writers.get(inodeOf(stats))
  return writer && inUseText(path, writer)
}
