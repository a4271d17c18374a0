/** restic's commands for finding and repairing damage. */
import { shortId } from '../model/ancestry.ts'
import type { RepositoryFiles } from './files.ts'
import { Overlay } from './overlay.ts'
import { type Restic, ResticError } from './restic.ts'

export interface Damage {
  reason: string
  /** The packs whose content is wrong. */
  packs: string[]
}

/**
 * Checks a repository's structure, and reads its data. Throws if the destination fails, which says nothing about the files.
 * @param subset such as `3/8`; by default all data
 */
export async function findDamage(restic: Restic, files: RepositoryFiles, subset?: string): Promise<Damage | undefined> {
  try {
    await restic.run(files, ['check', '--no-lock', subset ? `--read-data-subset=${subset}` : '--read-data'])
    return undefined
  } catch (error) {
    if (!(error instanceof ResticError)) throw error
    const packs = error.output.startsWith('{') ? JSON.parse(error.output).broken_packs : undefined
    return { reason: error.cause, packs: packs ?? [] }
  }
}

/**
 * Removes what is unreadable from the index, so that the next backup uploads that data again. This also heals the earlier
 * backups that contain the same data, which is why their snapshots are never rewritten.
 */
export async function repair(restic: Restic, files: RepositoryFiles, packs: readonly string[]): Promise<void> {
  for (const { name } of await files.list('snapshots')) {
    const content = await files.read(`snapshots/${name}`)
    if (Bun.CryptoHasher.hash('sha256', content, 'hex') !== name) await files.remove(`snapshots/${name}`)
  }
  await restic.run(files, ['repair', 'index', '--no-cache'])
  // restic's check stops at a damaged index, before it reads any pack.
  const broken = packs.length > 0 ? packs : ((await findDamage(restic, files))?.packs ?? [])
  for (const pack of broken) {
    if ((await files.sizeOf(`data/${pack}`)) === undefined) continue
    // restic leaves a copy of the pack in its working directory.
    await restic.inScratch((cwd) => restic.run(files, ['repair', 'packs', '--no-cache', pack], { cwd }))
  }
}

/** The IDs of the snapshots that lack data or are unreadable. */
export async function findIncomplete(restic: Restic, files: RepositoryFiles): Promise<string[]> {
  const trial = new Overlay(files)
  // restic fails at an unreadable snapshot, unless the command names it.
  const ids = (await trial.list('snapshots')).map(({ name }) => name)
  await restic.run(trial, ['repair', 'snapshots', '--forget', ...ids])
  return [...trial.removed].flatMap((file) => (file.startsWith('snapshots/') ? file.slice('snapshots/'.length) : []))
}

/** A snapshot that restic can restore although the given one lacks data, and the paths that are incomplete in it. */
export async function salvage(
  restic: Restic,
  stored: RepositoryFiles,
  id: string,
): Promise<{ files: RepositoryFiles; id: string; damaged: string[] }> {
  const files = new Overlay(stored)
  const damaged: string[] = []
  await restic.run(files, ['repair', 'index'])
  await restic.run(files, ['repair', 'snapshots', '--forget', id], {
    onText(line) {
      const quoted = /^ {2}(?:file|dir) (".*"): (?:removed missing content|replaced with empty directory)$/.exec(line)
      if (quoted) damaged.push(unquote(quoted[1]!))
    },
  })
  if (!files.removed.has(`snapshots/${id}`)) return { files, id, damaged }
  const repaired = [...files.added.keys()].find((file) => file.startsWith('snapshots/'))
  if (!repaired) throw new Error(`no file of the backup ${shortId(id)} is readable: choose another with --id`)
  // The names come from restic's text output. If its form changes, truncated files must not pass as intact.
  if (damaged.length === 0) throw new Error('restic did not name the damaged files: choose another backup with --id')
  return { files, id: repaired.slice('snapshots/'.length), damaged }
}

/** Go's quoting differs from JSON's only for unprintable names. Those stay escaped, and are then not found on the disk. */
function unquote(quoted: string): string {
  try {
    return JSON.parse(quoted)
  } catch {
    return quoted.slice(1, -1)
  }
}
