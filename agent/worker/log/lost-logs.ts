/** Remembers which logs were deleted before they expired, so that a search can say that its result is incomplete. */

import { readFile } from 'node:fs/promises'
import { writeAtomically } from '../../../mesh/file/atomic-file.ts'
import { field } from '../../framework/request-schema.ts'
import { podRecordField } from './pod-record.ts'

/** Beyond this, the oldest gap is recorded for its whole namespace. */
const maxGaps = 1000

/** The format of the file. Fields are only added. */
const gapsField = field.array(
  field.object({
    /** Without a name, it stands for all pods of the namespace. */
    pod: podRecordField,
    /** Empty for all containers. */
    container: field.string,
    firstUs: field.number,
    lastUs: field.number,
    lostMs: field.number,
  }),
)

export type LogGap = ReturnType<typeof gapsField>[number]

export class LostLogs {
  /** One for each container, the least recently extended first. */
  readonly #gaps = new Map<string, LogGap>()
  #isSaved = true

  constructor(private readonly file: string) {}

  get gaps(): LogGap[] {
    return [...this.#gaps.values()]
  }

  /** Rejects if the file is missing or damaged. */
  async load(): Promise<void> {
    for (const gap of gapsField(JSON.parse(await readFile(this.file, 'utf8')), '')) this.#extend(gap)
  }

  add({ pod, container, firstUs, lastUs }: Omit<LogGap, 'lostMs'>): void {
    this.#extend({ pod, container, firstUs, lastUs, lostMs: Date.now() })
    this.#isSaved = false
    for (const [key, gap] of this.#gaps) {
      if (this.#gaps.size <= maxGaps) break
      if (gap.pod.name === '') continue
      this.#gaps.delete(key)
      this.#extend({ ...gap, pod: { ...gap.pod, name: '', workloads: [] }, container: '' })
    }
  }

  /** Forgets the logs that would have expired by now. */
  expire(oldestMs: number): void {
    for (const [key, { lostMs }] of this.#gaps) if (lostMs < oldestMs && this.#gaps.delete(key)) this.#isSaved = false
  }

  /** The disk may be full, so call it again later. */
  async save(): Promise<void> {
    if (this.#isSaved) return
    this.#isSaved = true
    await writeAtomically(this.file, JSON.stringify(this.gaps), { sync: 'none' }).catch((error) => {
      this.#isSaved = false
      throw error
    })
  }

  #extend(gap: LogGap): void {
    const key = `${gap.pod.namespaceUid}/${gap.pod.name}/${gap.container}`
    const { firstUs, lastUs, lostMs } = this.#gaps.get(key) ?? gap
    this.#gaps.delete(key)
    this.#gaps.set(key, {
      ...gap,
      firstUs: Math.min(firstUs, gap.firstUs),
      lastUs: Math.max(lastUs, gap.lastUs),
      lostMs: Math.max(lostMs, gap.lostMs),
    })
  }
}
