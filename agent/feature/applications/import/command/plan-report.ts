import { existsSync } from 'node:fs'
import { printable } from '../../../../../mesh/logger/printable.ts'
import { tableText } from '../../../../framework/command/table-text.ts'
import { bytesText } from '../../../data/volumes/index.ts'
import type { VolumeMover, VolumeState } from '../apply/volumes.ts'
import { spaceNotes, unsavedVolumeNotes } from '../data/disk-notes.ts'
import { survey } from '../data/survey.ts'
import { findWriters } from '../data/writers.ts'
import { type Note, nameOf, objectsOf } from '../model/item.ts'
import type { Plan, Step } from '../model/plan.ts'
import type { NodeVolume } from '../model/volume.ts'
import { savedImages } from '../source/saved-directory.ts'

/** The plan as `--output json` prints it. It has names only, never the content of an object. */
export interface PlanReport extends Pick<Plan, 'leftOut' | 'notes'> {
  source: { id: string; version: string; time: string }
  /** Whether the plan was compared with a running Skein cluster. */
  isChecked: boolean
  objects: { name: string; action: Step['action'] }[]
  helmReleases: string[]
  volumes: (NodeVolume & VolumeState)[]
  imageCount: number
  problems: Note[]
}

/** A volume is named by its PVC, because skipping that leaves out both. */
export const problemsOf = (steps: readonly Step[]): Note[] =>
  steps
    .filter(({ problem }) => problem)
    .map((step) => ({
      subject:
        step.volume?.claim && step.source.status?.phase === 'Bound'
          ? `persistentvolumeclaim/${step.volume.claim}`
          : nameOf(step),
      text: step.problem!,
    }))

export function reportOf(
  { saved, steps, leftOut, notes }: Plan,
  directory: string,
  volumeDirectory: string,
  mover?: VolumeMover,
): PlanReport {
  const { id, version, time } = saved
  const writers = mover && findWriters()
  const stateOf = (step: Step): VolumeState => {
    const { path, isCopied } = step.volume!
    try {
      return (
        mover?.inspect(step, writers) ?? (isCopied && existsSync(path) ? { sizeBytes: survey(path).sizeBytes } : {})
      )
    } catch (error) {
      return { problem: `cannot be read: ${(error as Error).message}` }
    }
  }
  const states = new Map(steps.filter(({ volume }) => volume).map((step) => [step, stateOf(step)]))
  const neededBytes = [...states.values()].reduce(
    (sum, { sizeBytes = 0, fingerprint }) => sum + (fingerprint ? 0 : sizeBytes),
    0,
  )
  const releases = objectsOf(steps, 'secrets').filter(({ type }) => type === 'helm.sh/release.v1')
  return {
    source: { id, version, time },
    isChecked: mover !== undefined,
    objects: steps.map((step) => ({ name: nameOf(step), action: step.action })),
    helmReleases: [...new Set(releases.map(({ metadata }) => `${metadata.namespace}/${metadata.labels?.name}`))],
    volumes: [...states].map(([{ volume }, state]) => ({ ...volume!, ...state })),
    imageCount: savedImages(directory).length,
    leftOut,
    notes: [...notes, ...unsavedVolumeNotes(saved), ...spaceNotes(volumeDirectory, neededBytes)],
    problems: problemsOf(steps.map((step) => ({ ...step, problem: step.problem ?? states.get(step)?.problem }))),
  }
}

function counted(words: string[]): string {
  return [...Map.groupBy(words, (word) => word)].map(([word, all]) => `${all.length} ${word}`).join(', ') || 'none'
}

export function notesText(title: string, notes: readonly Note[]): string[] {
  const lines = notes.map(({ subject, text }) => printable(`  ${subject}: ${text}`))
  return lines.length > 0 ? ['', title, ...lines] : []
}

export function planText({ source, objects, volumes, ...report }: PlanReport): string {
  const pending = objects.filter(({ action }) => action === 'create' || action === 'merge')
  const rows = volumes.map(({ name, claim, node = 'any', sizeBytes, path, isReleased }) => [
    claim || name,
    node,
    sizeBytes === undefined ? '-' : bytesText(sizeBytes),
    isReleased ? 'imported before, and not copied again' : path,
  ])
  return [
    `Source:         Kubernetes ${source.version}, saved at ${source.time}`,
    `To import:      ${counted(pending.map(({ name }) => name.split('/')[0]!))}`,
    `Unchanged:      ${objects.length - pending.length} that exist here or were imported before`,
    `Left out:       ${counted(report.leftOut.map(({ reason }) => reason))} (--output json lists them)`,
    `Helm releases:  ${report.helmReleases.join(', ') || 'none'}`,
    `Saved images:   ${report.imageCount}`,
    ...(rows.length > 0 ? ['', tableText(['VOLUME', 'NODE', 'SIZE', 'SOURCE'], rows)] : []),
    ...notesText('Will not work, or will work differently:', report.notes),
    ...notesText('No workload starts until these are solved:', report.problems),
    ...(report.isChecked
      ? []
      : ['', 'On a running Skein node, skein import plan also checks for conflicts and unsupported fields.']),
  ].join('\n')
}
