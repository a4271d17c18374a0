import { chown, open, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { oPath } from '../../../../../worker/host/mount.ts'

const setIdBits = 0o6000
/** Processes and their files come and go while they are listed. */
const orNothing = <T>(reading: Promise<T>): Promise<T | undefined> => reading.catch(() => undefined)

/**
 * restic's second pass skips a file whose timestamps are as in the first. But writes through a memory mapping, and a
 * write that was in progress, change a file after its timestamps. This updates the ctime of the files on `device` that
 * the processes of a cgroup have mapped for writing, or hold open and have modified since `sinceMs`.
 */
export async function markBusyFiles(cgroup: string, device: number, sinceMs: number): Promise<void> {
  const mark = async (link: string, modifiedSinceMs: number) => {
    // The descriptor pins the file, so the process cannot swap it between the check and the change.
    await using file = await open(link, oPath)
    const found = await file.stat()
    // chown would clear the set-ID bits.
    if (!found.isFile() || found.dev !== device || found.mode & setIdBits || found.mtimeMs < modifiedSinceMs) return
    await chown(`/proc/self/fd/${file.fd}`, -1, -1)
  }
  const lists = (await orNothing(readdir(cgroup, { recursive: true }))) ?? []
  for (const list of lists.filter((name) => name.endsWith('cgroup.procs'))) {
    for (const pid of await linesIn(join(cgroup, list))) {
      for (const line of await linesIn(`/proc/${pid}/maps`)) {
        const [range = '', permissions = ''] = line.split(' ', 2)
        if (permissions[1] === 'w' && permissions[3] === 's')
          await orNothing(mark(`/proc/${pid}/map_files/${range}`, 0))
      }
      for (const fd of (await orNothing(readdir(`/proc/${pid}/fd`))) ?? [])
        await orNothing(mark(`/proc/${pid}/fd/${fd}`, sinceMs))
    }
  }
}

async function linesIn(file: string): Promise<string[]> {
  return ((await orNothing(readFile(file, 'utf8'))) ?? '').split('\n').filter(Boolean)
}
