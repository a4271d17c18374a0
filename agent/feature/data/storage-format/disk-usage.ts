import { readFileSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { DataDirectory } from '../../../framework/data-directory.ts'
import type { DiskUsage } from './shared/overview.ts'

export async function diskUsage({ operationsLog, view }: DataDirectory): Promise<DiskUsage> {
  const names = await readdir(operationsLog, { recursive: true })
  return {
    logBytes: await allocatedBytes(names.map((name) => join(operationsLog, name))),
    viewBytes: await allocatedBytes([view, `${view}-wal`]),
    writtenBytes: writtenBytes(),
    uptimeSeconds: Math.round(process.uptime()),
  }
}

async function allocatedBytes(paths: readonly string[]): Promise<number> {
  let blocks = 0
  // The running node may delete a file meanwhile.
  for (const path of paths) blocks += (await stat(path).catch(() => undefined))?.blocks ?? 0
  return blocks * 512
}

/** The bytes that this process and its exited children have sent to block devices, without the file system's own journal. */
export function writtenBytes(): number | undefined {
  try {
    return Number(/^write_bytes:\s(\d+)/m.exec(readFileSync('/proc/self/io', 'utf8'))![1])
  } catch {
    // The kernel was built without CONFIG_TASK_IO_ACCOUNTING.
    return undefined
  }
}
