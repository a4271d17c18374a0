import type { RepositoryFiles } from '../restic/files.ts'

/** An empty repository in memory. */
export function memoryFiles(): RepositoryFiles {
  const stored = new Map<string, Uint8Array>()
  return {
    list: async (type) =>
      [...stored].flatMap(([file, { length }]) =>
        file.startsWith(`${type}/`) ? { name: file.slice(type.length + 1), sizeBytes: length } : [],
      ),
    sizeOf: async (file) => stored.get(file)?.length,
    read: async (file, range) => stored.get(file)!.slice(range?.start, range?.end),
    write: async (file, content) => void stored.set(file, content),
    remove: async (file) => void stored.delete(file),
  }
}
