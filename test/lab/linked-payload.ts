import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { embeddedPayload } from '../../agent/payload/embedded.ts'
import { copyNameOf } from '../../agent/payload/payload.ts'
import { unpackArchive } from '../../agent/payload/unpack.ts'
import { run } from './command.ts'

/**
 * Gives a new node hard links to the unpacked container runtime, which saves it a second of CPU time and 100 MB of
 * writes. The node still verifies the files. Demos, benchmarks and long tests get nothing, so that they start as users do.
 * Returns `directory`.
 */
export async function linkPayload(directory: string): Promise<string> {
  const source = embeddedPayload()
  if (source === undefined || !Bun.main.endsWith('.test.ts') || existsSync(directory)) return directory
  const archive = source.locate()
  const unpacked = join(dirname(archive.path), `unpacked-${copyNameOf(source)}`)
  if (!existsSync(unpacked)) {
    const fresh = await mkdtemp(`${unpacked}.new-`)
    await unpackArchive(archive, fresh)
    // Another test may have been faster.
    await rename(fresh, unpacked).catch(() => rm(fresh, { recursive: true }))
  }
  await mkdir(directory, { recursive: true, mode: 0o700 })
  const { exitCode } = await run(['cp', '-al', unpacked, join(directory, copyNameOf(source))])
  // On another file system, the node unpacks its own copy.
  if (exitCode !== 0) await rm(directory, { recursive: true })
  return directory
}
